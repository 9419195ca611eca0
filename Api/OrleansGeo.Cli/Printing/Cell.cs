using System.Text.Json;

namespace OrleansGeo.Cli.Printing;

/// <summary>Converts JSON of the cluster to text for people.</summary>
internal static class Cell
{
    /// <summary>True if an object has a member that is not null.</summary>
    public static bool Has(this JsonElement item, string member) =>
        item.ValueKind == JsonValueKind.Object && item.TryGetProperty(member, out var value) && value.ValueKind != JsonValueKind.Null;

    /// <summary>Returns a member as text; empty if it is missing or null.</summary>
    public static string Text(this JsonElement item, string member) => item.Has(member) ? Of(item.GetProperty(member)) : "";

    /// <summary>Returns a name without the escapes for a terminal, so that it can be compared and sent; empty if it is missing.</summary>
    public static string Name(this JsonElement item, string member) => item.Has(member) ? item.GetProperty(member).ToString() : "";

    /// <summary>Returns a member as a number; null if it is missing or null.</summary>
    public static double? Number(this JsonElement item, string member) => item.Has(member) ? item.GetProperty(member).GetDouble() : null;

    /// <summary>Returns a member as a list; empty if it is missing or null.</summary>
    public static IEnumerable<JsonElement> Items(this JsonElement item, string member) =>
        item.Has(member) ? item.GetProperty(member).EnumerateArray() : [];

    /// <summary>True if a member has the value true.</summary>
    public static bool IsTrue(this JsonElement item, string member) =>
        item.Has(member) && item.GetProperty(member).ValueKind == JsonValueKind.True;

    /// <summary>Returns a value as text on one line. Strings have no quotes, and the items of a list are separated by commas.</summary>
    public static string Of(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => PrintableText.Of(value.GetString()!),
        JsonValueKind.Array => string.Join(", ", value.EnumerateArray().Select(Of)),
        _ => PrintableText.Of(value.GetRawText()),
    };
}
