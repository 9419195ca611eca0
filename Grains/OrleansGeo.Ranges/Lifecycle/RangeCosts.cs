namespace OrleansGeo.Ranges;

/// <summary>
/// Estimates the processor time that a range costs its nodes, in microseconds. It is not measured, because most of it is spent outside the
/// replica, on messages and batches that many ranges share. Pure. See docs/adr/0074.
/// </summary>
internal static class RangeCosts
{
    /// <summary>A read of one key, with its messages. Limits and heartbeats give a load as a number of these.</summary>
    public const int ReadMicros = 7;

    /// <summary>A log entry, on each replica.</summary>
    public const int EntryMicros = 3 * ReadMicros;

    /// <summary>
    /// A node gains this much less when it gives away a call of its own gateway: the call has had no messages, and then gets some.
    /// </summary>
    public const int OwnCallMicros = 10;

    private const int ScanMicros = 2 * ReadMicros;
    private const int RowMicros = 1;

    // The pieces of long reads run on the other cores of a node.
    private const int CoresBeside = 4;

    /// <summary>The cost of a request, without its log entry and without the rows of a scan.</summary>
    public static long OfRequest(RangeOperation operation) => ReadMicros * operation switch
    {
        RangeOperation.Scan or RangeOperation.TransactionalScan => 1L,
        RangeOperation.LockRows rows => 1L + rows.Keys.Length,
        _ => Math.Max(1L, OperationWeights.Of(operation)),
    };

    /// <summary>The cost of the part of a scan that has run on the node's thread; zero for the answers of other requests.</summary>
    public static long OfScan(RangeOperation operation, RangeOutcome answer, WorkLimits limits) =>
        operation is not (RangeOperation.Scan or RangeOperation.TransactionalScan) ? 0
        : ScanMicros + OfReceiving(answer) + (RowMicros * answer switch
        {
            RangeOutcome.Scanned scanned => (long)(scanned.Result?.Skipped ?? 0),
            RangeOutcome.TransactionalRows read => read.Result?.Skipped ?? 0,
            { Rest: not null } => limits.FirstWork,
            _ => 0,
        });

    /// <summary>
    /// Returns the cost of sending a read to another node, without <see cref="OwnCallMicros"/>. Sending a key or a row costs as much as
    /// reading it. So a node saves work only for the rows that a scan filters out or aggregates.
    /// </summary>
    public static long OfSending(RangeOperation read, RangeOutcome answer) =>
        read is RangeOperation.Scan or RangeOperation.TransactionalScan ? ScanMicros + OfReceiving(answer) : OfRequest(read) - ReadMicros;

    /// <summary>Returns the cost of receiving the rows of a scan from another node.</summary>
    public static long OfReceiving(RangeOutcome answer) => RowMicros * answer switch
    {
        RangeOutcome.Scanned scanned => (long)scanned.Rows.Length + (scanned.Result?.BatchRows ?? 0),
        RangeOutcome.TransactionalRows read => (long)read.Rows.Length + (read.Result?.BatchRows ?? 0),
        _ => 0,
    };

    /// <summary>The cost of a piece of a long scan, in which a step to the next row is a unit of work.</summary>
    public static long OfPiece(long work) => work * RowMicros / CoresBeside;
}
