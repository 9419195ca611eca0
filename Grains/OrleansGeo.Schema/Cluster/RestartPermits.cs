namespace OrleansGeo.Schema.Cluster;

/// <summary>
/// Lets nodes stop one after the other, in all zones and regions. A node gets the one permit of the cluster when no other node holds it and
/// its ranges have all their other voters. The record closes the gap in which two nodes have both found the cluster healthy and neither
/// has stopped yet. Only availability depends on this, so a permit may end by the clock.
/// </summary>
internal sealed class RestartPermits(GatewayServices core, ClusterQueries cluster)
{
    /// <summary>Test builds only: a node gets the permit although another one holds it.</summary>
    public const string BugIgnoresHolder = "restarts.ignore-holder";

    /// <summary>Test builds only: a node gets the permit although another voter of its ranges is down or behind.</summary>
    public const string BugIgnoresVoters = "restarts.ignore-voters";

    private const long ValidMs = 600_000;
    private readonly CatalogCommit _commit = new(core);

    /// <summary>Gives the permit to the node that a silo runs, or takes it back.</summary>
    public async Task<GeoResult<NodeInfo>> ChangeAsync(RequestState scope, string name, bool isWanted)
    {
        if (await core.RefreshSystemAsync(scope) is { } late)
        {
            return scope.Fail<NodeInfo>(late);
        }

        // The silo may run with an earlier disk again.
        var running = core.View.Nodes.Values.LastOrDefault(one => NodeNames.HaveSameSilo(one.Name, name) && core.Host.IsLive(one.Id));
        if ((running ?? core.View.NewestNodeOf(name)) is not { } node)
        {
            return scope.Fail<NodeInfo>(NodeLifecycleChanges.NotFound(name));
        }

        var request = new CatalogRequest(
            string.Empty, SystemKeys.RestartPermit, null, RequestIds.Hash($"restart {isWanted} {node.Id}"), Everywhere: false);
        var end = await _commit.RunAsync(
            scope, request, [request.Anchor], found => isWanted ? Grant(node.Id, found[0]) : Revoke(node.Id, found[0]));
        if (end.Error is { } error && error.Code != NodeLifecycleChanges.Unchanged.Code)
        {
            return scope.Fail<NodeInfo>(error);
        }

        return cluster.Nodes().Items.FirstOrDefault(known => known.Id == node.Id.Value) is { } described
            ? scope.Ok(described)
            : scope.Fail<NodeInfo>(NodeLifecycleChanges.NotFound(name));
    }

    // The holder is checked again each time, because another node may have failed since it got the permit.
    private (CatalogPlan? Plan, GeoError? Error) Grant(NodeId node, FoundValue found)
    {
        var holder = HolderOf(found);
        var reason = holder.IsSome && holder != node && !PlantedBug.Is(BugIgnoresHolder)
            ? $"{core.View.NameOf(holder)} is restarting"
            : MissingVoter(node);
        var permit = new RestartPermit(node, core.Host.IncarnationOf(node) ?? default);
        return reason is null
            ? (new([new(WriteKind.Put, found.Key, permit.Encode(), KeyCheck.AsFound(found.Key, found.Version).Precondition)]), null)
            : (null, new(GeoErrorKind.Conflict, "restart-not-safe", $"{core.View.NameOf(node)} must wait: {reason}", "node", 2_000));
    }

    private static (CatalogPlan? Plan, GeoError? Error) Revoke(NodeId node, FoundValue found) =>
        found.Value is { } bytes && RestartPermit.Decode(bytes).Node == node
            ? (new([new(WriteKind.Delete, found.Key, ReadOnlyMemory<byte>.Empty, Precondition.VersionIs(found.Version))]), null)
            : (null, NodeLifecycleChanges.Unchanged);

    private NodeId HolderOf(FoundValue found)
    {
        if (found.Value is null || core.Host.Clock.WallMillis - found.Version.WallMillis > ValidMs)
        {
            return NodeId.None;
        }

        var (node, incarnation) = RestartPermit.Decode(found.Value);
        var isGone = !core.View.Nodes.ContainsKey(node) || (core.View.IsLeaving(node) && !core.Host.IsLive(node));
        return isGone || core.Host.IncarnationOf(node)?.Value > incarnation.Value ? NodeId.None : node;
    }

    // The ranges lose nothing more when a node restarts that is down already. A draining voter is about to stop.
    private string? MissingVoter(NodeId node)
    {
        if (!core.Host.IsLive(node) || PlantedBug.Is(BugIgnoresVoters))
        {
            return null;
        }

        foreach (var range in core.Router.All(core.View).Where(range => range.Configuration.IsVoter(node)))
        {
            foreach (var voter in range.Configuration.Voters.Concat(range.Configuration.OutgoingVoters).Where(voter => voter != node))
            {
                var state = !core.Host.IsLive(voter) ? "does not answer"
                    : core.Host.IsDraining(voter) ? "is draining"
                    : core.Host.IsFit(range.Id, voter) ? null
                    : "is behind, has failed or lacks disk space";
                if (state is not null)
                {
                    return $"{core.View.NameOf(voter)}, another voter of {core.View.Describe(range)}, {state}";
                }
            }
        }

        return null;
    }
}
