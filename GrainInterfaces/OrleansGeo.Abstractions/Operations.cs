using OrleansGeo.Descriptions;

namespace OrleansGeo;

/// <summary>The state of an operation.</summary>
public enum OperationState : byte
{
    /// <summary>Data is being moved, or an index is being processed.</summary>
    Running = 1,

    /// <summary>Data is not moved until the operation is resumed.</summary>
    Paused = 2,

    /// <summary>The operation is complete.</summary>
    Done = 3,

    /// <summary>The change has been reverted, and data is being moved back.</summary>
    Cancelling = 4,

    /// <summary>The change is reverted, and all data has been moved back.</summary>
    Cancelled = 5,

    /// <summary>The operation failed, and all its effects were removed.</summary>
    Failed = 6,
}

/// <summary>A command for an operation.</summary>
public enum OperationCommand : byte
{
    /// <summary>Stop moving data, except where its survival goal requires it.</summary>
    Pause = 1,

    /// <summary>Continue the operation.</summary>
    Resume = 2,

    /// <summary>Revert the change of the operation.</summary>
    Cancel = 3,
}

/// <summary>
/// A long-running operation, such as moving data after a change of its database or table. The leaders of the data execute it, so it
/// survives the failure of any node. It is kept for a day after its end.
/// </summary>
/// <param name="Id">The id of the operation.</param>
/// <param name="Kind">
/// The kind of change, as a stable word for programs: <c>change-database</c>, <c>add-region</c>, <c>drop-region</c>,
/// <c>set-super-region</c>, <c>drop-super-region</c>, <c>change-table</c>, <c>add-index</c>, <c>drop-index</c> or <c>verify-index</c>.
/// </param>
/// <param name="Database">The database.</param>
/// <param name="Table">The table; null if the operation concerns the whole database.</param>
/// <param name="What">A description of the change.</param>
/// <param name="State">The state of the operation.</param>
/// <param name="Begun">When the operation began.</param>
/// <param name="Ended">When the operation ended; null before.</param>
/// <param name="Ranges">The number of ranges that the operation concerns.</param>
/// <param name="RangesDone">The number of these ranges that are complete, as far as the called node knows.</param>
/// <param name="Waits">A description of what is still to do for one of the other ranges; null if there is none.</param>
public sealed record OperationInfo(
    string Id, string Kind, string Database, string? Table, string What, OperationState State, HlcTimestamp Begun, HlcTimestamp? Ended,
    int Ranges, int RangesDone, string? Waits)
{
    /// <summary>
    /// Ranges that lost their quorum. They cannot be moved and serve no requests until enough of their nodes return, or until they are
    /// replaced by new ranges. The operation does not end before that.
    /// </summary>
    public ImmutableArray<LostRange> Lost { get; init; } = [];

    /// <summary>
    /// The loss report: ranges that lost their quorum permanently and were replaced by new ranges, built from surviving replicas. No other
    /// range lost anything.
    /// </summary>
    public ImmutableArray<RenewedRange> StartedAnew { get; init; } = [];

    /// <summary>The index; null if the operation does not concern an index.</summary>
    public string? Index { get; init; }

    /// <summary>The number of rows and index entries that were processed.</summary>
    public long Examined { get; init; }

    /// <summary>Why the operation failed or will fail; otherwise null.</summary>
    public string? Failure { get; init; }

    /// <summary>The SQLSTATE of <see cref="Failure"/> if rows violate a new constraint or index, such as 23514; otherwise null.</summary>
    [Since(2)]
    public string? FailureSqlState { get; init; }

    /// <summary>The number of differences between rows and index entries.</summary>
    public long Faults { get; init; }

    /// <summary>Some of these differences, at most <see cref="GeoLimits.IndexFindingsMax"/>.</summary>
    public ImmutableArray<IndexFinding> Findings { get; init; } = [];

    /// <summary>The moment as of which a backup or copy reads the rows; null for other operations.</summary>
    [Since(2)]
    internal HlcTimestamp? AsOf { get; init; }

    /// <summary>The result of an erasure that is done; otherwise null.</summary>
    [Since(4)]
    internal Reports.ErasureReport? Erasure { get; init; }

    /// <summary>The backup that a verification reads; null for other operations. Only in the list of a node in this process.</summary>
    [NotEncoded]
    internal VerifiedBackup? Verified { get; init; }
}

