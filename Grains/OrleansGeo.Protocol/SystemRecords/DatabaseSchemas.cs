using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>A schema, or a collation in it, that a transaction has created, dropped or given a comment, perhaps more than once.</summary>
/// <param name="Name">The name of the schema.</param>
/// <param name="Existed">Whether the transaction has found it before its first change.</param>
/// <param name="Exists">Whether it exists after its last change.</param>
[Encoded]
internal sealed record SchemaChange(string Name, bool Existed, bool Exists)
{
    /// <summary>Its comment afterwards, or null.</summary>
    public string? Comment { get; init; }

    /// <summary>True if only its comment or a collation has changed.</summary>
    public bool KeepsTables { get; init; }

    /// <summary>The collation that has changed; null if the schema itself has.</summary>
    public CollationSpec? Collation { get; init; }

    /// <summary>True if a database is in the state that the change has found.</summary>
    public bool Fits(DatabaseSpec database) => Existed == (Collation is null ? database.Schemas.Contains(Name)
        : database.Collations.Any(one => (one.Schema, one.Name) == (Name, Collation.Name)));
}

/// <summary>
/// The schemas of SQL, which are a list of names in the record of their database. Every write that gives a name to a table writes that
/// record too, so no table is left without its schema. Pure. See docs/adr/0054.
/// </summary>
internal static class DatabaseSchemas
{
    /// <summary>Every change of a table writes all names again.</summary>
    public const int CountMax = 1_000;

    /// <summary>Returns a database with the schemas and settings of another one, or for null with those of a new one.</summary>
    public static DatabaseSpec As(DatabaseSpec database, DatabaseSpec? other) => database with
    {
        Schemas = other?.Schemas ?? DatabaseSpec.FirstSchemas,
        SchemaComments = other?.SchemaComments ?? DatabaseSpec.NoTexts,
        SessionDefaults = other?.SessionDefaults ?? DatabaseSpec.NoTexts,
        Collations = other?.Collations ?? [],
        Comment = other?.Comment,
        HasAsciiCase = (other ?? database).HasAsciiCase,
    };

    /// <summary>Returns the schemas of a database; those of a new one if the view does not have it.</summary>
    public static ImmutableArray<string> In(SystemView view, string database) =>
        view.Databases.GetValueOrDefault(database)?.Spec.Schemas ?? DatabaseSpec.FirstSchemas;

    /// <summary>Returns a database with those of some schemas that it lacks.</summary>
    public static DatabaseRecord With(DatabaseRecord database, IEnumerable<string> schemas) =>
        Of(database, database.Spec.Schemas.Union(schemas, StringComparer.Ordinal));

    /// <summary>Returns a database after the changes of a transaction.</summary>
    public static DatabaseRecord After(DatabaseRecord database, ImmutableArray<SchemaChange> changes) =>
        changes.Aggregate(database, After);

    /// <summary>Returns the changes of a transaction after a further one.</summary>
    public static ImmutableArray<SchemaChange> Add(ImmutableArray<SchemaChange> changes, SchemaChange next) =>
        changes.FirstOrDefault(one => (one.Name, one.Collation?.Name) == (next.Name, next.Collation?.Name)) is { } earlier
            ? changes.Replace(earlier, next with { Existed = earlier.Existed, KeepsTables = earlier.KeepsTables && next.KeepsTables })
            : changes.Add(next);

    /// <summary>Returns the tables and sequences in a schema.</summary>
    public static IEnumerable<TableDescriptor> TablesIn(SystemView view, string database, string schema) =>
        ObjectGraph.Of(view, database).DependentsOf(ObjectId.OfSchema(schema)).Select(static one => one.Record);

    private static DatabaseRecord After(DatabaseRecord database, SchemaChange change)
    {
        if (change.Collation is { } collation)
        {
            var kept = database.Spec.Collations.RemoveAll(one => (one.Schema, one.Name) == (collation.Schema, collation.Name));
            return database with { Spec = database.Spec with { Collations = change.Exists ? kept.Add(collation) : kept } };
        }

        var (others, comments) = (database.Spec.Schemas.Remove(change.Name), database.Spec.SchemaComments.Remove(change.Name));
        var spec = database.Spec with { SchemaComments = change.Comment is { } text ? comments.Add(change.Name, text) : comments };
        return Of(database with { Spec = spec }, change.Exists ? others.Add(change.Name) : others);
    }

    private static DatabaseRecord Of(DatabaseRecord database, IEnumerable<string> schemas) =>
        database with { Spec = database.Spec with { Schemas = [.. schemas.Order(StringComparer.Ordinal)] } };
}
