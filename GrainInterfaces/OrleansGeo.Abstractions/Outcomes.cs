using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Requests;
using OrleansGeo.Wire;

namespace OrleansGeo;

/// <summary>The kind of an error. Closed: every interface handles all of them.</summary>
public enum GeoErrorKind
{
    /// <summary>The request is malformed (400).</summary>
    Invalid = 1,

    /// <summary>
    /// The request is well-formed but cannot be executed: a wrong type, an unknown column, a goal that cannot be met (422).
    /// </summary>
    Unprocessable,

    /// <summary>A key, row or page exceeds its limit (413).</summary>
    TooLarge,

    /// <summary>The database, table, row, range or node does not exist (404).</summary>
    NotFound,

    /// <summary>The object exists already (409).</summary>
    AlreadyExists,

    /// <summary>A conflict with a concurrent request (409); retryable.</summary>
    Conflict,

    /// <summary>A precondition failed (412).</summary>
    PreconditionFailed,

    /// <summary>The idempotency key was used with another request (422).</summary>
    IdempotencyMismatch,

    /// <summary>A request with the same idempotency key is still running (409).</summary>
    IdempotencyInFlight,

    /// <summary>A queue is full or a limit is reached (429). The request was not executed.</summary>
    Overloaded,

    /// <summary>The range has no quorum (503). The request was not executed.</summary>
    QuorumUnavailable,

    /// <summary>This node cannot reach the leaseholder (503). The request was not executed.</summary>
    RegionUnavailable,

    /// <summary>A local-only read asked for newer data than the region has (503).</summary>
    TooFresh,

    /// <summary>The deadline passed, and the request was certainly not executed (503).</summary>
    DeadlineExceeded,

    /// <summary>The request may have been executed, or may still be (504). Retry with the same idempotency key.</summary>
    OutcomeUnknown,

    /// <summary>The requested timestamp is older than the versions of rows that are kept (410).</summary>
    TooOld,

    /// <summary>
    /// The disks of a majority of the range's nodes are nearly full (507). The request was not executed. Reads and deletes still work.
    /// </summary>
    StorageFull,
}

/// <summary>The reason why a request failed.</summary>
/// <param name="Kind">The kind of the error.</param>
/// <param name="Code">A stable word for programs, such as <c>unknown-column</c>.</param>
/// <param name="Detail">One sentence for users.</param>
/// <param name="Field">The part of the request that caused the error, or null.</param>
/// <param name="RetryAfterMs">After how many milliseconds a retry makes sense, or null.</param>
/// <param name="Facts">
/// Further details by name, such as the range, nodes and regions concerned, or the newest timestamp that could be served.
/// </param>
[Encoded]
public sealed record GeoError(
    GeoErrorKind Kind,
    string Code,
    string Detail,
    string? Field = null,
    long? RetryAfterMs = null,
    ImmutableSortedDictionary<string, string>? Facts = null)
{
    /// <summary>
    /// True if an open transaction has ended without writing anything: rows that it had read were changed, its node failed, or it was idle
    /// for too long. The caller must begin a new transaction. Repeating the step does not help.
    /// </summary>
    public bool EndsTransaction => Code is "transaction-conflict" or "transaction-lost" or "transaction-not-found";
}

/// <summary>The cost of a request, and the node that served it.</summary>
/// <param name="Consistency">The consistency of the result, in the words of the request header.</param>
/// <param name="ReadTimestamp">The timestamp of the read; null for requests that do not read.</param>
/// <param name="StalenessMs">The maximum age of the data that was read, in milliseconds; 0 for strong reads.</param>
/// <param name="ServedBy">The node that executed the request; null if none did.</param>
/// <param name="ServedByRegion">The region of that node.</param>
/// <param name="Leaseholder">The leaseholder of the range, or of the last one if there were several, if known.</param>
/// <param name="RoundTrips">The number of round trips between regions.</param>
/// <param name="ElapsedMs">The elapsed time in milliseconds.</param>
/// <param name="WanPath">The calls between regions in order, each as <c>region&gt;region</c>.</param>
/// <param name="Session">The session token for a later request, which then sees the effects of this one; null if there is none.</param>
[Encoded]
public sealed record ResponseMeta(
    string Consistency,
    HlcTimestamp? ReadTimestamp,
    double StalenessMs,
    string? ServedBy,
    string? ServedByRegion,
    string? Leaseholder,
    int RoundTrips,
    double ElapsedMs,
    ImmutableArray<string> WanPath,
    string? Session)
{
    /// <summary>
    /// The range that answered, if the caller asked for it with <see cref="RequestOptions.WantsRoute"/> and another node is its
    /// leaseholder.
    /// </summary>
    internal KeyRoute? Route { get; init; }

    /// <summary>Creates the value for a request that used no range.</summary>
    public static ResponseMeta Local(double elapsedMs = 0) => new("strong", null, 0, null, null, null, 0, elapsedMs, [], null);
}