/// <summary>A backup. Its moment, in seconds since 1970, tells it from a deleted one with the same name.</summary>
internal sealed record VerifiedBackup(BackupRef Backup, long AtSeconds);

/// <summary>A long-running operation on a secondary index. Closed.</summary>
[Encoded]
public abstract record IndexWork
{
    private IndexWork()
    {
    }

    /// <summary>Adds an index to a table that may have rows. Reads can use it when it is complete.</summary>
    [Encoded(1)]
    public sealed record Add([EncodedAs("OneIndex")] IndexSpec Index) : IndexWork;

    /// <summary>Drops an index, even while it is being built.</summary>
    [Encoded(2)]
    public sealed record Drop(string Index) : IndexWork;

    /// <summary>Compares all entries of an index with all rows at one timestamp.</summary>
    [Encoded(3)]
    public sealed record Verify(string Index) : IndexWork;

    /// <summary>The name of the index.</summary>
    public string Name => this switch
    {
        Add add => add.Index.Name,
        Drop drop => drop.Index,
        _ => ((Verify)this).Index,
    };
}

/// <summary>The kind of difference between an index and its table.</summary>
public enum IndexFault : byte
{
    /// <summary>A row has no entry, or an entry with other values.</summary>
    Missing = 1,

    /// <summary>An entry exists, but no row has its values.</summary>
    Extra = 2,

    /// <summary>Two rows have the same values in a unique index.</summary>
    Duplicate = 3,
}

/// <summary>A difference between an index and its table.</summary>
/// <param name="Fault">The kind of difference.</param>
/// <param name="Key">The row's key.</param>
/// <param name="Other">The key of the other row with the same values; empty if there is none.</param>
[Encoded]
public sealed record IndexFinding(IndexFault Fault, ImmutableArray<Datum> Key, ImmutableArray<Datum> Other);

/// <summary>A range that replaced one without a quorum, and the data that it may lack.</summary>
/// <param name="Table">The table as <c>db.table</c>.</param>
/// <param name="Range">The id of the new range.</param>
/// <param name="Was">The id of the range that it replaced.</param>
/// <param name="From">The node whose replica was used; null if no replica had survived, and the new range began empty.</param>
/// <param name="At">
/// When the range was replaced. It has all writes that were acknowledged after this time by nodes that knew of the replacement.
/// </param>
/// <param name="CompleteUpTo">The range has all writes that were acknowledged up to this time; null if no such time is known.</param>
/// <param name="LeftBehind">The writes that nodes had when they returned later and that the new range lacks, one entry per node.</param>
[Encoded]
public sealed record RenewedRange(
    string Table, long Range, long Was, string? From, HlcTimestamp At, HlcTimestamp? CompleteUpTo,
    ImmutableArray<LeftBehindWrites> LeftBehind);

/// <summary>Writes that only a returned node has. The node keeps them but does not serve them.</summary>
/// <param name="Node">The node.</param>
/// <param name="Writes">The number of writes of rows and index entries. If it is 0, the new range lacks nothing that this node had.</param>
/// <param name="First">The time of the earliest write; null if there are none.</param>
/// <param name="Last">The time of the latest write; null if there are none.</param>
/// <param name="IsExact">False if the new range may have some of these writes.</param>
[Encoded]
public sealed record LeftBehindWrites(string Node, long Writes, HlcTimestamp? First, HlcTimestamp? Last, bool IsExact);

/// <summary>A page of writes that only returned nodes have.</summary>
/// <param name="Rows">The writes, ordered by range and key; for each key, the latest write comes first.</param>
/// <param name="Next">The token for the next page; null on the last page.</param>
[Encoded]
public sealed record LeftBehindPage(ImmutableArray<LeftBehindRow> Rows, string? Next);

