using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Features.Authentication;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;

namespace OrleansGeo.Api.Requests;

/// <summary>The headers and query parameters of a request. An instance exists only if all of them are valid.</summary>
internal sealed class GeoRequest
{
    /// <summary>The maximum timeout of a request.</summary>
    public const int TimeoutMsMax = 60_000;

    /// <summary>The maximum length of a session token.</summary>
    internal const int SessionCharsMax = 4_096;

    private GeoRequest(RequestOptions options, ReadBound bound, Precondition precondition, QueryParameters query)
    {
        Options = options;
        Bound = bound;
        Precondition = precondition;
        Query = query;
    }

    /// <summary>The timeout, idempotency key, session and region.</summary>
    public RequestOptions Options { get; }

    /// <summary>The consistency of reads.</summary>
    public ReadBound Bound { get; }

    /// <summary>The precondition on the row.</summary>
    public Precondition Precondition { get; }

    /// <summary>The query parameters.</summary>
    public QueryParameters Query { get; }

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
            || (error = ReadHeaders(http.Request.Headers, shape, out var options, out var bound)) is not null
            || (error = ReadPreconditions(http.Request.Headers, shape, out var precondition)) is not null)
        {
            problem = new(error);
            return false;
        }

        request = new(options with { Source = SourceOf(http) }, bound, precondition, query);
        return true;
    }

    /// <summary>Returns the sender of a request, for logs. Its id is the <c>traceId</c> of errors.</summary>
    internal static RequestSource SourceOf(HttpContext http)
    {
        // The property http.User would create a user for each request without a key.
        var key = (http.Features.Get<IHttpAuthenticationFeature>()?.User?.Identity as ApiKeyIdentity)?.Key.Name;
        var span = Activity.Current;
        return new(key, http.Connection.RemoteIpAddress, span, span is null ? http.TraceIdentifier : null);
    }

    /// <summary>Returns the error for a precondition in a request that is not about a single row.</summary>
    public static GeoError NoPreconditions(IHeaderDictionary headers)
    {
        var name = headers.IfMatch.Count > 0 ? HeaderNames.IfMatch : HeaderNames.IfNoneMatch;
        return Refusal.Malformed(name, "header-not-applicable", $"{name} is allowed only in requests for a single row.");
    }

    private static GeoError? ReadHeaders(IHeaderDictionary headers, RequestShape shape, out RequestOptions options, out ReadBound bound)
    {
        options = RequestOptions.Default;
        bound = ReadBound.Strong;
        foreach (var (name, values) in headers)
        {
            var isOurs = name.StartsWith("Geo-", StringComparison.OrdinalIgnoreCase);
            if (!isOurs && !name.Equals("Idempotency-Key", StringComparison.OrdinalIgnoreCase))
            {
                continue;
            }

            var error = values.Count != 1 || values[0] is not { } value
                ? Refusal.Malformed(name, "repeated-header", $"The header {name} is given {values.Count} times.")
                : ReadHeader(name, value, shape, ref options, ref bound);
            if (error is not null)
            {
                return error;
            }
        }

        return null;
    }

    private static GeoError? ReadHeader(string name, string value, RequestShape shape, ref RequestOptions options, ref ReadBound bound)
    {
        switch (name.ToUpperInvariant())
        {
            case "GEO-TIMEOUT-MS":
                if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var timeoutMs)
                    || timeoutMs is < 1 or > TimeoutMsMax)
                {
                    return Refusal.Malformed(
                        "Geo-Timeout-Ms", "bad-header",
                        $"Geo-Timeout-Ms must be a whole number between 1 and {TimeoutMsMax}, not {DatumText.Quote(value)}.");
                }

                options = options with { Timeout = TimeSpan.FromMilliseconds(timeoutMs) };
                return null;
            case "GEO-CONSISTENCY":
                if (!ConsistencyHeader.TryParse(value, out bound))
                {
                    return Refusal.Malformed(
                        ConsistencyHeader.Name, "bad-header",
                        $"Geo-Consistency must be {ConsistencyHeader.Expected}, not {DatumText.Quote(value)}.");
                }

                return bound is ReadBound.StrongRead || shape.Headers.HasFlag(TakenHeaders.Consistency)
                    ? null
                    : Refusal.Malformed(
                        ConsistencyHeader.Name, "header-not-applicable",
                        "Only reads of rows and tables can have a Geo-Consistency other than strong.");
            case "GEO-SESSION":
                if (value.Length is 0 or > SessionCharsMax || !IsVisible(value))
                {
                    return Refusal.Malformed(
                        "Geo-Session", "bad-header", "Geo-Session must be the unchanged token of an earlier response.");
                }

                options = options with { Session = value };
                return null;
            case "GEO-REGION":
                if (value.Length is 0 or > GeoLimits.NameCharsMax || !IsVisible(value))
                {
                    return Refusal.Malformed(
                        "Geo-Region", "bad-header", "Geo-Region must be the name of the caller's home region.");
                }

                options = options with { Region = value };
                return null;
            case "GEO-INT64":
                return Int64Header.IsKnown(value)
                    ? null
                    : Refusal.Malformed(
                        Int64Header.Name, "bad-header", $"Geo-Int64 must be string or number, not {DatumText.Quote(value)}.");
            case "IDEMPOTENCY-KEY":
                return ReadIdempotencyKey(value, shape, ref options);
            default:
                return Refusal.Malformed(
                    name, "unknown-header",
                    $"The header {name} is unknown; requests accept Geo-Timeout-Ms, Geo-Consistency, Geo-Session, Geo-Region and "
                        + "Geo-Int64.");
        }
    }

    private static GeoError? ReadIdempotencyKey(string value, RequestShape shape, ref RequestOptions options)
    {
        const string Name = "Idempotency-Key";
        if (!shape.Headers.HasFlag(TakenHeaders.Idempotency))
        {
            return Refusal.Malformed(Name, "header-not-applicable", "Idempotency-Key is allowed only for writes.");
        }

        // The IETF draft defines the value as a structured-field string (RFC 8941 §3.3.3): in double quotes, with the escapes \" and \\.
        var key = value.Length > 1 && value[0] == '"' && value[^1] == '"' ? Unquote(value[1..^1]) : value;
        if (key is null || key.Length is 0 or > GeoLimits.IdempotencyKeyCharsMax || !IsVisible(key))
        {
            return Refusal.Malformed(
                Name, "bad-header",
                $"Idempotency-Key must be 1 to {GeoLimits.IdempotencyKeyCharsMax} visible ASCII characters, bare or in double quotes.");
        }

        options = options with { IdempotencyKey = key };
        return null;
    }

    private static string? Unquote(string text)
    {
        var plain = new System.Text.StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '"' || (text[i] == '\\' && (++i == text.Length || text[i] is not ('"' or '\\'))))
            {
                return null;
            }

            plain.Append(text[i]);
        }

        return plain.ToString();
    }

    private static bool IsVisible(string text) => !text.AsSpan().ContainsAnyExceptInRange('!', '~');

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
}
