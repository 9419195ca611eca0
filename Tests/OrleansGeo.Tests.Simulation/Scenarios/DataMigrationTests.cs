using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Tests the start of nodes whose data has a format below the minimum version, and nodes beside builds that are too old.</summary>
public sealed class DataMigrationTests
{
    private const ClusterVersion Old = ClusterVersions.Minimum - 1;
    private const string Started = "a node has started beside a member with an old build";

    private static readonly NodeId s_first = new(1);
    private static readonly NodeId s_last = new(9);

    private readonly ScenarioHost _host;
    private ImmutableArray<string> _lostForFirst = [];

    public DataMigrationTests() => _host = new(
        830_101, options => options.Name == "n1" ? options with { MigrateWithout = _lostForFirst } : options, syncMicros: 200);

    private NodeId[] Others => [.. _host.Nodes.Where(static node => node != s_last)];

    [Fact]
    [ShowsPlantedBug(DataMigration.BugStartsUnasked, Started)]
    public void Nodes_with_old_data_serve_only_when_every_member_has_the_new_build()
    {
        StopWithOldData();
        _host.Restart(Others);
        _host.RunFor(6_000);
        AssertWaiting(Others);
        Assert.All(Others, node => Assert.Equal("n9", _host.Cluster.AwaitedUpgrades[node]));
        Assert.NotNull(_host.Read(1, ScenarioHost.Zonal, "k", options: new(TimeSpan.FromSeconds(2))).Error);

        _host.Restart([s_last]);

        AssertServing(_host.Nodes, ClusterVersions.Newest);
    }

    [Fact]
    public void A_node_without_system_data_does_not_report_that_no_replicas_differ()
    {
        StopWithOldData();
        _host.Restart([s_first]);
        _host.RunFor(1_000);

        Assert.NotNull(_host.Ask(1, static store => store.VerifyReplicasAsync(null, null, new(TimeSpan.FromSeconds(2)), default)).Error);
    }

    [Fact]
    public void A_member_of_the_previous_release_does_not_end_the_wait()
    {
        StopWithOldData();
        _host.Restart(Others);
        _host.RunFor(1_000);

        Deliver(ClusterVersions.Unstated, new VersionReport { Newest = ClusterVersions.Minimum, IsQuery = false });

        AssertWaiting(Others);
    }

    [Fact]
    public void The_answer_of_a_member_that_has_stopped_since_does_not_count()
    {
        StopWithOldData();
        _host.Restart([s_first, s_last]);
        _host.RunFor(2_000);
        _host.Crash([s_last]);
        _host.RunFor(4_000);

        _host.Restart(Others[1..]);
        _host.RunFor(2_000);

        AssertWaiting(Others);
    }

    [Fact]
    public void All_nodes_stop_waiting_when_one_node_skips_the_lost_member()
    {
        StopWithOldData();
        _lostForFirst = ["n9"];
        _host.Restart(Others);
        AssertServing(Others, ClusterVersions.Minimum);

        // The member was not lost after all.
        _host.Restart([s_last]);

        AssertServing(_host.Nodes, ClusterVersions.Newest);
    }

    [Fact]
    public void A_node_that_has_missed_the_last_upgrade_learns_of_it_from_nodes_of_the_previous_release()
    {
        Ok(_host.Write(1, ScenarioHost.Zonal, "k", "old"));
        OlderBuild.Keep(_host);
        WriteOldFormat([s_last]);
        _host.Crash([s_last]);
        _host.RunFor(5_000);

        _host.Restart([s_last]);

        AssertServing(_host.Nodes, ClusterVersions.Minimum);
    }

    [Fact]
    [ShowsPlantedBug(KnownVersion.BugHearsOlderBuilds, "has followed")]
    public void A_node_ignores_the_replicas_of_an_old_build_and_names_their_node()
    {
        var system = _host.NodeOf(s_first).Replicas[SystemKeys.RangeId].Core;
        var term = new Term(system.Term.Value + 5);
        for (var round = 0; round < 3; round++)
        {
            var append = new Message { Kind = MessageKind.Append, Range = SystemKeys.RangeId, From = s_last, To = s_first, Term = term };
            Deliver(new()
            {
                From = s_last,
                To = s_first,
                Lane = Lane.Normal,
                FromIncarnation = new(1),
                Version = Old,
                Consensus = [append],
            });
            Assert.True(system.Term < term, "the node has followed a leader with an old build");
            _host.RunFor(5_000);
        }

        Assert.Equal([(s_first, s_last)], _host.Cluster.IgnoredBuilds);
    }

    [Fact]
    public void A_new_seed_of_the_previous_release_gets_no_answer()
    {
        var answers = 0;
        _host.Cluster.Net.Observer = envelope => answers += envelope.Messages.Count(static message => message is SeedAdmissionMessage);
        var request = new SeedAdmissionMessage { Kind = SeedAdmissionKind.Request, Disk = 7 };

        Deliver(ClusterVersions.Unstated, request);
        Assert.Equal(0, answers);

        Deliver(ClusterVersions.Newest, request);
        Assert.Equal(1, answers);
    }

    // The nodes stop right after the last write, so some of them have not applied its log entry.
    private void StopWithOldData()
    {
        _host.Cluster.Net.Loses = static (_, message) => message is VersionReport;
        OlderBuild.SetVersion(_host, Old);
        WriteOldFormat(_host.Nodes);
        Ok(_host.Write(1, ScenarioHost.Zonal, "k", "old"));
        _host.Crash(_host.Nodes);
        _host.RunFor(1_000);
        _host.Cluster.Net.Loses = null;
    }

    private void WriteOldFormat(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes.Select(_host.NodeOf))
        {
            var batch = new WriteBatch();
            NodeStore.PutIdentity(batch, node.Identity, new(), Old);
            node.Storage.Write(batch);
        }

        // Each heartbeat syncs the storage.
        _host.RunFor(1_000);
    }

    private void Deliver(ClusterVersion version, NodeMessage message) =>
        Deliver(new() { From = s_last, To = s_first, Lane = Lane.Liveness, Version = version, Messages = [message] });

    private void Deliver(Envelope envelope)
    {
        _host.Cluster.Cluster.Nodes[envelope.To].Scheduler!.Post(_ => _host.NodeOf(envelope.To).Receive(envelope), null);
        _host.RunFor(200);
    }

    private void AssertWaiting(NodeId[] nodes) => Assert.True(
        nodes.Select(_host.NodeOf).All(static node => node.Replicas.Count == 0 && NodeStore.ReadFormat(node.Storage) == Old), Started);

    private void AssertServing(IReadOnlyList<NodeId> nodes, ClusterVersion version)
    {
        _host.RunUntil(() => nodes.All(HasMigrated), 30_000, "the migration does not end");
        var patient = new RequestOptions(TimeSpan.FromSeconds(30));
        Assert.All(
            nodes, node => Assert.Equal("old", Ok(_host.Read(node.Value, ScenarioHost.Zonal, "k", options: patient)).Row["v"].AsString()));

        bool HasMigrated(NodeId id) => _host.Cluster.Cluster.Nodes[id].Node is { System.IsEmpty: false } node
            && node.System.Version == version && NodeStore.ReadFormat(node.Storage) >= version;
    }
}
