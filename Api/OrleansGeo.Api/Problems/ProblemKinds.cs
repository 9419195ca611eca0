using System.Diagnostics;

namespace OrleansGeo.Api.Problems;

/// <summary>The HTTP representation of a kind of error.</summary>
/// <param name="Status">The status code.</param>
/// <param name="Slug">The last part of the problem's <c>type</c>.</param>
/// <param name="Title">The title, which is the same for all problems of the type (RFC 9457 §3.1.3).</param>
/// <param name="Retryable">Whether the same request may succeed later.</param>
internal readonly record struct ProblemKind(int Status, string Slug, string Title, bool Retryable)
{
    /// <summary>The start of every <c>type</c>.</summary>
    public const string TypeBase = "https://orleansgeo.dev/problems/";

    /// <summary>The stable URI of the problem type.</summary>
    public string Type => TypeBase + Slug;
}

/// <summary>Converts errors of the store to HTTP statuses. This is the only place that does.</summary>
internal static class ProblemKinds
{
    /// <summary>
    /// Returns the problem type of a kind of error. Each kind has its own type, so that a client can distinguish kinds with the same
    /// status. The problem's <c>code</c> gives the exact reason.
    /// </summary>
    public static ProblemKind Of(GeoErrorKind kind) => kind switch
    {
        GeoErrorKind.Invalid => new(400, "invalid", "The request is malformed", false),
        GeoErrorKind.Unprocessable => new(422, "unprocessable", "The request cannot be executed", false),
        GeoErrorKind.TooLarge => new(413, "too-large", "A limit is exceeded", false),
        GeoErrorKind.NotFound => new(404, "not-found", "The requested object does not exist", false),
        GeoErrorKind.AlreadyExists => new(409, "already-exists", "The object exists already", false),
        GeoErrorKind.Conflict => new(409, "conflict", "The request conflicts with a concurrent request", true),
        GeoErrorKind.PreconditionFailed => new(412, "precondition-failed", "A precondition failed", false),
        GeoErrorKind.IdempotencyMismatch => new(422, "idempotency-mismatch", "The idempotency key belongs to another request", false),
        GeoErrorKind.IdempotencyInFlight =>
            new(409, "idempotency-in-flight", "The first request with this idempotency key is still running", true),
        GeoErrorKind.Overloaded => new(429, "overloaded", "The node is overloaded or a limit is reached", true),
        GeoErrorKind.QuorumUnavailable => new(503, "quorum-unavailable", "The range has no quorum", true),
        GeoErrorKind.RegionUnavailable => new(503, "region-unavailable", "This node cannot reach the leaseholder", true),
        GeoErrorKind.TooFresh => new(503, "too-fresh", "Local data is older than requested", true),
        GeoErrorKind.DeadlineExceeded => new(503, "deadline-exceeded", "The deadline passed; the request was not executed", true),
        GeoErrorKind.OutcomeUnknown => new(504, "commit-outcome-unknown", "The outcome of the request is unknown", true),
        GeoErrorKind.TooOld => new(410, "timestamp-too-old", "Versions that old are no longer kept", false),
        GeoErrorKind.StorageFull => new(507, "storage-full", "The disks are nearly full", true),
        _ => throw new UnreachableException($"no status for {kind}"),
    };

    /// <summary>
    /// Returns the problem type for a status that does not come from an endpoint of this interface, but from routing, the server or a bug.
    /// </summary>
    public static ProblemKind OfStatus(int status) => status switch
    {
        400 => Of(GeoErrorKind.Invalid),
        401 => new(401, "unauthenticated", "A valid API key or token is required", false),
        403 => new(403, "forbidden", "The API key or token does not allow this", false),
        404 => new(404, "unknown-path", "The path does not exist", false),
        405 => new(405, "method-not-allowed", "The path does not support this method", false),
        406 => new(406, "not-acceptable", "The response is not available in an accepted media type", false),
        408 => new(408, "request-timeout", "The request took too long to arrive", true),
        413 => Of(GeoErrorKind.TooLarge),
        429 => Of(GeoErrorKind.Overloaded),
        415 => new(415, "unsupported-media-type", "The media type of the body is not supported", false),
        _ => status < 500
            ? new(status, "refused", "The request was rejected", false)
            : new(status, "internal", "An internal error occurred", true),
    };
}
