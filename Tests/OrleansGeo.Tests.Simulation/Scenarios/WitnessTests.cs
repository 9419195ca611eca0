using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Checkers;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// A database with two regions, us-east1 and europe-west1, and a witness in us-west1. Each range has four full voters and one witness that
/// keeps only the end of the log.
/// </summary>
public sealed class WitnessTests
{
    private const string Other = "europe-west1";
    private const string Witness = "us-west1";
    private const int LogKeepBytes = 4 << 10;
    private const int OutageWrites = 400;
    private static readonly TableRef s_table = new("pair", "t");

    [Theory]
    [InlineData(ScenarioHost.Home)]
    [InlineData(Other)]
    [InlineData(Witness)]
    public void Two_regions_and_a_witness_survive_the_loss_of_any_region(string lost)
    {
        var host = New(1);
        var left = host.Nodes.Where(node => ScenarioHost.RegionOf(node) != lost).ToArray();
        var history = new History();
        HistoryClient[] clients = [.. left.Select((node, i) => new HistoryClient(host, history, i, node, s_table, 3))];
        Array.ForEach(clients, client => host.Begin(client.RunAsync));
        host.RunFor(3_000);
        Assert.Null(SimWatch.FirstWitnessWithData(host.Cluster));

        host.Crash(ScenarioHost.NodesOf(lost));
        AwaitProgress(host, clients, 8_000);
        host.RunFor(5_000);
        host.Restart(ScenarioHost.NodesOf(lost));
        AwaitProgress(host, clients, 8_000);

        Array.ForEach(clients, client => client.Stop());
        host.RunUntil(() => Array.TrueForAll(clients, client => client.IsDone), 10_000, "a client still waits");
        Assert.True(LinearizabilityChecker.Check(history).IsGood);
        host.RunUntil(() => SimWatch.FirstWitnessWithData(host.Cluster) is null, 60_000, "a witness holds data");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(Replica.BugLetsGoEarly, "the returned region lacks a write", false)]
    public void The_writes_of_a_long_outage_survive_the_loss_of_the_only_full_region_that_has_them(bool restartsWitness)
    {
        var (host, witness) = AfterLongOutage();
        Assert.InRange(host.LogBytesOf(s_table, witness), 0, 5 * LogKeepBytes);

        host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
        if (restartsWitness)
        {
            host.Crash(ScenarioHost.NodesOf(Witness));
            host.Restart(ScenarioHost.NodesOf(Witness));
            host.RunFor(1_000);
            Assert.InRange(host.LogBytesOf(s_table, witness), 0, 5 * LogKeepBytes);
        }

        host.Restart(ScenarioHost.NodesOf(Other));
        host.RunFor(15_000);

        var lost = Enumerable.Range(0, OutageWrites).Count(i => i % 100 == 0 && !host.Read(7, s_table, $"k{i}").IsOk);
        Assert.True(lost == 0 && host.Read(7, s_table, $"k{OutageWrites - 1}").IsOk, "the returned region lacks a write");
        Assert.True(host.Write(7, s_table, "after", "v").IsOk);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(Replica.BugVotersKeepNoLog, "a row is lost", true)]
    public void A_range_that_was_split_in_an_outage_survives_the_loss_of_the_other_region_during_the_catch_up(bool beginsToCatchUp)
    {
        var (host, _) = AfterLongOutage();
        var left = host.RangeOf(s_table).Id;
        var split = host.Ask(1, store => store.SplitRangeAsync(left.Value, [Datum.FromString("k2")], RequestOptions.Default, default));
        Assert.Null(split.Error);
        for (var i = 0; i < OutageWrites / 2; i++)
        {
            Assert.True(host.Write(1, s_table, $"a{i}", new string('x', 200)).IsOk);
        }

        if (beginsToCatchUp)
        {
            // Only the left half reaches the returned region.
            var (last, returned) = (CoreOf(host, host.LeaseholderOf(s_table), left)!.LastIndex, ScenarioHost.NodesOf(Other));
            host.Cluster.Net.Delays = message => message is Message sent && sent.Range != left && sent.Range != SystemKeys.RangeId
                && returned.Contains(sent.To) ? 600_000_000 : 0;
            host.Restart(returned);
            host.RunUntil(() => returned.Count(node => CoreOf(host, node, left)?.CommitIndex >= last) == 2, 60_000, "no catch-up");
            host.RunFor(2_000);
        }

        host.Crash(ScenarioHost.NodesOf(ScenarioHost.Home));
        host.Cluster.Net.Delays = null;
        host.Restart(beginsToCatchUp ? [] : ScenarioHost.NodesOf(Other));
        host.RunFor(20_000);

        Assert.True(Array.TrueForAll(["a0", "k1", "k399"], key => host.Read(7, s_table, key).IsOk), "a row is lost");
    }

    [Fact]
    [ShowsPlantedBug(Replica.BugKeepsLog, "a replica keeps its log")]
    public void The_replicas_free_their_disks_without_another_write_when_the_lost_region_has_caught_up()
    {
        var (host, witness) = AfterLongOutage();
        var range = host.RangeOf(s_table);
        var core = CoreOf(host, witness, range.Id)!;
        Assert.InRange(core.LastIndex.Value - core.FirstIndex.Previous.Value, OutageWrites, long.MaxValue);

        host.Restart(ScenarioHost.NodesOf(Other));

        host.RunUntil(
            () => range.Configuration.Voters.All(node => CoreOf(host, node, range.Id) is { } one
                && one.LastIndex == core.LastIndex && one.LastIndex.Value - one.FirstIndex.Value < OutageWrites / 4),
            20_000, "a replica keeps its log: ",
            () => string.Join(", ", range.Configuration.Voters.Select(node => $"{node} from {CoreOf(host, node, range.Id)?.FirstIndex}")));
        AssertGoalIsMet(host);
    }

