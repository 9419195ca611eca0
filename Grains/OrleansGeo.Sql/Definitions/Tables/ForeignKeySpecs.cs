using OrleansGeo.Schema;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Converts foreign keys to their definitions, with the names and the errors of PostgreSQL.</summary>
internal static class ForeignKeySpecs
{
    /// <summary>Adds a key to a draft, which must have all its columns and indexes.</summary>
    public static ForeignKeySpec Add(TableDraft table, ForeignKeySyntax syntax)
    {
        DefinitionPlan.CheckLimit(table.Spec.ForeignKeys.Length + 1, GeoLimits.ForeignKeysMax, "tables", "foreign keys", syntax.Offset);

        var name = syntax.Name is { } given ? table.FreeConstraintName(given)
            : DefinitionNames.Generated(table.LocalName, syntax.Columns.Select(static column => column.Text), "fkey", table.HasConstraint);
        var key = KeyOf(table, syntax, name, ParentOf(table, syntax));
        table.Spec = table.Spec with { ForeignKeys = table.Spec.ForeignKeys.Add(key) };
        return key;
    }

    /// <summary>Returns the key of a FOLLOWS clause.</summary>
    /// <param name="table">The table, with all its columns and other keys.</param>
    /// <param name="locality">The locality that it has or gets.</param>
    /// <param name="syntax">The clause.</param>
    public static ForeignKeySpec FollowingOf(TableDraft table, TableLocality locality, ForeignKeySyntax syntax)
    {
        var parent = ParentOf(table, syntax);
        var key = KeyOf(table, syntax, FollowingKeys.Name, parent) with { IsFollowing = true };
        if (FollowingRules.FindObstacle(key, FollowingKeys.Without(table.Spec) with { Locality = locality }, parent) is { } obstacle)
        {
            throw DdlErrors.Of(FollowingRules.Invalid(key, obstacle), syntax.Offset);
        }

        return key;
    }

    /// <summary>True if SQL sees a primary key or unique index on exactly these columns.</summary>
    public static bool HasKey(TableSpec table, ImmutableArray<string> columns) => table.Indexes
        .Where(static index => index.Unique && !index.IsComputed)
        .Select(static index => index.Columns).Append(IndexSpec.ElementsOf(PrimaryKeys.ColumnsOf(table)))
        .Any(key => key.Order(StringComparer.Ordinal).SequenceEqual(IndexSpec.ElementsOf(columns).Order(StringComparer.Ordinal)));

    private static TableSpec ParentOf(TableDraft table, ForeignKeySyntax syntax) =>
        table.Catalog.Resolve(syntax.Table, table.Spec.Name) == table.Spec.Name ? table.Spec
        : table.Catalog.FindTable(syntax.Table) ?? throw table.Catalog.Missing(syntax.Table);

    private static ForeignKeySpec KeyOf(TableDraft table, ForeignKeySyntax syntax, string name, TableSpec parent)
    {
        TemporarySpecs.CheckReference(table.Spec, parent, syntax.Table.Offset);
        var (columns, referenced) = (ColumnsOf(table.Spec, syntax.Columns), ReferencedOf(parent, syntax));
        if (columns.Length != referenced.Length)
        {
            throw new SqlException(
                SqlStates.InvalidForeignKey, "number of referencing and referenced columns for foreign key disagree", syntax.Offset);
        }

        foreach (var (from, to) in columns.Zip(referenced))
        {
            if (ReferencedKey.HasLooseEquality(from, to))
            {
                throw SqlException.Unsupported("a foreign key on a column with citext or a nondeterministic collation", syntax.Offset);
            }

            if (ReferencedKey.CheckTypes(from, to) is { } state)
            {
                throw new SqlException(
                    state,
                    $"foreign key constraint \"{name}\" cannot be implemented: key columns \"{from.Name}\" and \"{to.Name}\" are of "
                    + $"incompatible types: {RowLayout.TypeOf(from).Sql.Name} and {RowLayout.TypeOf(to).Sql.Name}",
                    syntax.Offset);
            }
        }

        return new(name, NamesOf(columns), parent.Name, NamesOf(referenced), Of(syntax.OnDelete), Of(syntax.OnUpdate))
        {
            Valid = !syntax.IsUntested,
            IsDeferrable = syntax.Timing.IsDeferrable,
            IsInitiallyDeferred = syntax.Timing.IsInitiallyDeferred,
        };
    }

    private static ColumnSpec[] ReferencedOf(TableSpec parent, ForeignKeySyntax syntax)
    {
        if (syntax.Referenced.IsEmpty)
        {
            if (PrimaryKeys.ColumnsOf(parent) is not [_, ..] key)
            {
                throw new SqlException(
                    SqlStates.UndefinedObject, $"there is no primary key for referenced table \"{parent.Name}\"", syntax.Table.Offset);
            }

            return [.. key.Select(name => parent.Columns.First(column => column.Name == name))];
        }

        var columns = ColumnsOf(parent, syntax.Referenced);
        if (!HasKey(parent, NamesOf(columns)))
        {
            throw new SqlException(
                SqlStates.InvalidForeignKey,
                $"there is no unique constraint matching given keys for referenced table \"{parent.Name}\"",
                syntax.Table.Offset);
        }

        return columns;
    }

    private static ColumnSpec[] ColumnsOf(TableSpec table, ImmutableArray<Identifier> names) =>
    [
        .. names.Select(name => table.Columns.FirstOrDefault(column => column.Name == name.Text) ?? throw new SqlException(
            SqlStates.UndefinedColumn, $"column \"{name.Text}\" referenced in foreign key constraint does not exist", name.Offset)),
    ];

    private static ImmutableArray<string> NamesOf(ColumnSpec[] columns) => [.. columns.Select(static column => column.Name)];

    private static ForeignKeyAction Of(ReferentialAction action) => action switch
    {
        ReferentialAction.Restrict => ForeignKeyAction.Restrict,
        ReferentialAction.Cascade => ForeignKeyAction.Cascade,
        ReferentialAction.SetNull => ForeignKeyAction.SetNull,
        _ => ForeignKeyAction.NoAction,
    };
}
