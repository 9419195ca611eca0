using System.Security.Cryptography;
using OrleansGeo.Ranges;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Storage;

namespace OrleansGeo.Hosting;

/// <summary>How a node that does not start as a seed joins its cluster.</summary>
internal sealed record JoinSettings
{
    public required string ClusterId { get; init; }

    /// <summary>The address of the node's REST interface, or null.</summary>
    public string? HttpAddress { get; init; }

    /// <summary>Sends a request to <see cref="NodeHost.AnswerJoinAsync"/> of any member. Returns null if no member answers.</summary>
    public required Func<byte[], CancellationToken, Task<byte[]?>> AskAnyMember { get; init; }

    /// <summary>Receives the reason each time that the node must wait.</summary>
    public Action<string>? OnWait { get; init; }
}

/// <summary>The cluster rejected this node permanently. The message is for the user.</summary>
public sealed class JoinRefusedException(string message) : Exception(message);

/// <summary>
/// Requests membership until the cluster accepts the node. The node makes its token durable before the first request, so the cluster
/// recognises it after a crash. It repeats the request at every start until it has a replica of the system range, because until then it
/// knows the other nodes only from the answer.
/// </summary>
internal static class NodeJoining
{
    private const int TokenBytes = 16;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Requests membership until the cluster accepts the node.</summary>
    /// <returns>The nodes of the cluster; empty if the storage has them.</returns>
    /// <exception cref="JoinRefusedException">The cluster rejected the node permanently.</exception>
    /// <exception cref="StorageUnavailableException">The storage belongs to another node or cluster.</exception>
    public static async Task<ImmutableArray<NodeRecord>> RunAsync(
        IStorageEngine storage, NodeOptions node, JoinSettings settings, TimeProvider time, CancellationToken cancellation)
    {
        if (NodeStore.HasReplica(storage, SystemKeys.RangeId))
        {
            return [];
        }

        var token = await NodeStore.JoinTokenAsync(storage, [.. RandomNumberGenerator.GetBytes(TokenBytes)]);
        var request = new JoinRequest(settings.ClusterId, node.Name, node.Region, node.Zone, settings.HttpAddress, token);
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var reply = await AskAsync(settings, request, cancellation);
            if (reply.Answer is { } answer)
            {
                var name = answer.Nodes.First(member => member.Id == answer.Node).Name;
                await NodeStore.InitialiseJoinedAsync(storage, new(settings.ClusterId, answer.Node, name, answer.TokenSecret.AsMemory()));
                return answer.Nodes;
            }

            if (reply.IsRefused)
            {
                throw new JoinRefusedException(reply.Detail);
            }

            settings.OnWait?.Invoke(reply.Detail);
            await Task.Delay(s_pause, time, cancellation);
        }
    }

    private static async Task<JoinReply> AskAsync(JoinSettings settings, JoinRequest request, CancellationToken cancellation)
    {
        var reply = await settings.AskAnyMember(JoinCodec.Encode(request), cancellation);
        return reply is null ? new(null, false, "no member of the cluster answers") : JoinCodec.ReadReply(reply);
    }
}
