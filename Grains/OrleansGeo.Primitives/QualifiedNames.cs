namespace OrleansGeo.Primitives;

/// <summary>
/// The names under which tables are stored. A table of the schema public has its plain name, and any other has its schema and a dot before
/// it. Neither part can have a dot. See docs/adr/0054.
/// </summary>
public static class QualifiedNames
{
    /// <summary>The schema of all names without a dot.</summary>
    public const string Public = "public";

    /// <summary>Returns the stored name of a relation. If a part has a dot, the result is one that nothing is stored under.</summary>
    public static string Join(string schema, string name) => schema == Public && !name.Contains('.') ? name : $"{schema}.{name}";

    /// <summary>Returns the schema of a stored name.</summary>
    public static string SchemaOf(string stored) => stored.IndexOf('.') is >= 0 and var dot ? stored[..dot] : Public;

    /// <summary>Returns a stored name without its schema.</summary>
    public static string LocalOf(string stored) => stored[(stored.IndexOf('.') + 1)..];

    /// <summary>Returns the stored name of a relation in the schema of another.</summary>
    public static string Beside(string stored, string name) => Join(SchemaOf(stored), name);
}
