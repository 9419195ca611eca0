namespace OrleansGeo.Localities;

/// <summary>Waits for the other nodes after a change of the catalog, so that the next request finds the change on any node.</summary>
internal static class CatalogAnnouncement
{
    /// <summary>Returns true when every live node has applied an index of the system range; false if the time is over before.</summary>
    public static async Task<bool> AwaitNodesAsync(GatewayServices core, RequestState scope, LogIndex index)
    {
        NodeId[] nodes = [.. core.View.Nodes.Keys];
        RequestState[] parts = [.. nodes.Select(_ => scope.Fork())];
        var haveApplied = await Task.WhenAll(nodes.Select((node, i) => AwaitNodeAsync(core, parts[i], node, index)));
        scope.Join(parts);
        return !haveApplied.Contains(false);
    }

    private static async Task<bool> AwaitNodeAsync(GatewayServices core, RequestState part, NodeId node, LogIndex index)
    {
        for (var round = 0; core.Host.IsLive(node); round++)
        {
            if (part.IsOver)
            {
                return false;
            }

            var timeout = TimeSpan.FromMilliseconds(Math.Min(2000, part.Remaining.TotalMilliseconds));
            var result = await core.Host.CallAsync(
                node, SystemKeys.RangeId, new RangeOperation.AwaitApplied(index), timeout, part.Cancellation);
            if (result.Outcome is RangeOutcome.Described or RangeOutcome.NoReplica)
            {
                // A node without a replica is joining. It asks for what it does not know.
                part.Cost.AddHops(result.Path);
                break;
            }

            await core.BackOffAsync(part, round);
        }

        part.Finish();
        return true;
    }
}
