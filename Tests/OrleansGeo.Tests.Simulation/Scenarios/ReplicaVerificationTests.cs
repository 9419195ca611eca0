using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Replicas that differ are found and named, on request and in the background. Replicas that are equal never are.</summary>
public sealed class ReplicaVerificationTests
{
    private const int Rows = 10;
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));

    [Fact]
    public void Every_changed_missing_or_added_version_is_found()
    {
        var host = Filled(static options => options);
        var (range, node) = (host.RangeOf(s_table).Id, Follower(host));
        var all = Verify(host, null);
        Assert.Equal((3, null), (all.Ranges, all.Next));
        Assert.Empty(all.Findings);

        host.Cluster.Differences = [];
        var versions = VersionsOn(host, node);
        Assert.Equal(3 * Rows, versions.Count);
        foreach (var (key, value) in versions)
        {
            byte[] older = [.. key[..^1], (byte)(key[^1] ^ 0x80)];
            AssertFound(key, [.. value[..^1], (byte)(value[^1] ^ 1)], value);
            AssertFound(key, null, value);
            AssertFound(older, value, null);
        }

        Assert.Empty(Verify(host, s_table).Findings);
        Assert.Empty(host.GatewayOf(host.LeaseholderOf(s_table)).DifferingReplicas());

        void AssertFound(byte[] key, byte[]? wrong, byte[]? right)
        {
            Store(host, node, key, wrong);
            Assert.Equal([new(range.Value, "geo.zonal", $"{node}", ReplicaFinding.Differs)], Verify(host, s_table).Findings.ToArray());
            Store(host, node, key, right);
        }
    }

    [Fact]
    public void Difference_is_found_in_the_background_and_ends_with_the_replica()
    {
        var host = Filled(static options => options with { VerifyMicros = 4_000_000 });
        var (node, leader) = (Follower(host), host.NodeOf(host.LeaseholderOf(s_table)));
        var planted = new ReplicaPlace(host.RangeOf(s_table).Id, node);
        host.Cluster.Differences = [];
        Store(host, node, VersionsOn(host, node)[^1].Key, null);

        host.RunUntil(() => host.Cluster.Differences.Count > 0, 30_000, "the difference is not found");
        Assert.Equal([planted], host.Cluster.Differences);
        NodeStatistics? statistics = null;
        leader.Gateway!.AddStatistics(new NodeStatisticsCollector(leader).Take(), all => statistics = all);
        host.RunUntil(() => statistics is not null, 100, "the statistics are not published");
        Assert.Equal([(planted.Range, $"{node}")], statistics!.Differences.ToArray());

        var members = host.RangeOf(s_table).Configuration;
        var without = new RangeOperation.Reconfigure(
            members with { Voters = members.Voters.Remove(node) }, leader.LocalReplica(planted.Range)!.Descriptor.Generation);
        host.Ask(1, _ => host.Cluster.CallAsync(leader.Id, planted.Range, without, TimeSpan.FromSeconds(5)));
        host.RunUntil(() => host.GatewayOf(leader.Id).DifferingReplicas().Count == 0, 30_000, "the difference is still reported");
    }

    [Fact]
    public void Known_difference_follows_its_rows_into_a_new_range()
    {
        var host = Filled(static options => options);
        var (node, finder, left) = (Follower(host), host.LeaseholderOf(s_table), host.RangeOf(s_table).Id);
        host.Cluster.Differences = [];
        Store(host, node, VersionsOn(host, node)[^1].Key, null);
        Assert.Single(Verify(host, s_table).Findings);

        Ok(host.Ask(finder.Value, store => store.SplitRangeAsync(left.Value, ScenarioHost.Key("k5"), s_patient, default)));
        host.RunFor(3_000);
        Assert.Contains(Known(), replica => replica.Range != left);
        Ok(host.Ask(finder.Value, store => store.VerifyReplicasAsync(s_table, null, s_patient, default)));
        Assert.NotEqual(left, Assert.Single(Known()).Range);

        IReadOnlyList<ReplicaPlace> Known() => host.GatewayOf(finder).DifferingReplicas();
    }

    [Fact]
    public void Replica_with_only_old_timestamps_is_reported_as_behind()
    {
        var host = Filled(static options => options);
        var members = host.RangeOf(s_table).Configuration.Members().ToArray();
        host.Crash(members[1..]);
        host.RunFor(35_000);

        var found = Ok(host.Ask(members[0].Value, store => store.VerifyReplicasAsync(s_table, null, s_patient, default)));
        Assert.Equal(ReplicaFinding.Behind, found.Findings.SingleOrDefault(finding => finding.Node == $"{members[0]}")?.Problem);
    }

    [Fact]
    public void Without_a_majority_of_equal_replicas_all_are_named()
    {
        var host = Filled(static options => options);
        var members = host.RangeOf(s_table).Configuration.Members().ToArray();
        host.Cluster.Differences = [];
        Store(host, members[0], VersionsOn(host, members[0])[0].Key, null);
        host.Crash(members[2..]);
        host.RunFor(4_000);

        var found = Ok(host.Ask(members[0].Value, store => store.VerifyReplicasAsync(s_table, null, s_patient, default)));
        Assert.Equal(
            members.Select(static (node, i) => ($"{node}", i < 2 ? ReplicaFinding.Differs : ReplicaFinding.Down)),
            found.Findings.Select(static finding => (finding.Node, finding.Problem)));
    }

    [Fact]
    [ShowsPlantedBug(DigestRead.BugCountsGarbage, "differs on")]
    public void Replica_that_has_not_collected_its_garbage_is_equal()
    {
        var host = Filled(static options => options with { VersionRetentionMs = 20_000 });
        var node = Follower(host);
        Ok(host.Ask(1, store => store.WriteRowAsync(s_table, new(WriteKind.Delete, ScenarioHost.Key("k3"), [], Precondition.None),
            s_patient, default)));
        host.RunFor(1_000);
        var uncollected = VersionsOn(host, node);
        host.RunUntil(() => VersionsOn(host, node).Count == Rows - 1, 90_000, "the old versions are not collected");
        uncollected.ForEach(version => Store(host, node, version.Key, version.Value));

        Assert.Empty(Verify(host, s_table).Findings);
    }

    [Fact]
    public void Long_comparison_continues_through_other_nodes_after_a_split()
    {
        var host = Filled(static options => options);
        var whole = Verify(host, s_table).Bytes;
        var (bytes, pages, resume) = (0L, 0, default(string));
        do
        {
            var hurried = new RequestOptions(TimeSpan.FromMilliseconds(800));
            var part = Ok(host.Ask(4 + (pages % 3), store => store.VerifyReplicasAsync(s_table, resume, hurried, default)));
            Assert.Empty(part.Findings);
            (bytes, resume) = (bytes + part.Bytes, part.Next);
            if (pages++ == 0)
            {
                Ok(host.Ask(1, store => store.SplitRangeAsync(host.RangeOf(s_table).Id.Value, ScenarioHost.Key("k8"), s_patient, default)));
                host.RunFor(3_000);
            }
        }
        while (resume is not null);

        Assert.InRange(pages, 2, 20);
        Assert.Equal(whole, bytes);
        Assert.Equal("bad-page", host.Ask(1, store => store.VerifyReplicasAsync(null, "x!", s_patient, default)).Error?.Code);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4_000_000)]
    public void Damage_that_no_request_reads_is_found_only_in_the_background(long periodMicros)
    {
        var host = new ScenarioHost(61, options => options with { VerifyMicros = periodMicros }, syncMicros: 200);
        var node = host.NodeOf(new(5));

        // The flipped bit is in this value, which belongs to no range.
        Store(host, node.Id, [0x7f], new byte[8 << 20]);
        host.Cluster.FlipBit(node.Id);
        host.RunFor(6_000);
        Assert.Equal(periodMicros > 0, node.IsStopped);
        Assert.Equal(periodMicros > 0, host.NodeOf(new(6)).Counters.StorageBytesVerified > 0);
    }

    // Each row has three versions, and pieces end within rows.
    private static ScenarioHost Filled(Func<NodeOptions, NodeOptions> tune)
    {
        var host = new ScenarioHost(60, options => tune(options) with { WorkLimits = new() { DigestWork = 4 } }, syncMicros: 200);
        for (var i = 0; i < 3 * Rows; i++)
        {
            Ok(host.Write(1, s_table, $"k{i % Rows}", $"v{i}"));
        }

        host.RunFor(2_000);
        return host;
    }

    private static NodeId Follower(ScenarioHost host) =>
        host.RangeOf(s_table).Configuration.Voters.First(node => node != host.LeaseholderOf(s_table));

    private static ReplicaVerification Verify(ScenarioHost host, TableRef? table) =>
        Ok(host.Ask(host.LeaseholderOf(s_table).Value, store => store.VerifyReplicasAsync(table, null, s_patient, default)));

    private static List<(byte[] Key, byte[] Value)> VersionsOn(ScenarioHost host, NodeId node)
    {
        var (bounds, versions) = (MvccKey.SpanBounds(host.RangeOf(s_table).Span), new List<(byte[], byte[])>());
        using var cursor = host.NodeOf(node).Storage.OpenCursor(bounds.Start, bounds.End);
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            versions.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
        }

        return versions;
    }

    private static void Store(ScenarioHost host, NodeId node, byte[] key, byte[]? value)
    {
        var batch = new OrleansGeo.Storage.WriteBatch();
        if (value is null)
        {
            batch.Delete(key);
        }
        else
        {
            batch.Put(key, value);
        }

        host.NodeOf(node).Storage.Write(batch);
    }
}
