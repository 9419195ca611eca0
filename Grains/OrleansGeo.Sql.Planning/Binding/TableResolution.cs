using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Finds the table of the catalog that a name means.</summary>
internal static class TableResolution
{
    public const string Schema = "public";

    /// <summary>Returns the system table that a name means, or null. Without a schema, a table of the database comes first.</summary>
    public static SystemTable? FindSystem(TableSyntax syntax, ISqlCatalog? catalog) =>
        catalog?.FindSystemTable(syntax.Schema?.Text ?? BuiltInObjects.CatalogSchema, syntax.Name.Text) is { } table
        && (syntax.Schema is not null || catalog.FindTable(table.Name) is null) ? table : null;

    /// <summary>Returns a table of the database.</summary>
    public static SqlTable Find(TableSyntax syntax, ISqlCatalog? catalog)
    {
        var (schema, name) = (syntax.Schema?.Text, syntax.Name.Text);
        if (schema is null or Schema && catalog?.FindTable(name) is { } table)
            return table;
        var label = schema is null ? name : $"{schema}.{name}";
        if (FindSystem(syntax, catalog) is not null)
            throw new SqlException(SqlStates.InsufficientPrivilege, $"the system table {label} can only be read", syntax.Offset);
        if (schema is null or Schema && catalog is not null && SequenceBinder.FindOwners(name, catalog).Any())
            throw SqlException.Unsupported("a sequence as a table", syntax.Offset);
        throw schema is "pg_catalog" or "information_schema" || (schema is null && name.StartsWith("pg_", StringComparison.Ordinal))
            ? SqlException.Unsupported($"the system table {label}", syntax.Offset)
            : new SqlException(SqlStates.UndefinedTable, $"relation \"{label}\" does not exist", syntax.Offset);
    }
}
