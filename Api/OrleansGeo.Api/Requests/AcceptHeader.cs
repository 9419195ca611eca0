using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads <c>Accept</c> (RFC 9110 §12.5.1).</summary>
internal static class AcceptHeader
{
    /// <summary>Returns whether JSON is acceptable. A missing or invalid Accept header accepts everything.</summary>
    public static bool AllowsJson(StringValues accept)
    {
        if (accept.Count == 0 || (accept.Count == 1 && accept[0] is "*/*" or "application/json" or ""))
        {
            return true;
        }

        return !MediaTypeHeaderValue.TryParseList(accept, out var ranges) || Allows(ranges);
    }

    /// <summary>Returns whether the header asks for a media type by its name.</summary>
    public static bool Names(StringValues accept, string mediaType) => MediaTypeHeaderValue.TryParseList(accept, out var ranges)
        && ranges.Any(range => range.MediaType.Equals(mediaType, StringComparison.OrdinalIgnoreCase) && range.Quality is not 0);

    /// <summary>Returns whether the header asks for one of several media types by its name.</summary>
    public static bool NamesAny(StringValues accept, ImmutableArray<string> mediaTypes) => mediaTypes.Any(type => Names(accept, type));

    private static bool Allows(IList<MediaTypeHeaderValue> ranges)
    {
        // The most specific matching range decides, so "application/json;q=0, */*" rejects JSON.
        (int Specificity, bool Allowed) best = (-1, false);
        foreach (var range in ranges)
        {
            var specificity = range.MediaType.Value switch
            {
                "*/*" => 0,
                var text when string.Equals(text, "application/*", StringComparison.OrdinalIgnoreCase) => 1,
                var text when string.Equals(text, "application/json", StringComparison.OrdinalIgnoreCase) => 2,
                _ => -1,
            };
            if (specificity > best.Specificity)
            {
                best = (specificity, range.Quality is not 0);
            }
        }

        return best.Allowed;
    }
}
