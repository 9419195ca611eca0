using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// Tells temporary tables, sequences, views, functions and types from permanent ones. Their ids are above all that the catalog assigns,
/// so a key shows that no range has it. Pure. See docs/adr/0094.
/// </summary>
internal static class TemporaryTables
{
    /// <summary>The node keeps their definitions in memory.</summary>
    public const int OfConnectionMax = 100;

    public const long FirstId = 1L << 60;

    /// <summary>Their oids lie between those of permanent records and those of the arrays of types.</summary>
    public const int FirstOid = 1 << 28;

    /// <summary>The keys of all temporary tables.</summary>
    public static KeySpan Keys { get; } = new(TableKeys.Prefix(FirstId), TableKeys.All.End);

    public static bool HasId(long id) => id >= FirstId;

    /// <summary>Returns the oid of a record. That of a temporary one is unique only in its session.</summary>
    public static int OidOf(long id) => checked((int)(HasId(id) ? FirstOid + (id % FirstOid) : TypeIdentity.FirstOid + id));

    public static bool HasKey(Key key) => Keys.Contains(key);

    /// <summary>Returns the id of the table with a key, or with <paramref name="before"/> that with the last keys before it.</summary>
    public static long IdOf(Key key, bool before)
    {
        // The end of the span of a table may be shorter than an id.
        Span<byte> prefix = stackalloc byte[Keys.Start.Length];
        key.Span[..Math.Min(key.Length, prefix.Length)].CopyTo(prefix);
        return TableKeys.TableOf(prefix) - (before && key.Length <= prefix.Length ? 1 : 0);
    }

    /// <summary>Returns those in the schema of one connection.</summary>
    public static IEnumerable<TableDescriptor> In(SystemView view, string database, string schema) =>
        view.Dependencies.Find(database, ObjectId.OfSchema(schema), isDependent: false).Select(name => view.Tables[(database, name)].Info);
}
