using System.Globalization;
using System.Text.Json;

namespace OrleansGeo.Api.Requests;

/// <summary>Creates the errors that the REST interface finds itself, before it calls the store.</summary>
internal static class Refusal
{
    /// <summary>400: the request is malformed.</summary>
    public static GeoError Malformed(string? field, string code, string detail) => new(GeoErrorKind.Invalid, code, detail, field);

    /// <summary>422: the request is well-formed but invalid.</summary>
    public static GeoError Wrong(string? field, string code, string detail) => new(GeoErrorKind.Unprocessable, code, detail, field);

    /// <summary>422: the request uses a feature that is not supported.</summary>
    public static GeoError NotSupported(string field, string detail) => Wrong(field, "not-supported", detail);

    /// <summary>413: the body is too large.</summary>
    public static GeoError BodyTooLarge(long bytesMax) =>
        new(GeoErrorKind.TooLarge, "body-too-large", $"The body exceeds {bytesMax.ToString(CultureInfo.InvariantCulture)} bytes.", "body");

    /// <summary>400: the body cannot be decompressed.</summary>
    public static GeoError BadEncoding(string encoding) =>
        Malformed("body", "bad-encoding", $"The body cannot be decoded as {encoding}, its Content-Encoding.");

    /// <summary>400: the body is not JSON. The error gives the position.</summary>
    public static GeoError NotJson(JsonException why)
    {
        var line = ((why.LineNumber ?? 0) + 1).ToString(CultureInfo.InvariantCulture);
        var position = ((why.BytePositionInLine ?? 0) + 1).ToString(CultureInfo.InvariantCulture);
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add("line", line).Add("position", position);
        return new(GeoErrorKind.Invalid, "malformed-json", $"The body is not JSON: line {line}, byte {position}.", "body", Facts: facts);
    }
}
