using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Simulation.Scenarios.TransactionStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A request whose rows are all in one other region is executed there, and exactly once.</summary>
public sealed class ForwardingTests
{
    private const int Caller = 7;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_indexed = new("geo", "indexed");
    private static readonly ImmutableArray<Datum> s_key = ScenarioHost.Key("k");
    private readonly TransactionStory _story = new(31);

    public ForwardingTests()
    {
        var spec = new TableSpec(
            s_indexed.Table, [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.Regional(),
                SurvivalGoal.Zone)
        {
            Indexes = [new("by-v", ["v"], Unique: true)],
        };
        Ok(Host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
        Ok(_story.Put(1, s_indexed, "k", 0));
        Host.RunFor(1_000);
    }

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void Requests_of_several_steps_cost_one_round_trip()
    {
        Ok(_story.Put(1, s_indexed, "z", 9));
        var range = Host.RangeOf(s_indexed).Id.Value;
        Ok(Host.Ask(1, store => store.SplitRangeAsync(range, ScenarioHost.Key("m"), s_patient, default)));
        Host.RunFor(2_000);
        var scan = new ScanRequest([], null, null, [], false, 10, null);
        var byIndex = scan with { Index = "by-v", Prefix = [Datum.FromInt64(9)] };
        var conditional = new TransactionRequest(TransactionIsolation.Serializable, [], [Is(Wide, "k", 0)], [Add(Near, "k")]);
        ResponseMeta[] costs =
        [
            Paid(_story.Put(Caller, s_indexed, "k", 1)),
            Paid(_story.Transact(Caller, conditional)),
            Paid(Host.Ask(Caller, store => store.ScanAsync(s_indexed, scan, ReadBound.Strong, s_patient, default))),
            Paid(Host.Ask(Caller, store => store.ScanAsync(s_indexed, byIndex, ReadBound.Strong, s_patient, default))),
            Paid(Host.Ask(
                Caller, store => store.ReadRowsAsync(s_indexed, [s_key, ScenarioHost.Key("z")], ReadBound.Strong, s_patient, default))),
        ];
        Assert.All(costs, static cost => Assert.Equal(["europe-west1>us-east1"], cost.WanPath));
        Assert.All(costs, static cost => Assert.Equal((1, ScenarioHost.Home), (cost.RoundTrips, cost.ServedByRegion)));

        var refused = _story.Put(Caller, s_indexed, "other", 9);
        Assert.Equal(("unique-violation", 1), (refused.Error?.Code, refused.Meta.RoundTrips));
    }

    [Fact]
    public void The_session_of_a_forwarded_write_shows_it_to_a_stale_read()
    {
        var written = _story.Put(Caller, s_indexed, "k", 1);
        var read = Host.Read(Caller, s_indexed, "k", new ReadBound.Bounded(60_000), s_patient with { Session = written.Meta.Session });
        Assert.Equal(Ok(written).Version, Ok(read).Version);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(RequestForwarder.BugNoAnswerIsNotExecuted, "Expected: 1 Actual: 2", false)]
    public void A_write_whose_answer_is_lost_is_executed_once(bool isTransaction)
    {
        _story.Lose(static passing => passing.Outcome is RangeOutcome.Executed);
        Increment(isTransaction);
        Assert.Equal(1, Value());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_arrives_after_the_called_node_has_executed_it_changes_nothing(bool isTransaction) =>
        IncrementWithDelay(isTransaction, 11_000);

    [Fact]
    [Long]
    public void A_write_that_arrives_after_its_record_was_removed_changes_nothing() => IncrementWithDelay(false, 1_800_000);

    [Fact]
    public void A_write_continues_when_the_node_that_executes_it_crashes()
    {
        var home = Host.LeaseholderOf(s_indexed);
        _story.Lose(static passing => passing.Outcome is RangeOutcome.Executed);
        _story.Once(static passing => passing.Outcome is RangeOutcome.Executed, () => Host.Crash([home]));
        Assert.InRange(Host.Measure(() => Increment(false)).Ms, 1_000, 3_000);
        Assert.Equal(1, Ok(Host.Read(Caller, s_indexed, "k")).Row["v"].AsInt64());
    }

    [Fact]
    public void A_late_answer_counts_when_the_attempt_of_the_called_node_fails()
    {
        _story.Lose(static passing => passing.From.Value == Caller && passing.Operation is not (null or RangeOperation.Forward));
        Host.Cluster.Net.Delays = static message => message is RangeReply { Outcome: RangeOutcome.Executed } ? 3_000_000 : 0;
        Ok(_story.Put(Caller, s_indexed, "k", 1));
    }

    // The row is too large for the patch when the called node tries it, and small when the forwarded request arrives.
    [Fact]
    public void A_write_that_the_called_node_has_refused_is_not_executed_when_it_arrives()
    {
        var (table, half) = (new TableRef("geo", "large"), Datum.FromString(new('x', 2_200_000)));
        var spec = new TableSpec(
            table.Table, [new("k", DatumType.String), new("v", DatumType.String), new("w", DatumType.String), new("n", DatumType.Int64)],
            ["k"], new TableLocality.Regional(), SurvivalGoal.Zone)
        {
            Indexes = [new("by-n", ["n"])],
        };
        Ok(Host.Ask(1, home => home.CreateTableAsync("geo", spec, s_patient, default)));
        Ok(Host.Write(1, table, "k", half.AsString(), s_patient));
        Host.RunFor(1_000);

        Host.Cluster.Net.Delays = static message => message is RangeRequest { Operation: RangeOperation.Forward } ? 4_000_000 : 0;
        var patch = new RowWrite(WriteKind.Merge, s_key, [new("w", half), new("n", Datum.FromInt64(1))], Precondition.None);
        GeoResult<WriteResult>? patched = null;
        var store = Host.StoreOf(new(Caller))!;
        Host.Begin(async () => patched = await store.WriteRowAsync(table, patch, new(TimeSpan.FromSeconds(6)), default));
        Host.RunFor(3_800);
        Ok(Host.Write(1, table, "k", "small"));
        Host.RunFor(4_000);
        Assert.Equal("row-too-large", patched?.Error?.Code);
        Assert.Equal(Datum.Null, Ok(Host.Read(1, table, "k")).Row["n"]);
    }

    [Fact]
    public void Requests_follow_a_lease_that_has_left_the_home_region()
    {
        var range = Host.RangeOf(Wide);
        var caller = ScenarioHost.NodesOf("us-west1").Concat(ScenarioHost.NodesOf("europe-west1"))
            .First(node => !range.Configuration.IsMember(node));
        var near = range.Configuration.Voters.First(node => ScenarioHost.RegionOf(node) == ScenarioHost.RegionOf(caller));

        // The new leader returns the lease in its next pass of housekeeping, so the lease moves right after one.
        var replica = Host.NodeOf(near).Replicas[range.Id];
        Host.NodeOf(near).Housekeeping.Queue(replica);
        Host.RunUntil(() => !replica.Housekeeping.IsQueued, 1_000, "no housekeeping");
        Ok(Host.Ask(1, store => store.TransferLeaderAsync(range.Id.Value, $"{near}", s_patient, default)));
        var read = new TransactionRequest(TransactionIsolation.Serializable, [new(Wide.Table, s_key)], [], []);
        Assert.Equal(2, Paid(_story.Transact(caller.Value, read)).RoundTrips);
        Assert.Equal(0, Paid(_story.Transact(caller.Value, read)).RoundTrips);
    }

    [Fact]
    public void A_write_without_any_answer_has_an_unknown_outcome()
    {
        _story.Lose(static passing => passing.Outcome is not null && passing.To.Value == Caller);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, _story.Put(Caller, s_indexed, "k", 1).Error?.Kind);
        Assert.Equal(1, Value());
    }

    [Fact]
    public void A_node_executes_no_request_for_another_version_of_a_table()
    {
        RangeOperation? sent = null;
        _story.Lose(passing => passing.Operation is RangeOperation.Forward && (sent = passing.Operation) is not null);
        Increment(false);
        Ok(Host.Ask(1, store => store.ChangeTableAsync(s_indexed, new([new("more", DatumType.Int64)]), s_patient, default)));
        Assert.IsType<RangeOutcome.Unsuitable>(_story.Deliver(s_indexed, sent!));
    }

    private void IncrementWithDelay(bool isTransaction, long delayMs)
    {
        Host.Cluster.Net.Delays = message => message is RangeRequest { Operation: RangeOperation.Forward } ? delayMs * 1_000 : 0;
        Increment(isTransaction);
        Host.RunFor(delayMs);
        Assert.Equal(1, Value());
    }

    private HlcTimestamp Increment(bool isTransaction) => isTransaction
        ? Ok(_story.Transact(Caller, new(TransactionIsolation.Serializable, [], [Is(Wide, "k", 0)], [Add(s_indexed, "k")]))).CommitTimestamp
        : Ok(Host.Ask(Caller, store => store.WriteRowAsync(s_indexed, Add(s_indexed, "k").Write, s_patient, default))).Version;

    private long Value() => Ok(Host.Read(1, s_indexed, "k")).Row["v"].AsInt64();

    private static ResponseMeta Paid<T>(GeoResult<T> result)
        where T : class
    {
        Ok(result);
        return result.Meta;
    }
}
