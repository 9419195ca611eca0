using OrleansGeo.Requests;

namespace OrleansGeo.Api.Requests;

/// <summary>The optional request headers that an endpoint accepts.</summary>
[Flags]
internal enum TakenHeaders
{
    /// <summary>Only the headers that every endpoint accepts.</summary>
    None = 0,

    /// <summary><c>Geo-Consistency</c>, for reads.</summary>
    Consistency = 1,

    /// <summary><c>Idempotency-Key</c>, for writes.</summary>
    Idempotency = 2,

    /// <summary><c>If-Match</c> and <c>If-None-Match</c>.</summary>
    Preconditions = 4,
}

/// <summary>
/// The headers and query parameters that an endpoint accepts. All others are errors. This is metadata of the endpoint, so that the check
/// and the OpenAPI description use the same values.
/// </summary>
internal sealed record RequestShape(TakenHeaders Headers, ImmutableArray<string> Query)
{
    /// <summary>Only the options of every endpoint.</summary>
    public static RequestShape Plain { get; } = new(TakenHeaders.None, []);

    /// <summary>A read with a consistency level.</summary>
    public static RequestShape Read { get; } = new(TakenHeaders.Consistency, []);

    /// <summary>A read of one row.</summary>
    public static RequestShape RowRead { get; } = new(TakenHeaders.Consistency | TakenHeaders.Preconditions, []);

    /// <summary>A write.</summary>
    public static RequestShape Write { get; } = new(TakenHeaders.Idempotency, []);

    /// <summary>A write of one row with preconditions.</summary>
    public static RequestShape RowWrite { get; } = new(TakenHeaders.Idempotency | TakenHeaders.Preconditions, []);

    /// <summary>A request of SQL, whose body decides whether it reads or writes.</summary>
    public static RequestShape ReadOrWrite { get; } =
        new(TakenHeaders.Consistency | TakenHeaders.Idempotency, []) { TimeoutMsMax = ExecuteSql.TimeoutMsMax };

    /// <summary>A write that may take as long as a request of SQL.</summary>
    public static RequestShape LongWrite { get; } = Write with { TimeoutMsMax = ExecuteSql.TimeoutMsMax };

    /// <summary>The largest value of <c>Geo-Timeout-Ms</c>.</summary>
    public int TimeoutMsMax { get; init; } = GeoRequest.TimeoutMsMax;

    /// <summary>The media types of responses other than JSON, which <c>Accept</c> may ask for.</summary>
    public ImmutableArray<string> MediaTypes { get; init; } = [];

    /// <summary>Returns the same shape with query parameters.</summary>
    public RequestShape With(params string[] query) => this with { Query = [.. query] };
}
