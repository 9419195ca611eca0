using OrleansGeo.Ranges;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The cluster version rises when every node reads it, and the instance id stays.</summary>
public sealed class ClusterVersionTests
{
    private readonly ScenarioHost _host = new(830_001, syncMicros: 200);

    [Fact]
    [ShowsPlantedBug(ClusterUpgrade.BugIgnoresSilentNodes, "Expected: Third")]
    public void The_version_rises_only_when_every_node_has_reported_it()
    {
        var older = new NodeId(9);
        _host.Cluster.Net.Loses = (envelope, message) => message is VersionReport && envelope.To == older;
        OlderBuild.SetVersion(_host, ClusterVersions.Minimum);
        _host.RunFor(12_000);
        Assert.Equal(ClusterVersions.Minimum, _host.NodeOf(older).System.Version);

        _host.Cluster.Net.Loses = null;
        _host.RunFor(6_000);
        Assert.All(_host.Nodes, node => Assert.Equal(ClusterVersions.Newest, _host.NodeOf(node).System.Version));
    }

    [Fact]
    public void Every_node_names_the_nodes_that_hold_the_version_back()
    {
        _host.Cluster.Net.Loses = (envelope, message) => message is VersionReport && envelope.To.Value is 3 or 9;
        OlderBuild.SetVersion(_host, ClusterVersions.Minimum);
        _host.RunFor(2_000);

        // Also between a query and its answers.
        for (var step = 0; step < 300; step++)
        {
            _host.RunFor(20);
            Assert.All((int[])[1, 2, 4, 8], node => Assert.Equal(["n3", "n9"], _host.NodeOf(new(node)).OlderNodes().ToList()));
        }

        Assert.Equal("3: n3 n9", Shown());
        _host.Cluster.Net.Loses = null;
        _host.RunFor(6_000);
        Assert.Equal("4: ", Shown());

        string Shown() => _host.Ask(4, static store => store.GetClusterAsync(RequestOptions.Default, default)).Value is { } cluster
            ? $"{cluster.ClusterVersion}: {string.Join(' ', cluster.OlderNodes)}" : "no answer";
    }

    [Fact]
    public void A_build_that_does_not_read_the_version_cannot_join()
    {
        var join = new JoinRequest("sim", "n10", ScenarioHost.Home, "a", null, [.. new byte[16]])
        {
            Newest = ClusterVersions.Minimum,
        };
        var answer = _host.World.RunTask(
            _host.Cluster.Driver, () => _host.Cluster.Cluster.JoinAsync(new(1), join, RequestOptions.Default), 10_000_000);
        Assert.Equal("build-too-old", answer.Error?.Code);
    }

    [Fact]
    public void A_build_that_does_not_read_the_version_does_not_start()
    {
        var node = new NodeId(9);
        OlderBuild.SetVersion(_host, ClusterVersions.Newest + 1);
        _host.RunFor(1_000);
        _host.Crash([node]);
        var refused = _host.World.RunTask(
            _host.Cluster.Driver, async () => await Record.ExceptionAsync(() => _host.Cluster.Cluster.StartAsync(node)), 10_000_000);
        Assert.Contains("use a newer build", Assert.IsType<StorageUnavailableException>(refused).Message);
    }

    [Fact]
    public void The_instance_id_outlasts_a_restart_and_differs_between_installations()
    {
        var id = _host.NodeOf(new(1)).System.InstanceId;
        Assert.NotNull(id);
        _host.Crash(_host.Nodes);
        _host.Restart(_host.Nodes);
        _host.AwaitReady();
        Assert.All(_host.Nodes, node => Assert.Equal(id, _host.NodeOf(node).System.InstanceId));

        _host.Crash(_host.Nodes);
        Assert.All(_host.Nodes, _host.Cluster.Cluster.LoseDisk);

        // A heartbeat of the old installation that is still on its way would stop the new nodes.
        _host.RunFor(1_000);
        _host.Restart(_host.Nodes);
        _host.RunUntil(() => _host.Cluster.Cluster.Nodes[new(1)].Node?.System.InstanceId is not null, 10_000, "no instance id");
        Assert.NotEqual(id, _host.NodeOf(new(1)).System.InstanceId);
    }
}
