using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Checks changes of columns. Every error says what prevents the change. Pure.</summary>
internal static class ColumnRules
{
    /// <summary>Returns the name by which an alteration refers to its column.</summary>
    public static string ColumnOf(TableAlteration alteration) => alteration switch
    {
        TableAlteration.DropColumn drop => drop.Column,
        TableAlteration.RenameColumn rename => rename.Column,
        TableAlteration.DropFormerColumnName drop => drop.Name,
        TableAlteration.SetDefault set => set.Column,
        TableAlteration.SetSequence set => set.Column,
        TableAlteration.RestartSequence restart => restart.Column,
        TableAlteration.SetHidden set => set.Column,
        TableAlteration.AllowNull allow => allow.Column,
        TableAlteration.DropFormerType drop => drop.Column,
        _ => ((TableAlteration.WidenColumn)alteration).Column,
    };

    /// <summary>Returns null when an alteration of a column is possible.</summary>
    public static GeoError? Check(TableDescriptor table, TableAlteration alteration)
    {
        var name = ColumnOf(alteration);
        if (alteration is TableAlteration.DropFormerColumnName)
        {
            return CurrentNameOf(table, name) is not null ? null : new(
                GeoErrorKind.NotFound, "former-name-not-found", $"no column of {table.Spec.Name} had the name {DatumText.Quote(name)}",
                "name");
        }

        if (CheckExists(table, name) is { } missing)
        {
            return missing;
        }

        var column = table.Spec.Columns[table.IndexOf(name)];
        return alteration switch
        {
            TableAlteration.DropColumn => InUse(
                name, "be dropped",
                KeyUse(table, name) ?? RegionUse(table, name) ?? RuleUse(table, name) ?? IndexUse(table, name) ?? ExpiryUse(table, name)
                    ?? GeneratedColumnRules.FindUse(table.Spec, name)),
            TableAlteration.RenameColumn rename =>
                InUse(name, "be renamed", column.Hidden && table.Becomes is null ? null : RegionUse(table, name))
                ?? CheckName(table, name, rename.Name),
            TableAlteration.SetDefault set => InUse(name, "get another default", RegionUse(table, name))
                ?? ColumnDefinitions.Check(ColumnChanges.WithDefault(column, set), out _),
            TableAlteration.SetHidden => null,
            TableAlteration.RestartSequence restart => ColumnDefinitions.CheckRestart(column, restart.Value),
            TableAlteration.SetSequence set => ColumnDefinitions.Check(ColumnChanges.WithSequence(column, set), out _),
            TableAlteration.WidenColumn widen => widen.Type == column.Type ? null : CheckWider(column, widen.Type)
                ?? GeneratedColumnRules.CheckTypeChange(table.Spec, column)
                ?? CheckStorageChange(table, name) ?? InUse(name, "be widened in this way", ConstraintUse(table, name)),
            TableAlteration.DropFormerType => table.HistoryOf(table.IndexOf(name)) is { ReturnsFormerType: true } ? null
                : new(GeoErrorKind.NotFound, "former-type-not-found", $"the column {name} has no former type", "column"),
            _ => InUse(name, "be nullable", KeyUse(table, name) ?? RegionUse(table, name)),
        };
    }

    /// <summary>Returns null when a column can store another type.</summary>
    public static GeoError? CheckStorageChange(TableDescriptor table, string column) => InUse(
        column, "get another type",
        KeyUse(table, column) ?? RuleUse(table, column) ?? IndexUse(table, column)
        ?? (SequenceObjects.IsNumbered(table.Spec.Columns[table.IndexOf(column)]) ? "it has a sequence" : null))
        ?.WithState(SqlStates.FeatureNotSupported);

    /// <summary>Returns null when a table has a column with this name. A change never accepts a former name.</summary>
    public static GeoError? CheckExists(TableDescriptor table, string name) =>
        table.IndexOf(name) < 0
            ? new(GeoErrorKind.NotFound, "column-not-found", $"{table.Spec.Name} has no column {DatumText.Quote(name)}", "column")
        : CurrentNameOf(table, name) is { } current
            ? new(GeoErrorKind.NotFound, "column-not-found", $"the column {name} of {table.Spec.Name} was renamed to {current}", "column")
        : null;

