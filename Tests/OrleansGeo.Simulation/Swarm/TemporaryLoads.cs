using OrleansGeo.Expressions;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections load their number into a temporary table that has the name of a permanent one, and copy it into a ledger. Each reads only
/// its own rows, and none writes the permanent table.
/// </summary>
internal sealed class TemporaryLoads : SwarmFeature
{
    private const string Loaded = "loads through temporary tables";
    private const string Database = "loads";

    private readonly SortedSet<long> _confirmed = [];
    private long _loads;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Loaded];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        await ExecuteAsync("CREATE TABLE incoming (id bigint); CREATE TABLE ledger (id bigint PRIMARY KEY)");
    }

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(3_000, LoadAsync), RepeatAsync(3_000, LoadAsync));

    public override async Task CheckAsync()
    {
        var results = (await ExecuteAsync("TABLE incoming; TABLE ledger")).Items;
        if (!results[0].Rows.IsEmpty || !_confirmed.IsSubsetOf(results[1].Rows.Select(static row => row[0].AsInt64())))
        {
            Fail("the permanent table has rows, or the ledger lacks a confirmed load");
        }

        Run.World.Count(Loaded, _confirmed.Count);
    }

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task LoadAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var options = new RequestOptions(TimeSpan.FromSeconds(4)) { Link = new(0, static () => { }, static () => { }) };
        var (id, connection) = (++_loads, new SimSqlConnection(store, Database) { Options = options });
        var action = Pick(["PRESERVE ROWS", "DELETE ROWS", "DROP"]);
        var create = $"CREATE TEMP TABLE incoming (id bigint) ON COMMIT {action}";
        var (fill, copy) = ($"INSERT INTO incoming VALUES ({id})", "INSERT INTO ledger TABLE incoming RETURNING id");
        string[] queries = action switch
        {
            "DROP" => [$"BEGIN; {create}", fill, copy, "COMMIT"],
            "DELETE ROWS" => [create, "INSERT INTO incoming VALUES (0)", $"BEGIN; {fill}", copy, "COMMIT"],
            _ => [create, fill, copy],
        };
        if (await SendAsync(connection, queries, (copy, $"{id}")))
        {
            _confirmed.Add(id);
        }

        await connection.CloseAsync();
    }

    // A simulated connection outlasts a restart of its node, but its tables do not.
    private async Task<bool> SendAsync(SimSqlConnection connection, string[] queries, (string Query, string Rows) expected)
    {
        foreach (var query in queries)
        {
            var answer = await connection.QueryAsync(query);
            if (answer.Error is null ? query == expected.Query && answer.Text != expected.Rows
                : !answer.IsDoneOrDisturbed && !IsLoss(answer))
            {
                Fail($"{query} gave {answer.Error?.ToString() ?? answer.Text}");
            }

            if (answer.Error is not null)
            {
                return false;
            }

            await DelayAsync(1, 200);
        }

        return true;

        static bool IsLoss(SimSqlAnswer answer) =>
            answer.State == SqlStates.WrongObjectState && answer.Error!.Detail.Contains("were dropped", StringComparison.Ordinal);
    }
}