    [Fact]
    public void The_mark_of_a_log_that_an_earlier_version_has_truncated_is_cleared()
    {
        var host = New(5);
        Assert.True(host.Write(1, s_table, "k", "v").IsOk);
        var leader = host.Nodes.Select(node => host.NodeOf(node).Replicas.GetValueOrDefault(host.RangeOf(s_table).Id))
            .Single(static replica => replica is { Leads: true })!;
        var generation = leader.Descriptor!.Generation;

        Assert.True(leader.Log.TryPropose(RangeCommand.SetWitnessLogTruncated(true), out _));
        Assert.True(host.Write(1, s_table, "k", "w").IsOk);

        host.RunUntil(() => host.RangeOf(s_table).Generation == generation + 2, 10_000, "the mark stays");
        AssertGoalIsMet(host);
    }

    [Fact]
    public void The_region_of_a_witness_can_become_a_full_region()
    {
        var host = New(3);
        for (var i = 0; i < 50; i++)
        {
            Assert.True(host.Write(1, s_table, $"k{i}", "v").IsOk);
        }

        var witness = host.RangeOf(s_table).Configuration.Witnesses[0];
        Assert.Null(host.NodeOf(witness).LocalReplica(host.RangeOf(s_table).Id));
        var added = host.Ask(1, store => store.ChangeDatabaseAsync(
            "pair", new DatabaseChange.AddRegion(Witness), RequestOptions.Default, CancellationToken.None));
        Assert.True(added.IsOk, added.Error?.ToString());
        host.RunUntil(
            () => host.FirstMisplaced() is null
                && host.RangeOf(s_table).Configuration is { Witnesses.IsEmpty: true, IsJoint: false } members
                && members.Voters.Where(voter => ScenarioHost.RegionOf(voter) == Witness)
                    .All(voter => host.NodeOf(voter).LocalReplica(host.RangeOf(s_table).Id) is not null),
            60_000, "the new region holds nothing");
        host.RunFor(1_000);
        var read = host.Read(4, s_table, "k7", new ReadBound.Bounded(10_000, LocalOnly: true));
        Assert.True(read.IsOk, read.Error?.ToString());
    }

    [Fact]
    public void A_witness_serves_no_reads()
    {
        var host = New(4);
        Assert.True(host.Write(1, s_table, "k", "v").IsOk);
        host.RunFor(2_000);
        var range = host.RangeOf(s_table);
        var key = TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("k"));
        foreach (HlcTimestamp? at in new HlcTimestamp?[] { null, new(1) })
        {
            var answer = host.World.RunTask(host.Cluster.Driver, () => host.Cluster.CallAsync(
                range.Configuration.Witnesses[0], range.Id, new RangeOperation.Get([key], at), TimeSpan.FromSeconds(1)), 5_000_000);
            Assert.True(answer.Outcome is RangeOutcome.NoReplica or RangeOutcome.NotLeaseholder, $"{answer.Outcome}");
        }
    }

    private static ScenarioHost New(ulong seed, Func<NodeOptions, NodeOptions>? tune = null)
    {
        var host = new ScenarioHost(seed, tune);
        host.CreatePair(s_table, Other, Witness);
        return host;
    }

    // One full region is down, and the other has written far more than a log keeps in memory.
    private static (ScenarioHost Host, NodeId Witness) AfterLongOutage()
    {
        var host = New(2, options => options with { LogKeepBytes = LogKeepBytes });
        host.Crash(ScenarioHost.NodesOf(Other));
        host.RunFor(4_000);
        for (var i = 0; i < OutageWrites; i++)
        {
            Assert.True(host.Write(1, s_table, $"k{i}", new string('x', 200)).IsOk);
        }

        return (host, host.RangeOf(s_table).Configuration.Witnesses[0]);
    }

    private static Replica? CoreOf(ScenarioHost host, NodeId node, RangeId range) =>
        host.Cluster.Cluster.Nodes[node].Node?.Replicas.GetValueOrDefault(range)?.Core;

    private static void AwaitProgress(ScenarioHost host, HistoryClient[] clients, long timeoutMs)
    {
        int[] before = [.. clients.Select(client => client.Served)];
        host.RunUntil(() => !clients.Where((client, i) => client.Served == before[i]).Any(), timeoutMs, "a client is not served");
    }

    private static void AssertGoalIsMet(ScenarioHost host)
    {
        host.RunFor(2_000);
        var listed = host.Ask(4, store => store.ListRangesAsync(s_table, RequestOptions.Default, CancellationToken.None)).Value!.Items[0];
        Assert.Equal((true, true, true), (listed.GoalMet, listed.Shortfall is null, listed.Misplaced is null));
        var survival = host.Ask(4, store => store.GetSurvivalAsync(RequestOptions.Default, CancellationToken.None)).Value!;
        Assert.True(survival.Databases.Single(database => database.Name == "pair").GoalsMet);
    }
}
