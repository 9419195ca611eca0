namespace OrleansGeo.Schema.Verification;

/// <summary>The replicas that this node has found to differ. They are in memory only: after a restart they are found again.</summary>
internal sealed class KnownDifferences(GatewayServices core)
{
    private readonly SortedSet<(RangeId Range, NodeId Node)> _replicas = [];

    /// <summary>Returns those that still exist, in order.</summary>
    public IReadOnlyList<ReplicaPlace> All()
    {
        _replicas.RemoveWhere(replica => core.Router.ById(core.View, replica.Range)?.Configuration.IsMember(replica.Node) != true);
        return [.. _replicas.Select(static replica => new ReplicaPlace(replica.Range, replica.Node))];
    }

    public void Add(RangeId range, NodeId node) => _replicas.Add((range, node));

    /// <summary>Forgets the replicas of a range that a comparison of all its data and all its replicas has not found to differ.</summary>
    public void KeepOnly(RangeId range, Func<NodeId, bool> differs) =>
        _replicas.RemoveWhere(replica => replica.Range == range && !differs(replica.Node));
}
