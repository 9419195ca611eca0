using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Columns and names change while a node misses the change, or while requests and transactions are open.</summary>
public sealed class AlterationStoryTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_table = TransactionStory.Near;
    private readonly TransactionStory _story = new(41);

    private ScenarioHost Host => _story.Host;

    private int Leader => Host.Nodes.First(node => Host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true }).Value;

    [Fact]
    [ShowsPlantedBug("columns.answers-early", "a node wrote with the old columns")]
    public void A_node_that_missed_a_new_name_of_a_column_cannot_write_with_the_old_one()
    {
        var outdated = CutOffFromCatalog();
        Alter(s_table, new TableAlteration.RenameColumn("v", "w"));
        Assert.False(_story.Put(outdated, s_table, "k", 7).IsOk, "a node wrote with the old columns");
        Assert.Equal(0, Ok(Host.Read(Leader, s_table, "k")).Row["w"].AsInt64());
    }

    [Fact]
    public void A_node_that_missed_a_rename_cannot_write_to_the_old_table()
    {
        var outdated = CutOffFromCatalog();
        Alter(s_table, new TableAlteration.Rename("old"));
        Alter(s_table with { Table = "old" }, new TableAlteration.DropFormerName(s_table.Table));
        Assert.False(_story.Put(outdated, s_table, "k", 7).IsOk, "a node wrote with the old name");
        Assert.Equal(0, Ok(Host.Read(Leader, s_table with { Table = "old" }, "k")).Row["v"].AsInt64());
    }

    [Fact]
    public void A_node_that_missed_a_new_column_returns_no_row_without_it()
    {
        var outdated = CutOffFromCatalog();
        Ok(Host.Ask(Leader, store => store.ChangeTableAsync(s_table, new([new("note", DatumType.String)]), s_patient, default)));
        var merge = new RowWrite(WriteKind.Merge, ScenarioHost.Key("k"), [new("note", Datum.FromString("new"))], Precondition.None);
        Ok(Host.Ask(Leader, store => store.WriteRowAsync(s_table, merge, s_patient, default)));
        var read = Host.Read(outdated, s_table, "k");
        Assert.False(read.IsOk && read.Value.Row["note"].IsNull, "a strong read lacks an acknowledged value");
    }

    [Fact]
    [ShowsPlantedBug("columns.checks-without-fence", "Not found: the row k has no value in v")]
    public void A_null_from_a_node_that_missed_the_check_is_found()
    {
        var outdated = CutOffFromCatalog();
        _story.Lose(static passing =>
            passing.Operation is RangeOperation.Fence or RangeOperation.Versioned { Operation: RangeOperation.Fence });
        var check = Ok(Host.Ask(Leader, store => store.ForbidNullAsync(s_table, "v", s_patient, default)));
        Host.RunFor(3_000);
        Ok(Host.Ask(outdated, store => store.WriteRowAsync(s_table, Clear("k"), s_patient, default)));
        _story.LoseNothing();
        Assert.Contains("the row k has no value in v", EndOf(check).Failure, StringComparison.Ordinal);
        Ok(Host.Ask(Leader, store => store.WriteRowAsync(s_table, Clear("k"), s_patient, default)));
    }

    [Fact]
    public void A_null_of_an_unresolved_transaction_is_found()
    {
        _story.Lose(static passing => passing.From.Value == 4
            && passing.Operation is RangeOperation.UpdateTransactionRecord or RangeOperation.Finish);
        Ok(_story.Transact(4, new(
            TransactionIsolation.Serializable, [], [],
            [TransactionStory.Add(TransactionStory.Far, "k"), new(s_table.Table, Clear("k"))])));
        var check = Ok(Host.Ask(1, store => store.ForbidNullAsync(s_table, "v", s_patient, default)));
        Assert.Equal(OperationState.Failed, EndOf(check).State);
    }

    [Fact]
    public void A_cancelled_check_allows_nulls_again_and_blocks_a_rename_before()
    {
        _story.Lose(static passing =>
            passing.Operation is RangeOperation.Fence or RangeOperation.Versioned { Operation: RangeOperation.Fence });
        var check = Ok(Host.Ask(1, store => store.ForbidNullAsync(s_table, "v", s_patient, default)));
        Assert.Equal("null-not-allowed", Host.Ask(1, store => store.WriteRowAsync(s_table, Clear("k"), s_patient, default)).Error?.Code);
        var rename = Host.Ask(1, store => store.AlterTableAsync(s_table, new TableAlteration.Rename("other"), s_patient, default));
        Assert.Equal("table-busy", rename.Error?.Code);
        Ok(Host.Ask(1, store => store.SteerOperationAsync(check.Id, OperationCommand.Cancel, s_patient, default)));
        _story.LoseNothing();

        // The node of the write learns of the end later than the client.
        var late = new NodeId(9);
        Host.Cluster.Net.Delays = message => message is Message { Range.Value: 1 } sent && sent.To == late ? 1_000_000 : 0;
        Assert.Equal(OperationState.Cancelled, EndOf(check).State);
        Ok(Host.Ask(late.Value, store => store.WriteRowAsync(s_table, Clear("k"), s_patient, default)));
    }

    [Fact]
    public void An_open_transaction_cannot_commit_a_null_after_the_check()
    {
        var open = Ok(Host.Ask(1, store => store.BeginTransactionAsync("geo", new(), s_patient, default))).Id;
        Ok(Step(new TransactionStep.Write([new(s_table.Table, Clear("k"))])));
        Assert.Equal(OperationState.Done, EndOf(Ok(Host.Ask(1, store => store.ForbidNullAsync(s_table, "v", s_patient, default)))).State);
        Assert.False(Step(new TransactionStep.Commit()).IsOk);
        Assert.Equal(0, Ok(Host.Read(1, s_table, "k")).Row["v"].AsInt64());

        GeoResult<TransactionAnswer> Step(TransactionStep step) =>
            Host.Ask(1, store => store.StepTransactionAsync("geo", open, step, s_patient, default));
    }

    [Fact]
    public void A_transaction_that_is_repeated_after_a_drop_gets_its_outcome()
    {
        var request = TransactionStory.AddOne("k", TransactionStory.Far, s_table);
        var made = Ok(_story.Transact(1, request, "once"));
        Alter(s_table, new TableAlteration.DropColumn("v"));
        Assert.Equal(made.CommitTimestamp, Ok(_story.Transact(5, request, "once")).CommitTimestamp);
        Assert.Equal("unknown-column", _story.Transact(5, request, "new").Error?.Code);
    }

    [Fact]
    public void A_widened_column_returns_a_whole_decimal_in_its_former_type()
    {
        Alter(s_table, new TableAlteration.WidenColumn("v", DatumType.Decimal));
        Assert.Equal((DatumType.Int64, 5L), (Stored(5.00m).Type, Stored(5.00m).AsInt64()));
        Assert.Equal(2, Stored(5.50m).AsDecimal().Scale);

        Datum Stored(decimal value)
        {
            var put = new RowWrite(WriteKind.Put, ScenarioHost.Key("k"), [new("v", Datum.FromDecimal(value))], Precondition.None);
            Ok(Host.Ask(1, store => store.WriteRowAsync(s_table, put, s_patient, default)));
            return Ok(Host.Read(1, s_table, "k")).Row["v"];
        }
    }

    [Fact]
    public void An_index_of_a_widened_column_takes_bounds_of_the_former_type()
    {
        Alter(s_table, new TableAlteration.WidenColumn("v", DatumType.Decimal));
        EndOf(Ok(Host.Ask(1, store => store.WorkOnIndexAsync(s_table, new IndexWork.Add(new("by-v", ["v"])), s_patient, default))));
        Ok(_story.Put(1, s_table, "five", 5));
        var scan = new ScanRequest([], null, null, [], false, 10, null) { Index = "by-v" };
        Assert.All([scan with { Prefix = [Datum.FromInt64(5)] }, scan with { From = [Datum.FromInt64(1)] }], one => Assert.Equal(
            "five",
            Assert.Single(Ok(Host.Ask(1, store => store.ScanAsync(s_table, one, ReadBound.Strong, s_patient, default))).Rows)
                .Key[0].AsString()));
    }

    [Fact]
    public void A_new_column_with_a_former_name_gets_its_own_generated_values()
    {
        var (table, id) = (s_table with { Table = "ids" }, new ColumnSpec("id", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"));
        var spec = new TableSpec(table.Table, [new("k", DatumType.String), id], ["k"], new TableLocality.Regional());
        Ok(Host.Ask(1, store => store.CreateTableAsync(table.Database, spec, s_patient, default)));
        Alter(table, new TableAlteration.RenameColumn("id", "old"));
        Alter(table, new TableAlteration.DropFormerColumnName("id"));
        Ok(Host.Ask(1, store => store.ChangeTableAsync(table, new([id]), s_patient, default)));
        var put = new RowWrite(WriteKind.Put, ScenarioHost.Key("k"), [], Precondition.None);
        var row = Ok(Host.Ask(1, store => store.WriteRowAsync(table, put, s_patient, default))).Row!;
        Assert.NotEqual(row["old"].AsUuid(), row["id"].AsUuid());
    }

    private static RowWrite Clear(string key) => new(WriteKind.Merge, ScenarioHost.Key(key), [new("v", Datum.Null)], Precondition.None);

    private void Alter(TableRef table, TableAlteration alteration) =>
        Ok(Host.Ask(Leader, store => store.AlterTableAsync(table, alteration, s_patient, default)));

    // The node still reaches the range of the table.
    private int CutOffFromCatalog()
    {
        var leader = new NodeId(Leader);
        Assert.NotEqual(leader, Host.LeaseholderOf(s_table));
        var outdated = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader && node != Host.LeaseholderOf(s_table));
        Host.Cluster.Network.Cut(WanSide.Nodes(leader), WanSide.Nodes(outdated));
        Host.Cluster.Network.Cut(WanSide.Nodes(outdated), WanSide.Nodes(leader));
        Host.RunFor(6_000);
        return outdated.Value;
    }

    private OperationInfo EndOf(OperationInfo operation)
    {
        Host.RunUntil(() => Get().Ended is not null, 120_000, "the operation did not end");
        return Get();

        OperationInfo Get() => Ok(Host.Ask(Leader, store => store.GetOperationAsync(operation.Id, s_patient, default)));
    }
}
