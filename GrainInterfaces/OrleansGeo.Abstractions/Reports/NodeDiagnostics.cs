namespace OrleansGeo.Reports;

/// <summary>The details of one node for a maintainer. They contain no secrets, and no keys or values of rows.</summary>
/// <param name="Settings">Its settings, and the versions of the software below it.</param>
/// <param name="Warnings">The latest warnings and errors of its log, oldest first.</param>
/// <param name="Replicas">Its replicas, by range.</param>
/// <param name="Metrics">Its metrics as Prometheus text; null if its host has no metrics page.</param>
/// <param name="IsCut">True if replicas or metrics were left out because there are too many.</param>
[Encoded]
internal sealed record NodeDiagnostics(
    ImmutableArray<NodeSetting> Settings, ImmutableArray<LoggedWarning> Warnings, ImmutableArray<ReplicaReport> Replicas, string? Metrics,
    bool IsCut);

/// <summary>A setting. <c>value</c> is null if it is not set, and <c>(hidden)</c> if it may contain a secret.</summary>
[Encoded]
internal sealed record NodeSetting(string Name, string? Value);

/// <summary>An entry of the log, and how often it was repeated.</summary>
/// <param name="First">The time of the first entry.</param>
/// <param name="Last">The time of the last one.</param>
/// <param name="Count">The number of entries.</param>
/// <param name="Level">The log level.</param>
/// <param name="Category">The log category.</param>
/// <param name="Text">The last message. A value that may be data or a secret is replaced by its name in braces.</param>
/// <param name="Exception">The types and stack traces of its exceptions, without their messages; null if it has none.</param>
[Encoded]
internal sealed record LoggedWarning(
    HlcTimestamp First, HlcTimestamp Last, long Count, string Level, string Category, string Text, string? Exception);

/// <summary>
/// A replica in the consensus of its range. <c>applied</c>, <c>committed</c> and <c>last</c> are positions in its log. <c>intents</c>
/// counts the writes of transactions that are not resolved.
/// </summary>
[Encoded]
internal sealed record ReplicaReport(
    long Range, string Role, long Term, string? Leader, bool HasLease, long Applied, long Committed, long Last, long? Generation,
    long SizeBytes, int Intents, bool Stopped);

/// <summary>The metrics page of a host. The REST interface registers it, so that other nodes can ask for it.</summary>
/// <param name="Render">Returns the page; null while there is none.</param>
internal sealed record MetricsPageSource(Func<string?> Render);
