using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Checks the generated columns of a table. Pure.</summary>
internal static class GeneratedColumnRules
{
    public const string Code = "generated-column";

    /// <summary>Returns null if the generated columns fit a table whose columns are valid.</summary>
    public static GeoError? Check(TableSpec table)
    {
        foreach (var column in table.Columns.Where(static one => one.GeneratedAs is not null))
        {
            try
            {
                CheckInputs(table, column);
                CheckUses(table, column);
            }
            catch (SqlException error)
            {
                return DefinitionErrors.Of(error.State, Code, $"the column {column.Name} is invalid: {error.Message}", column.Name);
            }
        }

        return null;
    }

    /// <summary>Says which column is computed from a column; null if none is.</summary>
    public static string? FindUse(TableSpec table, string input) =>
        GeneratedColumns.DependentsOf(table, input).FirstOrDefault() is { } column ? $"{column.Name} is generated from it" : null;

    /// <summary>Returns null if a column can get another type while all generated values stay as they are.</summary>
    public static GeoError? CheckTypeChange(TableSpec table, ColumnSpec column)
    {
        var why = column.GeneratedAs is null ? FindUse(table, column.Name) : "it is generated; use ALTER TABLE of SQL";
        return why is null ? null
            : DefinitionErrors.Unsupported("column-in-use", $"the column {column.Name} cannot get another type: {why}", "column");
    }

    private static void CheckInputs(TableSpec table, ColumnSpec column)
    {
        var inputs = Array.ConvertAll(GeneratedColumns.Bind(column, table).ColumnIds(), position => table.Columns[position]);
        if (Array.Exists(inputs, static input => input.GeneratedAs is not null))
        {
            throw new SqlException(SqlStates.InvalidObjectDefinition, "a generated column cannot be computed from a generated column");
        }

        // A row may move to another region without a write of its client.
        if (table.Locality is TableLocality.RegionalByRow byRow && Array.Exists(inputs, input => input.Name == byRow.Column))
        {
            throw SqlException.Unsupported("a column that is generated from the region column");
        }
    }

    // The key and the region of a write are needed before its row is complete.
    private static void CheckUses(TableSpec table, ColumnSpec column)
    {
        if (column is not { Default: null, DefaultFunction: null, Sequence: null })
        {
            throw new SqlException(SqlStates.SyntaxError, "a generated column cannot have a default or a sequence");
        }

        if (table.PrimaryKey.Contains(column.Name))
        {
            throw SqlException.Unsupported("a generated column in the primary key, rather than in a unique constraint,");
        }

        if (CollationLimits.DecidesRegion(table, column.Name))
        {
            throw SqlException.Unsupported("a region that follows from a generated column");
        }
    }
}
