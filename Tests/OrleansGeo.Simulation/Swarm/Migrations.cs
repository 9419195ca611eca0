using System.Globalization;
using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Two clients migrate a table in transactions of random DDL and writes, on connections or as single requests. Beside them are writers,
/// readers, a feed and a copy of the past. In generation g, the table has the unique column v{g} with 1000 * id + g in each row, and the
/// table log{g} has one row. Every client must see a whole generation, and no acknowledged row may be lost.
/// </summary>
internal sealed class Migrations : SwarmFeature
{
    private const string Committed = "migrations committed";
    private const string Requested = "migrations committed by one request";
    private const string Database = "migrations";

    private readonly SortedSet<long> _acknowledged = [];
    private readonly SortedSet<long> _refused = [];
    private readonly SortedSet<string> _missingInFeed = new(StringComparer.Ordinal);
    private readonly List<HlcTimestamp> _moments = [];
    private ChangeRequest? _feed = new(Database, null, ChangeStart.Rows);
    private long _generation;
    private long _rows;

    public override IEnumerable<string> Events => [Committed, Requested];

    // A whole migration of a table that is regional by row takes about 30 round trips.
    protected override bool HasLongRequests => true;

    // A request is repeated until it is executed. It never is if it outlasts its versions, which the swarm may keep for only a second.
    private bool FitsIntoRequest => !CollectsVersions || Run.Regions.Length == 1;

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        await ExecuteAsync($"CREATE TABLE t (id bigint PRIMARY KEY, v0 bigint NOT NULL, UNIQUE (v0)) LOCALITY {DrawLocality()}");
        await ExecuteAsync("CREATE TABLE log0 (id bigint PRIMARY KEY)");
        await ExecuteAsync("INSERT INTO t VALUES (0, 0); INSERT INTO log0 VALUES (0)");
        await ReadFeedAsync();

