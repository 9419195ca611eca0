using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Requests with an idempotency key that are repeated after the region of their client was added to the table. The region that stores their
/// records has changed in between.
/// </summary>
public sealed class EarlierRequestTests
{
    private const string Home = "us-east1";
    private const string Added = "us-west1";
    private const string Other = "europe-west1";
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly RequestOptions s_once = s_patient with { IdempotencyKey = "once", Region = Added };
    private static readonly TableRef s_table = new("solo", "t");

    private readonly ScenarioHost _host = new(73, syncMicros: 200);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_transaction_is_executed_once_after_its_table_got_a_region(bool wasRegional)
    {
        Create(["k"], wasRegional ? new TableLocality.Regional() : null, Home);
        Ok(Write(1, Of(WriteKind.Put, "k"), s_patient));
        var made = Ok(Transact());
        if (wasRegional)
        {
            Move(new TableLocality.RegionalByRow("region"));
        }

        Change(new DatabaseChange.AddRegion(Added));
        IsMadeAsBefore(made);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_request_is_executed_once_after_its_table_changed_locality(bool becomesGlobal)
    {
        Create(["k"], null, Home, Added);
        Ok(Write(4, Of(WriteKind.Put, "k"), s_patient));
        var made = Ok(Transact());
        var alone = Ok(Write(4, Of(WriteKind.Merge, "k"), s_once with { IdempotencyKey = "alone" }));
        Ok(Write(1, Of(WriteKind.Increment, "k"), s_patient));
        Move(becomesGlobal ? new TableLocality.Global() : new TableLocality.Regional());
        Assert.Equal(alone.Version, Ok(Write(4, Of(WriteKind.Merge, "k"), s_once with { IdempotencyKey = "alone" })).Version);
        IsMadeAsBefore(made);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_write_to_a_region_that_was_closed_is_executed_once(bool isTransaction)
    {
        Create(["k"], null, Home, Added);
        var write = new RowWrite(WriteKind.Put, ScenarioHost.Key("k"), [new("region", Datum.FromString(Added))], Precondition.None);
        var first = Send(4);
        Move(new TableLocality.Regional());
        Assert.Equal(first, Send(1));

        HlcTimestamp Send(int node) => !isTransaction ? Ok(Write(node, write, s_once)).Version : Ok(_host.Ask(
            node, store => store.TransactAsync("solo", new(TransactionIsolation.Serializable, [], [], [new("t", write)]), s_once, default)))
            .CommitTimestamp;
    }

    [Fact]
    public void A_repeated_write_of_a_column_that_came_back_is_executed_once()
    {
        Create(["k"], null, Home, Added);
        var first = Ok(Write(4, Of(WriteKind.Put, "k"), s_once));
        Alter(new TableAlteration.DropColumn("n"));
        Move(new TableLocality.Regional());
        Ok(_host.Ask(1, store => store.ChangeTableAsync(s_table, new([new("n", DatumType.Int64)]), s_patient, default)));
        Assert.Equal(first.Version, Ok(Write(1, Of(WriteKind.Put, "k"), s_once)).Version);
    }

    [Fact]
    public void An_insert_is_executed_once_when_the_region_is_a_key_column()
    {
        Create(["region", "k"], null, Home);
        var first = Ok(Insert("first"));
        Change(new DatabaseChange.AddRegion(Added));
        var second = Ok(Insert("second"));
        Assert.Equal((Home, Added), (first.Key[0].AsString(), second.Key[0].AsString()));
        Ok(Write(1, new(WriteKind.Delete, second.Key, [], Precondition.None), s_patient));
        Change(new DatabaseChange.DropRegion(Added));
        AreMadeAsBefore();
        Change(new DatabaseChange.AddRegion(Added));
        AreMadeAsBefore();

        void AreMadeAsBefore()
        {
            foreach (var (name, made) in new[] { ("first", first), ("second", second) })
            {
                var again = Ok(Insert(name));
                Assert.Equal((made.Key[0], made.Version), (again.Key[0], again.Version));
            }
        }

        GeoResult<WriteResult> Insert(string name) => Write(
            4, new(WriteKind.Insert, [Datum.Null, Datum.FromString("k")], [new("n", Datum.FromInt64(0))], Precondition.None),
            s_once with { IdempotencyKey = name });
    }

    [Fact]
    public void Explain_predicts_the_cost_of_finding_earlier_requests_in_another_region()
    {
        Create(["k"], null, Home);
        Change(new DatabaseChange.AddRegion(Added));
        Ok(Write(4, Of(WriteKind.Put, "k"), s_patient));
        Ok(Write(4, Of(WriteKind.Merge, "k"), s_once));
        _host.RunFor(3_000);
        foreach (var (name, region, trips) in new[] { ("new", Added, 1), (null, Added, 0), ("other", Home, 1) })
        {
            var options = s_patient with { IdempotencyKey = name, Region = region };
            var plan = new ExplainRequest.Write(s_table, [Of(WriteKind.Merge, "k")]);
            var said = Ok(_host.Ask(4, store => store.ExplainAsync(plan, options, default)));
            var paid = Write(4, Of(WriteKind.Merge, "k"), options).Meta;
            Assert.Equal((trips, trips), (said.RoundTrips, paid.RoundTrips));
        }
    }

    /// <summary>
    /// One node uses the old schema of the table and one uses the new schema, so each would store the request record in another region.
    /// </summary>
    [Theory]
    [InlineData(WriteKind.Increment, Home, true)]
    [InlineData(WriteKind.Increment, Home, false)]
    [InlineData(WriteKind.Insert, Added, true)]
    [InlineData(WriteKind.Insert, Added, false)]
    [InlineData(WriteKind.Merge, Other, true)]
    [InlineData(WriteKind.Merge, Other, false)]
    public void A_request_is_executed_once_through_nodes_with_different_schemas(WriteKind kind, string outdatedIn, bool outdatedFirst)
    {
        Create(["k"], null, Home, Other);
        Ok(Write(1, Of(WriteKind.Put, "at home"), s_patient));
        var elsewhere = Ok(Write(7, Of(WriteKind.Put, "elsewhere"), s_patient));
        var write = kind switch
        {
            WriteKind.Increment => Of(kind, "at home"),
            WriteKind.Insert => Of(kind, "new"),
            _ => Of(kind, "elsewhere") with { Precondition = Precondition.VersionIs(elsewhere.Version) },
        };
        var leader = _host.Nodes.First(node => _host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });

        // The node that does not learn of the change must still reach the ranges of the table.
        var view = _host.NodeOf(leader).System;
        var other = view.RangesByStart.Values.First(range => range.PartitionId == Table(leader).PartitionIn(Other)!.Id).Id.Value;
        Ok(_host.Ask(1, store => store.TransferLeaderAsync(other, "n9", s_patient, default)));
        var outdated = ScenarioHost.NodesOf(outdatedIn).First(node => node != leader && node != _host.LeaseholderOf(s_table));
        var near = ScenarioHost.NodesOf(Added).First(node => node != leader && node != outdated);
        _host.Begin(() => _host.StoreOf(leader)!.ChangeDatabaseAsync("solo", new DatabaseChange.AddRegion(Added), s_patient, default));
        RunUntil(() => Knows(leader));
        _host.Cluster.Network.Cut(WanSide.Nodes(leader), WanSide.Nodes(outdated));
        _host.Cluster.Network.Cut(WanSide.Nodes(outdated), WanSide.Nodes(leader));
        RunUntil(() => Knows(near));
        Assert.False(Knows(outdated));
        var brief = s_once with { Timeout = TimeSpan.FromSeconds(3) };
        var first = Ok(Write((outdatedFirst ? outdated : near).Value, write, brief));
        var second = Write((outdatedFirst ? near : outdated).Value, write, brief);
        Assert.True(outdatedFirst ? second.Value?.Version == first.Version : second.Error?.Code == "schema-changed", $"{second.Error}");
        _host.Cluster.Network.HealAll();
        _host.RunFor(3_000);
        foreach (var node in new[] { outdated, near })
        {
            Assert.Equal(first.Version, Ok(Write(node.Value, write, s_once)).Version);
        }

        Assert.Equal(kind == WriteKind.Increment ? 1 : 0, Value(write.Key[0].AsString()));
    }

    private bool Knows(NodeId node) => Table(node).PartitionIn(Added) is not null;

    private TableDescriptor Table(NodeId node) => _host.NodeOf(node).System.Tables[(s_table.Database, s_table.Table)].Info;

    private void RunUntil(Func<bool> condition)
    {
        for (var i = 0; !condition(); i++)
        {
            Assert.True(i < 300_000, "the change gets nowhere");
            _host.World.RunFor(100);
        }
    }

    private void Create(ImmutableArray<string> key, TableLocality? locality, params ImmutableArray<string> regions)
    {
        Ok(_host.Ask(1, store => store.CreateDatabaseAsync(new("solo", Home, regions), s_patient, default)));
        ColumnSpec[] columns = [new("k", DatumType.String, Nullable: false), new("n", DatumType.Int64)];
        Ok(_host.Ask(1, store => store.CreateTableAsync(
            "solo", new("t", [.. columns], key, locality ?? new TableLocality.RegionalByRow("region")), s_patient, default)));
        _host.RunFor(2_000);
    }

    private void Change(DatabaseChange change) =>
        Await(Ok(_host.Ask(1, store => store.ChangeDatabaseAsync("solo", change, s_patient, default))));

    private void Move(TableLocality locality) =>
        Await(Ok(_host.Ask(1, store => store.MoveTableAsync(s_table, new(locality), s_patient, default))));

    private void Alter(TableAlteration change) => Ok(_host.Ask(1, store => store.AlterTableAsync(s_table, change, s_patient, default)));

    private void Await(OperationInfo change)
    {
        _host.RunUntil(
            () => Ok(_host.Ask(1, store => store.GetOperationAsync(change.Id, s_patient, default))).Ended is not null, 60_000, "no end");
        _host.RunFor(3_000);
    }

    private GeoResult<TransactionResult> Transact() => _host.Ask(4, store => store.TransactAsync(
        "solo",
        new(TransactionIsolation.Serializable, [new("t", ScenarioHost.Key("k"))], [], [new("t", Of(WriteKind.Increment, "k"))]),
        s_once, default));

    private void IsMadeAsBefore(TransactionResult made)
    {
        var before = Value("k");
        for (var i = 0; i < 3; i++)
        {
            var again = Ok(Transact());
            Assert.Equal((made.CommitTimestamp, made.Writes[0].Version), (again.CommitTimestamp, again.Writes[0].Version));
            Assert.Equal(made.Reads[0]!.Row["n"], again.Reads[0]!.Row["n"]);
        }

        Assert.Equal(before, Value("k"));
    }

    private GeoResult<WriteResult> Write(int node, RowWrite write, RequestOptions options) =>
        _host.Ask(node, store => store.WriteRowAsync(s_table, write, options, default));

    private static RowWrite Of(WriteKind kind, string key) => new(
        kind, ScenarioHost.Key(key), [new("n", Datum.FromInt64(kind == WriteKind.Increment ? 1 : 0))], Precondition.None);

    private long Value(string key) => Ok(_host.Read(1, s_table, key)).Row["n"].AsInt64();
}
