namespace OrleansGeo.Localities;

/// <summary>
/// Finds the replica that serves strong reads of a global range in this region. A wrong guess costs one hop: a replica that may not answer
/// names the leaseholder.
/// </summary>
internal sealed class RegionalReadReplicas(GatewayServices core)
{
    private readonly Dictionary<NodeId, long> _silentSince = [];

    /// <summary>
    /// Returns the node to ask before the leaseholder; none when the leaseholder is in this region, or when no replica here can answer.
    /// </summary>
    public NodeId Of(RangeDescriptor range)
    {
        var host = core.Host;
        if (!range.IsGlobal || IsHere(LeaderOf(range)))
        {
            return NodeId.None;
        }

        if (host.LocalReplica(range.Id) is { ServesGlobalReads: true })
        {
            return host.Self.Id;
        }

        var responder = GlobalReadLeaseRules.ResponderOf(core.View, range, host.Self.Region, host.IsLive, host.IsDraining);
        return responder == host.Self.Id || WasSilent(responder) ? NodeId.None : responder;
    }

    /// <summary>
    /// Records that a replica did not answer. Until it is known whether that node is live, reads go to the leaseholder directly.
    /// </summary>
    public void NoteSilent(NodeId node) => _silentSince[node] = core.Host.Time.GetTimestamp();

    private NodeId LeaderOf(RangeDescriptor range) =>
        core.Router.TryGetLeaseholder(range.Id, out var leader) ? leader : core.Host.LeaderHint(range.Id);

    private bool WasSilent(NodeId node) =>
        _silentSince.TryGetValue(node, out var since) && core.Host.Time.GetElapsedTime(since) < core.Host.SupportDuration;

    private bool IsHere(NodeId node) => core.RegionOf(node) == core.Host.Self.Region;
}
