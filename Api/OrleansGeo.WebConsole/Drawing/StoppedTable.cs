using OrleansGeo.Api.Watching;
using OrleansGeo.Descriptions;

namespace OrleansGeo.WebConsole;

/// <summary>A table with ranges that have no quorum.</summary>
/// <param name="Owner">The table, or the system data.</param>
/// <param name="Stopped">Those ranges.</param>
/// <param name="Ranges">The number of all its ranges.</param>
internal sealed record StoppedTable(RangeOwner Owner, RangeInfo[] Stopped, int Ranges)
{
    /// <summary>The nodes whose voters of the stopped ranges are missing.</summary>
    public IEnumerable<string> MissingNodes =>
        Stopped.SelectMany(VotersOf).Where(static voter => !voter.Live).Select(static voter => voter.Node);

    /// <summary>Whether each stopped range has a replica that can answer stale reads.</summary>
    public bool HasReplicas =>
        Stopped.All(static range => range.Replicas.Any(static replica => replica is { Live: true, Role: not "witness" }));

    /// <summary>Returns the stopped tables, with the system data first.</summary>
    public static StoppedTable[] Of(ClusterState state) =>
    [
        .. state.Ranges.GroupBy(static range => range.Owner)
            .Select(static table => new StoppedTable(table.Key, [.. table.Where(IsStopped)], table.Count()))
            .Where(static table => table.Stopped.Length > 0)
            .OrderBy(static table => table.Owner.Kind != RangeOwnerKind.System)
            .ThenBy(static table => Display.Table(table.Owner), StringComparer.Ordinal),
    ];

    /// <summary>Returns the replicas of a range that vote, with its witness.</summary>
    public static IEnumerable<ReplicaInfo> VotersOf(RangeInfo range) => range.Replicas.Where(static replica => replica.Role != "non-voter");

    private static bool IsStopped(RangeInfo range) => 2 * VotersOf(range).Count(static voter => voter.Live) <= VotersOf(range).Count();
}
