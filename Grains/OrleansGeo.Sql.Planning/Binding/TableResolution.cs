using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Finds the table of the catalog that a name means.</summary>
internal static class TableResolution
{
    public const string Schema = "public";

    public static SqlTable Find(TableSyntax syntax, ISqlCatalog? catalog)
    {
        var (schema, name) = (syntax.Schema?.Text, syntax.Name.Text);
        if (schema is null or Schema && catalog?.FindTable(name) is { } table)
            return table;
        var label = schema is null ? name : $"{schema}.{name}";
        throw schema is "pg_catalog" or "information_schema" || (schema is null && name.StartsWith("pg_", StringComparison.Ordinal))
            ? SqlException.Unsupported($"the system table {label}", syntax.Offset)
            : new SqlException(SqlStates.UndefinedTable, $"relation \"{label}\" does not exist", syntax.Offset);
    }
}