/// <summary>A write of a row that only a returned node has.</summary>
/// <param name="Table">The table as <c>db.table</c>.</param>
/// <param name="Node">The node that keeps it.</param>
/// <param name="Key">The row's key.</param>
/// <param name="Version">The timestamp of the write.</param>
/// <param name="Row">The row after that write; null if it was deleted.</param>
[Encoded]
public sealed record LeftBehindRow(string Table, string Node, ImmutableArray<Datum> Key, HlcTimestamp Version, Row? Row);

/// <summary>A range without a quorum.</summary>
/// <param name="Table">The table as <c>db.table</c>.</param>
/// <param name="Range">The id of the range.</param>
/// <param name="Voters">The nodes with its voting replicas.</param>
/// <param name="Gone">Those of these nodes that do not answer.</param>
[Encoded]
public sealed record LostRange(string Table, long Range, ImmutableArray<string> Voters, ImmutableArray<string> Gone);

/// <summary>
/// The failures that can be survived now without an outage or data loss: by the whole cluster, by system data, and by each database.
/// </summary>
/// <param name="Cluster">The failures that all ranges survive.</param>
/// <param name="System">The failures that the catalog and the range directory survive.</param>
/// <param name="Databases">The databases, by name.</param>
[Encoded]
public sealed record SurvivalInfo(SurvivalReport Cluster, SurvivalReport System, ImmutableArray<SurvivalReport> Databases);

/// <summary>
/// The failures that a group of ranges survives now. Each range keeps a majority of its voters after any one of these failures.
/// </summary>
/// <param name="Name">The name of the database; <c>system</c> for system data, <c>cluster</c> for the whole cluster.</param>
/// <param name="AnyNode">Whether the failure of any one node is survived.</param>
/// <param name="AnyZone">Whether the failure of any one zone is survived.</param>
/// <param name="AnyRegion">Whether the failure of any one region is survived.</param>
/// <param name="Regions">The regions whose failure is survived, one at a time.</param>
/// <param name="GoalsMet">Whether every range meets its survival goal.</param>
/// <param name="Shortfalls">The failures that are not survived, worst first; at most <see cref="GeoLimits.ShortfallsMax"/>.</param>
[Encoded]
public sealed record SurvivalReport(
    string Name, bool AnyNode, bool AnyZone, bool AnyRegion, ImmutableArray<string> Regions, bool GoalsMet,
    ImmutableArray<SurvivalShortfall> Shortfalls);

/// <summary>A failure that is not survived now.</summary>
/// <param name="Loss">
/// The failure: <c>node n1</c>, <c>zone a of east</c> or <c>region east</c>; or <c>nothing</c> if ranges have no quorum already.
/// </param>
/// <param name="Ranges">The number of ranges that would stop.</param>
/// <param name="Table">The table of one of them as <c>db.table</c>, or <c>system</c>.</param>
/// <param name="Range">The id of that range.</param>
/// <param name="BreaksGoal">Whether the survival goal of one of them covers this failure.</param>
/// <param name="Reason">Why it would stop.</param>
[Encoded]
public sealed record SurvivalShortfall(string Loss, int Ranges, string Table, long Range, bool BreaksGoal, string Reason)
{
    /// <summary>The facts of <see cref="Loss"/>; null if they are not known.</summary>
    [Since(2)]
    internal SurvivalLoss? Lost { get; init; }

    /// <summary>The facts of <see cref="Table"/>.</summary>
    [Since(2)]
    internal RangeOwner Owner { get => field ?? new(RangeOwnerKind.Table, null, Table); init; }

    private (string, int, string, long, bool, string) Values => (Loss, Ranges, Table, Range, BreaksGoal, Reason);

    /// <summary>Compares the public properties.</summary>
    public bool Equals(SurvivalShortfall? other) => other is not null && Values == other.Values;

    /// <inheritdoc/>
    public override int GetHashCode() => Values.GetHashCode();
}
