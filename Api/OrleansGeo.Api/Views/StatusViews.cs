namespace OrleansGeo.Api.Views;

/// <summary>
/// The state of the cluster, as the node <c>seenBy</c> knows it. <c>state</c> is <c>ok</c>, or the severity of the worst problem that is
/// not a notice. <c>majority</c> is false if that node hears at most half of the nodes: it may be cut off, and <c>survival</c> is null.
/// Unless <c>systemDataAnswers</c>, the lists of nodes, operations and backups may be out of date.
/// </summary>
internal sealed record StatusView(
    string State, DateTime At, string ClusterId, string SeenBy, string Region, bool Majority, bool SystemDataAnswers,
    ImmutableArray<StatusProblemView> Problems, ImmutableArray<NodeUsageView> Nodes, StatusRangesView Ranges, StatusSurvivalView? Survival,
    int ClusterVersion, ImmutableArray<StatusOperationView> Operations, StatusBackupsView Backups);

/// <summary>
/// A problem. <c>severity</c> is <c>critical</c> if data is unavailable or differs, <c>warning</c> if an operator should act, and otherwise
/// <c>notice</c>. <c>code</c> is a stable word for programs. <c>next</c> is a command that tells more.
/// </summary>
internal sealed record StatusProblemView(string Severity, string Code, string Text, string? Next)
{
    /// <summary>The nodes that it concerns.</summary>
    public ImmutableArray<string> Nodes { get; init; } = [];

    /// <summary>The number of ranges that it concerns.</summary>
    public int Ranges { get; init; }

    /// <summary>The tables of these ranges, with the most affected first; at most 100.</summary>
    public ImmutableArray<string> Tables { get; init; } = [];
}

/// <summary>The numbers of all ranges, of those with a problem, of those that were asked for a read, and of their answers.</summary>
internal sealed record StatusRangesView(int All, int Troubled, int Asked, int Answered);

/// <summary>
/// The further losses that all ranges survive now. <c>regions</c> are the regions that can be lost, one at a time. <c>stopped</c> is true
/// if ranges have stopped already.
/// </summary>
internal sealed record StatusSurvivalView(bool Stopped, bool AnyNode, bool AnyZone, bool AnyRegion, ImmutableArray<string> Regions);

/// <summary>An operation that has not ended.</summary>
internal sealed record StatusOperationView(
    string Id, string Kind, string Database, string? Table, string State, int Ranges, int RangesDone);

/// <summary>The schedules of backups. <c>lastCompleted</c> is the end of the latest backup; null if none has ended within a day.</summary>
internal sealed record StatusBackupsView(ImmutableArray<StatusScheduleView> Schedules, DateTime? LastCompleted);

/// <summary>A schedule. <c>ageSeconds</c> is the age of the data in its last complete backup; null if none is known.</summary>
internal sealed record StatusScheduleView(string Name, long? AgeSeconds, bool Failed, long OverdueSeconds);
