using System.Security.Cryptography;

namespace OrleansGeo.Ranges;

/// <summary>
/// Removes the record of a decommissioned node once it is dead and holds no replica of a table. Its name stays reserved, so that its data
/// can never return as that of another node. Runs on the leaseholder of the system range.
/// </summary>
internal sealed class DecommissionedNodeCleanup(Node node)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private bool _isWriting;

    /// <summary>Starts to remove one such node, if there is any.</summary>
    public void Run()
    {
        if (_isWriting || node.System.NodeLifecycles.IsEmpty
            || !node.Replicas.TryGetValue(SystemKeys.RangeId, out var system) || !system.MayServe())
        {
            return;
        }

        foreach (var (peer, record) in node.System.NodeLifecycles)
        {
            if (record.Action == NodeLifecycleAction.Leave && node.Rebalancer.NodeStatuses.IsDead(peer)
                && !node.System.HoldsReplicas(peer))
            {
                _isWriting = true;
                _ = RemoveRecordAsync(peer);
                return;
            }
        }
    }

    // Does nothing if the operator took the decommissioning back meanwhile. The highest node id would be lost with its node, so it is
    // stored: no id is given twice.
    private async Task RemoveRecordAsync(NodeId peer)
    {
        Key[] keys = [SystemKeys.NodeLifecycle(peer), SystemKeys.LastNode, SystemKeys.NodeName(node.System.NameOf(peer))];
        var read = await node.CallAsync(
            node.Id, SystemKeys.RangeId, new RangeOperation.Get([.. keys], null), s_timeout, CancellationToken.None);
        if (read.Outcome is RangeOutcome.Found { Values: [{ Value: { } bytes } found, var last, var name] }
            && SystemRecords.DecodeNodeLifecycle(bytes).Action == NodeLifecycleAction.Leave)
        {
            var highest = last.Value is null ? node.System.Nodes.Keys.Max().Value : SystemRecords.DecodeNextId(last.Value);
            ImmutableArray<KeyWrite> writes =
            [
                new(WriteKind.Delete, keys[0], ReadOnlyMemory<byte>.Empty, Precondition.VersionIs(found.Version)),
                new(WriteKind.Delete, SystemKeys.Node(peer), ReadOnlyMemory<byte>.Empty, Precondition.None),
                new(WriteKind.Put, keys[1], SystemRecords.EncodeNextId(highest),
                    last.Value is null ? Precondition.Absent : Precondition.VersionIs(last.Version)),

                // A seed has not joined, so its name has no record yet.
                new(WriteKind.Put, keys[2], name.Value ?? SystemRecords.EncodeJoin(peer, []), Precondition.None),
            ];
            ImmutableArray<byte> id = [.. SHA256.HashData([.. keys[0].Span, .. BitConverter.GetBytes(found.Version.Value)]).AsSpan(0, 16)];
            await node.CallAsync(
                node.Id, SystemKeys.RangeId, new RangeOperation.Write(writes, id, id, 120_000, false), s_timeout, CancellationToken.None);
        }

        _isWriting = false;
    }
}
