using OrleansGeo.Silo;
using OrleansGeo.Silo.Hooks;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The commands 'geo-silo roll' and 'geo-silo shrink', on a model of a region.</summary>
public sealed class HookTests : IDisposable
{
    private static readonly (int, object) s_ok = (200, new { });

    private readonly ModelRegion _region = new(new("a", 0), new("a", 1), new("b", 0));

    public void Dispose() => _region.Dispose();

    [Fact]
    public async Task Roll_replaces_each_outdated_pod_after_its_permit()
    {
        (_region.Pods[1].Revision, _region.ObservedAt) = ("new", TimeSpan.FromSeconds(5));
        _region.Nodes = _ => _region.Now.TotalSeconds < 100 ? (409, new { detail = "another node restarts" }) : s_ok;
        await _region.RollAsync();
        Assert.Equal(
            ["POST /v1/nodes/a-0/restart-permit", "DELETE pods/a-0", "POST /v1/nodes/b-0/restart-permit", "DELETE pods/b-0"],
            _region.Changes);
        Assert.All(_region.Pods, pod => Assert.True(pod.ReadyAt <= _region.Now));
    }

    [Fact]
    public async Task Bad_image_stops_after_one_pod_and_a_rollback_repairs_it()
    {
        _region.Revision = "bad";
        Assert.EndsWith("a-0 is not ready", (await Assert.ThrowsAsync<HookFailedException>(_region.RollAsync)).Message);
        await Assert.ThrowsAsync<HookFailedException>(_region.RollAsync);
        Assert.Equal(["bad", "old", "old"], _region.Pods.Select(static pod => pod.Revision));

        (_region.Revision, _region.Nodes) = ("old", static _ => (409, new { }));
        await _region.RollAsync();
        Assert.Equal([2, 0, 0], _region.Pods.Select(static pod => pod.Uid));
    }

    [Fact]
    public async Task Roll_does_not_wait_for_a_region_that_has_never_been_ready()
    {
        Array.ForEach(_region.Pods, static pod => (pod.ReadyAt, pod.Revision) = (TimeSpan.MaxValue, "new"));
        await _region.RollAsync();
        Assert.Equal((TimeSpan.Zero, 0), (_region.Now, _region.Changes.Count));
    }

    [Fact]
    public async Task Roll_fails_if_the_pods_of_a_broken_region_stay_broken()
    {
        Array.ForEach(_region.Pods, static pod => pod.ReadyAt = TimeSpan.MaxValue);
        _region.Revision = "bad";
        await Assert.ThrowsAsync<HookFailedException>(_region.RollAsync);
        Assert.Equal(3, _region.Changes.Count);
    }

    [Fact]
    public async Task Roll_returns_the_permit_of_a_pod_that_was_replaced_meanwhile()
    {
        _region.Nodes = _ =>
        {
            _region.Pods[0].Uid = 7;
            _region.Pods[0].Revision = "new";
            return s_ok;
        };
        await _region.RollAsync();
        Assert.Equal(["POST /v1/nodes/a-0/restart-permit", "DELETE /v1/nodes/a-0/restart-permit"], _region.Changes.Take(2));
        Assert.Equal(7, _region.Pods[0].Uid);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Shrink_deletes_disks_only_after_their_nodes_have_left(bool areOrphans)
    {
        _region.AreOrphans = areOrphans;

        // The replicas need longer than the limit of a step, but they keep moving.
        _region.Nodes = request => request == "GET /v1/nodes" ? Nodes(20 - (int)_region.Now.TotalMinutes) : s_ok;
        await _region.ShrinkAsync("a=1", "c=1");
        Assert.Equal(
            ["POST /v1/nodes/a-1~2/decommission", "POST /v1/nodes/b-0/decommission", "DELETE persistentvolumeclaims/data-a-1",
                "DELETE persistentvolumeclaims/data-b-0"],
            _region.Changes);
        Assert.True(_region.Now.TotalMinutes >= 20);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(0, false)]
    public async Task Shrink_keeps_disks_while_replicas_stay_or_the_region_is_cut_off(int replicas, bool majority)
    {
        _region.Nodes = request => request == "GET /v1/nodes" ? Nodes(replicas, majority) : s_ok;
        await Assert.ThrowsAsync<HookFailedException>(() => _region.ShrinkAsync("a=1"));
        Assert.DoesNotContain(_region.Changes, static change => change.StartsWith("DELETE", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Shrink_is_cancelled_if_the_cluster_needs_one_of_the_nodes()
    {
        _region.Nodes = request => request == "GET /v1/nodes" ? Nodes(5)
            : request.Contains("b-0", StringComparison.Ordinal) ? (422, new { detail = "a third zone is missing" }) : s_ok;
        var failure = await Assert.ThrowsAsync<HookFailedException>(() => _region.ShrinkAsync("a=1"));
        Assert.EndsWith("a third zone is missing", failure.Message);
        Assert.Equal(["POST /v1/nodes/a-1~2/decommission", "DELETE /v1/nodes/a-1~2/decommission"], _region.Changes);
    }

    [Fact]
    public async Task Shrink_keeps_a_disk_that_the_cluster_does_not_know()
    {
        _region.Nodes = static _ => (200, new { majority = true, nodes = Array.Empty<object>() });
        await _region.ShrinkAsync("a=1");
        Assert.Empty(_region.Changes);
    }

    [Fact]
    public async Task Shrink_without_removed_pods_needs_no_node()
    {
        _region.Nodes = static request => throw new HttpRequestException(request);
        await _region.ShrinkAsync("a=3", "b=1");
        Assert.Equal((TimeSpan.Zero, 0), (_region.Now, _region.Changes.Count));
    }

    [Fact]
    public async Task Upgrade_that_keeps_a_leaving_node_cancels_its_decommission()
    {
        var nodes = new[] { ("a-1", false), ("a-1~2", true), ("other-region-0", true) }
            .Select(static node => new { name = node.Item1, live = node.Item2, standing = "leaving" });
        _region.Nodes = request => request == "GET /v1/nodes" ? (200, new { nodes }) : s_ok;
        await _region.ShrinkAsync("a=2", "b=1");
        Assert.Equal(["DELETE /v1/nodes/a-1~2/decommission"], _region.Changes);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a=-1")]
    [InlineData("=1")]
    [InlineData("a=1 a=2")]
    public void Invalid_number_of_kept_pods_is_refused(string keep) =>
        Assert.Throws<SiloRefusedException>(() => HookCommands.ParseKept(keep.Split(' ')));

    private (int, object) Nodes(int replicas, bool majority = true)
    {
        string[] names = ["a-0", "a-10", "a-1~2", "b-0"];
        var nodes = names.Select(name => new
        {
            name,
            replicas,
            standing = !_region.Changes.Contains($"POST /v1/nodes/{name}/decommission") ? "live" : replicas > 0 ? "leaving" : "left",
        });
        return (200, new { majority, nodes = nodes.ToList() });
    }
}
