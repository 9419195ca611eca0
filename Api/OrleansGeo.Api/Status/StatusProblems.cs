using OrleansGeo.Api.Views;
using OrleansGeo.Api.Watching;
using OrleansGeo.Reports;

namespace OrleansGeo.Api.Status;

/// <summary>
/// Finds the problems of a cluster. Each kind of problem is one line, however many nodes and ranges have it. A text says only what the
/// called node has observed: a node that it does not hear "does not answer", and is never "down". Pure.
/// </summary>
internal static class StatusProblems
{
    public const string Critical = "critical";
    public const string Warning = "warning";
    public const string Notice = "notice";

    private const int TablesMax = 100;
    private const double ShareMax = 0.9;
    private const long RecentMs = 3_600_000;

    // With fewer nodes, no placement survives a loss.
    private const int NodesForGoals = 3;

    // A request of REST ends after five seconds unless it asks for more.
    private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_longIdle = TimeSpan.FromMinutes(1);

    private static readonly string[] s_severities = [Critical, Warning, Notice];

    /// <summary>Returns the problems, worst first.</summary>
    public static ImmutableArray<StatusProblemView> Of(StatusFacts facts)
    {
        StatusProblemView?[] all =
        [
            OfCalledNode(facts), OfSilentNodes(facts), .. facts.Ranges.Groups.Select(group => OfRanges(facts, group)),
            OfDifferences(facts), .. OfNodes(facts), .. OfSessions(facts), .. OfSchedules(facts), .. OfOperations(facts),
        ];
        return [.. all.OfType<StatusProblemView>().OrderBy(static problem => Array.IndexOf(s_severities, problem.Severity))];
    }

    private static StatusProblemView? OfCalledNode(StatusFacts facts)
    {
        var (self, heard) = (facts.Cluster.Node, facts.Members.Count(static one => one.Node.Live));
        return facts.Cluster.ClusterId.Length == 0
            ? new(Critical, "node-starting", $"{self} has not received the system data yet, so it knows nothing about the cluster", null)
            : facts.HearsMajority ? null
            : new(
                facts.HasStoppedRanges ? Critical : Warning, "no-majority",
                $"{self} hears only {heard} of {facts.Members.Count()} nodes. It may be cut off, and then all below is only its own view",
                "geo status --url URL, with a node in another region");
    }

    // Whole regions are named instead of their nodes.
    private static StatusProblemView? OfSilentNodes(StatusFacts facts)
    {
        NodeInfo[] silent = [.. facts.Members.Select(static one => one.Node).Where(static node => !node.Live)];
        if (silent.Length == 0)
        {
            return null;
        }

        var heard = facts.Members.Where(static one => one.Node.Live).Select(static one => one.Node.Region).ToHashSet();
        var places = silent.OrderBy(node => heard.Contains(node.Region))
            .Select(node => heard.Contains(node.Region) ? node.Name : $"all of {node.Region}").Distinct();
        var since = silent.Min(static node => node.LastHeardMs) is { } ms
            ? $"last heard {AmountText.Age(ms / 1000)} ago" : $"not heard since {facts.Cluster.Node} started";
        var text = $"{Display.Many(silent.Length, "node does", "nodes do")} not answer ({since}): {AmountText.Some(places)}";
        return new(Warning, "nodes-silent", text, "geo nodes") { Nodes = [.. silent.Select(static node => node.Name)] };
    }

    private static StatusProblemView OfRanges(StatusFacts facts, TroubledRanges group)
    {
        var (severity, code, one, more, what) = group.Trouble switch
        {
            RangeTrouble.NoQuorum => (Critical, "ranges-without-quorum", "has", "have", "no quorum"),
            RangeTrouble.Unreachable => (Critical, "ranges-unreachable", "is", "are", $"out of reach of {facts.Cluster.Node}"),
            RangeTrouble.NoAnswer => (Critical, "ranges-silent", "did", "did", "not answer a read"),
            RangeTrouble.NoWrites => (Critical, "ranges-without-writes", "has", "have", "too few working replicas for writes"),
            RangeTrouble.UnderReplicated => (Warning, "ranges-under-replicated", "lacks", "lack", "a working replica"),
            RangeTrouble.GoalUnmet => (
                facts.Members.Count() < NodesForGoals ? Notice : Warning, "goals-unmet", "does not meet its", "do not meet their",
                "survival goal"),
            _ => (Notice, "ranges-misplaced", "is not yet where it belongs", "are not yet where they belong", ""),
        };
        var subject = $"{Display.Many(group.Ranges, "range")} {(group.Ranges == 1 ? one : more)} {what}".TrimEnd();
        var tables = AmountText.Some(group.HasSystemRange ? ["system data", .. group.Tables.Remove("system")] : group.Tables);
        var cause = group.Nodes.IsEmpty ? "" : $"; behind, failed or without disk space on {AmountText.Some(group.Nodes)}";
        var next = group.Trouble is RangeTrouble.NoQuorum or RangeTrouble.GoalUnmet ? "geo survival" : "geo ranges";
        return new(severity, code, $"{subject}: {tables}{cause}", next)
        {
            Ranges = group.Ranges,
            Tables = [.. group.Tables.Take(TablesMax)],
            Nodes = group.Nodes,
        };
    }

