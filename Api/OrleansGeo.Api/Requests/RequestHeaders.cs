using System.Globalization;
using Microsoft.OpenApi;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>The options and the read bound from the headers of a request.</summary>
internal record struct HeaderValues(RequestOptions Options, ReadBound Bound);

/// <summary>Takes the value of a header. Returns why it is refused, or null.</summary>
internal delegate GeoError? HeaderReader(string value, RequestShape shape, ref HeaderValues values);

/// <summary>A header of requests. The OpenAPI description shows it for the endpoints that take <paramref name="Kind"/>.</summary>
internal sealed record RequestHeader(
    string Name, TakenHeaders Kind, string Description, Func<RequestShape, OpenApiSchema> Schema, HeaderReader Read);

/// <summary>The headers that requests may have, apart from their preconditions.</summary>
internal static class RequestHeaders
{
    private const string Timeout = "Geo-Timeout-Ms";
    private const string Session = "Geo-Session";
    private const string Region = "Geo-Region";
    private const string IdempotencyKey = "Idempotency-Key";
    private const int SessionCharsMax = 4_096;

    public static ImmutableArray<RequestHeader> All { get; } =
    [
        new(
            Timeout, TakenHeaders.None, "The timeout of the request in milliseconds.",
            static shape => ParameterSchemas.Number(shape.TimeoutMsMax, (int)RequestOptions.Default.Timeout.TotalMilliseconds),
            ReadTimeout),
        new(
            Session, TakenHeaders.None,
            "The session token of an earlier response. This request sees everything that the earlier one read and wrote.",
            static _ => ParameterSchemas.Text(SessionCharsMax), ReadSession),
        new(
            Region, TakenHeaders.None,
            "The caller's home region; it must be the same for every retry. In tables that are regional by row it is the home of the "
            + "caller's new rows. It also stores the outcomes of requests with an Idempotency-Key, without a round trip between regions.",
            static _ => ParameterSchemas.Text(GeoLimits.NameCharsMax), ReadRegion),
        new(
            Int64Header.Name, TakenHeaders.None,
            "How responses represent the int64 values of rows and keys. Use string for clients that round numbers above 2^53, as "
            + "JavaScript does. Requests may use both.",
            static _ => ParameterSchemas.Words("number", "string"),
            static (value, _, ref _) => Int64Header.IsKnown(value) ? null
                : MustBe(Int64Header.Name, $"string or number, not {DatumText.Quote(value)}")),
        new(
            ConsistencyHeader.Name, TakenHeaders.Consistency,
            $"{ConsistencyHeader.Expected}. T is a version or an RFC 3339 time. Default strong.",
            static _ => ParameterSchemas.AnyText(), ReadConsistency),
        new(
            IdempotencyKey, TakenHeaders.Idempotency,
            "Visible ASCII characters. Requests with the same key are executed once. A database keeps keys for 24 hours.",
            static _ => ParameterSchemas.Text(GeoLimits.IdempotencyKeyCharsMax), ReadIdempotencyKey),
    ];

    private static readonly Dictionary<string, RequestHeader> s_byName =
        All.ToDictionary(static header => header.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Reads the headers of a request. Returns the first error, or null.</summary>
    public static GeoError? Read(IHeaderDictionary headers, RequestShape shape, out HeaderValues values)
    {
        values = new(RequestOptions.Default, ReadBound.Strong);
        foreach (var (name, texts) in headers)
        {
            if (!s_byName.TryGetValue(name, out var header) && !IsOurs(name))
            {
                continue;
            }

            var error = texts is not [{ } value]
                ? Refusal.Malformed(name, "repeated-header", $"The header {name} is given {texts.Count} times.")
                : header is null ? Unknown(name) : header.Read(value, shape, ref values);
            if (error is not null)
            {
                return error;
            }
        }

        return null;
    }

    private static GeoError? ReadTimeout(string value, RequestShape shape, ref HeaderValues values)
    {
        if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var ms) || ms < 1 || ms > shape.TimeoutMsMax)
        {
            return MustBe(Timeout, $"a whole number between 1 and {shape.TimeoutMsMax}, not {DatumText.Quote(value)}");
        }

        values.Options = values.Options with { Timeout = TimeSpan.FromMilliseconds(ms) };
        return null;
    }

    private static GeoError? ReadSession(string value, RequestShape shape, ref HeaderValues values)
    {
        values.Options = values.Options with { Session = value };
        return IsVisible(value, SessionCharsMax) ? null : MustBe(Session, "the unchanged token of an earlier response");
    }

    private static GeoError? ReadRegion(string value, RequestShape shape, ref HeaderValues values)
    {
        values.Options = values.Options with { Region = value };
        return IsVisible(value, GeoLimits.NameCharsMax) ? null : MustBe(Region, "the name of the caller's home region");
    }

    private static GeoError? ReadConsistency(string value, RequestShape shape, ref HeaderValues values)
    {
        if (!ConsistencyHeader.TryParse(value, out var bound))
        {
            return MustBe(ConsistencyHeader.Name, $"{ConsistencyHeader.Expected}, not {DatumText.Quote(value)}");
        }

        values.Bound = bound;
        return bound is ReadBound.StrongRead || shape.Headers.HasFlag(TakenHeaders.Consistency) ? null : Refusal.Malformed(
            ConsistencyHeader.Name, "header-not-applicable", "Only reads of rows and tables can have a Geo-Consistency other than strong.");
    }

    private static GeoError? ReadIdempotencyKey(string value, RequestShape shape, ref HeaderValues values)
    {
        if (!shape.Headers.HasFlag(TakenHeaders.Idempotency))
        {
            return Refusal.Malformed(IdempotencyKey, "header-not-applicable", "Idempotency-Key is allowed only for writes.");
        }

        // The IETF draft defines the value as a structured-field string (RFC 8941 §3.3.3): in double quotes, with the escapes \" and \\.
        var key = value.Length > 1 && value[0] == '"' && value[^1] == '"' ? Unquote(value[1..^1]) : value;
        values.Options = values.Options with { IdempotencyKey = key };
        return key is not null && IsVisible(key, GeoLimits.IdempotencyKeyCharsMax) ? null
            : MustBe(IdempotencyKey, $"1 to {GeoLimits.IdempotencyKeyCharsMax} visible ASCII characters, bare or in double quotes");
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

    private static bool IsOurs(string name) => name.StartsWith("Geo-", StringComparison.OrdinalIgnoreCase);

    private static bool IsVisible(string text, int charsMax) =>
        text.Length > 0 && text.Length <= charsMax && !text.AsSpan().ContainsAnyExceptInRange('!', '~');

    private static GeoError MustBe(string name, string expected) => Refusal.Malformed(name, "bad-header", $"{name} must be {expected}.");

    private static GeoError Unknown(string name) => Refusal.Malformed(
        name, "unknown-header",
        $"The header {name} is unknown; requests accept {string.Join(", ", All.Select(static header => header.Name).Where(IsOurs))}.");
}
