using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Refuses the uses of collations and of citext that would compare stored texts in another way than SQL does. Pure.</summary>
internal static class CollationLimits
{
    private const string Code = "wrong-collation";

    /// <summary>Returns null if the keys, indexes and regions of a table whose columns are valid fit their collations.</summary>
    public static GeoError? Check(TableSpec table) => table.Columns.Where(static column => column.HasCollation)
        .Select(column => RowLayout.TypeOf(column).Sql.Collation is { } collation ? Check(table, column.Name, collation) : null)
        .FirstOrDefault(static error => error is not null) ?? CheckCitext(table);

    /// <summary>Returns null if a column can change its collation while its rows and index entries stay as they are.</summary>
    public static GeoError? CheckChange(TableSpec table, string column, SqlType from, SqlType to) =>
        !Collation.HaveSameKeys(from, to)
        && (IsIndexed(table, column) || table.ForeignKeys.Any(key => key.Columns.Contains(column)))
            ? DefinitionErrors.Unsupported(
                Code, $"the new type would change which values of {column} are equal: drop its indexes and foreign keys first", column)
            : null;

    private static GeoError? Check(TableSpec table, string column, Collation collation)
    {
        var elements = table.Indexes.SelectMany(static index => index.Columns).Where(one => IndexSpec.ColumnOf(one) == column);
        var use = elements.Any(IndexSpec.IsLower) ? "an index on its lower case"
            : collation.IsDeterministic ? null
            : IsInPrimaryKey(table, column) ? "the primary key (a unique constraint is)"
            : DecidesRegion(table, column) ? "the choice of the region of a row"
            : null;
        return use is not null
                ? DefinitionErrors.Unsupported(
                    Code, $"the column {column} has the collation {collation.QuotedName}, which is not supported in {use}", column)
            : IsIndexed(table, column) && collation.KeyRefusal is { } why
                ? DefinitionErrors.Of(SqlStates.WrongObjectState, Code, $"the column {column} cannot have an index, because {why}", column)
            : null;
    }

    private static GeoError? CheckCitext(TableSpec table)
    {
        var column = table.Columns.Where(static one => RowLayout.TypeOf(one).Sql.Kind == TypeKind.Citext).Select(static one => one.Name)
            .FirstOrDefault(name => table.PrimaryKey.Contains(name) || DecidesRegion(table, name));
        return column is null ? null : DefinitionErrors.Unsupported(
            "wrong-type", $"the column {column} has the type citext: it can be unique, but rows and regions cannot be chosen by it",
            column);
    }

    private static bool IsIndexed(TableSpec table, string column) => table.Indexes.Any(index => index.ColumnNames().Contains(column));

    private static bool IsInPrimaryKey(TableSpec table, string column) => table.PrimaryKey.Contains(column)
        || table.Indexes.Any(index => index.Role == IndexRole.PrimaryKey && index.ColumnNames().Contains(column));

    /// <summary>True if a column holds the region of each row, or if that is computed from it.</summary>
    public static bool DecidesRegion(TableSpec table, string column) => table.Locality is TableLocality.RegionalByRow byRow
        && (byRow.Column == column || byRow.As?.Cases.Any(one => one.When.Any(test => test.Column == column)) == true);
}