        // A stale read may be this old.
        await DelayAsync(5_000, 5_000);
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(1_500, MigrateAsync), RepeatAsync(6_000, MigrateAsync), RepeatAsync(700, WriteAsync), RepeatAsync(700, ReadAsync),
        RepeatAsync(1_000, ReadFeedAsync));

    public override string? FirstUnsettled() => Cluster.View.Drafts.Keys.FirstOrDefault() is { } id ? $"the draft {id} stays" : null;

    public override async Task CheckAsync()
    {
        var rows = (await ExecuteAsync("SELECT * FROM t")).Items[0];
        var generation = GenerationOf(rows, "at the end");
        var logs = (await ExecuteAsync($"SELECT count(*) FROM pg_tables WHERE schemaname = 'public'; TABLE log{generation}")).Items;
        if (generation < _generation || _acknowledged.Except(rows.Rows.Select(static row => row[0].AsInt64())).Any()
            || logs is not [{ Rows: [[var tables]] }, { Rows: [_] }] || tables.AsInt64() != 2)
        {
            Fail($"generation {generation} lacks something of generation {_generation}, with the rows {string.Join(' ', _acknowledged)}");
        }

        if (_refused.Overlaps(rows.Rows.Select(static row => row[0].AsInt64())))
        {
            Fail($"the table has one of the rows {string.Join(' ', _refused)}, whose requests have failed or were rolled back");
        }

        await CopyAsync();
        for (var page = 0; page < 100 && _missingInFeed.Count > 0 && _feed is not null; page++)
        {
            await ReadFeedAsync();
            await DelayAsync(100, 200);
        }

        if (_missingInFeed.Count > 0 && _feed is not null)
        {
            Fail($"the feed has skipped {string.Join(", ", _missingInFeed)}");
        }
    }

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private SimSqlConnection? Connect() => Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store
        ? new(store, Database) { Options = new(TimeSpan.FromSeconds(8)) }
        : null;

    private string DrawLocality() => Pick(["REGIONAL", "REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);

    private List<string> DrawSteps(long from, bool hasSavepoints)
    {
        var (old, next, log) = ($"v{from}", $"v{from + 1}", $"log{from + 1}");
        var (copy, index) = ($"UPDATE t SET {next} = {old} + 1", $"CREATE UNIQUE INDEX ON t ({next})");
        string[] change = Prng.Below(3) switch
        {
            0 => [$"ALTER TABLE t RENAME {old} TO {next}", $"UPDATE t SET {next} = {next} + 1"],
            1 => [$"ALTER TABLE t ADD {next} bigint", copy, index, $"ALTER TABLE t DROP {old}, ALTER {next} SET NOT NULL"],
            _ => [$"ALTER TABLE t ADD {next} bigint", index, copy, $"ALTER TABLE t ALTER {next} SET NOT NULL", $"ALTER TABLE t DROP {old}"],
        };
        string[] logs =
        [
            $"DROP TABLE log{from}", $"CREATE TABLE {log} (id bigint PRIMARY KEY {Pick(["", "REFERENCES t"])}) LOCALITY {DrawLocality()}",
            $"INSERT INTO {log} VALUES (0)",
        ];
        List<string> steps = Prng.Chance(0.5) ? [.. change, .. logs] : [.. logs, .. change];
        var undone = Pick(
            ["CREATE INDEX ON t (id)", "DROP TABLE t CASCADE", "ALTER TABLE t ADD junk int", "CREATE TABLE junk (); TABLE junk"]);
        var other = hasSavepoints && Prng.Chance(0.5) ? $"SAVEPOINT s; {undone}; ROLLBACK TO s" : "SELECT FROM t WHERE id = 0";
        steps.Insert(Prng.Below(steps.Count), other);
        return from % 3 == 1 ? steps.ConvertAll(InDo) : steps;
    }

    // As in the idempotent scripts of Entity Framework Core, each step has a DO of its own.
    private static string InDo(string step) => step.StartsWith('S') ? step
        : $"DO $$ BEGIN IF EXISTS (SELECT FROM t WHERE id = 0) THEN {step}; END IF; END $$";

    private async Task MigrateAsync()
    {
        if (Connect() is not { } connection)
        {
            return;
        }

        var from = _generation;
        if (Prng.Chance(0.4) && FitsIntoRequest)
        {
            await RequestAsync(from);
            return;
        }

        var (steps, commits) = (DrawSteps(from, hasSavepoints: true), Prng.Chance(0.8));
        var reply = await connection.QueryAsync($"BEGIN ISOLATION LEVEL {Pick(["SERIALIZABLE", "READ COMMITTED"])}");
        foreach (var step in steps.Concat(commits ? ["COMMIT"] : []).TakeWhile(_ => reply.Error is null))
        {
            await DelayAsync(1, Prng.Chance(0.05) ? 1_000 : 20);
            reply = await connection.QueryAsync(step);
            Run.Note($"{step}: {reply.State}");
        }

        RequireExpected($"the migration from {from}", reply, from);
        if (commits && reply.Error is null)
        {
            _generation = Math.Max(_generation, from + 1);
            Run.World.Count(Committed);
        }

        await connection.QueryAsync("ROLLBACK");
    }

    // The request is repeated until its outcome is known. Its row is in the table if, and only if, it has succeeded.
    private async Task RequestAsync(long from)
    {
        var (id, end) = (++_rows, Pick(["COMMIT", "COMMIT", "COMMIT", "ROLLBACK", "SELECT 1 / 0; COMMIT"]));
        var insert = $"INSERT INTO t (id, v{from + 1}) VALUES ({id}, {(1_000 * id) + from + 1}) RETURNING id";
        var text = $"BEGIN; {string.Join("; ", DrawSteps(from, hasSavepoints: false))}; {insert}; {end}";
        var answer = await AskAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));
        var state = answer.Error?.Facts?[SqlFacts.State];
        Run.Note($"{text}: {state}");
        if (!(state is ['4', '2', ..] ? HasLeft(from) : state == SqlStates.DivisionByZero) && IsSqlDone(answer, text) && end == "COMMIT")
        {
            _acknowledged.Add(answer.Value!.Items[^2].Rows[0][0].AsInt64());
            _generation = Math.Max(_generation, from + 1);
            Run.World.Count(Requested);
        }
        else if (answer.IsOk || answer.Error.Code == "sql-error")
        {
            _refused.Add(id);
        }
    }

    private async Task WriteAsync()
    {
        if (Connect() is not { } connection)
        {
            return;
        }

        var (id, generation, isValid) = (++_rows, _generation, Prng.Chance(0.8));
        var value = isValid ? $"{(1_000 * id) + generation}" : Pick(["NULL", $"{generation}"]);
        var insert = $"INSERT INTO t (id, v{generation}) VALUES ({id}, {value})";
        _missingInFeed.Add($"t {id}");
        var reply = await connection.QueryAsync(Prng.Chance(0.5) ? insert : $"BEGIN; {insert}");
        await DelayAsync(1, 200);
        reply = reply.Error is null ? await connection.QueryAsync("COMMIT") : reply;
        if (reply.Error is null && isValid)
        {
            _acknowledged.Add(id);
        }
        else if (reply.Error is null)
        {
            Fail($"a constraint is violated: {insert}");
        }
        else
        {
            _missingInFeed.Remove($"t {id}");
            RequireExpected(insert, reply, generation, isViolation: !isValid);
        }

        await connection.QueryAsync("ROLLBACK");
    }

    // A statement that was written for one generation finds its names missing or taken in a later one.
    private void RequireExpected(string request, SimSqlAnswer reply, long generation, bool isViolation = false)
    {
        var isExplained = reply.State is ['4', '2', ..] ? HasLeft(generation) : isViolation && reply.State is ['2', '3', ..];
        if (!reply.IsDoneOrDisturbed && !isExplained)
        {
            Fail($"{request} was refused: {reply.Error}");
        }
    }

    private bool HasLeft(long generation) => RecordOf(new(Database, "t")).IndexOf($"v{generation}") < 0;

    private async Task ReadAsync()
    {
        var (known, past) = (_generation, _moments.Count == 0 ? ReadBound.Strong : new ReadBound.At(DrawMoment()));
        var bound = Pick([ReadBound.Strong, ReadBound.Strong, new ReadBound.Bounded(5_000), past]);
        var read = await AskAsync((store, options) => store.ExecuteSqlAsync(Database, new("SELECT * FROM t", []), bound, options, default));
        // A read of the past is refused if one of its columns has been dropped since, or if its node has not reached the moment.
        var isRefused = bound is ReadBound.At && read.Error?.Code is "column-not-at-timestamp" or "timestamp-in-future";
        if (isRefused || !IsSqlDone(read, $"a read at {bound}"))
        {
            return;
        }

        var generation = GenerationOf(read.Value!.Items[0], $"at {bound}");
        if (bound is ReadBound.StrongRead && generation < known)
        {
            Fail($"a read has generation {generation} after the commit of {known}");
        }

        _generation = Math.Max(_generation, generation);
        _moments.AddRange(Cluster.View.DraftCommits.Values.Select(static commit => commit.RowsAt).Except(_moments).ToArray());
    }

    // Some of these moments are after the rows of a draft, and before its definitions.
    private HlcTimestamp DrawMoment() => Pick(_moments).AddMillis(Pick([-1, 0, 1, 50]));

    private long GenerationOf(SqlResult result, string when)
    {
        var generation = result.Columns is [_, { Name: ['v', .. var digits] }] ? long.Parse(digits, CultureInfo.InvariantCulture) : -1;
        if (generation < 0 || result.Rows.Any(row => row[1].IsNull || row[1].AsInt64() != (1_000 * row[0].AsInt64()) + generation))
        {
            Fail($"{when}, a client sees a part of a migration: {string.Join(' ', result.Columns.Select(static one => one.Name))}: "
                + string.Join(", ", result.Rows.Select(static row => string.Join(' ', row))));
        }

        return generation;
    }

    private async Task CopyAsync()
    {
        if (_moments.Count == 0)
        {
            return;
        }

        var at = DrawMoment();
        var copy = await TryAsync($"copy at {at}", (store, options) => store.CopyTableAsync(new(Database, "t"), "c", at, options, default));
        if (copy is not null && (await EndOfAsync(copy)).State == OperationState.Done)
        {
            GenerationOf((await ExecuteAsync("SELECT * FROM c")).Items[0], $"in the copy of {at}");
        }
    }

    private async Task ReadFeedAsync()
    {
        if (_feed is not { } feed)
        {
            return;
        }

        var read = await AskAsync((store, options) => store.ReadChangesAsync(feed, options, default));
        if (read.Error is { Kind: not GeoErrorKind.TooOld })
        {
            Fail($"the feed was refused: {read.Error}");
        }

        _missingInFeed.ExceptWith(read.Value?.Changes.Select(static change => $"{change.Table} {change.Key[0]}") ?? []);
        _feed = read.IsOk ? feed with { Start = new ChangeStart.After(read.Value.Cursor) } : null;
    }
}
