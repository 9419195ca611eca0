using System.Globalization;
using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Checkers.Transactions;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections with PostgreSQL's levels read lists in two tables at REPEATABLE READ, and append their ids to some. Others only read, at
/// SERIALIZABLE, with and without READ ONLY. <see cref="SnapshotChecker"/> examines all that they have seen.
/// </summary>
internal sealed class SnapshotLists : SwarmFeature
{
    private const string Committed = "commits under snapshot isolation";
    private const string Skewed = "commits with an outdated snapshot";
    private const string Database = "snapshotlists";
    private const string Writer = "SET geo.isolation_levels = postgresql; BEGIN ISOLATION LEVEL REPEATABLE READ";
    private const int Keys = 8;
    private const int Clients = 6;

    private readonly List<ListTransaction> _history = [];

    public override IEnumerable<string> Events => [Committed, Skewed];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        TableLocality[] localities =
        [
            new TableLocality.Regional(), new TableLocality.Regional(), new TableLocality.Regional(Run.Regions[^1]),
            new TableLocality.RegionalByRow("region"), new TableLocality.Global(),
        ];
        var (number, text) = (DatumType.Int64, DatumType.String);
        for (var first = 0; first < 2; first++)
        {
            var spec = new TableSpec(
                TableOf(first), [new("id", number), new("u", number), new("v", text), new("region", text)], ["id"], Pick(localities))
            {
                Indexes = [new("byU", ["u"], Unique: true)],
            };
            await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
            await ExecuteAsync($"INSERT INTO {spec.Name} (id, u, v) SELECT n, n, '' FROM generate_series({first}, {Keys - 1}, 2) n");
        }
    }

    public override Task RunAsync() => Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => RepeatAsync(400, TransactAsync)));

    public override async Task CheckAsync()
    {
        var rows = (await ExecuteAsync("SELECT id, v FROM evens UNION ALL SELECT id, v FROM odds ORDER BY 1")).Items[0].Rows;
        int[][] lists = [.. rows.Select(static row => Parse(row[1].AsString()))];
        if (SnapshotChecker.Check(_history, lists) is { } violation)
        {
            Fail(violation);
        }

        Run.World.Count(Committed, _history.Count(static one => one is { AcknowledgedMicros: not null, Appended.Count: > 0 }));
        Run.World.Count(Skewed, _history.Count(one => SnapshotChecker.HasOutdatedRead(one, _history, lists)));
    }

    private static string TableOf(int key) => key % 2 == 0 ? "evens" : "odds";

    private static int[] Parse(string list) =>
        [.. list.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static id => int.Parse(id, CultureInfo.InvariantCulture))];

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task TransactAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(5)) };
        var transaction = new ListTransaction(_history.Count + 1, Run.World.NowMicros);
        _history.Add(transaction);
        var begin = Pick([Writer, Writer, Writer, "BEGIN", "BEGIN READ ONLY"]);
        var reply = await connection.QueryAsync(begin);
        for (var steps = Prng.Between(2, 4); steps > 0 && reply.Error is null; steps--)
        {
            reply = await StepAsync(connection, transaction, mayWrite: begin == Writer);
            await DelayAsync(1, Prng.Chance(0.2) ? 600 : 40);
        }

        if (reply.Error is null)
        {
            reply = await connection.QueryAsync("COMMIT");
            transaction.AcknowledgedMicros = reply.Error is null ? Run.World.NowMicros : null;
            transaction.IsInDoubt = reply.State == SqlStates.OutcomeUnknown;
        }

        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"transaction {transaction.Id} was refused: {reply.Error}");
        }

        await connection.QueryAsync("ROLLBACK");
    }

    private async Task<SimSqlAnswer> StepAsync(SimSqlConnection connection, ListTransaction transaction, bool mayWrite)
    {
        var key = Prng.Below(Keys);
        var (table, row, id) = (TableOf(key), Pick([$"id = {key}", $"u = {key}", $"id + 0 = {key}"]), transaction.Id);
        string[] statements = mayWrite && Prng.Chance(0.4) && transaction.Appended.Add(key)
            ?
            [
                $"UPDATE {table} SET v = v || ' {id}' WHERE {row} RETURNING id, v",
                $"INSERT INTO {table} AS t (id) VALUES ({key}) ON CONFLICT (id) DO UPDATE SET v = t.v || ' {id}' RETURNING id, v",
            ]
            :
            [
                $"SELECT id, v FROM {table} WHERE {row}", $"SELECT id, v FROM {table}", $"SELECT id, max(v) FROM {table} GROUP BY id",
                $"SELECT id, v FROM {table} WHERE {row} {(mayWrite ? "FOR UPDATE" : "")}",
            ];
        var statement = Pick(statements);
        var reply = await connection.QueryAsync(statement);
        if (reply.Error is null && !reply.Rows.Any(one => one[0] == $"{key}"))
        {
            Fail($"transaction {id} has not found key {key}: {statement}");
        }

        foreach (var (read, list) in reply.Rows.Select(static one => (Parse(one[0]!)[0], Parse(one[1]!))))
        {
            if (transaction.Appended.Contains(read) != (list.LastOrDefault() == id))
            {
                Fail($"transaction {id} does not see its own write of key {read}: {statement}");
            }

            transaction.Reads.Add((read, Array.FindAll(list, one => one != id)));
        }

        return reply;
    }
}
