using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>The rules that both tables of a foreign key must meet, when it is added and after every change. Pure.</summary>
internal static class ForeignKeyRules
{
    public const string Field = "foreignKeys";

    /// <summary>Returns a key as a client has given it, without the state of the key from which the client may have copied it.</summary>
    public static ForeignKeySpec AsGiven(ForeignKeySpec key) => ForeignKeyStates.Settled(key, key.Valid) with
    {
        Columns = key.Columns.IsDefault ? [] : key.Columns,
        ReferencedColumns = key.ReferencedColumns.IsDefault ? [] : key.ReferencedColumns,
        Link = null,
        WatchedSince = 0,
    };

    /// <summary>Resolves the names of a new key. Returns null if the key is possible.</summary>
    /// <param name="key">The key, which gets its link.</param>
    /// <param name="child">Its table.</param>
    /// <param name="parent">The table that it names; null if there is none.</param>
    public static GeoError? TryLink(ref ForeignKeySpec key, TableDescriptor child, TableDescriptor? parent)
    {
        if (parent is null)
        {
            return Invalid(key, (SqlStates.UndefinedTable, $"the database has no table {DatumText.Quote(key.ReferencedTable)}"));
        }

        var referenced = !key.ReferencedColumns.IsEmpty ? key.ReferencedColumns
            : parent.Spec.Indexes.FirstOrDefault(static index => index.Role == IndexRole.PrimaryKey)?.ColumnNames()
                ?? parent.Spec.PrimaryKey;
        if ((FindInColumns(child, key.Columns) ?? FindInColumns(parent, referenced)) is { } wrong)
        {
            return Invalid(key, wrong);
        }

        key = key with { Link = new(IdsOf(child, key.Columns), parent.Id, IdsOf(parent, referenced)) };
        return (FindObstacle(key, child, parent) ?? FindMixedFloats(key, child, parent)) is { } obstacle ? Invalid(key, obstacle) : null;
    }

    /// <summary>True if a key that has its link fits two tables.</summary>
    public static bool Fits(ForeignKeySpec key, TableDescriptor child, TableDescriptor parent) => FindObstacle(key, child, parent) is null;

    /// <summary>Returns null if an existing key allows a change of its tables.</summary>
    /// <param name="key">The key.</param>
    /// <param name="child">Its table before and after the change.</param>
    /// <param name="parent">The same for the referenced table; null if it is dropped.</param>
    public static GeoError? CheckChange(
        ForeignKeySpec key, (TableDescriptor Before, TableDescriptor After) child, (TableDescriptor Before, TableDescriptor After)? parent)
    {
        var obstacle = parent is not var (before, after) ? (SqlStates.DependentObjects, $"it refers to {key.ReferencedTable}")
            : FindObstacle(key, child.After, after)
                ?? (FindMixedFloats(key, child.Before, before) is null ? FindMixedFloats(key, child.After, after) : null)
                ?? (RegionIn(child.Before, key.Link!.ColumnIds) != RegionIn(child.After, key.Link.ColumnIds)
                    || RegionIn(before, key.Link.ParentColumnIds) != RegionIn(after, key.Link.ParentColumnIds)
                    ? (SqlStates.FeatureNotSupported, "one of its columns would become the region column, or stop being that")
                    : default((string, string)?));
        return obstacle is not var (state, why) ? null : new GeoError(
            GeoErrorKind.Unprocessable,
            "used-by-foreign-key",
            key.IsFollowing
                ? $"the FOLLOWS clause of {child.After.Spec.Name} prevents the change: {why}; first set its locality without that clause"
                : $"the foreign key {key.Name} of {child.After.Spec.Name} prevents the change: {why}; drop the foreign key first",
            "table")
            .WithState(state == SqlStates.InvalidForeignKey ? SqlStates.DependentObjects : state, child.After, constraint: key.Name);
    }

    /// <summary>True if a change of the parent's type takes their parents from the children with trailing spaces.</summary>
    public static bool EndsPadding(ForeignKeySpec key, TableDescriptor child, (TableDescriptor Before, TableDescriptor After) parent) =>
        key.Link!.ColumnIds.Zip(key.Link.ParentColumnIds).Any(pair =>
            IgnoresPadding(child, pair.First, parent.Before, pair.Second) && !IgnoresPadding(child, pair.First, parent.After, pair.Second));

    /// <summary>Returns the id of the region column if it is among some columns; else null.</summary>
    public static int? RegionIn(TableDescriptor table, ImmutableArray<int> ids) =>
        table.Spec.Locality is TableLocality.RegionalByRow byRow && table.ColumnIds[table.IndexOf(byRow.Column)] is var id
            && ids.Contains(id)
            ? id
            : null;

    public static GeoError Missing(TableDescriptor table, string name) => new GeoError(
        GeoErrorKind.NotFound, "foreign-key-not-found", $"{table.Spec.Name} has no foreign key {DatumText.Quote(name)}", "name")
        .WithState(SqlStates.UndefinedObject);

    private static ImmutableArray<int> IdsOf(TableDescriptor table, ImmutableArray<string> columns) =>
        [.. columns.Select(column => table.ColumnIds[table.IndexOf(column)])];