/// <summary>A value or an error, and the cost of the request.</summary>
/// <typeparam name="T">The value's type.</typeparam>
public sealed record GeoResult<T>(T? Value, GeoError? Error, ResponseMeta Meta)
    where T : class
{
    /// <summary>True if there is a value.</summary>
    [MemberNotNullWhen(true, nameof(Value))]
    [MemberNotNullWhen(false, nameof(Error))]
    public bool IsOk => Error is null;
}

/// <summary>The options of every request.</summary>
/// <param name="Timeout">How long the caller waits. At most 60 s.</param>
/// <param name="IdempotencyKey">Ensures that a write is executed only once if it is retried; null for none.</param>
/// <param name="Session">The session token of an earlier response, whose effects this request must see; null for none.</param>
public sealed record RequestOptions(TimeSpan Timeout, string? IdempotencyKey = null, string? Session = null)
{
    /// <summary>
    /// The caller's home region, which must be the same for every retry. In a table that is regional by row, it is the region of rows that
    /// the caller creates without a region, and it stores the outcomes of the caller's requests with an idempotency key. If null, rows are
    /// created in the region of the called node, and outcomes are stored in the database's primary region, because a retry may use any
    /// node.
    /// </summary>
    public string? Region { get; init; }

    /// <summary>Whether the response should have a <see cref="ResponseMeta.Route"/> if another node is the leaseholder.</summary>
    internal bool WantsRoute { get; init; }

    /// <summary>The trace span of the caller, if the transport does not carry it.</summary>
    internal ActivityContext? Trace { get; init; }

    /// <summary>The newest version of the fields of a result that the caller reads.</summary>
    internal byte FieldVersion { get; init; } = SinceAttribute.Newest;

    /// <summary>The sender, for logs; null for a client of Orleans. This value is not sent to other processes.</summary>
    internal RequestSource? Source { get; init; }

    /// <summary>The name of the key, token or certificate with which the caller has signed in, or null. Other nodes get it too.</summary>
    internal string? SignedIn { get => Source?.Key ?? field; init; }

    /// <summary>
    /// The id of the database, table or index that the request drops; one with another id counts as not found. Null for any id. This value
    /// is not sent to other processes.
    /// </summary>
    internal long? DroppedId { get; init; }

    /// <summary>True for a write with which the store itself moves or converts a row. It is not sent to other nodes.</summary>
    internal bool SkipsTriggers { get; init; }

    /// <summary>True if SQL has bound the expressions in the definition that the request has. It is not sent to other processes.</summary>
    internal bool IsBoundBySql { get; init; }

    /// <summary>The foreign keys that were removed for the drop of a table. This value is not sent to other processes.</summary>
    internal IReadOnlyList<RemovedForeignKey>? RemovedForeignKeys { get; init; }

    /// <summary>How long a change may wait for a transaction that holds its table, or null. It is not sent to other processes.</summary>
    internal TimeSpan? LockTimeout { get; init; }

    /// <summary>The connection that has sent a request of SQL, or null. This value is not sent to other processes.</summary>
    internal Sql.SqlSessionLink? Link { get; init; }

    /// <summary>The request of a client of which this one is a part; none for that request itself. Only nodes can send it.</summary>
    internal WorkOrigin Origin { get; init; }

    /// <summary>A timeout of five seconds and no other options.</summary>
    public static RequestOptions Default { get; } = new(TimeSpan.FromSeconds(5));
}
