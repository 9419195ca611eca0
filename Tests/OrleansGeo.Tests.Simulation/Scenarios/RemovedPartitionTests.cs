using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A node deletes the replicas of removed tables, and keeps those of tables that it does not know yet.</summary>
public sealed class RemovedPartitionTests
{
    private const long Forever = 1_000_000_000;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_table = new("geo", "west");
    private static readonly TableSpec s_spec = new(
        s_table.Table, [new("k", DatumType.String), new("v", DatumType.String)], ["k"], new TableLocality.Regional("us-west1"));

    private readonly ScenarioHost _host = new(7);

    [Fact]
    public void Replicas_that_a_late_leader_sends_again_are_deleted()
    {
        Ok(_host.Ask(1, store => store.CreateTableAsync(s_table.Database, s_spec, s_patient, default)));
        Ok(_host.Write(4, s_table, "k", "v"));
        var (range, leader) = (_host.RangeOf(s_table).Id, _host.LeaseholderOf(s_table));
        var follower = ScenarioHost.NodesOf("us-west1").First(node => node != leader);
        KeepBehind([.. ScenarioHost.NodesOf("us-west1").Where(node => node != follower)]);
        _host.Begin(() => _host.StoreOf(new(1))!.PurgeTableAsync(s_table, s_patient, default));
        _host.RunUntil(() => _host.NodeOf(new(1)).System.FindTable(s_table) is null, 30_000, "the table was not dropped");
        _host.RunUntil(() => _host.NodeOf(follower).Removal.IsRemoved(range), 60_000, "the replica was not deleted");

        // The next leader appends an entry.
        _host.Crash([leader]);
        _host.Restart([leader]);
        _host.RunUntil(() => _host.NodeOf(follower).LocalReplica(range) is not null, 30_000, "the leader did not send the replica again");

        _host.Cluster.Net.Delays = null;
        _host.RunUntil(
            () => _host.Nodes.All(node => !_host.NodeOf(node).Replicas.ContainsKey(range)), 60_000, "a replica of the table has stayed");
    }

    [Fact]
    [ShowsPlantedBug(RemovedPartitions.BugTrustsOldView, "a replica of a new table was deleted")]
    public void A_node_that_is_behind_keeps_the_replica_of_a_new_table()
    {
        var behind = ScenarioHost.NodesOf("us-west1")[2];
        KeepBehind([behind]);
        _host.Begin(() => _host.StoreOf(new(1))!.CreateTableAsync(s_table.Database, s_spec, s_patient, default));
        _host.RunUntil(() => _host.NodeOf(new(1)).System.FindTable(s_table) is not null, 30_000, "the table was not created");
        var (range, node) = (_host.RangeOf(s_table).Id, _host.NodeOf(behind));
        _host.RunUntil(() => node.LocalReplica(range) is not null, 30_000, "the leader did not send the replica");
        for (var ms = 0; ms < 30_000; ms += 10)
        {
            _host.RunFor(10);
            Assert.False(node.Removal.IsRemoved(range), "a replica of a new table was deleted");
        }

        Assert.Null(node.System.FindTable(s_table));
    }

    private void KeepBehind(NodeId[] nodes) => _host.Cluster.Net.Delays = message =>
        message is Message { Kind: MessageKind.Append or MessageKind.SnapshotOffer } sent
        && sent.Range == SystemKeys.RangeId && nodes.Contains(sent.To) ? Forever : 0;
}
