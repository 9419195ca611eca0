using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Refuses the uses of a column with a collation that would compare its stored texts in another way than SQL does. Pure.</summary>
internal static class CollationLimits
{
    private const string Code = "wrong-collation";

    /// <summary>Returns null if the keys, indexes and regions of a table whose columns are valid fit their collations.</summary>
    public static GeoError? Check(TableSpec table) => table.Columns.Where(static column => column.HasCollation)
        .Select(column => Check(table, column.Name, RowLayout.TypeOf(column).Sql.Collation!))
        .FirstOrDefault(static error => error is not null);

    /// <summary>Returns null if a column can change its collation while its rows and index entries stay as they are.</summary>
    public static GeoError? CheckChange(TableSpec table, string column, SqlType from, SqlType to) =>
        !Collation.HaveSameKeys(from.Collation, to.Collation)
        && (IsIndexed(table, column) || table.ForeignKeys.Any(key => key.Columns.Contains(column)))
            ? DefinitionErrors.Unsupported(
                Code, $"the collation would change which values of {column} are equal: drop its indexes and foreign keys first", column)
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

    private static bool IsIndexed(TableSpec table, string column) => table.Indexes.Any(index => index.ColumnNames().Contains(column));

    private static bool IsInPrimaryKey(TableSpec table, string column) => table.PrimaryKey.Contains(column)
        || table.Indexes.Any(index => index.Role == IndexRole.PrimaryKey && index.ColumnNames().Contains(column));

    private static bool DecidesRegion(TableSpec table, string column) => table.Locality is TableLocality.RegionalByRow byRow
        && (byRow.Column == column || byRow.As?.Cases.Any(one => one.When.Any(test => test.Column == column)) == true);
}
