using System.Buffers.Binary;
using System.Security.Cryptography;

namespace OrleansGeo.Hosting;

/// <summary>Decides how the system range is recovered. Pure: every survivor computes the same plan from the same reports.</summary>
/// <param name="Reports">The reports of the survivors, by node id.</param>
/// <param name="Source">
/// The survivor whose log ends in the highest term, and there at the highest index. It has every committed entry that another survivor has
/// (Raft §5.4.1).
/// </param>
/// <param name="Record">The record of the recovery.</param>
internal sealed record SystemRecoveryPlan(ImmutableArray<SurvivorReport> Reports, SurvivorReport Source, SystemRecoveryRecord Record)
{
    // More than lost log entries can have assigned. Each recovery skips more than the one before, whose own entry may be lost too.
    private const int NodeIdGap = 1_000;
    private const long IdGap = 1_000_000;

    /// <summary>The number of ids of databases, tables, indexes and ranges that are never assigned.</summary>
    public long SkippedIds => PlantedBug.Is("system-recovery.reuses-ids") ? 0 : Record.Number * IdGap;

    /// <summary>Checks the reports, one in each line, against the names of the lost nodes.</summary>
    /// <exception cref="RecoveryRefusedException">The input is wrong, or the system range has a majority.</exception>
    public static SystemRecoveryPlan Of(string lines, IReadOnlyCollection<string> lost)
    {
        var reports = Parse(lines);
        var source = PlantedBug.Is("system-recovery.takes-first") ? reports[0] : reports.MaxBy(static report => report.LogEnd)!;
        foreach (var report in reports)
        {
            Check(report, source, lost);
        }

        ImmutableArray<NodeId> survivors = [.. reports.Select(static report => report.Node)];
        var lostBefore = source.Recovery?.Lost ?? [];
        ImmutableArray<NodeRecord> absent = [.. lostBefore.Union(source.Nodes.Where(node => !survivors.Contains(node.Id)))];
        if (lost.FirstOrDefault(name => absent.All(node => node.Name != name)) is { } unknown)
        {
            throw new RecoveryRefusedException($"The surviving system data has no node '{unknown}': remove it from --lost.");
        }

        if (absent.Except(lostBefore).Select(static node => node.Name).Except(lost).ToArray() is [_, ..] forgotten
            && !PlantedBug.Is("system-recovery.forgets-nodes"))
        {
            throw new RecoveryRefusedException(
                $"There is no report of {string.Join(',', forgotten)}. Add the report of each node that has its data, and name the others "
                + "in --lost.");
        }

        if (reports.Any(candidate => CanBeElected(candidate, reports)) && !PlantedBug.Is("system-recovery.ignores-majority"))
        {
            throw new RecoveryRefusedException(
                "The surviving nodes have a majority of the voters of the system data, so it needs no recovery. Start them, and "
                + "decommission the lost nodes.");
        }

        var number = (source.Recovery?.Number ?? 0) + 1;
        var firstNewNode = source.HighestNode.Value + 1 + (PlantedBug.Is("system-recovery.reuses-node-ids") ? 0 : number * NodeIdGap);
        return new(reports, source, new(SystemRecoveryRecord.TermOf(number, HashOf(reports)), survivors, new(firstNewNode), absent));
    }

    private static ImmutableArray<SurvivorReport> Parse(string lines)
    {
        var reports = new SortedDictionary<NodeId, SurvivorReport>();
        foreach (var (index, line) in lines.Split('\n', StringSplitOptions.TrimEntries).Index().Where(static line => line.Item != ""))
        {
            try
            {
                var report = SurvivorReport.Parse(line);
                if (!reports.TryAdd(report.Node, report))
                {
                    throw new RecoveryRefusedException(
                        $"There are two reports of node {report.Name}: keep the one that recovered nodes have used, or else the newer.");
                }
            }
            catch (CodecException unreadable)
            {
                throw new RecoveryRefusedException($"Line {index + 1} of the reports cannot be read: {unreadable.Message}.");
            }
        }

        if (reports.Count == 0)
        {
            throw new RecoveryRefusedException("There are no reports: run 'geo-silo report' on each surviving node.");
        }

        return [.. reports.Values];
    }

    private static void Check(SurvivorReport report, SurvivorReport source, IReadOnlyCollection<string> lost)
    {
        var wrong = report.ClusterId != source.ClusterId ?
                $"Node {report.Name} belongs to cluster {report.ClusterId}, and node {source.Name} to {source.ClusterId}."
            : lost.Contains(report.Name) ? $"Node {report.Name} has a report and is also named in --lost."
            : report.Recovery?.Term != source.Recovery?.Term && !PlantedBug.Is("system-recovery.mixes-recoveries") ?
                $"Nodes {report.Name} and {source.Name} did not take part in the same earlier recovery. Complete it with its own reports, "
                + "and do not use reports of the nodes that it declared lost."
            : source.Nodes.All(node => node.Id != report.Node) ? $"Node {report.Name} was removed from the cluster: remove its report."
            : null;
        if (wrong is not null)
        {
            throw new RecoveryRefusedException(wrong);
        }
    }

    // Survivors may know different configurations. A candidate counts by its own, and gets no vote from a node with a longer log.
    private static bool CanBeElected(SurvivorReport candidate, ImmutableArray<SurvivorReport> reports) =>
        candidate.Configuration.IsVoter(candidate.Node) && !QuorumRecoveryRules.HasLostQuorum(
            candidate.Configuration,
            voter => !reports.Any(report => report.Node == voter && report.LogEnd.CompareTo(candidate.LogEnd) <= 0));

    private static uint HashOf(ImmutableArray<SurvivorReport> reports)
    {
        var writer = new CodecWriter();
        foreach (var report in reports)
        {
            writer.WriteInt32(report.Node.Value);
            writer.WriteInt64(report.LogEnd.Term.Value);
            writer.WriteInt64(report.LogEnd.Index.Value);
        }

        return PlantedBug.Is("system-recovery.shares-term") ? 0 : BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(writer.Written));
    }
}
