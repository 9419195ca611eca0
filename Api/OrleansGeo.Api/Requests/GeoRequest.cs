using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;

namespace OrleansGeo.Api.Requests;

/// <summary>The headers and query parameters of a request. An instance exists only if all of them are valid.</summary>
/// <param name="Options">The timeout, idempotency key, session and region.</param>
/// <param name="Bound">The consistency of reads.</param>
/// <param name="Precondition">The precondition on the row.</param>
/// <param name="Query">The query parameters.</param>
internal sealed record GeoRequest(RequestOptions Options, ReadBound Bound, Precondition Precondition, QueryParameters Query)
{
    /// <summary>The maximum timeout of a request.</summary>
    public const int TimeoutMsMax = 60_000;

    /// <summary>Returns the request that <see cref="GeoRequestFilter"/> has parsed.</summary>
    public static GeoRequest Of(HttpContext http) => http.Features.GetRequiredFeature<GeoRequest>();

    /// <summary>
    /// Parses a request according to the <see cref="RequestShape"/> of its endpoint. Returns false and a problem if it is invalid.
    /// </summary>
    public static bool TryRead(HttpContext http, [NotNullWhen(true)] out GeoRequest? request, [NotNullWhen(false)] out GeoProblem? problem)
    {
        request = null;
        problem = null;
        var shape = http.GetEndpoint()?.Metadata.GetMetadata<RequestShape>() ?? RequestShape.Plain;
        if (!AcceptHeader.AllowsJson(http.Request.Headers.Accept) && !AcceptHeader.NamesAny(http.Request.Headers.Accept, shape.MediaTypes))
        {
            var types = shape.MediaTypes.IsEmpty ? "application/json" : string.Join(" or ", shape.MediaTypes);
            problem = GeoProblem.OfStatus(406, $"Responses are {types}, and errors are application/problem+json.", "Accept");
            return false;
        }

        if (!QueryParameters.TryRead(http.Request.QueryString.Value, shape.Query, out var query, out var error)
            || (error = RequestHeaders.Read(http.Request.Headers, shape, out var given)) is not null
            || (error = ReadPreconditions(http.Request.Headers, shape, out var precondition)) is not null)
        {
            problem = new(error);
            return false;
        }

        request = new(given.Options with { Source = SourceOf(http) }, given.Bound, precondition, query);
        return true;
    }

    /// <summary>Returns the sender of a request, for logs. Its id is the <c>traceId</c> of errors.</summary>
    internal static RequestSource SourceOf(HttpContext http)
    {
        var span = Activity.Current;
        return new(Credential.Of(http)?.Name, http.Connection.RemoteIpAddress, span, span is null ? http.TraceIdentifier : null);
    }

    /// <summary>Returns the error for a precondition in a request that is not about a single row.</summary>
    public static GeoError NoPreconditions(IHeaderDictionary headers)
    {
        var name = headers.IfMatch.Count > 0 ? HeaderNames.IfMatch : HeaderNames.IfNoneMatch;
        return Refusal.Malformed(name, "header-not-applicable", $"{name} is allowed only in requests for a single row.");
    }

    private static GeoError? ReadPreconditions(IHeaderDictionary headers, RequestShape shape, out Precondition precondition)
    {
        precondition = Precondition.None;
        var (match, noneMatch) = (headers.IfMatch, headers.IfNoneMatch);
        var isRead = shape.Headers.HasFlag(TakenHeaders.Consistency);
        if (!isRead && headers.ContainsKey(HeaderNames.IfUnmodifiedSince))
        {
            return Refusal.Malformed(
                HeaderNames.IfUnmodifiedSince, "header-not-applicable", "Rows have versions instead of dates: use If-Match with the ETag.");
        }

        if (match.Count == 0 && noneMatch.Count == 0)
        {
            return null;
        }

        if (!shape.Headers.HasFlag(TakenHeaders.Preconditions))
        {
            return NoPreconditions(headers);
        }

        var matchError = ReadTags(match, HeaderNames.IfMatch, out var exists, out var matches);
        var noneMatchError = ReadTags(noneMatch, HeaderNames.IfNoneMatch, out var absent, out var noneMatches);
        precondition = new(matches, exists, absent, noneMatches);
        return matchError ?? noneMatchError;
    }

    private static GeoError? ReadTags(StringValues values, string name, out bool any, out ImmutableArray<HlcTimestamp> versions)
    {
        (any, versions) = (false, []);
        if (values.Count == 0 || EntityTags.TryParse(values.ToString(), name == HeaderNames.IfMatch, out any, out versions))
        {
            return null;
        }

        return Refusal.Malformed(
            name, "bad-header", $"{name} must be * or a list of entity tags in double quotes, not {DatumText.Quote(values.ToString())}.");
    }
}

/// <summary>Gives endpoints the part of a <see cref="GeoRequest"/> that most of them need.</summary>
internal static class GeoRequestOptions
{
    /// <summary>Returns the options for the store.</summary>
    public static RequestOptions Options(this HttpContext http) => GeoRequest.Of(http).Options;

    /// <summary>Does the same with the longest timeout as the default, for work that waits for operations or open transactions.</summary>
    public static RequestOptions PatientOptions(this HttpContext http, int timeoutMs = GeoRequest.TimeoutMsMax) =>
        http.Request.Headers.ContainsKey("Geo-Timeout-Ms")
            ? http.Options()
            : http.Options() with { Timeout = TimeSpan.FromMilliseconds(timeoutMs) };
}
