using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation;

/// <summary>Checks that a cluster recovers by itself after all faults have ended: every node must serve every key again.</summary>
internal sealed class RecoveryCheck(SimRun run)
{
    /// <summary>Waits until the cluster works again. Returns the remaining problem if that takes too long.</summary>
    public string? Check()
    {
        var until = run.World.NowMicros + (run.Options.Fleet ? 900_000_000 : run.Options.Features.IsEmpty ? 60_000_000 : 120_000_000);
        var waiting = "no check has run";
        while (run.World.NowMicros < until)
        {
            waiting = run.Options.Features.Select(static feature => feature.FirstUnsettled()).FirstOrDefault(static one => one is not null)
                ?? run.World.RunTask(run.Cluster.Driver, FirstUnservedAsync, 120_000_000);
            if (waiting.Length == 0)
            {
                waiting = run.Versions.FirstUnresolved(run.Keys) ?? string.Empty;
            }

            if (waiting.Length == 0 && run.Options.Witness)
            {
                waiting = SimWatch.FirstMisplaced(run.Cluster) ?? SimWatch.FirstWitnessWithData(run.Cluster) ?? string.Empty;
            }

            if (waiting.Length == 0 && run.Options.Merges)
            {
                waiting = MergeChurn.FirstUnfinished(run.Cluster) ?? string.Empty;
            }

            if (waiting.Length == 0)
            {
                return null;
            }

            run.World.RunFor(500_000);
        }

        return $"long after all faults ended, {waiting}\n{run.Cluster.DescribeReplicas()}";
    }

    private async Task<string?> FirstMisplacedAsync()
    {
        var node = run.Cluster.Cluster.Nodes.Values.First(node => node.Store is not null);
        if (run.Lost.FirstOrDefault(node.Node!.System.Nodes.ContainsKey) is { IsSome: true } known)
        {
            var ranges = node.Node!.System.RangesByStart.Values.Where(range => range.Configuration.IsMember(known));
            return $"{known} was decommissioned but still has a record ({node.Node.System.NodeLifecycles.GetValueOrDefault(known)}) "
                + "and is a member of "
                + string.Join(", ", ranges.Select(range => $"{range.Id}: {string.Join(',', range.Configuration.Voters)}"));
        }

        foreach (var range in node.Node!.System.RangesByStart.Values)
        {
            if (run.Cluster.Cluster.Nodes.Values.FirstOrDefault(other => other.Node?.ReplicasHere().Contains(range.Id) == true
                && !range.Configuration.IsMember(other.Record.Id)) is { } stale)
            {
                return $"{stale.Record.Id} still has a replica of {range.Id} but is not a member of this range";
            }
        }

        var listed = await node.Store!.ListRangesAsync(null, new(TimeSpan.FromSeconds(2)), CancellationToken.None);
        return listed.Value?.Items.FirstOrDefault(range => range.Misplaced is not null) is { } misplaced
            ? $"range {misplaced.Id} {misplaced.Misplaced}"
            : SimWatch.FirstInDanger(run.Cluster);
    }

    private async Task<string> FirstUnservedAsync()
    {
        if (run.Options.Fleet && await FirstMisplacedAsync() is { } misplaced)
        {
            return misplaced;
        }

        var nodes = run.Cluster.Cluster.Nodes.Values.Where(node => !run.Lost.Contains(node.Record.Id));
        return (await Task.WhenAll(nodes.Select(FirstUnservedAsync))).FirstOrDefault(static problem => problem is not null) ?? string.Empty;
    }

    private async Task<string?> FirstUnservedAsync(EmbeddedNode node)
    {
        if (node.Store is not { } store)
        {
            return $"{node.Record.Name} is not running ({node.Failure?.Message})";
        }

        if (run.Cluster.Cluster.Nodes.Keys.Any(member => !run.Lost.Contains(member) && !FollowsSystem(node, member)))
        {
            return $"{node.Record.Name} does not list every node as a member of the system range";
        }

        foreach (var (table, key) in run.Keys)
        {
            var read = await store.ReadRowAsync(
                table, [Datum.FromString(key)], ReadBound.Strong, new(TimeSpan.FromSeconds(2)), CancellationToken.None);
            if (!read.IsOk && read.Error.Code != "row-not-found")
            {
                return $"{node.Record.Name} answers {key} of {table.Table} with {read.Error}";
            }
        }

        return null;
    }

    private static bool FollowsSystem(EmbeddedNode seenFrom, NodeId member) =>
        seenFrom.Node!.System.RangesByStart.Values.Any(
            range => range.Id == SystemKeys.RangeId && range.Configuration.IsMember(member));
}
