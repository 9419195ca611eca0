using System.Buffers;

namespace OrleansGeo.Primitives;

/// <summary>
/// The names under which databases and tables are stored, and by which all interfaces but SQL know them. A table of the schema public has
/// only its own part, and any other has its schema and a dot before it. Each name has exactly one stored form. See docs/adr/0054.
/// </summary>
public static class QualifiedNames
{
    /// <summary>The schema of all names with one part.</summary>
    public const string Public = "public";

    /// <summary>The beginning of the stored names of tables that are being restored.</summary>
    public const string UnfinishedPrefix = "_restoring-";

    // Outside of quotes, these signs stand before a table, a part of an audited object, and the id of a dropped object.
    private static readonly SearchValues<char> s_signs = SearchValues.Create("./@\"");

    /// <summary>Returns the stored name of a database, or the part for a schema or table. It has quotes only if it needs them.</summary>
    public static string PartOf(string name) =>
        name.AsSpan().ContainsAny(s_signs) || name.StartsWith(UnfinishedPrefix, StringComparison.Ordinal) ? QuotedNames.Quote(name) : name;

    /// <summary>Returns the name in SQL for a result of <see cref="PartOf"/>.</summary>
    public static string NameOf(string part) => QuotedNames.Unquote(part);

    /// <summary>Returns the stored name of a relation.</summary>
    public static string Join(string schema, string name) => schema == Public ? PartOf(name) : $"{PartOf(schema)}.{PartOf(name)}";

    /// <summary>Returns the schema of a stored name.</summary>
    public static string SchemaOf(string stored) => QuotedNames.IndexOf(stored, '.') is >= 0 and var dot ? NameOf(stored[..dot]) : Public;

    /// <summary>Returns the name of a relation in its schema.</summary>
    public static string LocalOf(string stored) => NameOf(stored[(QuotedNames.IndexOf(stored, '.') + 1)..]);

    /// <summary>Returns the stored name of a relation in the schema of another.</summary>
    public static string Beside(string stored, string name) => Join(SchemaOf(stored), name);
}
