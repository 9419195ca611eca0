namespace OrleansGeo.Cli.Requests;

/// <summary>Creates paths of the REST interface.</summary>
internal static class RestPath
{
    /// <summary>Returns the path below <c>/v1</c> with these segments.</summary>
    public static string Of(params IEnumerable<string> segments) => "/v1/" + string.Join('/', segments.Select(Segment));

    /// <summary>Returns the path with the query parameters whose value is not null.</summary>
    public static string WithQuery(string path, params IEnumerable<(string Name, string? Value)> parameters)
    {
        var query = Query(parameters);
        return query.Length == 0 ? path : $"{path}?{query}";
    }

    /// <summary>Returns a query string without the question mark.</summary>
    public static string Query(params IEnumerable<(string Name, string? Value)> parameters) => string.Join('&', parameters
        .Where(static parameter => parameter.Value is not null)
        .Select(static parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}"));

    // Clients and servers resolve "." and ".." in paths. As a key, they must be encoded.
    private static string Segment(string text) => text switch
    {
        "." => "%2E",
        ".." => "%2E%2E",
        _ => Uri.EscapeDataString(text),
    };
}
