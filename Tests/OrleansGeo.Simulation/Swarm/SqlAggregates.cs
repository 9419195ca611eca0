using System.Globalization;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Transactions let replicas aggregate a table in which they have written. The balances add up to zero in every statement, with the
/// transaction's own changes. A transaction marks a row only if it has counted few marked ones, so there are never more.
/// </summary>
internal sealed class SqlAggregates : SwarmFeature
{
    private const string Checked = "aggregates in transactions";
    private const string Database = "sqlaggregates";
    private const int Rows = 30;
    private const int MarkedMax = 2;
    private const string CountMarked = "SELECT count(*) FROM wallets WHERE mark + 0 = 1";

    // By the key, by an index that has all columns, and by many spans.
    private static readonly string[] s_totals =
    [
        "SELECT count(*), sum(v) FROM wallets WHERE mark >= 0",
        "SELECT count(*), sum(v) FROM wallets WHERE v BETWEEN -1000000 AND 1000000",
        "SELECT count(*), sum(v + mark - mark) FROM wallets WHERE shop IN (0, 1, 2, 5)",
        $"SELECT count(*), sum(v) FROM (SELECT v FROM wallets ORDER BY v + mark DESC LIMIT {2 * Rows}) top",
    ];

    public override IEnumerable<string> Events => [Checked];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        var locality =
            Pick<TableLocality>([new TableLocality.Regional(), new TableLocality.Global(), new TableLocality.RegionalByRow("region")]);
        var number = DatumType.Int64;
        ImmutableArray<ColumnSpec> columns =
            [new("shop", number), new("id", number), new("v", number), new("mark", number), new("region", DatumType.String)];
        var spec = new TableSpec("wallets", columns, ["shop", "id"], locality) { Indexes = [new("byV", ["v"])] };
        await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
        foreach (var shop in Enumerable.Range(0, 3))
        {
            await ExecuteAsync("INSERT INTO wallets (shop, id, v, mark, region) "
                + $"SELECT {shop}, n, 0, 0, '{Run.Regions[shop % Run.Regions.Length]}' FROM generate_series(1, {Rows / 3}) n");
        }
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(600, () => InBlockAsync(TransferAsync)), RepeatAsync(900, () => InBlockAsync(TransferAsync)),
        RepeatAsync(700, () => InBlockAsync(MarkAsync)), RepeatAsync(700, () => InBlockAsync(MarkAsync)));

    public override async Task CheckAsync() => CheckMarked((await ExecuteAsync(CountMarked)).Items[0].Rows[0][0].AsInt64());

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private string AnyRow() => $"shop = {Prng.Below(3)} AND id = {Prng.Between(1, Rows / 3)}";

    private async Task InBlockAsync(Func<SimSqlConnection, Task> steps)
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store)
        {
            var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(4)) };
            await steps(connection);
            await connection.QueryAsync("ROLLBACK");
        }
    }

    private async Task TransferAsync(SimSqlConnection connection)
    {
        var level = Pick(["SERIALIZABLE", "READ COMMITTED"]);
        var (amount, totals) = (Prng.Between(1, 9), Pick(s_totals));
        var first = await SendAsync(
            connection, $"BEGIN ISOLATION LEVEL {level}; UPDATE wallets SET v = v - {amount} WHERE {AnyRow()}; {totals}");
        if (!Check(totals, first, -amount))
        {
            return;
        }

        await DelayAsync(1, 200);
        totals = Pick(s_totals);
        if (Check(totals, await SendAsync(connection, $"UPDATE wallets SET v = v + {amount} WHERE {AnyRow()}; {totals}"), 0))
        {
            await SendAsync(connection, "COMMIT");
        }
    }

    private async Task MarkAsync(SimSqlConnection connection)
    {
        if (await SendAsync(connection, $"BEGIN; {CountMarked}") is not { } count)
        {
            return;
        }

        var marked = long.Parse(count, CultureInfo.InvariantCulture);
        CheckMarked(marked);
        await DelayAsync(1, 500);
        var change = marked < MarkedMax ? $"mark = 1 WHERE {AnyRow()}" : $"mark = 0 WHERE mark + 0 = 1 AND id % 2 = {Prng.Below(2)}";
        await SendAsync(connection, $"UPDATE wallets SET {change}; COMMIT");
    }

    // Returns the rows; null after an error that faults or other transactions explain.
    private async Task<string?> SendAsync(SimSqlConnection connection, string text)
    {
        var reply = await connection.QueryAsync(text);
        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"{text} was refused: {reply.Error}");
        }

        return reply.Error is null ? reply.Text : null;
    }

    private bool Check(string query, string? found, long sum)
    {
        if (found is not null && found != string.Create(CultureInfo.InvariantCulture, $"{Rows} {sum}"))
        {
            Fail($"a transaction must find {Rows} rows with the sum {sum}, but found {found}: {query}");
        }

        Run.World.Count(Checked, found is null ? 0 : 1);
        return found is not null;
    }

    private void CheckMarked(long marked)
    {
        if (marked > MarkedMax)
        {
            Fail($"{marked} rows are marked, although each transaction had counted fewer than {MarkedMax}");
        }
    }
}
