namespace OrleansGeo.Api.Watching;

/// <summary>A change of the cluster.</summary>
/// <param name="At">When it was seen.</param>
/// <param name="Kind">
/// The kind of the change, as a stable word for programs: <c>nodes</c>, <c>leaders</c>, <c>survival</c>,
/// <c>operation</c>, or <c>alive</c> if nothing has changed for a while. The demo adds <c>fault</c>.
/// </param>
/// <param name="Text">One sentence without a full stop.</param>
/// <param name="Region">The region that it concerns; null if it concerns none in particular.</param>
/// <param name="TakenOver">The number of ranges that got another leader because theirs failed; null if there are none.</param>
public sealed record ClusterEvent(DateTimeOffset At, string Kind, string Text, string? Region = null, int? TakenOver = null);

/// <summary>Finds what changed between two states of the cluster.</summary>
internal static class ClusterChanges
{
    private const int TablesNamedMax = 3;

    /// <summary>Returns the changes, in the order in which they are told.</summary>
    public static IEnumerable<ClusterEvent> Between(ClusterState before, ClusterState after) =>
    [
        .. NodesChanged(before, after), .. LeadersChanged(before, after), .. SurvivalChanged(before, after),
        .. OperationsChanged(before, after),
    ];

    private static IEnumerable<ClusterEvent> NodesChanged(ClusterState before, ClusterState after)
    {
        var changed = after.Nodes.Where(node => before.Node(node.Name) is { } was && was.Standing != node.Standing)
            .GroupBy(static node => node.Standing, static node => node.Name, StringComparer.Ordinal);
        foreach (var group in changed)
        {
            var names = Display.List(group);
            var one = group.Count() == 1;
            yield return new(after.At, "nodes", group.Key switch
            {
                "silent" => $"{names} {(one ? "does" : "do")} not answer",
                "dead" => $"{names} {(one ? "is" : "are")} considered lost; other nodes get new replicas",
                "live" => $"{names} {(one ? "is" : "are")} back",
                var standing => $"{names} {(one ? "is" : "are")} {standing}",
            });
        }
    }

    private static IEnumerable<ClusterEvent> LeadersChanged(ClusterState before, ClusterState after)
    {
        var old = before.Ranges.ToDictionary(static range => range.Id, static range => range.Leaseholder);
        var moved = after.Ranges.Where(range =>
            range.Leaseholder is not null && old.TryGetValue(range.Id, out var was) && was is not null && was != range.Leaseholder);
        foreach (var group in moved.GroupBy(range => after.Node(range.Leaseholder)?.Region ?? "?", StringComparer.Ordinal))
        {
            var isHome = group.All(range => range.HomeRegion == group.Key);
            var failed = group.Count(range => after.Node(old[range.Id]) is { } was && !ClusterState.IsUp(was));
            var verb = failed > 0 ? "took over" : isHome ? "leads again" : "now leads";
            yield return new(after.At, "leaders", $"{group.Key} {verb}: {Tables(group)}", group.Key, failed > 0 ? failed : null);
        }
    }

    private static IEnumerable<ClusterEvent> SurvivalChanged(ClusterState before, ClusterState after)
    {
        var (was, now) = (before.Survival.Cluster, after.Survival.Cluster);
        if (!was.AnyRegion && now.AnyRegion)
        {
            yield return new(after.At, "survival", "The cluster can lose any one region again");
        }
        else if (!was.AnyNode && now.AnyNode)
        {
            yield return new(after.At, "survival", "The cluster can lose any one node again");
        }
    }

    private static IEnumerable<ClusterEvent> OperationsChanged(ClusterState before, ClusterState after)
    {
        var old = before.Operations.ToDictionary(static one => one.Id, static one => one.State, StringComparer.Ordinal);
        return after.Operations
            .Where(operation => !old.TryGetValue(operation.Id, out var was) || was != operation.State)
            .Select(operation => new ClusterEvent(
                after.At, "operation",
                $"{operation.State.ToString().ToLowerInvariant()}: {Display.Operation(operation)} "
                    + $"({operation.Table ?? operation.Database})"));
    }

    private static string Tables(IEnumerable<RangeInfo> ranges)
    {
        var names = ranges.Select(static range => Display.Table(range.Owner)).Distinct(StringComparer.Ordinal).ToArray();
        return names.Length <= TablesNamedMax ? Display.List(names) : $"{names[0]}, {names[1]} and {names.Length - 2} more tables";
    }
}
