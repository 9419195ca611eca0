using System.Globalization;
using Npgsql;
using OrleansGeo.Cli.Moving.Checking;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>The last transaction of the source that the target has, as <see cref="Source.Change.Begin"/> names it.</summary>
internal sealed record AppliedTransaction(ulong Position, string Identity);

/// <summary>The state of the source in which the target was shown to be complete.</summary>
/// <param name="Digest">The digest of <see cref="Source.SourceWrites"/>.</param>
/// <param name="LeftOut">The objects that the source has got during the move, and that the user has left out.</param>
/// <param name="Differences">What behaves differently on the target.</param>
internal sealed record MoveEnd(string Digest, ImmutableArray<string> LeftOut, ImmutableArray<Finding> Differences);

/// <summary>
/// The progress of a move. It is a table of the target, which each transaction of the move changes together with its work. So a restarted
/// command repeats no committed work.
/// </summary>
/// <remarks>
/// Each attempt first writes its own name into one row, and then reads the table. Each transaction ends by locking that row, and fails if
/// it has another name. So no transaction of an earlier attempt or command commits after that read, even if its outcome was unknown.
/// </remarks>
internal sealed class MoveState
{
    /// <summary>Begins a transaction. A move is the only writer of its target, so it needs no stronger isolation.</summary>
    public const string Begin = "BEGIN ISOLATION LEVEL READ COMMITTED";

    private const int PieceCharacters = 250_000;
    private const int RecordsPerStatement = 100;
    private const string Table = "geo_move.state";
    private const string RunRow = "kind = 'move' AND name = 'run'";

    private readonly string _run;

    private MoveState(string run, ILookup<string, StateRecord> records)
    {
        var single = records[StateRecord.Move].ToDictionary(static one => one.Name, StringComparer.Ordinal);
        var progress = records[StateRecord.Table].ToDictionary(static one => Number(one.Name), static one => one.Read<TableProgress>()!);
        var ranges = records[StateRecord.Range].Select(static one => (Name: one.Name.Split('/'), Keys: one.Read<KeyRange>()))
            .Where(static one => one.Keys is not null)
            .ToLookup(static one => Number(one.Name[0]), static one => KeyValuePair.Create(Number(one.Name[1]), one.Keys!));
        _run = run;
        Plan = new StateRecord("", "", string.Concat(records[StateRecord.Plan].Select(static one => one.Value))).Read<MovePlan>()!;
        Tables =
        [
            .. Plan.Tables.Select((table, number) => new MovedTable(
                number, table, progress.GetValueOrDefault(number, new(TablePhase.Empty)), ranges[number].ToImmutableDictionary())),
        ];
        StepsDone = single.GetValueOrDefault("steps")?.Read<int>() ?? 0;
        Applied = single.GetValueOrDefault("applied")?.Read<AppliedTransaction>();
        End = single.GetValueOrDefault("end")?.Read<MoveEnd>();
        IsAnnounced = single.GetValueOrDefault("announced")?.Read<bool>() ?? false;
    }

    public MovePlan Plan { get; }

    public ImmutableArray<MovedTable> Tables { get; }

    /// <summary>The tables whose changes the stream has.</summary>
    public ImmutableArray<MovedTable> Followed => Tables.RemoveAll(static table => !table.Source.IsFollowed);

    /// <summary>The number of the first steps of the plan that the target has.</summary>
    public int StepsDone { get; private set; }

    /// <summary>The target has this transaction and all earlier ones; null before the first.</summary>
    public AppliedTransaction? Applied { get; private set; }

    /// <summary>Null until a command may have printed the address. From then on the target may be in use, and gets no more rows.</summary>
    public MoveEnd? End { get; private set; }

    /// <summary>True if a command has told its user to start the application.</summary>
    public bool IsAnnounced { get; private set; }

    /// <summary>Returns the identity of the source that is being moved into a database; null if there is no move.</summary>
    public static async Task<string?> FindSourceAsync(DatabaseConnection target)
    {
        try
        {
            return await target.ValueAsync($"SELECT value FROM {Table} WHERE kind = 'move' AND name = 'source'");
        }
        catch (PostgresException failed) when (failed.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return null;
        }
    }

