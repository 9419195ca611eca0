using OrleansGeo.Hosting;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The writes of one turn to one replica travel in one call, as they do between silos.</summary>
public sealed class SharedCallTests
{
    private const int Caller = 7;
    private static readonly TableRef s_table = ScenarioHost.Regional;
    private readonly ScenarioHost _host = new(41, syncMicros: 200);

    public SharedCallTests()
    {
        _host.Crash(_host.Nodes);
        _host.Cluster.Carrier = new(_host.World, _host.Cluster.Net);
        _host.Restart(_host.Nodes);
        _host.AwaitReady();
        _host.RunFor(10_000);
        Ok(_host.Write(Caller, s_table, "k", "v"));
    }

    private long SharedCalls => _host.World.Counts.GetValueOrDefault(SimCarrier.Shared);

    private long OwnCalls => _host.World.Counts.GetValueOrDefault(SimCarrier.Own);

    [Fact]
    public void Writes_of_one_turn_share_a_call_and_cost_what_one_does()
    {
        var alone = WriteTogether(["a"], "v");
        var together = WriteTogether([.. Enumerable.Range(0, 50).Select(static i => $"k{i}")], "v");
        Assert.Equal(1, SharedCalls);
        Assert.All(together, write => Assert.Equal(alone[0].Meta.RoundTrips, write.Meta.RoundTrips));
    }

    [Fact]
    public void The_intents_of_a_commit_for_one_node_share_a_call()
    {
        var global = new TableRef("geo", "global");
        _host.CreateTable(global, SurvivalGoal.Zone, new TableLocality.Global());
        _host.RunFor(3_000);
        var (leaseholder, zonal) = (_host.NodeOf(_host.LeaseholderOf(global)).Self.Name, _host.RangeOf(ScenarioHost.Zonal).Id.Value);
        Ok(_host.Ask(1, store => store.TransferLeaderAsync(zonal, leaseholder, RequestOptions.Default, default)));
        var caller = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _host.LeaseholderOf(global)).Value;
        var (put, options) = (Put("a") with { Table = global.Table }, RequestOptions.Default);
        TransactionRequest both = new(TransactionIsolation.Serializable, [], [], [put, put with { Table = ScenarioHost.Zonal.Table }]);
        _host.RunFor(1_000);
        Ok(_host.Write(caller, global, "b", "v"));
        Ok(_host.Write(caller, ScenarioHost.Zonal, "b", "v"));
        Assert.Equal(_host.LeaseholderOf(global), _host.LeaseholderOf(ScenarioHost.Zonal));

        // The zonal range answers first. The reply of the other follows as a message.
        var (answer, ms) = _host.Measure(() => _host.Ask(caller, store => store.TransactAsync("geo", both, options, default)));

        Ok(answer);
        Assert.Equal((1, 1), (SharedCalls, answer.Meta.RoundTrips));
        Assert.InRange(ms, 64, 80);
    }

    [Fact]
    public void Large_writes_are_divided_among_several_calls()
    {
        WriteTogether([.. Enumerable.Range(0, 6).Select(static i => $"k{i}")], new('v', 150_000));
        Assert.Equal(3, SharedCalls);
    }

    // Each write of a key waits for the commit of the one before it.
    [Fact]
    [ShowsPlantedBug(PeerAnswers.BugWaitsForAllWrites, "a write waited for others")]
    public void A_write_that_waits_delays_no_other_write_of_its_call()
    {
        var alone = WriteTogether(["a"], "v")[0];
        var together = WriteTogether([.. Enumerable.Repeat("k", 10), "a"], "v");
        Assert.Equal(1, SharedCalls);
        Assert.True(together[^1].Micros < 2 * alone.Micros, "a write waited for others");
        Assert.True(together.Max(static write => write.Micros) > 2 * alone.Micros, "no write had to wait");
    }

    [Fact]
    public void A_leaseholder_calls_itself_for_a_write_and_a_transaction_but_not_for_a_read()
    {
        var (leaseholder, before) = (_host.LeaseholderOf(s_table).Value, OwnCalls);
        Ok(_host.Write(leaseholder, s_table, "a", "v"));
        Assert.Equal(before + 1, OwnCalls);
        Ok(_host.Ask(leaseholder, PutTwoAsync));
        Ok(_host.Read(leaseholder, s_table, "a"));
        Assert.Equal(before + 2, OwnCalls);
    }

    // A reply that is lost makes its caller repeat the request after half a second.
    [Fact]
    public void The_later_replies_of_a_call_of_a_leaseholder_to_itself_arrive()
    {
        var leaseholder = _host.LeaseholderOf(s_table).Value;
        Ok(_host.Write(leaseholder, s_table, "a", "v"));
        var (answers, ms) = _host.Measure(() => _host.Ask(leaseholder, store => Task.WhenAll(PutTwoAsync(store), PutTwoAsync(store))));
        Assert.All(answers, static answer => Ok(answer));
        Assert.Equal(1, SharedCalls);
        Assert.InRange(ms, 100, 400);
    }

    // While the write commits, the caller takes the other voters for lost. So it makes no second attempt, whose outcome would be open too.
    [Fact]
    [Long]
    [ShowsPlantedBug(PeerRequests.BugNoAnswerIsNotSent, "a write has taken effect after the answer")]
    public void A_write_whose_call_breaks_after_it_has_arrived_has_an_unknown_outcome()
    {
        var (caller, leaseholder) = (_host.NodeOf(new(Caller)), _host.LeaseholderOf(s_table));
        NodeId[] others = [.. _host.Nodes.Except([caller.Id, leaseholder])];
        _host.Cluster.Network.Cut(WanSide.Nodes(others), WanSide.Nodes(caller.Id));
        var voters = _host.RangeOf(s_table).Configuration.Voters;
        _host.RunUntil(() => voters.Count(voter => caller.LastHeardMicros(voter) > 1_420_000) > voters.Length / 2, 2_000, "all are heard");
        _host.Cluster.Network.Cut(WanSide.Nodes(leaseholder), WanSide.Nodes(caller.Id));

        var answer = _host.Write(Caller, s_table, "new", "v");

        Ok(_host.Read(1, s_table, "new"));
        Assert.True(answer.Error?.Kind == GeoErrorKind.OutcomeUnknown, $"a write has taken effect after the answer {answer.Error}");
    }

    private static async Task<GeoResult<TransactionResult>> PutTwoAsync(IGeoStore store) => await store.TransactAsync(
        s_table.Database, new(TransactionIsolation.Serializable, [], [], [Put("a"), Put("b")]), new(TimeSpan.FromSeconds(30)), default);

    private static TransactionWrite Put(string key) => new(s_table.Table, ScenarioHost.Put(key, "v"));

    private (ResponseMeta Meta, long Micros)[] WriteTogether(string[] keys, string value)
    {
        var (store, began) = (_host.StoreOf(new(Caller))!, _host.World.NowMicros);
        return _host.Ask(Caller, _ => Task.WhenAll(keys.Select(async key =>
        {
            var written = await store.WriteRowAsync(s_table, ScenarioHost.Put(key, value), new(TimeSpan.FromSeconds(30)), default);
            Ok(written);
            return (written.Meta, _host.World.NowMicros - began);
        })));
    }
}
