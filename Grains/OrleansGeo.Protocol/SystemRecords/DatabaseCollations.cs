using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// The collations of CREATE COLLATION, which are a list in the record of their database. Each column, expression and view has a copy of its
/// collation, so it never depends on that list. Pure. See docs/adr/0067.
/// </summary>
internal static class DatabaseCollations
{
    /// <summary>Every change of a table writes all of them again.</summary>
    public const int CountMax = 200;

    public static CollationSpec SpecOf(Collation collation) =>
        new(collation.Schema, collation.Name, collation.Locale!, collation.IsDeterministic);

    public static Collation CollationOf(CollationSpec spec) => Collation.OfIcu(spec.Schema, spec.Name, spec.Locale, spec.IsDeterministic);

    /// <summary>Returns the collations of a database; none if the view does not have it.</summary>
    public static ImmutableArray<CollationSpec> In(SystemView view, string database) =>
        view.Databases.GetValueOrDefault(database)?.Spec.Collations ?? [];

    /// <inheritdoc cref="DatabaseSpec.HasAsciiCase"/>
    public static bool HasAsciiCase(SystemView view, string database) =>
        view.Databases.GetValueOrDefault(database) is { Spec.HasAsciiCase: true };

    public static Collation? Find(ImmutableArray<CollationSpec> collations, string schema, string name) =>
        collations.FirstOrDefault(one => (one.Schema, one.Name) == (schema, name)) is { } found ? CollationOf(found) : null;

    /// <summary>Returns the collation of a column, unless it is predefined.</summary>
    public static CollationSpec? Of(ColumnSpec column) =>
        column.HasCollation && CollatedTypes.Parse(column.SqlType!)?.Collation is { IsPredefined: false } own ? SpecOf(own) : null;

    /// <summary>Returns a database with those collations of some tables whose names it lacks, and with their schemas.</summary>
    public static DatabaseRecord WithThoseOf(DatabaseRecord database, IEnumerable<TableDescriptor> tables)
    {
        var used = tables.SelectMany(ObjectUses.CollationsIn).Select(static one => one.Collation);
        ImmutableArray<CollationSpec> all = [.. database.Spec.Collations.UnionBy(used, static one => (one.Schema, one.Name))];
        return DatabaseSchemas.With(database with { Spec = database.Spec with { Collations = all } }, all.Select(static one => one.Schema));
    }
}
