using OrleansGeo.Expressions;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Transactions insert rows with generated keys and unique values into a table that is regional by row, and learn these values before they
/// commit. Meanwhile another connection inserts the same value in some region. No value is stored twice.
/// </summary>
internal sealed class ShownKeys : SwarmFeature
{
    private const string Raced = "inserts of a generated value before its commit";
    private const string Database = "shownkeys";

    private long _rows;

    public override double Chance => 0.5;

    public override IEnumerable<string> Events => [Raced];

    public override SimRunOptions? Configure(SimRunOptions options) => options.ThreeRegions ? options : null;

    public override async Task SetUpAsync()
    {
        static ColumnSpec Generated(string name) => new(name, DatumType.Uuid, DefaultFunction: "gen_random_uuid()");
        ImmutableArray<ColumnSpec> columns =
            [Generated("id"), Generated("token"), new("n", DatumType.Int64), new("region", DatumType.String)];
        var spec = new TableSpec("orders", columns, ["id"], new TableLocality.RegionalByRow("region"))
        {
            Indexes = [new("byToken", ["token"], Unique: true)],
        };
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
    }

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(800, InsertInBlockAsync), RepeatAsync(1_500, InsertInStepsAsync));

    public override async Task CheckAsync()
    {
        var query = new SqlText("SELECT count(*), count(DISTINCT id), count(DISTINCT token) FROM orders", []);
        var counts = (await MustAsync((store, options) => store.ExecuteSqlAsync(Database, query, ReadBound.Strong, options, default)))
            .Items[0].Rows[0];
        if (counts[0] != counts[1] || counts[0] != counts[2])
        {
            Fail($"a generated value is stored twice: {counts[0]} rows have {counts[1]} keys and {counts[2]} tokens");
        }
    }

    private SimSqlConnection? Connect() =>
        Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store ? new(store, Database) { Options = new(TimeSpan.FromSeconds(4)) } : null;

    private async Task InsertInBlockAsync()
    {
        if (Connect() is not { } connection)
        {
            return;
        }

        var (n, column) = (++_rows, Pick(["id", "token"]));
        var showing = Pick([$" RETURNING {column}", $"; SELECT {column} FROM orders WHERE n = {n}"]);
        var reply = await connection.QueryAsync(
            $"BEGIN ISOLATION LEVEL {Pick(["READ COMMITTED", "SERIALIZABLE"])}; INSERT INTO orders (n) VALUES ({n}){showing}");
        if (reply.Error is null)
        {
            await RaceAsync(column, reply.Rows.Single()[0]!, () => connection.QueryAsync("COMMIT"));
        }

        await connection.QueryAsync("ROLLBACK");
    }

    private async Task InsertInStepsAsync()
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(4));
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store
            || (await store.BeginTransactionAsync(Database, new(), options, default)).Value is not { Id: var id })
        {
            return;
        }

        var insert = new RowWrite(WriteKind.Insert, [Datum.Null], [new("n", Datum.FromInt64(++_rows))], Precondition.None);
        var answer = await store.StepTransactionAsync(Database, id, new TransactionStep.Write([new("orders", insert)]), options, default);
        if (answer.Value is TransactionAnswer.Written([[var key]]))
        {
            var commit = new TransactionStep.Commit();
            await RaceAsync("id", key.ToString(), () => store.StepTransactionAsync(Database, id, commit, options, default));
        }
    }

    private async Task RaceAsync(string column, string value, Func<Task> commit)
    {
        var other = Connect()?.QueryAsync($"INSERT INTO orders ({column}, n, region) VALUES ('{value}', 0, '{Pick([.. Run.Regions])}')");
        await DelayAsync(1, 600);
        await commit();
        if (other is not null && await other is { IsDoneOrDisturbed: false, State: not SqlStates.UniqueViolation } refused)
        {
            Fail($"an insert of {value} was refused: {refused.Error}");
        }

        Run.World.Count(Raced);
    }
}
