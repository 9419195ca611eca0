using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections change groups of rows by MERGE, UPDATE and DELETE, half of them as large writes. Beside them, requests count by a MERGE
/// of new keys. The feature checks that each statement is atomic for readers, and that each increment is applied exactly once.
/// </summary>
internal sealed class ChangedGroups : SwarmFeature
{
    private const string Large = "large changes committed";
    private const string Merged = "merges committed";
    private const string Database = "groups";
    private const int Size = 5;

    private const string Groups = """
        SELECT count(*) FILTER (WHERE g = 0), min(n) FILTER (WHERE g = 0), max(n) FILTER (WHERE g = 0), count(*) FILTER (WHERE g = 1),
            coalesce(sum(n) FILTER (WHERE g = 2), 0)::bigint
        FROM t
        """;

    // The rows of group 0 have the same number, and group 1 has all its rows or none.
    private static readonly (string Text, int Added)[] s_changes =
    [
        ("UPDATE t SET n = n + 1 WHERE g = 0", 1),
        ($"MERGE INTO t USING generate_series(1, {Size}) k ON id = k WHEN MATCHED THEN UPDATE SET n = n + 1", 1),
        ($"MERGE INTO t USING generate_series(11, {10 + Size}) k ON u = k WHEN MATCHED THEN DELETE "
            + "WHEN NOT MATCHED THEN INSERT VALUES (k, k, 1, 0)", 0),
        ("DELETE FROM t WHERE g = 1", 0),
    ];

    private (long Certain, long Possible) _added;
    private (long Certain, long Possible) _counted;

    public override double Chance => 0.6;

    public override IEnumerable<string> Events => [Large, Merged];

    // The seeds without loads stay as they are, and with them most kept seeds.
    public override SimRunOptions? Configure(SimRunOptions options) => options.Features.Any(static one => one is Loads) ? options : null;

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        var locality = Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        await ExecuteAsync($"CREATE TABLE t (id bigint PRIMARY KEY, u bigint UNIQUE, g bigint, n bigint) LOCALITY {locality}");
        await ExecuteAsync($"INSERT INTO t SELECT k, k, 0, 0 FROM generate_series(1, {Size}) k");
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(2_500, ChangeAsync), RepeatAsync(2_500, ChangeAsync), RepeatAsync(1_000, CountAsync), RepeatAsync(1_000, ReadAsync));

    public override Task CheckAsync() => ReadAsync();

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task ChangeAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(8)) };
        var ((change, added), isLarge, end) = (Pick(s_changes), Prng.Chance(0.5), Pick([null, "COMMIT", "COMMIT", "ROLLBACK"]));
        var settings = $"SET {SessionSettings.DefaultIsolation} = '{Pick(["serializable", "read committed"])}'"
            + (isLarge ? $"; SET {LargeWriteRules.AlwaysSetting} = on" : "");
        var before = RecordOf(new(Database, "t")).Id;
        _added.Possible += end == "ROLLBACK" ? 0 : added;
        var reply = await connection.QueryAsync(settings);
        reply = reply.Error is null ? await connection.QueryAsync(end is null ? change : $"BEGIN; {change}") : reply;
        reply = reply.Error is null && end is not null ? await connection.QueryAsync(end) : reply;
        Run.Note($"{settings}; {change}; {end}: {reply.State}");
        if (!reply.IsDoneOrDisturbed && !(reply.State == SqlStates.UniqueViolation && change.Contains("INSERT", StringComparison.Ordinal)))
        {
            Fail($"{change} was refused: {reply.Error}");
        }

        if (reply.Error is null && end != "ROLLBACK")
        {
            _added.Certain += added;
            Run.World.Count(Large, isLarge && RecordOf(new(Database, "t")).Id != before ? 1 : 0);
        }

        await connection.QueryAsync("ROLLBACK");
    }

    // Each key is used a few times, so that both clauses are chosen.
    private async Task CountAsync()
    {
        var merge = $"MERGE INTO t USING (SELECT {100 + (_counted.Possible++ / 3)} AS k) s ON id = k "
            + "WHEN MATCHED THEN UPDATE SET n = n + 1 WHEN NOT MATCHED THEN INSERT VALUES (k, k, 2, 1)";
        var answer = await AskSqlAsync(Database, new(merge, []), NewKey());
        if (TookEffect(answer) || IsSqlDone(answer, merge))
        {
            _counted.Certain++;
            Run.World.Count(Merged);
        }
    }

    private async Task ReadAsync()
    {
        var (added, counted) = (_added.Certain, _counted.Certain);
        var read = await AskSqlAsync(Database, new(Groups, []));
        if (!IsSqlDone(read, Groups))
        {
            return;
        }

        long[] found = [.. read.Value!.Items[0].Rows[0].Select(static value => value.IsNull ? -1 : value.AsInt64())];
        if (found is not [Size, var least, var most, 0 or Size, var sum] || least != most || least < added || most > _added.Possible
            || sum < counted || sum > _counted.Possible)
        {
            Fail($"after {added} to {_added.Possible} additions and {counted} to {_counted.Possible} counts, "
                + $"the groups have {string.Join(", ", found)}");
        }
    }
}
