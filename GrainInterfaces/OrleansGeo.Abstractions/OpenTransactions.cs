namespace OrleansGeo;

/// <summary>The options of a new open transaction.</summary>
/// <param name="Isolation">The isolation from concurrent transactions.</param>
/// <param name="ReadOnly">True if the transaction only reads.</param>
/// <param name="AsOf">
/// Reads the rows as of this timestamp, from a nearby replica if possible, and allows no writes; null for the present.
/// </param>
/// <param name="IdleTimeout">
/// How long the transaction may be idle before it ends; null for <see cref="GeoLimits.IdleTimeoutDefault"/>.
/// </param>
[Encoded]
public sealed record TransactionBegin(
    TransactionIsolation Isolation = TransactionIsolation.Serializable,
    bool ReadOnly = false,
    HlcTimestamp? AsOf = null,
    TimeSpan? IdleTimeout = null)
{
    /// <summary>
    /// The caller whose limit of open transactions on the node applies; null for no limit. This value is not sent to other processes: a
    /// node sets it after it has identified the caller.
    /// </summary>
    [NotEncoded]
    public string? Caller { get; init; }

    /// <summary>The caller's own limit of open transactions on the node; null if it has none. It is not sent either.</summary>
    internal int? CallerOpenMax { get; init; }
}

/// <summary>An open transaction.</summary>
/// <param name="Id">The id of the transaction on all nodes, until it ends.</param>
/// <param name="Node">
/// The node that keeps the state of the transaction: its reads and pending writes. If that node fails, the transaction is lost.
/// </param>
/// <param name="IdleTimeout">How long the transaction may be idle before it ends.</param>
[Encoded]
public sealed record TransactionBegun(string Id, string Node, TimeSpan IdleTimeout);

/// <summary>A step of an open transaction. Closed.</summary>
[Encoded]
public abstract record TransactionStep
{
    private TransactionStep()
    {
    }

    /// <summary>Reads rows, including the transaction's own writes. Returns <see cref="TransactionAnswer.Rows"/>.</summary>
    [Encoded(1)]
    public sealed record Read(ImmutableArray<TransactionRead> Rows) : TransactionStep;

    /// <summary>Reads a page of rows, including the transaction's own writes. Returns <see cref="TransactionAnswer.Page"/>.</summary>
    [Encoded(2)]
    public sealed record Scan(string Table, ScanRequest Request) : TransactionStep;

    /// <summary>
    /// Writes all given rows or none. Other transactions see them only after the commit. A row can be written several times. Returns
    /// <see cref="TransactionAnswer.Written"/>.
    /// </summary>
    [Encoded(3)]
    public sealed record Write(ImmutableArray<TransactionWrite> Writes) : TransactionStep;

    /// <summary>
    /// Sets a savepoint after the writes so far. Replaces an earlier savepoint with the same name. Returns
    /// <see cref="TransactionAnswer.Done"/>.
    /// </summary>
    [Encoded(4)]
    public sealed record Savepoint(string Name) : TransactionStep;

    /// <summary>Undoes all writes after a savepoint, which remains. Returns <see cref="TransactionAnswer.Done"/>.</summary>
    [Encoded(5)]
    public sealed record RollbackTo(string Name) : TransactionStep;

    /// <summary>
    /// Commits all writes at one timestamp, if the rows that were read have not changed. Can be repeated and then returns the same result.
    /// Returns <see cref="TransactionAnswer.Committed"/>.
    /// </summary>
    [Encoded(6)]
    public sealed record Commit : TransactionStep;

    /// <summary>Ends the transaction without writing anything. Can be repeated. Returns <see cref="TransactionAnswer.Done"/>.</summary>
    [Encoded(7)]
    public sealed record Rollback : TransactionStep;
}

/// <summary>The result of a step of an open transaction. Closed.</summary>
[Encoded]
public abstract record TransactionAnswer
{
    private TransactionAnswer()
    {
    }

    /// <summary>
    /// The rows in the order of the request; null if a row does not exist. The version of a row that the transaction itself has written is
    /// zero.
    /// </summary>
    [Encoded(1)]
    public sealed record Rows(ImmutableArray<VersionedRow?> Items) : TransactionAnswer;

    /// <summary>A page of rows, with versions as in <see cref="Rows"/>.</summary>
    [Encoded(2)]
    public sealed record Page(ScanPage Content) : TransactionAnswer;

    /// <summary>The key of each row that is written, with default values filled in, in the order of the request.</summary>
    [Encoded(3)]
    public sealed record Written(ImmutableArray<ImmutableArray<Datum>> Keys) : TransactionAnswer;

    /// <summary>The step succeeded and returns no data.</summary>
    [Encoded(4)]
    public sealed record Done : TransactionAnswer;

    /// <summary>
    /// The transaction is committed. The result lists the rows that it has changed, in the order in which they were first written.
    /// </summary>
    [Encoded(5)]
    public sealed record Committed(TransactionResult Result) : TransactionAnswer;
}
