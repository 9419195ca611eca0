using System.Runtime.InteropServices;
using System.Text;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Collects the answer to a batch. Pure.</summary>
internal sealed class BatchResults(SqlBatch batch)
{
    /// <summary>Stands for the position of a command where the end of the batch commits.</summary>
    public const int AtEnd = -1;

    private readonly List<(int Command, SqlResult Result)> _results = new(1);
    private GeoError? _error;
    private int _reached;
    private long _bytes;
    private bool _isPaused;

    public bool HasFailed => _error is not null;

    /// <summary>Set when the next statement is a COPY that waits for its data. The block continues with the batch that has them.</summary>
    public SqlCopyRequest? Copy { get; set; }

    /// <summary>True if no further statement is executed.</summary>
    public bool HasEnded => HasFailed || Copy is not null || _isPaused;

    /// <summary>True if the results so far leave no room for others.</summary>
    public bool IsFull => _bytes > RequestRun.ResultBytesMax;

    /// <summary>True if a statement so far has removed the prepared statement with a name.</summary>
    public bool HaveDeallocated(string name) => _results.Exists(one =>
        one.Result.Command is "DISCARD ALL" or "DEALLOCATE ALL" || (one.Result.Command == "DEALLOCATE" && one.Result.Subject == name));

    /// <summary>Records that a command was reached, which may have no statements.</summary>
    public void Reach(int command) => _reached = Math.Max(_reached, command + 1);

    /// <summary>Adds the next result, with the settings of its statement. Results come in the order of their commands.</summary>
    public void Add(int command, SqlResult result, ImmutableSortedDictionary<string, string> settings)
    {
        Reach(command);
        _results.Add((command, result.Columns.All(static column => Ascii.IsValid(column.Name)) ? result : WithEncoding(result, settings)));
        _bytes += ResultSizes.Of(result);
    }

    /// <summary>Adds the outcomes of statements that were executed together.</summary>
    /// <param name="queries">The statements.</param>
    /// <param name="results">See <see cref="QueryOutcomes.Results"/>.</param>
    /// <param name="error">See <see cref="QueryOutcomes.Error"/>.</param>
    /// <param name="commitIn">The position of the command that commits after them, or <see cref="AtEnd"/>; null for none.</param>
    public void Add(SessionQuery[] queries, ImmutableArray<SqlResult> results, GeoError? error, int? commitIn)
    {
        for (var i = 0; i < Math.Min(queries.Length, results.Length); i++)
        {
            var result = queries[i].Arguments is not { } earlier ? results[i] : results[i] with
            {
                Notices = earlier.Notices.AddRange(results[i].Notices),
                Warnings = earlier.Warnings.AddRange(results[i].Warnings),
            };
            Add(queries[i].Command, ParserNotices.AddTo(result, queries[i].Part.Statements[0]), queries[i].Sql.Connection!.Settings);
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
            var last = _results.Count == 0 ? 0 : _results[^1].Command;
            _results.RemoveRange(Math.Max(0, _results.Count - 1), Math.Min(1, _results.Count));
            Fail(last, error);
        }
    }

    /// <summary>Ends the answer with the last result. The connection sends all later statements again.</summary>
    public void Pause() => (_isPaused, _reached) = (true, _results[^1].Command + 1);

    public void Fail(int command, GeoError error)
    {
        _reached = command + 1;
        _error = SqlErrors.WithState(error);
    }

    /// <summary>Returns the answer, with the state of the session and the id of this node.</summary>
    public SqlBatchAnswer ToAnswer(SessionState after, int node)
    {
        var (commands, first) = (new SqlResults[_reached], 0);
        for (var command = 0; command < commands.Length; command++)
        {
            var end = first;
            while (end < _results.Count && _results[end].Command == command)
            {
                end++;
            }

            (commands[command], first) = (ResultsOf(CollectionsMarshal.AsSpan(_results)[first..end], after), end);
        }

        return new(after.Session, ImmutableCollectionsMarshal.AsImmutableArray(commands))
        {
            Error = _error,
            Copy = Copy,
            IsPaused = _isPaused,
            Node = node,
            Reported = ReportedBy(after),
        };
    }

    private static SqlResult WithEncoding(SqlResult result, ImmutableSortedDictionary<string, string> settings)
    {
        var encoding = SessionSettings.ValueOf(settings, ClientEncoding.Setting);
        return result with { Columns = [.. result.Columns.Select(column => column with { NameEncoding = encoding })] };
    }

    private static SqlResults ResultsOf(ReadOnlySpan<(int Command, SqlResult Result)> some, SessionState after)
    {
        var results = new SqlResult[some.Length];
        for (var i = 0; i < results.Length; i++)
        {
            var result = some[i].Result;
            results[i] = result is { Notices.IsEmpty: true, Warnings.IsEmpty: true } ? result : after[SessionSettings.MessageLevel] switch
            {
                "warning" => result with { Notices = [] },
                "error" => result with { Notices = [], Warnings = [] },
                _ => result,
            };
        }

        return new(ImmutableCollectionsMarshal.AsImmutableArray(results));
    }

    private ImmutableSortedDictionary<string, string> ReportedBy(SessionState after)
    {
        var reported = ImmutableSortedDictionary<string, string>.Empty;
        if (!batch.IsStart && after.HasSettingsOf(batch.Session))
        {
            return reported;
        }

        var before = new SessionState(batch.Session);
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
