using System.Globalization;

namespace OrleansGeo.Primitives;

/// <summary>
/// The names of the schemas that have the temporary tables of connections. No database lists such a schema, and no user can create one.
/// A name has the id of the node of the connection, a random number, and a count of the discards. See docs/adr/0094.
/// </summary>
public static class TemporaryNames
{
    /// <summary>The name by which each connection knows its own schema.</summary>
    public const string Alias = "pg_temp";

    private const string Prefix = Alias + "_";

    // A node of the previous release names its schemas without it.
    private const string SessionMark = "_s";

    /// <summary>Returns the first schema of a connection.</summary>
    public static string FirstSchema(int node, ReadOnlySpan<byte> random) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{node}{SessionMark}{Convert.ToHexStringLower(random)}_0");

    /// <summary>Returns the schema that replaces one whose tables are discarded.</summary>
    public static string NextSchema(string schema)
    {
        var last = schema.LastIndexOf('_') + 1;
        return string.Create(CultureInfo.InvariantCulture, $"{schema[..last]}{NumberIn(schema.AsSpan(last)) + 1}");
    }

    /// <summary>Returns the first schema of the connection that has a schema.</summary>
    public static string FirstOf(string schema) => $"{schema[..schema.LastIndexOf('_')]}_0";

    /// <summary>True for a schema whose objects belong to their session. The previous release keeps them in the catalog.</summary>
    public static bool IsInSession(string schema) => IsSchema(schema) && schema.Contains(SessionMark, StringComparison.Ordinal);

    /// <summary>True for the schema of any connection.</summary>
    public static bool IsSchema(string schema) => schema.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>True for the stored name of a temporary table or sequence. A name in public has no dot outside of quotes.</summary>
    public static bool IsTable(string stored) => IsSchema(stored) && stored.Contains('.');

    /// <summary>Returns the id of the node in the name of a schema; zero if it has none.</summary>
    public static int NodeOf(string schema)
    {
        var rest = schema.AsSpan(Prefix.Length);
        return NumberIn(rest[..Math.Max(0, rest.IndexOf('_'))]);
    }

    private static int NumberIn(ReadOnlySpan<char> text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
