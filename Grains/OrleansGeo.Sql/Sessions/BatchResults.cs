namespace OrleansGeo.Sql;

/// <summary>Collects the answer to a batch. Pure.</summary>
internal sealed class BatchResults(SqlBatch batch)
{
    /// <summary>Stands for the position of a command where the end of the batch commits.</summary>
    public const int AtEnd = -1;

    private readonly List<List<SqlResult>> _commands = [];
    private GeoError? _error;
    private long _bytes;

    public bool HasFailed => _error is not null;

    /// <summary>Set when the next statement is a COPY that waits for its data. The block continues with the batch that has them.</summary>
    public SqlCopyRequest? Copy { get; set; }

    /// <summary>True if no further statement is executed.</summary>
    public bool HasEnded => HasFailed || Copy is not null;

    /// <summary>True if the results so far leave no room for others.</summary>
    public bool IsFull => _bytes > RequestRun.ResultBytesMax;

    /// <summary>Records that a command was reached, which may have no statements.</summary>
    public void Reach(int command)
    {
        while (_commands.Count <= command)
        {
            _commands.Add([]);
        }
    }

    public void Add(int command, SqlResult result)
    {
        Reach(command);
        _commands[command].Add(result);
        _bytes += result.Encoded?.Messages.Sum(static row => (long)row.Length) ?? 0;
    }

    /// <summary>Adds the outcomes of statements that were executed together.</summary>
    /// <param name="queries">The statements.</param>
    /// <param name="results">See <see cref="QueryOutcomes.Results"/>.</param>
    /// <param name="error">See <see cref="QueryOutcomes.Error"/>.</param>
    /// <param name="commitIn">The position of the command that commits after them, or <see cref="AtEnd"/>; null for none.</param>
    public void Add(SessionQuery[] queries, ImmutableArray<SqlResult> results, GeoError? error, int? commitIn)
    {
        foreach (var (query, result) in queries.Zip(results))
        {
            Add(query.Command, result);
        }

        if (error is null)
        {
            return;
        }

        if (results.Length < queries.Length && queries[results.Length] is var failed)
        {
            Fail(failed.Command, SqlErrors.InText(error, batch.Commands[failed.Command].Text, failed.Start));
        }
        else if (commitIn is not (null or AtEnd))
        {
            Fail(commitIn.Value, error);
        }
        else
        {
            // As in PostgreSQL, the last statement of a simple query is not reported as complete if its commit fails.
            var last = Math.Max(0, _commands.FindLastIndex(static one => one.Count > 0));
            Fail(last, error);
            _commands[last] = [.. _commands[last].SkipLast(1)];
        }
    }

    public void Fail(int command, GeoError error)
    {
        Reach(command);
        _commands.RemoveRange(command + 1, _commands.Count - command - 1);
        _error = SqlErrors.WithState(error);
    }

    public SqlBatchAnswer ToAnswer(SessionState after)
    {
        var isQuiet = after[SessionSettings.MessageLevel] is "warning" or "error";
        return new(
            after.Session,
            [.. _commands.Select(
                results => new SqlResults([.. isQuiet ? results.Select(static one => one with { Notices = [] }) : results]))])
        {
            Error = _error,
            Copy = Copy,
            Reported = ReportedBy(after),
        };
    }

    private ImmutableSortedDictionary<string, string> ReportedBy(SessionState after)
    {
        var (before, reported) = (new SessionState(batch.Session), ImmutableSortedDictionary<string, string>.Empty);
        var (earlier, now) = (before.Changed, after.Changed);
        foreach (var (name, key) in SessionSettings.Reported)
        {
            if (batch.IsStart || (key == SessionSettings.RoundTrips
                ? before.Session.RoundTrips != after.Session.RoundTrips
                : !ReferenceEquals(earlier, now) && earlier.GetValueOrDefault(key) != now.GetValueOrDefault(key)))
            {
                reported = reported.Add(name, after[key]!);
            }
        }

        return reported;
    }
}
