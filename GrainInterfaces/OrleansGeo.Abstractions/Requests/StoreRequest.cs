using OrleansGeo.Primitives;
using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

/// <summary>A request to a store, whatever its result is.</summary>
internal interface IStoreRequest
{
    StoreArea Area { get; }

    StoreRight Right { get; }

    /// <summary>Its operation and its subject.</summary>
    AuditName Name { get; }
}

/// <summary>A request that only nodes send to each other. No client can send it, whichever rights it has.</summary>
internal interface IRequestOfNodes;

/// <summary>
/// A request to a store. Every method of <see cref="IGeoStore"/> has one, so that a store that only forwards requests needs one method. It
/// consists of what the method takes beside options and cancellation.
/// </summary>
/// <typeparam name="T">The result.</typeparam>
internal abstract record StoreRequest<T> : IStoreRequest
    where T : class
{
    /// <summary>A request for more rows is <see cref="IsBulk"/>.</summary>
    protected const int FewRows = 100;

    /// <summary>A request that writes more bytes is <see cref="IsBulk"/>.</summary>
    protected const long FewBytes = 256 << 10;

    /// <summary>How the request and its answer are encoded.</summary>
    public abstract StoreOperation<T> Operation { get; }

    /// <summary>The table as <c>database/table</c>, the database, or nothing.</summary>
    public virtual string Subject => "";

    /// <summary>The right that a caller needs.</summary>
    public virtual StoreRight Right => new(Operation.Level, null);

    /// <summary>The request in the audit log; null unless it needs the right of an administrator.</summary>
    public AuditName? Audited => Right.Level == RightLevel.Admin ? Audit : null;

    /// <summary>Whether the request may have changed something when no answer arrives.</summary>
    public virtual bool Changes => Right.Level >= RightLevel.Write;

    /// <summary>Whether the request can be sent again after a failure, because it has no effect.</summary>
    public virtual bool IsRepeatable => !Changes;

    /// <summary>Whether the request may read or write many rows. A busy node runs other requests first.</summary>
    public virtual bool IsBulk => false;

    /// <summary>Whether the request may need all its time. A late answer then does not mean that its node is stuck.</summary>
    public virtual bool IsLong => false;

    StoreArea IStoreRequest.Area => Operation.Area;

    AuditName IStoreRequest.Name => AuditOf(Subject);

    /// <summary>The name of the request, if it is <see cref="Audited"/>.</summary>
    protected virtual AuditName Audit => AuditOf(Subject);

    /// <summary>Appends the fields of the request, in the order in which the operation reads them.</summary>
    public abstract void WriteContent(CodecWriter writer);

    /// <summary>Calls the store's own method.</summary>
    public abstract Task<GeoResult<T>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation);

    /// <summary>Returns the result for a request without an answer.</summary>
    /// <param name="why">The reason, as a sentence without its full stop.</param>
    /// <param name="isSent">False if the request was certainly not executed.</param>
    public GeoResult<T> Unanswered(string why, bool isSent = true)
    {
        var error = Changes && isSent
            ? new GeoError(GeoErrorKind.OutcomeUnknown, "commit-outcome-unknown", $"{why}; the request may have been executed.")
            : new(GeoErrorKind.RegionUnavailable, "region-unavailable", why);
        return new(null, error, ResponseMeta.Local());
    }

    /// <summary>Returns the result for a request whose transport failed after the request may have been sent.</summary>
    public GeoResult<T> Unanswered(Exception failure) => Unanswered(failure is OperationCanceledException
        ? "The caller cancelled the request"
        : $"The node could not be called: {failure.Message}");

    protected static string TableSubject(TableRef table) => $"{table.Database}/{table.Table}";

    /// <summary>Names the request like its type, as most REST operations are named.</summary>
    protected AuditName AuditOf(string target) => new(char.ToLowerInvariant(GetType().Name[0]) + GetType().Name[1..], target);
}

/// <summary>A request that needs its right only for one database.</summary>
internal abstract record DatabaseRequest<T>(string Database) : StoreRequest<T>
    where T : class
{
    public override string Subject => Database;

    public override StoreRight Right => new(Operation.Level, Database);
}

/// <summary>A request about a table. It needs its right only for the database of the table.</summary>
internal abstract record TableRequest<T>(TableRef Table) : StoreRequest<T>
    where T : class
{
    public override string Subject => TableSubject(Table);

    public override StoreRight Right => new(Operation.Level, Table.Database);
}

/// <summary>A change as the audit log names it.</summary>
/// <param name="Operation">The name of the REST operation with the same effect.</param>
/// <param name="Target">The changed object.</param>
[Encoded]
internal readonly record struct AuditName(string Operation, string Target);
