using Microsoft.AspNetCore.Http.Features;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads and writes keys in paths. Keys are read from the original request target. The server's own decoding leaves <c>%2F</c> and invalid
/// escapes unchanged, decodes the rest, and then removes dot segments. So <c>rows/%2E%2E</c> would mean the table.
/// </summary>
internal static class RowPath
{
    // v1, databases, {db}, tables, {table}, rows
    private const int SegmentsBeforeKey = 6;

    /// <summary>Returns whether a key follows <c>/rows/</c>. The key may be the empty string.</summary>
    public static bool HasKey(HttpContext http) => TryKeyText(http, out _);

    /// <summary>Reads the key of the request, according to the types of the table's key columns, or returns an error.</summary>
    public static GeoError? ReadKey(HttpContext http, TableInfo table, out ImmutableArray<Datum> key)
    {
        key = default;
        var columns = table.Spec.PrimaryKey;
        if (!TryKeyText(http, out var text))
        {
            return Refusal.Malformed("key", "key-expected", "The path of a row is /rows/ followed by its key.");
        }

        // Generated clients encode a whole parameter, with the slashes between its values.
        if (columns.Length > 1 && !text.Contains('/') && PercentText.TryDecode(text, plusIsSpace: false, out var segments))
        {
            text = segments;
        }

        var count = text.Count('/') + 1;
        if (count != columns.Length)
        {
            return Refusal.Wrong(
                "key", "wrong-key-length",
                $"The key of {table.Spec.Name} is {string.Join('/', columns)}; the path has {count} of {columns.Length} segments.");
        }

        var values = ImmutableArray.CreateBuilder<Datum>(columns.Length);
        foreach (var range in text.Split('/'))
        {
            var column = table.Spec.Columns[table.IndexOf(columns[values.Count])];
            if (!PercentText.TryDecode(text[range], plusIsSpace: false, out var literal))
            {
                return Refusal.Malformed(column.Name, "bad-escape", $"The path segment of {column.Name} is not percent-encoded UTF-8.");
            }

            if (!DatumText.TryParse(column.Type, literal, column.Form, out var value, out var why))
            {
                return Refusal.Wrong(column.Name, "wrong-type", $"The key column {column.Name}: {why}.");
            }

            values.Add(value);
        }

        key = values.MoveToImmutable();
        return null;
    }

    /// <summary>Returns the path of a row as the caller of a request can use it.</summary>
    public static string Of(HttpContext http, string database, string table, ImmutableArray<Datum> key) =>
        http.Request.PathBase.Value + Of(database, table, key);

    /// <summary>Returns the path of a row.</summary>
    public static string Of(string database, string table, ImmutableArray<Datum> key)
    {
        var segments = key.Select(static value => Uri.EscapeDataString(DatumText.Format(value)) switch
        {
            "." => "%2E",
            ".." => "%2E%2E",
            var text => text,
        });
        return $"{OfTable(database, table)}/rows/{string.Join('/', segments)}";
    }

    /// <summary>Returns the path of a database.</summary>
    public static string OfDatabase(string database) => $"/v1/databases/{Uri.EscapeDataString(database)}";

    /// <summary>Returns the path of a table.</summary>
    public static string OfTable(string database, string table) => $"{OfDatabase(database)}/tables/{Uri.EscapeDataString(table)}";

    /// <summary>Returns the segments of the path as they were sent, without those of the path base.</summary>
    public static string[] SegmentsOf(HttpContext http) =>
        [.. RawPath(http).ToString().Split('/').Skip(1 + (http.Request.PathBase.Value?.Count(static c => c == '/') ?? 0))];

    /// <summary>
    /// Restores the path of a row for routing, if dot segments in the row's key made the server shorten it. Returns false if there are dot
    /// segments elsewhere in the path: otherwise a DELETE with the path of a row could reach its table.
    /// </summary>
    public static bool TrySettleDotSegments(HttpContext http)
    {
        var path = RawPath(http);
        if (!path.Contains("/.", StringComparison.Ordinal) && !path.Contains("%2e", StringComparison.OrdinalIgnoreCase))
        {
            return true;
        }

        var segments = SegmentsOf(http);
        var isRow = segments.Length > SegmentsBeforeKey
            && segments[0] == "v1" && segments[1] == "databases" && segments[3] == "tables" && segments[5] == "rows";
        var keyFrom = isRow ? SegmentsBeforeKey : segments.Length;
        if (segments.Take(keyFrom).Any(IsDotSegment))
        {
            return false;
        }

        if (isRow && segments.Skip(keyFrom).Any(IsDotSegment))
        {
            http.Request.Path = "/" + string.Join('/', segments.Take(keyFrom)) + "/key";
        }

        return true;
    }

    private static bool IsDotSegment(string segment) => segment.Replace("%2e", ".", StringComparison.OrdinalIgnoreCase) is "." or "..";

    private static bool TryKeyText(HttpContext http, out ReadOnlySpan<char> text)
    {
        text = RawPath(http);
        var slashes = SegmentsBeforeKey + 1 + (http.Request.PathBase.Value?.Count(static c => c == '/') ?? 0);
        for (; slashes > 0; slashes--)
        {
            var slash = text.IndexOf('/');
            if (slash < 0)
            {
                return false;
            }

            text = text[(slash + 1)..];
        }

        return true;
    }

    private static ReadOnlySpan<char> RawPath(HttpContext http)
    {
        ReadOnlySpan<char> target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (target.IsEmpty || target[0] != '/')
        {
            // The absolute form, as sent to proxies (RFC 9112 §3.2.2).
            var authority = target.IndexOf("://");
            var slash = authority < 0 ? -1 : target[(authority + 3)..].IndexOf('/');
            target = slash < 0 ? [] : target[(authority + 3 + slash)..];
        }

        var end = target.IndexOfAny('?', '#');
        return end < 0 ? target : target[..end];
    }
}
