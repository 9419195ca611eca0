using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>
/// Separates a cluster whose system data was recovered from the nodes that took no part in the recovery. See docs/adr/0018.
/// </summary>
internal sealed class NodeExclusion(Node node)
{
    // Applies from the start of a survivor, before its replica of the system range has the record.
    private readonly SystemRecoveryRecord? _storedRecovery = NodeStore.ReadSystemRecovery(node.Storage);

    public SystemRecoveryRecord? SystemRecovery => SystemRecoveryRecord.Later(_storedRecovery, node.System.Recovery);

    public bool Excludes(NodeId peer) => SystemRecovery?.Excludes(peer) == true && !PlantedBug.Is("system-recovery.hears-lost-nodes");

    // A pre-vote changes no term, so a node of an earlier version that receives it keeps its state.
    public void TellExcluded(Envelope envelope)
    {
        if (envelope.Lane == Lane.Liveness && !PlantedBug.Is("system-recovery.lost-nodes-run"))
        {
            var highest = new Term(long.MaxValue);
            node.Post(new() { Kind = MessageKind.PreVote, Range = SystemKeys.RangeId, From = node.Id, To = envelope.From, Term = highest });
            node.ScheduleTurn();
        }
    }

    public void StopIfRecoveryWasMissed(Message message)
    {
        if (message.Range == SystemKeys.RangeId && node.Replicas.TryGetValue(message.Range, out var system) && system.Core.IsInitialised
            && SystemRecoveryRecord.IdOf(message.Term) > SystemRecoveryRecord.IdOf(system.Core.Term)
            && !PlantedBug.Is("system-recovery.forgotten-node-runs"))
        {
            throw new NodeExcludedException(
                $"The system data of the cluster was recovered without node {node.Identity.Name}. If the node's report was used, run "
                + "'geo-silo recover' on it with the same reports. Otherwise start it with an empty disk, as a new node.");
        }
    }
}
