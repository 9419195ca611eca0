using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Replicas catch up by snapshot, are added and are removed while clients work.</summary>
public sealed class MovingReplicaTests
{
    // These tests move replicas themselves, so automatic changes are off.
    private readonly ScenarioHost _host = new(
        41, options => options with { LogKeepBytes = 4 << 10, SnapshotChunkBytes = 2 << 10, RangeChangesMax = 0 }, syncMicros: 200);

    private readonly SimWatch _watch;
    private int _bulk;

    public MovingReplicaTests()
    {
        _watch = new(_host.Cluster);
        var observe = _host.Cluster.Net.Observer!;
        _host.Cluster.Net.Observer = envelope =>
        {
            observe(envelope);
            _bulk += envelope.Lane == Lane.Bulk ? 1 : 0;
            OnBulk(envelope);
        };
    }

    private Action<Envelope> OnBulk { get; set; } = static _ => { };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restarted_node_catches_up_by_snapshot_when_the_log_was_truncated(bool cutInTheMiddle)
    {
        var range = _host.RangeOf(ScenarioHost.Zonal);
        var away = range.Configuration.Voters.First(voter => voter != _host.LeaseholderOf(ScenarioHost.Zonal));
        _host.Crash([away]);
        Fill(ScenarioHost.Zonal, 100);
        if (cutInTheMiddle)
        {
            CutOnceAfterParts(away, 5);
        }

        _bulk = 0;
        _host.Restart([away]);
        _host.RunUntil(() => IsLevel(away, range.Id), 20_000, "the node did not catch up");
        Assert.True(_bulk > 10, $"{_bulk} parts of a snapshot were sent");
        Assert.Null(_watch.CompareReplicas());

        // The returned node is a voter again: it forms a quorum with one other.
        _host.Crash(range.Configuration.Voters.Where(voter => voter != away).Take(1));
        _host.RunUntil(() => _host.Write(4, ScenarioHost.Zonal, "k0", "on").IsOk, 10_000, "no quorum with the node that came back");
    }

    [Fact]
    public void An_interrupted_snapshot_is_resumed()
    {
        var range = _host.RangeOf(ScenarioHost.Regional);
        var away = range.Configuration.Voters.Where(voter => ScenarioHost.RegionOf(voter) == "europe-west1").ToArray();
        _host.Crash(away);
        Fill(ScenarioHost.Regional, 100);

        _bulk = 0;
        _host.Restart(away[..1]);
        _host.RunUntil(() => IsLevel(away[0], range.Id), 20_000, "the first node did not catch up");
        var whole = _bulk;
        Assert.True(whole > 20, $"{whole} parts make a snapshot");

        CutOnceAfterParts(away[1], whole - 5);
        _bulk = 0;
        _host.Restart(away[1..]);
        _host.RunUntil(() => IsLevel(away[1], range.Id), 20_000, "the second node did not catch up");

        // Only parts that were sent before the partition may be sent again.
        Assert.InRange(_bulk, whole, 2 * whole);
    }