    /// <summary>Records the beginning of a move.</summary>
    public static async Task CreateAsync(DatabaseConnection target, string source, MovePlan plan)
    {
        string[][] rows =
        [
            [StateRecord.Move, "source", source],
            [StateRecord.Move, "run", ""],
            .. StateRecord.Of("", "", plan).Value.Chunk(PieceCharacters)
                .Select(static (piece, number) => (string[])[StateRecord.Plan, $"{number:D7}", new(piece)]),
        ];
        await target.ExecuteAsync(
            $"{Begin}; CREATE SCHEMA geo_move; CREATE TABLE {Table} (kind text, name text, value text NOT NULL, PRIMARY KEY (kind, name))");
        await target.WriteRowsAsync(Table, CopyLine.DataOf(rows.Select(CopyLine.Of)));
        await target.ExecuteAsync("COMMIT");
    }

    /// <summary>Begins an attempt of a command. Only its first one takes the move from another command.</summary>
    public static async Task<MoveState> ClaimAsync(DatabaseConnection target, Guid command, bool isFirst)
    {
        var run = $"{command}/{Guid.NewGuid()}";
        var claim = $"UPDATE {Table} SET value = '{run}' WHERE {RunRow}{(isFirst ? "" : $" AND value LIKE '{command}/%'")}";
        if (await target.ExecuteAsync(claim) == 0)
        {
            throw MoveFailures.TakenOver();
        }

        var records = (await target.QueryAsync($"SELECT kind, name, value FROM {Table} ORDER BY kind, name"))
            .ToLookup(static row => row[0]!, static row => new StateRecord(row[0]!, row[1]!, row[2]!), StringComparer.Ordinal);
        if (!records.Contains(StateRecord.Plan))
        {
            throw MoveFailures.Stop("an earlier version of geo has begun this move", MoveFailures.BeginAgain);
        }

        return new(run, records);
    }

    /// <summary>Removes the record of a move.</summary>
    public static Task DropAsync(DatabaseConnection target) =>
        target.ExecuteAsync($"{Begin}; DROP TABLE {Table}; DROP SCHEMA geo_move; COMMIT");

    public StateRecord SetStepsDone(int steps) => StateRecord.Of(StateRecord.Move, "steps", StepsDone = steps);

    public StateRecord SetApplied(AppliedTransaction transaction) => StateRecord.Of(StateRecord.Move, "applied", Applied = transaction);

    public StateRecord SetEnd(MoveEnd end) => StateRecord.Of(StateRecord.Move, "end", End = end);

    public StateRecord SetAnnounced() => StateRecord.Of(StateRecord.Move, "announced", IsAnnounced = true);

    /// <summary>Ends a transaction of the move with the records of its work.</summary>
    public async Task CommitAsync(DatabaseConnection target, params IEnumerable<StateRecord> records)
    {
        // The lock is shared, so that the commits of several connections do not wait for each other.
        await CheckAsync(target, " FOR SHARE");
        var rows = records.Select(static one => $"({SqlText.Literals([one.Kind, one.Name, one.Value])})");
        var statements = rows.Chunk(RecordsPerStatement).Select(static some => $"UPSERT INTO {Table} VALUES {string.Join(", ", some)}");
        await target.ExecuteAsync(statements.Append("COMMIT"));
    }

    /// <summary>Commits some records in a transaction of their own.</summary>
    public async Task RecordAsync(DatabaseConnection target, params IEnumerable<StateRecord> records)
    {
        if (records.ToList() is [_, ..] some)
        {
            await target.ExecuteAsync(Begin);
            await CommitAsync(target, some);
        }
    }

    /// <summary>Fails if another command has the move.</summary>
    public Task CheckAsync(DatabaseConnection target) => CheckAsync(target, "");

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private async Task CheckAsync(DatabaseConnection target, string locking)
    {
        if (await target.ValueAsync($"SELECT value FROM {Table} WHERE {RunRow}{locking}") != _run)
        {
            throw MoveFailures.TakenOver();
        }
    }
}
