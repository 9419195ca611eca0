using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Problems;

/// <summary>A problem response (RFC 9457).</summary>
internal sealed class GeoProblem(ProblemKind kind, GeoError error, ResponseMeta? meta = null) : IResult
{
    /// <summary>The media type of all errors.</summary>
    public const string ContentType = "application/problem+json";

    private const string StaleReadAdvice = "a stale read may still work: send Geo-Consistency: bounded;max-ms=3600000";

    /// <summary>Creates the problem for an error of the store.</summary>
    public GeoProblem(GeoError error, ResponseMeta? meta = null)
        : this(ProblemKinds.Of(error.Kind), error, meta)
    {
    }

    /// <summary>Creates the problem for a status that does not come from the store.</summary>
    public static GeoProblem OfStatus(int status, string detail, string? field = null)
    {
        var kind = ProblemKinds.OfStatus(status);
        return new(kind, new(GeoErrorKind.Invalid, kind.Slug, detail, field));
    }

    public Task ExecuteAsync(HttpContext httpContext)
    {
        var response = httpContext.Response;
        response.StatusCode = kind.Status;
        MetaHeaders.Write(response, meta);
        response.Headers.CacheControl = "no-store";
        if (error.RetryAfterMs is { } wait)
        {
            // The header has whole seconds. Rounding down would cause a retry that is too early.
            response.Headers[HeaderNames.RetryAfter] = ((wait + 999) / 1000).ToString(CultureInfo.InvariantCulture);
        }

        return JsonBuffer.SendAsync(
            response, ContentType, (Problem: WithAdvice(httpContext), Trace: Activity.Current?.Id ?? httpContext.TraceIdentifier),
            static (writer, state) => state.Problem.Write(writer, state.Trace));
    }

    /// <summary>Writes the problem as an object.</summary>
    public void Write(Utf8JsonWriter writer, string? trace)
    {
        var view = new ProblemView(
            kind.Type, kind.Title, kind.Status, error.Detail, error.Code, error.Field,
            kind.Status is 409 or 429 or >= 500 ? kind.Retryable : null, error.RetryAfterMs,
            error.Facts is { Count: > 0 } facts ? facts : null, trace);
        JsonSerializer.Serialize(writer, view, GeoJsonContext.Default.ProblemView);
    }

    // Any replica can answer a stale read of rows, so it needs neither a quorum nor the leaseholder.
    private GeoProblem WithAdvice(HttpContext http) =>
        error.Kind is GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable && error.Facts is { } facts
        && facts.ContainsKey("table") && facts.GetValueOrDefault("replicasLeft") is [_, ..]
        && http.GetEndpoint()?.Metadata.GetMetadata<RequestShape>()?.Headers.HasFlag(TakenHeaders.Consistency) == true
        && http.Features.Get<GeoRequest>()?.Bound == ReadBound.Strong
            ? new(kind, error with { Detail = $"{error.Detail}; {StaleReadAdvice}" }, meta)
            : this;
}