    /// <summary>Returns null unless a new column would take a name under which older clients use another column.</summary>
    public static GeoError? CheckFree(TableDescriptor table, IEnumerable<ColumnSpec> added) =>
        added.Select(column => FormerNameInUse(table, column.Name)).FirstOrDefault(static error => error is not null);

    private static GeoError? FormerNameInUse(
        TableDescriptor table, string name) => CurrentNameOf(table, name) is not { } current ? null : new(
        GeoErrorKind.AlreadyExists, "former-name-in-use",
        $"{name} is a former name of the column {current}, which clients may still use: drop the former name first", "name");

    // Null unless the name is a former one.
    private static string? CurrentNameOf(TableDescriptor table, string name) =>
        table.IndexOf(name) is >= 0 and var position && table.Spec.Columns[position].Name is var current && current != name
            ? current : null;

    private static GeoError? CheckName(TableDescriptor table, string column, string name) =>
        CatalogRules.CheckName(name, "name", NameKind.Member) is { } invalid ? invalid
        : table.IndexOf(name) == table.IndexOf(column) ? null
        : table.IndexOf(name) >= 0 ? FormerNameInUse(table, name)
            ?? new(GeoErrorKind.AlreadyExists, "column-exists", $"{table.Spec.Name} already has a column {name}", "name")
        : table.HistoryOf(table.IndexOf(column))?.FormerNames.Length >= GeoLimits.FormerNamesMax ? TooManyNames($"the column {column}")
        : null;

    /// <summary>The error for a rename that would exceed the limit of former names.</summary>
    public static GeoError TooManyNames(string owner) => PlacementRules.Refusal(
        "too-many-former-names", $"{owner} has {GeoLimits.FormerNamesMax} former names, which is the limit: drop one first", "name");

    private static GeoError? CheckWider(ColumnSpec column, DatumType type) => DatumWidening.Widens(column.Type, type) ? null
        : PlacementRules.Refusal(
            "not-wider",
            $"the column {column.Name} cannot change from {ColumnType.NameOf(column.Type)} to "
            + $"{ColumnType.NameOf(type)}: only int64 can be widened, to decimal; for other types, add a column and copy to it",
            "type");

    private static GeoError? InUse(string column, string change, string? use) =>
        use is null ? null : PlacementRules.Refusal("column-in-use", $"the column {column} cannot {change}: {use}", "column");

    private static string? KeyUse(TableDescriptor table, string column) => table.IsKey(column) ? "it belongs to the primary key" : null;

    private static string? RegionUse(TableDescriptor table, string column) =>
        table.Spec.Locality is TableLocality.RegionalByRow byRow && byRow.Column == column ? "it holds the region of each row" : null;

    private static string? RuleUse(TableDescriptor table, string column) =>
        table.Spec.Locality is TableLocality.RegionalByRow { As: { } rule }
        && rule.Cases.Any(one => one.When.Any(test => test.Column == column)) ? "the region of each row is computed from it" : null;

    private static string? ConstraintUse(TableDescriptor table, string column) =>
        table.PendingType?.ColumnId == table.ColumnIds[table.IndexOf(column)] ? "its SQL type is being changed"
        : ConstraintRules.FindUse(table, column) is { } check ? $"the check {check.Name} uses it; set its SQL type to numeric instead"
        : null;

    private static string? ExpiryUse(TableDescriptor table, string column) =>
        table.Spec.Expiry?.Column == column ? "rows expire by it; change the expiry of the table first" : null;

    private static string? IndexUse(TableDescriptor table, string column) =>
        table.Spec.Indexes.FirstOrDefault(one => one.Uses(column)) is { } index
            ? $"the index {index.Name} contains it; drop the index first" : null;
}
