using System.Diagnostics;
using System.Net;

namespace OrleansGeo.Requests;

/// <summary>
/// Logs requests that an operator may want to know about. Nodes call it on their scheduler, so it must not wait and must not fail.
/// </summary>
internal interface IRequestLog
{
    /// <summary>The duration in milliseconds from which a request is logged as slow.</summary>
    double SlowMs { get; }

    /// <summary>Logs a change of the schema, the placement, the API keys or an operation, or an attempt that was refused.</summary>
    void Changed(ChangeEntry entry);

    /// <summary>Logs a slow request.</summary>
    void Slow(SlowRequest request);
}

/// <summary>An entry of the audit log. It contains names, but no values of rows.</summary>
/// <param name="Operation">The operation, named as in the REST interface.</param>
/// <param name="Target">The changed object: the names in the path of the REST operation, and that of a new object.</param>
/// <param name="Outcome">The code of the error, or <see cref="Ok"/>.</param>
/// <param name="Source">The sender; null for an Orleans client with all rights, and for the node itself.</param>
internal sealed record ChangeEntry(string Operation, string Target, string Outcome, RequestSource? Source)
{
    /// <summary>The outcome without an error.</summary>
    public const string Ok = "ok";
}

/// <summary>The sender of a request over HTTP, or with a limited certificate.</summary>
/// <param name="Key">The name of the API key or the certificate; null without one.</param>
/// <param name="Address">The remote address, if it is known.</param>
/// <param name="Span">The span of the web server; null if there is none.</param>
/// <param name="TraceIdentifier">The web server's id of the request, for a request without a span.</param>
internal sealed record RequestSource(string? Key, IPAddress? Address, Activity? Span, string? TraceIdentifier)
{
    /// <summary>The name under which the lists of sessions show the request; null if the sender has given none.</summary>
    public string? Application { get; init; }

    /// <summary>The id of the request, as in the <c>traceId</c> of an error.</summary>
    public string? Id => Span?.Id ?? TraceIdentifier;

    /// <summary>Equal for all requests of one caller: its key, or else its address.</summary>
    public object? Caller => Key ?? (object?)Address;
}

/// <summary>A slow request and where its time went.</summary>
/// <param name="Operation">The operation, named as in the metrics.</param>
/// <param name="Table">The first table that it used, as <c>database/table</c>; null for none.</param>
/// <param name="Outcome">The outcome, named as in the metrics.</param>
/// <param name="Meta">The duration, the round trips between regions and their path.</param>
/// <param name="Calls">The number of calls to replicas.</param>
/// <param name="SlowestCall">The slowest call, with its range and node; null without calls.</param>
/// <param name="SlowestCallMs">The duration of this call.</param>
/// <param name="PausesMs">The duration of all pauses before retries.</param>
/// <param name="Source">The sender; null for an Orleans client with all rights.</param>
internal sealed record SlowRequest(
    string Operation, string? Table, string Outcome, ResponseMeta Meta, int Calls, string? SlowestCall, double SlowestCallMs,
    double PausesMs, RequestSource? Source)
{
    /// <summary>Its slowest statement of SQL; null if it had none.</summary>
    public Reports.NamedStatement? Statement { get; init; }
}