    private static (string State, string Why)? FindInColumns(TableDescriptor table, ImmutableArray<string> columns) =>
        columns.Length is 0 or > GeoLimits.KeyColumnsMax
            ? (SqlStates.InvalidForeignKey, $"it must have 1 to {GeoLimits.KeyColumnsMax} columns")
        : columns.Select(column => ColumnRules.CheckExists(table, column)).FirstOrDefault(static error => error is not null) is { } missing
            ? (SqlStates.UndefinedColumn, missing.Detail)
        : columns.Distinct().Count() < columns.Length ? (SqlStates.InvalidForeignKey, "it lists a column twice")
        : null;

    private static (string State, string Why)? FindObstacle(ForeignKeySpec key, TableDescriptor child, TableDescriptor parent)
    {
        var (ids, _, parentIds) = key.Link!;
        if (!Enum.IsDefined(key.OnDelete) || !Enum.IsDefined(key.OnUpdate))
        {
            return (SqlStates.InvalidParameterValue, "an action must be no-action, restrict, cascade or set-null");
        }

        if (ids.Length != parentIds.Length || !ids.All(child.ColumnIds.Contains))
        {
            return (SqlStates.InvalidForeignKey, "it must have as many columns as it refers to");
        }

        var assigns = key is { OnUpdate: ForeignKeyAction.Cascade or ForeignKeyAction.SetNull } or { OnDelete: ForeignKeyAction.SetNull };
        if (assigns && ids.Any(id => FormsOf(child, id)[0].GeneratedAs is not null))
        {
            return (SqlStates.SyntaxError, "its action would set a generated column");
        }

        if (ReferencedKey.Find(parent, parentIds) is null)
        {
            return (SqlStates.InvalidForeignKey,
                $"{parent.Spec.Name} needs a primary key or a complete unique index on the referenced columns");
        }

        foreach (var (from, to) in ids.Zip(parentIds).SelectMany(pair =>
            FormsOf(child, pair.First).SelectMany(_ => FormsOf(parent, pair.Second), static (from, to) => (from, to))))
        {
            if (ReferencedKey.CheckTypes(from, to) is { } state)
            {
                return (state, ReferencedKey.HasLooseEquality(from, to) ? "citext or a nondeterministic collation is not supported in it"
                    : $"{from.Name} ({RowLayout.TypeOf(from).Sql}) cannot refer to {to.Name} ({RowLayout.TypeOf(to).Sql})");
            }
        }

        return FollowingRules.FindObstacle(key, child, parent)
            ?? ((FindUnseenChange(child, ids) ?? FindUnseenChange(parent, parentIds)) is { } why
                ? (SqlStates.FeatureNotSupported, why)
                : null);
    }

    // A real is stored by its printed digits, so 0.1 would find a parent that no join finds. Keys that exist already stay.
    private static (string State, string Why)? FindMixedFloats(ForeignKeySpec key, TableDescriptor child, TableDescriptor parent) =>
        key.Link!.ColumnIds.Zip(key.Link.ParentColumnIds).Any(pair => IsReal(child, pair.First) != IsReal(parent, pair.Second))
            ? (SqlStates.FeatureNotSupported, "a real and a double precision cannot refer to each other")
            : null;

    private static bool IsReal(TableDescriptor table, int id) =>
        table.ColumnIds.Contains(id) && RowLayout.TypeOf(FormsOf(table, id)[^1]).Sql == SqlType.Real;

    // A column as it is, and as it will be if the running change of its type succeeds.
    private static ColumnSpec[] FormsOf(TableDescriptor table, int id) =>
        table.Spec.Columns[table.ColumnIds.IndexOf(id)] is var column && table.PendingType is { } next && next.ColumnId == id
            ? [column, next.ApplyTo(column)]
            : [column];

    private static bool IgnoresPadding(TableDescriptor child, int id, TableDescriptor parent, int parentId) => ReferencedKey.IgnoresPadding(
        RowLayout.TypeOf(FormsOf(child, id)[^1]), RowLayout.TypeOf(FormsOf(parent, parentId)[^1]));

    // A parent that expires is gone without a write. An expired child comes back if the expiry is removed.
    private static string? FindUnseenChange(TableDescriptor table, ImmutableArray<int> ids) =>
        table.Spec.Expiry is not null ? $"the rows of {table.Spec.Name} cannot both expire and take part in a foreign key"
        : RegionIn(table, ids) is null ? null
        : table.Spec.Locality is not TableLocality.RegionalByRow { Rehome: RehomePolicy.Never } || table.Becomes is not null
            ? $"it contains the region column of {table.Spec.Name}, so that table can neither rehome rows nor change its locality"
        : null;

    private static GeoError Invalid(ForeignKeySpec key, (string State, string Why) obstacle) => key.IsFollowing
        ? FollowingRules.Invalid(key, obstacle)
        : DefinitionErrors.Of(obstacle.State, "bad-foreign-key", $"the foreign key {key.Name} is invalid: {obstacle.Why}", Field);
}