    [Fact]
    public void A_snapshot_arrives_while_the_log_is_truncated()
    {
        var range = _host.RangeOf(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var away = range.Configuration.Voters.First(voter => ScenarioHost.RegionOf(voter) == "europe-west1");
        _host.Crash([away]);
        Fill(ScenarioHost.Regional, 150);
        var writers = Enumerable.Range(0, 8).Select(i => BeginWriter($"k{i}")).ToArray();
        _host.Restart([away]);
        var before = _host.NodeOf(leaseholder).LocalReplica(range.Id)!.Applied;
        _host.RunUntil(
            () => _host.Cluster.Cluster.Nodes[away].Node?.LocalReplica(range.Id) is { } here && here.Applied >= before,
            20_000, "the node did not catch up");
        Array.ForEach(writers, static stop => stop.Cancel());
        _host.RunUntil(() => IsLevel(away, range.Id), 60_000, "the node did not become level");
        _host.RunFor(2_000);
        Assert.Null(_watch.CompareReplicas());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_moves_within_its_region_under_load_and_leaves_no_data(bool removeTheLeaseholder)
    {
        Fill(ScenarioHost.Regional, 60);
        var load = new ScenarioLoad(_host, ScenarioHost.Regional);
        load.AwaitProgress(3_000);
        var range = _host.RangeOf(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var home = ScenarioHost.NodesOf(ScenarioHost.Home);
        var voters = range.Configuration.Voters;
        var added = home.First(node => !range.Configuration.IsMember(node));
        var removed = removeTheLeaseholder ? leaseholder : home.First(node => voters.Contains(node) && node != leaseholder);

        Reconfigure(Configuration.Of(voters, range.Configuration.NonVoters.Append(added)));
        _host.RunUntil(() => IsLevel(added, range.Id), 10_000, "the new replica did not catch up");
        Assert.True(_bulk > 0);
        var target = Configuration.Of(voters.Where(voter => voter != removed).Append(added), range.Configuration.NonVoters);
        Reconfigure(target);
        _host.RunUntil(
            () => _host.RangeOf(ScenarioHost.Regional).Configuration.Equals(target) && HasNothing(removed, range),
            10_000,
            "the change did not come to its end, or the removed replica's data is still there");
        load.AwaitProgress(3_000);
        Assert.Equal(ScenarioHost.Home, ScenarioHost.RegionOf(_host.LeaseholderOf(ScenarioHost.Regional)));
        var verdict = load.Finish();
        Assert.True(verdict.IsGood, verdict.ToString());
        _host.RunFor(2_000);
        Assert.Null(_watch.CompareReplicas());
        Assert.Equal("x0", _host.Read(9, ScenarioHost.Regional, "k0").Value!.Row["v"].AsString()[..2]);
    }

    // The entry with the configuration was applied before the first restart, and is truncated from the log after it.
    [Fact]
    public void A_replica_knows_its_configuration_after_restarts_and_log_truncation()
    {
        var range = _host.RangeOf(ScenarioHost.Regional);
        var voters = range.Configuration.Voters;
        var added = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => !range.Configuration.IsMember(node));
        Reconfigure(Configuration.Of(voters, range.Configuration.NonVoters.Append(added)));
        _host.RunUntil(() => IsLevel(added, range.Id), 10_000, "the new replica did not catch up");
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var removed = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => voters.Contains(node) && node != leaseholder);
        var target = Configuration.Of(voters.Where(voter => voter != removed).Append(added), range.Configuration.NonVoters);
        Reconfigure(target);
        _host.RunUntil(
            () => _host.RangeOf(ScenarioHost.Regional).Configuration.Equals(target), 10_000, "the change did not come to its end");
        RestartAll();
        Fill(ScenarioHost.Regional, 60);
        RestartAll();
        var members = $"[{string.Join(',', target.Voters)}||{string.Join(',', target.NonVoters)}]";
        Assert.All(target.Members(), member => Assert.Contains(
            _host.NodeOf(member).DescribeReplicas(), replica => replica.Contains($" {range.Id} ") && replica.Contains(members)));
    }

    private void RestartAll()
    {
        _host.Crash(_host.Nodes);
        _host.Restart(_host.Nodes);
        _host.AwaitReady();
    }

    private void Fill(TableRef table, int rows)
    {
        for (var i = 0; i < rows; i++)
        {
            Assert.True(_host.Write(4 + (i % 3), table, $"k{i}", $"x{i}" + new string('x', 400)).IsOk);
        }
    }

    private CancellationTokenSource BeginWriter(string key)
    {
        var stop = new CancellationTokenSource();
        _host.Begin(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                await _host.StoreOf(new(4))!.WriteRowAsync(
                    ScenarioHost.Regional, ScenarioHost.Put(key, new('y', 400)), RequestOptions.Default, CancellationToken.None);
            }
        });
        return stop;
    }

    private void CutOnceAfterParts(NodeId node, int parts)
    {
        var seen = 0;
        OnBulk = envelope =>
        {
            if (envelope.Lane == Lane.Bulk && envelope.To == node && ++seen == parts)
            {
                var rule = _host.Cluster.Network.Partition(WanSide.Nodes(node), CutDirection.Both);
                _host.World.After(4_000_000, "heal", () => _host.Cluster.Network.Heal(rule));
            }
        };
    }

    private bool IsLevel(NodeId node, RangeId range) =>
        _host.Cluster.Cluster.Nodes[node].Node?.LocalReplica(range) is { } here
        && _host.Cluster.Cluster.Nodes.Values.All(
            other => other.Node?.LocalReplica(range) is not { } there || there.Applied <= here.Applied);

    private bool HasNothing(NodeId node, RangeDescriptor range)
    {
        var bounds = MvccKey.SpanBounds(range.Span);
        using var cursor = _host.Cluster.Cluster.Nodes[node].Storage!.OpenCursor(bounds.Start, bounds.End);
        cursor.SeekAtOrAfter(bounds.Start);
        return !cursor.IsValid && _host.NodeOf(node).LocalReplica(range.Id) is null;
    }

    // Repeats the request until the leaseholder accepts it, as the planner does. The leaseholder rejects a change while it depends on a
    // node that is not ready.
    private void Reconfigure(Configuration target)
    {
        RangeOutcome? answer = null;
        _host.RunUntil(
            () =>
            {
                var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
                if (!leaseholder.IsSome)
                {
                    return false;
                }

                var node = _host.NodeOf(leaseholder);
                var now = _host.RangeOf(ScenarioHost.Regional);
                var operation = new RangeOperation.Reconfigure(target, node.LocalReplica(now.Id)!.Descriptor.Generation);
                answer = _host.World.RunTask(
                    _host.Cluster.Cluster.Nodes[leaseholder].Scheduler!,
                    () => node.CallAsync(leaseholder, now.Id, operation, TimeSpan.FromSeconds(2), CancellationToken.None),
                    3_000_000).Outcome;
                return answer is RangeOutcome.Described;
            },
            10_000,
            "the change was not accepted");
    }
}
