using OrleansGeo.Localities;
using OrleansGeo.Schema;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Drafts;

/// <summary>Tests that a new index, column or child aborts no open transaction, whichever interfaces the two use.</summary>
[Long]
public sealed class SparedTransactionTests
{
    private const string Aborted = "the transaction was aborted";
    private const string Index = "CREATE INDEX ON items (n)";
    private const string Column = "ALTER TABLE items ADD extra int";
    private const string Child = "CREATE TABLE notes (id bigint PRIMARY KEY, item bigint REFERENCES items)";
    private const string IndexRoute = "the route for indexes";
    private const string ColumnRoute = "the route for columns";
    private const string ChildRoute = "the route for tables";

    private readonly LockStory _story = new();

    public static TheoryData<string> Changes { get; } =
        [Index, Column, Child, $"{Index}; {Column}; {Child}", IndexRoute, ColumnRoute, ChildRoute];

    private ScenarioHost Host => _story.Host;

    [Theory]
    [MemberData(nameof(Changes))]
    [ShowsPlantedBug(OpenTransactions.BugIsNotAwaited, Aborted, Index)]
    public void A_transaction_of_REST_commits(string change)
    {
        var open = Begin();
        Ok(Step(open, Put(1)));
        var changed = Start(change);
        Host.RunFor(7_000);

        var error = Step(open, Put(5)).Error ?? Step(open, new TransactionStep.Commit()).Error;

        Assert.True(error is null, $"{Aborted}: {error}");
        AssertChanged(changed);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    [ShowsPlantedBug(SchemaFences.BugSparesNone, Aborted, ColumnRoute)]
    public void A_block_commits(string change) => ChangeDuringBlock(change, isOptimistic: false);

    [Theory]
    [MemberData(nameof(Changes))]
    public void An_optimistic_block_commits(string change) => ChangeDuringBlock(change, isOptimistic: true);

    [Theory]
    [MemberData(nameof(Changes))]
    [ShowsPlantedBug(OpenTransactions.BugIsAwaitedForever, "the change waits", Index)]
    public void An_abandoned_transaction_delays_a_change_only_briefly_and_cannot_commit(string change)
    {
        var open = Begin();
        Ok(Step(open, Put(1)));
        var changed = Start(change);

        Host.RunFor(16_000);

        Assert.True(changed.IsCompleted, "the change waits");
        Assert.Null(_story.Finish(changed));
        Assert.Equal(OpenTransactionErrors.ConflictCode, Step(open, new TransactionStep.Commit()).Error?.Code);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    [ShowsPlantedBug(OpenTransactions.BugEntersClosedTable, "other transactions kept a table", Column)]
    public void Overlapping_transactions_neither_fail_nor_keep_a_change_waiting_and_all_rows_are_indexed(string change)
    {
        var (errors, next, changed) = (new List<GeoError>(), 10L, default(Task<GeoError?>));
        int[] nodes = [1, 2, 4, Europe];
        var writers = Array.ConvertAll(nodes, node => _story.Start(() => WriteAsync(Host.StoreOf(new(node))!, node)));
        Host.RunFor(1_000);
        changed = Start(change);
        Host.RunFor(30_000);

        Assert.True(errors.Count == 0 && changed.IsCompleted, $"{Aborted}, or the change waits: {errors.FirstOrDefault()}");
        Assert.Null(_story.Finish(changed));
        Assert.All(writers, static writer => Assert.True(writer.IsCompleted));
        AssertIndexed(next - 10);

        async Task<bool> WriteAsync(IGeoStore store, int node)
        {
            while (changed?.IsCompleted != true)
            {
                var open = Ok(await store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default)).Id;
                var error = (await StepAsync(store, open, Put(next++))).Error;
                await ExecuteAsync(store, $"SELECT pg_sleep(0.{node + 2})");
                error ??= (await StepAsync(store, open, new TransactionStep.Commit())).Error;
                errors.AddRange(error is null ? [] : [error]);
            }

            return true;
        }
    }

    [Fact]
    [ShowsPlantedBug(ForeignKeyValidations.BugAnswersWhileWaiting, "a child has no parent")]
    public void A_new_child_is_answered_only_when_no_earlier_transaction_can_delete_its_parents()
    {
        // A child would wait for the lock of any other block.
        Host.RunFor(3_000);
        var block = _story.Begin(1, Serializable, "SET LOCAL geo.optimistic_transactions = on; DELETE FROM items WHERE id = 1");
        Assert.Null(_story.Finish(Start(ChildRoute)));

        Ok(Host.Query(1, "INSERT INTO notes VALUES (1, 1)"));

        Assert.True(_story.Send(block, "COMMIT") == "40001", "a child has no parent");
    }

    [Fact]
    public void A_later_change_waits_again_for_an_active_transaction()
    {
        var open = Begin();
        Ok(Step(open, Put(1)));
        Assert.Equal("57014", Host.Define(Column, options: new(TimeSpan.FromSeconds(5))).State());
        Host.RunFor(11_000);
        Ok(Step(open, Put(5)));
        var changed = Start(Index);
        Host.RunFor(5_000);

        Assert.Null(Step(open, new TransactionStep.Commit()).Error);
        AssertChanged(changed);
    }

    private static TransactionStep.Write Put(long id) => new([new(Items.Table, new(
        WriteKind.Put, [Datum.FromInt64(id)], [new("n", Datum.FromInt64(1))], Precondition.None))]);

    private static Task<GeoResult<SqlResults>> ExecuteAsync(IGeoStore store, string text) =>
        store.ExecuteSqlAsync(SqlHost.Database, new(text, []), ReadBound.Strong, SqlHost.Patient, default);

    private static Task<GeoResult<TransactionAnswer>> StepAsync(IGeoStore store, string open, TransactionStep step) =>
        store.StepTransactionAsync(SqlHost.Database, open, step, SqlHost.Patient, default);

    private void ChangeDuringBlock(string change, bool isOptimistic)
    {
        var block = new SimSqlConnection(Host.StoreOf(new(Europe))!, SqlHost.Database, isOptimistic);
        Host.RunFor(2_000);
        Assert.Equal("", _story.Send(block, "BEGIN; UPDATE items SET n = 1 WHERE id = 1"));
        var changed = Start(change);
        Host.RunFor(12_000);

        var end = _story.Send(block, "UPDATE items SET u = 9 WHERE id = 2; INSERT INTO items (id, n) VALUES (5, 1)")
            + _story.Send(block, "COMMIT");

        Assert.True(end.Length == 0, $"{Aborted}: {end}");
        AssertChanged(changed);
    }

    private void AssertChanged(Task<GeoError?> changed)
    {
        Assert.Null(_story.Finish(changed));
        AssertIndexed(2);
    }

    private void AssertIndexed(long rows)
    {
        var index = Host.TableOf(Items.Table).Spec.Indexes.FirstOrDefault(static one => one.Columns is ["n"]);
        var scan = new ScanRequest([Datum.FromInt64(1)], null, null, [], false, GeoLimits.PageRowsMax, null) { Index = index?.Name };
        Assert.Equal($"{rows}", Host.Query(4, "SELECT count(*) FROM items WHERE n + 0 = 1").Text());
        if (index is not null)
        {
            var page = Ok(Host.Ask(4, store => store.ScanAsync(Items, scan, ReadBound.Strong, SqlHost.Patient, default)));
            Assert.Equal(rows, page.Rows.Length);
        }
    }

    private string Begin() => Ok(Host.Ask(Europe, store =>
        store.BeginTransactionAsync(SqlHost.Database, new() { IdleTimeout = GeoLimits.IdleTimeoutMax }, SqlHost.Patient, default))).Id;

    private GeoResult<TransactionAnswer> Step(string open, TransactionStep step) => Host.Ask(Europe, store => StepAsync(store, open, step));

    private Task<GeoError?> Start(string change) => _story.Start(() => ChangeAsync(Host.StoreOf(new(1))!, change));

    private async Task<GeoError?> ChangeAsync(IGeoStore store, string change)
    {
        var options = SqlHost.Patient;
        switch (change)
        {
            case ColumnRoute:
                return (await store.ChangeTableAsync(Items, new([new("extra", DatumType.Int64)]), options, default)).Error;
            case ChildRoute:
                TableSpec notes = new(
                    "notes", [new("id", DatumType.Int64), new("item", DatumType.Int64)], ["id"], new TableLocality.Regional())
                {
                    ForeignKeys = [new("item", ["item"], Items.Table, ["id"])],
                };
                return (await store.CreateTableAsync(SqlHost.Database, notes, options, default)).Error;
            case IndexRoute:
                var begun = Ok(await store.WorkOnIndexAsync(Items, new IndexWork.Add(new("byN", ["n"])), options, default));
                while (Host.Cluster.View.Operations.GetValueOrDefault(begun.Id) is not { HasEnded: true })
                {
                    await ExecuteAsync(store, "SELECT pg_sleep(0.1)");
                }

                return null;
            default:
                return (await ExecuteAsync(store, change)).Error;
        }
    }
}
