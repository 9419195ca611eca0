using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Views;

/// <summary>
/// A difference between an index and its table: a row whose entry is <c>missing</c>, an <c>extra</c> entry without a row, or a
/// <c>duplicate</c>, where <c>other</c> is the key of another row with the same values.
/// </summary>
internal sealed record IndexFindingView(string Fault, ImmutableArray<JsonElement> Key, ImmutableArray<JsonElement> Other)
{
    /// <summary>Creates the view.</summary>
    public static IndexFindingView Of(IndexFinding finding) => new(
        finding.Fault.ToString().ToLowerInvariant(), [.. finding.Key.Select(ColumnView.Json)], [.. finding.Other.Select(ColumnView.Json)]);
}

/// <summary>
/// The progress of an operation on an index: the number of rows and entries that were checked, and the faults that were found.
/// </summary>
internal sealed record IndexProgressView(
    string Name, long Examined, long Faults, ImmutableArray<IndexFindingView> Findings, string? Failure)
{
    /// <summary>Creates the view; null if the operation does not concern an index.</summary>
    public static IndexProgressView? Of(OperationInfo info) => info.Index is not { } index ? null
        : new(index, info.Examined, info.Faults, [.. info.Findings.Select(IndexFindingView.Of)], info.Failure);
}

/// <summary>
/// A long-running operation: it moves data after a change of a database or table, or works on an index. <c>state</c> is running, paused,
/// done, cancelling, cancelled or failed. <c>waits</c> says what is still to do. <c>lost</c> lists ranges that lost their quorum, whose
/// data cannot be moved. <c>startedAnew</c> is the loss report: it lists ranges that lost their quorum permanently and were replaced by new
/// ones, built from surviving replicas.
/// </summary>
internal sealed record OperationView(
    string Id, string Kind, string Database, string? Table, string What, string State, DateTime Begun, DateTime? Ended, int Ranges,
    int RangesDone, string? Waits, ImmutableArray<LostRange> Lost, ImmutableArray<RenewedRangeView> StartedAnew)
{
    /// <summary>The progress on the index; null if the operation does not concern an index.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IndexProgressView? Index { get; init; }

    /// <summary>The number of rows that were processed; null if there are none yet, and for operations that have no such number.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Examined { get; init; }

    /// <summary>Why the operation failed or will fail; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Failure { get; init; }

    /// <summary>The SQLSTATE of the failure if rows violate a new constraint or index; otherwise left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FailureSqlState { get; init; }

    /// <summary>The version as of which a backup or copy reads the rows; left out for other operations.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AsOf { get; init; }

    /// <summary>The time of <c>asOf</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTime? AsOfTime { get; init; }

    /// <summary>The places that may still have erased values. Only a finished erasure has this member.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Reports.ErasureReport? Erasure { get; init; }

    /// <summary>Creates the view.</summary>
    public static OperationView Of(OperationInfo info)
    {
        var moment = info.AsOf;
        return new(
            info.Id, info.Kind, info.Database, info.Table, info.What, info.State.ToString().ToLowerInvariant(), TimeOf(info.Begun),
            info.Ended is { } ended ? TimeOf(ended) : null, info.Ranges, info.RangesDone, info.Waits, info.Lost,
            [.. info.StartedAnew.Select(RenewedRangeView.Of)])
        {
            Index = IndexProgressView.Of(info),
            Examined = info.Examined > 0 ? info.Examined : null,
            Failure = info.Failure,
            FailureSqlState = info.FailureSqlState,
            Erasure = info.Erasure,
            AsOf = moment?.ToString(),
            AsOfTime = moment is { } at ? TimeOf(at) : null,
        };
    }

    internal static DateTime TimeOf(HlcTimestamp timestamp) => DateTimeOffset.FromUnixTimeMilliseconds(timestamp.WallMillis).UtcDateTime;
}

/// <summary>
/// A range that replaced one without a quorum. It was built from the replica of the node <c>from</c>, or is empty if that is null. It
/// contains all writes that were acknowledged up to <c>completeUpTo</c>, which is null if no such time is known. Writes that were
/// acknowledged after that time and before <c>at</c> may be missing. <c>leftBehind</c> lists the nodes that returned later with further
/// writes, which they still keep.
/// </summary>
internal sealed record RenewedRangeView(
    string Table, long Range, long Was, string? From, DateTime At, DateTime? CompleteUpTo, ImmutableArray<LeftBehindView> LeftBehind)
{
    /// <summary>Creates the view.</summary>
    public static RenewedRangeView Of(RenewedRange range) => new(
        range.Table, range.Range, range.Was, range.From, OperationView.TimeOf(range.At), LeftBehindView.TimeOf(range.CompleteUpTo),
        [.. range.LeftBehind.Select(LeftBehindView.Of)]);
}

/// <summary>The number of writes that only a returned node has. If it is not <c>exact</c>, the table may have some of them.</summary>
internal sealed record LeftBehindView(string Node, long Writes, DateTime? First, DateTime? Last, bool Exact)
{
    /// <summary>Creates the view.</summary>
    public static LeftBehindView Of(LeftBehindWrites left) =>
        new(left.Node, left.Writes, TimeOf(left.First), TimeOf(left.Last), left.IsExact);

    internal static DateTime? TimeOf(HlcTimestamp? at) => at is { } known ? OperationView.TimeOf(known) : null;
}

/// <summary>
/// A write that only the node <c>node</c> has. <c>row</c> is the row after that write; null if it was deleted. The table may have another
/// version of the row.
/// </summary>
internal sealed record LeftBehindRowView(string Table, string Node, ImmutableArray<JsonElement> Key, string Version, JsonObject? Row);

/// <summary>A page of writes that only returned nodes have. <c>next</c> is null on the last page.</summary>
internal sealed record LeftBehindPageView(ImmutableArray<LeftBehindRowView> Rows, string? Next);

/// <summary>Operations, newest first.</summary>
internal sealed record OperationsView(ImmutableArray<OperationView> Operations);

/// <summary>A change of a database. Missing members stay unchanged. A null removes the role of the secondary or witness region.</summary>
internal sealed record DatabaseChangeBody(
    string? PrimaryRegion = null, string? SecondaryRegion = null, string? WitnessRegion = null, string? Survive = null,
    string? Placement = null);

/// <summary>The regions of a super region.</summary>
internal sealed record SuperRegionBody(ImmutableArray<string> Regions);
