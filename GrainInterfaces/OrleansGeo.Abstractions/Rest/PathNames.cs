namespace OrleansGeo.Rest;

/// <summary>
/// The names of columns, indexes and constraints in paths. Clients and servers resolve the segments <c>.</c> and <c>..</c>, even if they
/// are percent-encoded. So these names get a pair of double quotes, and so does every name that looks like the result. Pure.
/// </summary>
internal static class PathNames
{
    /// <summary>Returns whether such a name follows a segment.</summary>
    public static bool Follows(string segment) => segment is "columns" or "former-column-names" or "indexes" or "checks" or "foreign-keys";

    /// <summary>Returns the segment for a name, before its percent-encoding.</summary>
    public static string SegmentOf(string name) => IsDots(name) ? $"\"{name}\"" : name;

    /// <summary>Returns the name in a decoded segment.</summary>
    public static string NameOf(string segment) => segment is ['"', .. var inner, '"'] && IsDots(inner) ? inner : segment;

    private static bool IsDots(ReadOnlySpan<char> name)
    {
        while (name is ['"', .. var inner, '"'])
        {
            name = inner;
        }

        return name is "." or "..";
    }
}
