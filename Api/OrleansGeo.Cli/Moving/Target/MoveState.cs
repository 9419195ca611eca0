using System.Globalization;
using NpgsqlTypes;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>The objects that a move creates and copies. The move chooses them once, when it begins.</summary>
internal sealed record MovePlan(
    SourceSchema Schema, ImmutableArray<SchemaStep> Steps, ImmutableArray<SourceTable> Tables, ImmutableArray<string> Sequences);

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

    private const int NamesPerStatement = 1_000;
    private const string Table = "geo_move.state";
    private const string RunRow = "kind = 'move' AND name = 'run'";

    private readonly string _run;
    private readonly ILookup<string, (string Name, string Value)> _rows;

    private MoveState(string run, List<string?[]> rows) =>
        (_run, _rows) = (run, rows.ToLookup(static row => row[0]!, static row => (row[1]!, row[2]!), StringComparer.Ordinal));

    /// <summary>The lines of the localities with which the move has begun.</summary>
    public IEnumerable<string> Localities => _rows["locality"].Select(static row => row.Name).Order(StringComparer.Ordinal);

    /// <summary>The source's schema when the move began.</summary>
    public SourceSchema Schema => new(_rows["object"].ToDictionary(StringComparer.Ordinal));

    /// <summary>The names of the sequences.</summary>
    public ImmutableArray<string> Sequences => [.. _rows["sequence"].Select(static row => row.Name)];

    /// <summary>The steps that were not executed yet, in their order.</summary>
    public ImmutableArray<(string Name, SchemaStep Step)> Steps =>
        [.. _rows["step"].Select(static row => (row.Name, SchemaStep.Parse(row.Value)))];

    /// <summary>The tables by their oids. Each has the position of the snapshot of its copy, or null before that copy.</summary>
    public Dictionary<uint, NpgsqlLogSequenceNumber?> Tables =>
        _rows["table"].ToDictionary(static row => uint.Parse(row.Name, CultureInfo.InvariantCulture), static row => PositionOf(row.Value));

    /// <summary>The target has the transactions that have committed before this position; null until the slot exists.</summary>
    public NpgsqlLogSequenceNumber? Position => PositionOf(Get("position"));

    /// <summary>True if the last comparison found all tables equal.</summary>
    public bool IsVerified => Get("verified") == bool.TrueString;

    /// <summary>The last state of the source that the target will ever get, because it has foreign keys and triggers; or null.</summary>
    public SourceMark? End => Get("end").Split(' ') is [var position, var digest] ? new(PositionOf(position)!.Value, digest) : null;

    /// <summary>True if a command has told its user to start the application.</summary>
    public bool IsAnnounced => Get("announced") == bool.TrueString;

    /// <summary>Returns the identity of the source that is being moved into a database; null if there is no move.</summary>
    public static async Task<string?> FindSourceAsync(DatabaseConnection target) =>
        await target.ValueAsync("SELECT 1 FROM pg_catalog.pg_tables WHERE schemaname = 'geo_move' AND tablename = 'state'") is null
            ? null
            : await target.ValueAsync($"SELECT value FROM {Table} WHERE kind = 'move' AND name = 'source'");

    /// <summary>Records the beginning of a move.</summary>
    public static async Task CreateAsync(DatabaseConnection target, Move move, MovePlan plan)
    {
        string[][] rows =
        [
            ["move", "source", move.Source.Identity],
            .. ((string[])["run", "position", "verified", "end", "announced"]).Select(static name => (string[])["move", name, ""]),
            .. (move.Localities?.Lines ?? []).Select(static line => (string[])["locality", line, ""]),
            .. plan.Schema.Digests.Select(static pair => (string[])["object", pair.Key, pair.Value]),
            .. plan.Steps.Select(static (step, number) => (string[])["step", $"{number:D7}", step.ToLine()]),
            .. plan.Tables.Select(static table => (string[])["table", $"{table.Oid}", ""]),
            .. plan.Sequences.Select(static name => (string[])["sequence", name, ""]),
        ];
        await target.ExecuteAsync(
            $"{Begin}; CREATE SCHEMA geo_move; CREATE TABLE {Table} (kind text, name text, value text NOT NULL, PRIMARY KEY (kind, name))");
        await target.WriteRowsAsync(Table, CopyLine.DataOf(rows.Select(CopyLine.Of)));
        await target.ExecuteAsync("COMMIT");
    }

    /// <summary>Begins an attempt of a command. Only its first one takes the move from another command.</summary>
    public static async Task<MoveState> ClaimAsync(DatabaseConnection target, Guid command, bool isFirst, bool forgetsVerification)
    {
        var run = $"{command}/{Guid.NewGuid()}";
        var claim = $"UPDATE {Table} SET value = '{run}' WHERE {RunRow}{(isFirst ? "" : $" AND value LIKE '{command}/%'")}";
        if (await target.ExecuteAsync(claim) == 0)
        {
            throw MoveFailures.TakenOver();
        }

        if (forgetsVerification)
        {
            await target.ExecuteAsync(SetVerified(false));
        }

        return new(run, await target.QueryAsync($"SELECT kind, name, value FROM {Table} ORDER BY kind, name"));
    }

    /// <summary>Returns the statement that sets <see cref="Position"/>.</summary>
    public static string SetPosition(NpgsqlLogSequenceNumber position) => Set("move", "position", $"{position}");

    /// <summary>Returns the statement that sets the position of a table.</summary>
    public static string SetCopied(SourceTable table, NpgsqlLogSequenceNumber? position) => Set("table", $"{table.Oid}", $"{position}");

    /// <summary>Returns the statement that sets <see cref="IsVerified"/>.</summary>
    public static string SetVerified(bool isVerified) => Set("move", "verified", $"{isVerified}");

    /// <summary>Returns the statement that sets <see cref="End"/>.</summary>
    public static string SetEnd(SourceMark end) => Set("move", "end", $"{end.Position} {end.Digest}");

    /// <summary>Returns the statement that sets <see cref="IsAnnounced"/>.</summary>
    public static string SetAnnounced() => Set("move", "announced", bool.TrueString);

    /// <summary>Returns the statements that record steps as executed.</summary>
    public static IEnumerable<string> RemoveSteps(IEnumerable<string> names) => names.Chunk(NamesPerStatement)
        .Select(static some => $"DELETE FROM {Table} WHERE kind = 'step' AND name IN ({SqlText.Literals(some)})");

    /// <summary>Removes the record of a move.</summary>
    public static Task DropAsync(DatabaseConnection target) =>
        target.ExecuteAsync($"{Begin}; DROP TABLE {Table}; DROP SCHEMA geo_move; COMMIT");

    /// <summary>Ends a transaction of the move with the statements that record its work.</summary>
    public async Task CommitAsync(DatabaseConnection target, params IEnumerable<string> records)
    {
        var fence = $"UPDATE {Table} SET value = value WHERE {RunRow} AND value = '{_run}' RETURNING name";
        if (await target.ValueAsync(fence) is null)
        {
            throw MoveFailures.TakenOver();
        }

        await target.ExecuteAsync(string.Join("; ", records.Append("COMMIT")));
    }

    /// <summary>Executes statements that change the record, in a transaction of their own.</summary>
    public async Task RecordAsync(DatabaseConnection target, params IEnumerable<string> records)
    {
        await target.ExecuteAsync(Begin);
        await CommitAsync(target, records);
    }

    /// <summary>Fails if another command has the move.</summary>
    public async Task CheckAsync(DatabaseConnection target)
    {
        if (await target.ValueAsync($"SELECT value FROM {Table} WHERE {RunRow}") != _run)
        {
            throw MoveFailures.TakenOver();
        }
    }

    private static string Set(string kind, string name, string value) =>
        $"UPDATE {Table} SET value = '{value}' WHERE kind = '{kind}' AND name = '{name}'";

    private static NpgsqlLogSequenceNumber? PositionOf(string text) => text is "" ? null : NpgsqlLogSequenceNumber.Parse(text);

    private string Get(string name) => _rows["move"].Single(row => row.Name == name).Value;
}
