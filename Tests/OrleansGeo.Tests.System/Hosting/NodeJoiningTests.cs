using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Tests.Hosting;

/// <summary>A node that is not in the cluster file asks members of a running cluster to join it.</summary>
public sealed class NodeJoiningTests
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));
    private static readonly NodeOptions s_joiner = new() { Name = "n6", Region = "r3", Zone = "r3-b" };

    private readonly MemoryDisk _disk = new();
    private int _asked;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_joined_node_stays_a_member_after_a_restart()
    {
        await using var cluster = await HostedCluster.StartAsync();
        var joined = await cluster.JoinAsync(s_joiner, _disk, Asking(cluster), Cancellation);
        Assert.Equal(6, joined.Node.Id.Value);
        await IsMemberAsync(joined);
        Assert.Equal("r3-b", joined.Node.System.Nodes[new(6)].Zone);

        // The node has stored its cluster and does not ask again.
        cluster.Kill("n6");
        _disk.Crash(new(1));
        var again = await cluster.JoinAsync(s_joiner, _disk, (_, _) => throw new InvalidOperationException("asked"), Cancellation);
        Assert.Equal(6, again.Node.Id.Value);
        await IsMemberAsync(again);
    }

    [Fact]
    public async Task A_node_gets_the_same_id_when_its_join_answer_was_lost()
    {
        await using var cluster = await HostedCluster.StartAsync();
        var ask = Asking(cluster);
        await Assert.ThrowsAsync<IOException>(() => cluster.JoinAsync(
            s_joiner, _disk,
            async (request, cancellation) => await Answered(ask, request, cancellation) ? throw new IOException("lost") : null,
            Cancellation));
        var joined = await cluster.JoinAsync(s_joiner, _disk, ask, Cancellation);
        Assert.Equal(6, joined.Node.Id.Value);
        await IsMemberAsync(joined);
    }

    [Fact]
    public async Task A_node_that_crashed_early_asks_again_for_the_other_nodes()
    {
        await using var cluster = await HostedCluster.StartAsync();
        var heard = await cluster.JoinAsync(s_joiner, _disk, Asking(cluster), Cancellation);
        cluster.Kill("n6");
        _disk.Crash(new(1));
        var before = _asked;

        // Restores the disk before the first snapshot. It contains only the identity of the node.
        var early = new MemoryDisk();
        using (var storage = early.Open(TimeProvider.System))
        {
            using var late = _disk.Open(TimeProvider.System);
            await NodeStore.JoinTokenAsync(storage, await NodeStore.JoinTokenAsync(late, []));
            await NodeStore.InitialiseJoinedAsync(storage, heard.Node.Identity);
        }

        var again = await cluster.JoinAsync(s_joiner, early, Asking(cluster), Cancellation);
        Assert.True(_asked > before);
        Assert.Equal(6, again.Node.Id.Value);
        await IsMemberAsync(again);
    }

    [Fact]
    public async Task A_join_with_the_name_of_a_running_node_is_rejected()
    {
        await using var cluster = await HostedCluster.StartAsync();
        await IsMemberAsync(await cluster.JoinAsync(s_joiner, _disk, Asking(cluster), Cancellation));
        var other = new MemoryDisk();
        var refused = await Assert.ThrowsAsync<JoinRefusedException>(
            () => cluster.JoinAsync(s_joiner, other, Asking(cluster), Cancellation));
        Assert.Contains("node n6 in r3, r3-b is running", refused.Message, StringComparison.Ordinal);
        using var storage = other.Open(TimeProvider.System);
        Assert.False(NodeStore.IsInitialised(storage));
    }

    [Fact]
    public async Task A_node_with_changed_location_labels_is_rejected()
    {
        await using var cluster = await HostedCluster.StartAsync();
        await IsMemberAsync(await cluster.JoinAsync(s_joiner, _disk, Asking(cluster), Cancellation));
        cluster.Kill("n6");
        _disk.Crash(new(1));
        var refused = await Assert.ThrowsAsync<StorageUnavailableException>(() => cluster.JoinAsync(
            s_joiner with { Zone = "r3-a" }, _disk, Asking(cluster), Cancellation));
        Assert.Equal("Node n6 is configured for r3, r3-a, but the cluster has it in r3, r3-b.", refused.Message);
    }

    [Fact]
    public async Task Invalid_join_requests_are_rejected()
    {
        await using var cluster = await HostedCluster.StartAsync();
        byte[][] nonsense = [[], [9], [1, 200], [.. new byte[100]]];
        foreach (var bytes in nonsense)
        {
            Task<byte[]?> SendAsync(byte[] request, CancellationToken cancellation) => AnswerAsync(cluster, bytes, cancellation);
            await Assert.ThrowsAsync<JoinRefusedException>(() => cluster.JoinAsync(s_joiner, new(), SendAsync, Cancellation));
        }
    }

    private static async Task<byte[]?> AnswerAsync(HostedCluster cluster, byte[] request, CancellationToken cancellation) =>
        await cluster["n2"].AnswerJoinAsync(request, cancellation);

    private static async Task<bool> Answered(
        Func<byte[], CancellationToken, Task<byte[]?>> ask, byte[] request, CancellationToken cancellation)
    {
        // The answer must have accepted the node before the test loses it.
        var answer = await ask(request, cancellation);
        return answer is [1, 1, ..];
    }

    private static Task IsMemberAsync(NodeHost host) => Eventually.HoldsAsync("the node is a member and sees all nodes", async () =>
        host.Node.System.Nodes.ContainsKey(host.Node.Id)
        && (await host.Store.ListNodesAsync(s_options, Cancellation)).Value?.Items.All(node => node.Live) == true);

    private Func<byte[], CancellationToken, Task<byte[]?>> Asking(HostedCluster cluster) => (request, cancellation) =>
    {
        _asked++;
        return AnswerAsync(cluster, request, cancellation);
    };
}