    private static StatusProblemView? OfDifferences(StatusFacts facts)
    {
        DifferingCopy[] found = [.. facts.Nodes.SelectMany(static one => one.Report?.Usage.Differences ?? []).Distinct()];
        var places = AmountText.Some(found.Select(static one => $"range {one.Range} on {one.Node}"));
        return found.Length == 0 ? null : new(Critical, "replicas-differ", $"replicas differ: {places}", "geo verify-replicas")
        {
            Ranges = found.DistinctBy(static one => one.Range).Count(),
            Nodes = [.. found.Select(static one => one.Node).Distinct()],
        };
    }

    private static StatusProblemView?[] OfNodes(StatusFacts facts)
    {
        var older = facts.Cluster.OlderNodes;
        return
        [
            Nodes(Warning, "disk-damaged", "damaged data was set aside on", static one => one.Report?.Usage.HasDamagedData == true),
            Nodes(Warning, "disk-low", "little free disk space on", static one => one.Report?.Usage.Disk?.IsLow() == true),
            Nodes(Warning, "memory-high", "over 90% of the allowed memory in use on", static one =>
                one.Report?.Process is { MemoryLimitBytes: { } limit } process && process.MemoryBytes > ShareMax * limit),
            Nodes(Warning, "nodes-busy", "the node's thread is over 90% busy on", static one =>
                one.Report?.Usage.Load?.ThreadShare > ShareMax),
            Nodes(Warning, "nodes-slow", "heartbeats, but no report in time from", static one => one.Gap == ReportGap.NoAnswer),
            Nodes(Notice, "errors-logged", "errors in the last 10 minutes in the log of", static one =>
                one.Report?.Process?.HasRecentErrors == true),
            Nodes(Notice, "nodes-draining", "draining:", static one => one.Node is { Live: true, Draining: true }),
            Nodes(Notice, "nodes-leaving", "being decommissioned:", static one => one.Node.Standing == "leaving"),
            Nodes(Notice, "upgrade-unfinished", "the upgrade waits for", one => older.Contains(one.Node.Name)),
        ];

        StatusProblemView? Nodes(string severity, string code, string text, Func<ReportedNode, bool> hasIt) =>
            facts.Members.Where(hasIt).Select(static one => one.Node.Name).ToImmutableArray() is [_, ..] names
                ? new(severity, code, $"{text} {AmountText.Some(names)}", null) { Nodes = names }
                : null;
    }

    private static StatusProblemView?[] OfSessions(StatusFacts facts)
    {
        return
        [
            Delay("lock-waits", "a request has been waiting for a lock", s_longWait, static one => one.LongestWait),
            Delay("idle-transactions", "an open transaction has been idle", s_longIdle, static one => one.LongestIdle),
        ];

        StatusProblemView? Delay(string code, string text, TimeSpan limit, Func<SessionFigures, TimeSpan> read)
        {
            var nodes = facts.Members.Where(static one => one.Report?.Usage.Sessions is not null)
                .Select(one => (one.Node.Name, Time: read(one.Report!.Usage.Sessions!))).Where(one => one.Time >= limit).ToArray();
            return nodes.Length == 0 ? null
                : new(Warning, code, $"{text} for {AmountText.Age(nodes.Max(static one => one.Time).TotalSeconds)}", "geo sessions list")
                {
                    Nodes = [.. nodes.Select(static one => one.Name)],
                };
        }
    }

    private static StatusProblemView?[] OfSchedules(StatusFacts facts)
    {
        return
        [
            Schedules("schedule-failed", "the last scheduled backup failed", static one => one.HasBackupFailed),
            Schedules("schedule-overdue", "a scheduled backup is overdue", static one =>
                !one.HasBackupFailed && one.Overdue > TimeSpan.Zero),
            Schedules("old-backups-kept", "a schedule could not delete its old backups", static one => one.HasDeletionFailed),
        ];

        StatusProblemView? Schedules(string code, string text, Func<ScheduleStatistics, bool> hasIt) =>
            facts.Schedules.Where(hasIt).Select(static one => one.Name).ToArray() is [_, ..] names
                ? new(Warning, code, $"{text}: {AmountText.Some(names)}", "geo backup schedule list")
                : null;
    }

    // Most operations fail because of their input, such as a duplicate for a unique index. That is no fault of the cluster.
    private static StatusProblemView?[] OfOperations(StatusFacts facts)
    {
        return
        [
            Operations(Warning, "backup-failed", "failed in the last hour", one => HasFailed(one) && IsOfBackup(one)),
            Operations(Warning, "index-differs", "found differences in the last hour", one =>
                one is { Kind: "verify-index", Faults: > 0 } && IsRecent(one)),
            Operations(Notice, "operation-failed", "failed in the last hour", one => HasFailed(one) && !IsOfBackup(one)),
            Operations(Notice, "operation-paused", "paused", static one => one.State == OperationState.Paused),
        ];

        static bool IsOfBackup(OperationInfo one) => one.Kind is "backup" or "verify-backup";

        bool IsRecent(OperationInfo one) => one.Ended?.AddMillis(RecentMs) > facts.Ranges.At;

        bool HasFailed(OperationInfo one) => one.State == OperationState.Failed && IsRecent(one);

        StatusProblemView? Operations(string severity, string code, string text, Func<OperationInfo, bool> hasIt) =>
            facts.Operations.Where(hasIt).ToArray() is [var newest, ..] found
                ? new(severity, code, $"{text}: {AmountText.Some(found.Select(NameOf))}", $"geo ops show {newest.Id}")
                : null;

        static string NameOf(OperationInfo one) => $"{one.Kind} {one.Database}{(one.Table is null ? "" : ".")}{one.Table}".TrimEnd();
    }
}
