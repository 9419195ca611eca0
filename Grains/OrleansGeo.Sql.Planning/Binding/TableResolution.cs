using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Finds the table of the catalog that a name means, in its schema or on the search path.</summary>
internal static class TableResolution
{
    /// <summary>Returns the system table or transition table that a name means, or null.</summary>
    public static SystemTable? FindSystem(TableSyntax syntax, ISqlCatalog? catalog) =>
        FindTransition(syntax, catalog) ?? Search(syntax, catalog).System;

    /// <summary>Returns the transition table that a name means, or null. It hides all other tables.</summary>
    public static SystemTable? FindTransition(TableSyntax syntax, ISqlCatalog? catalog) =>
        syntax.Schema is null ? catalog?.FindTransitionTable(syntax.Name.Text) : null;

    /// <summary>Returns the table or view of the database that a name means, or null.</summary>
    public static SqlTable? TryFind(TableSyntax syntax, ISqlCatalog? catalog) => Search(syntax, catalog).Table;

    /// <summary>Returns a table of the database.</summary>
    public static SqlTable Find(TableSyntax syntax, ISqlCatalog? catalog)
    {
        if (FindTableOrView(syntax, catalog) is not { View: null } table)
            throw new SqlException(SqlStates.WrongObjectType, $"\"{syntax.Name.Text}\" is a view, and not a table", syntax.Offset);
        return table;
    }

    /// <summary>Returns the table that a statement writes, directly or through a view; or a view that only triggers write.</summary>
    public static SqlTable FindWritten(TableSyntax syntax, ISqlCatalog? catalog)
    {
        var named = FindTableOrView(syntax, catalog);
        return named.View is null ? named : WritableView.TryOpen(named, catalog)?.Table ?? named;
    }

    public static SqlTable FindTableOrView(TableSyntax syntax, ISqlCatalog? catalog)
    {
        CheckDatabase(syntax, catalog);
        var (table, system) = Search(syntax, catalog);
        if (table is { IsSequence: true })
            throw new SqlException(SqlStates.WrongObjectType, $"\"{table.LocalName}\" is a sequence, and not a table", syntax.Offset);
        if (table is not null)
            return table;
        var (schema, name) = (syntax.Schema?.Text, syntax.Name.Text);
        var label = schema is null ? name : $"{schema}.{name}";
        if (system is not null)
            throw new SqlException(SqlStates.InsufficientPrivilege, $"the system table {label} can only be read", syntax.Offset);
        if (catalog is not null && catalog.Path.For(schema).Any(one => SequenceBinder.FindOwners(one, name, catalog).Any()))
            throw new SqlException(SqlStates.WrongObjectType, $"\"{name}\" is a sequence, and not a table", syntax.Offset);
        throw (schema is null ? name.StartsWith("pg_", StringComparison.Ordinal) : SearchPath.IsBuiltIn(schema))
            ? SqlException.Unsupported($"the system table {label}", syntax.Offset)
            : new SqlException(SqlStates.UndefinedTable, $"relation \"{label}\" does not exist", syntax.Offset);
    }

    /// <summary>Returns a name if its schema exists. Only queries and writes report a missing schema as a missing table.</summary>
    public static TableSyntax InSchema(TableSyntax syntax, ISqlCatalog? catalog)
    {
        if (syntax.Schema is { } schema && !SearchPath.IsBuiltIn(schema.Text) && catalog?.HasSchema(schema.Text) != true)
            throw NoSchema(schema);
        return syntax;
    }

    /// <summary>Refuses a name in another database.</summary>
    public static void CheckDatabase(TableSyntax syntax, ISqlCatalog? catalog)
    {
        if (syntax.Database is { } database && database.Text != catalog?.DatabaseName)
            throw SqlException.Unsupported("a name in another database", syntax.Offset);
    }

    public static SqlException NoSchema(Identifier name) =>
        new(SqlStates.UndefinedSchema, $"schema \"{name.Text}\" does not exist", name.Offset);

    private static (SqlTable? Table, SystemTable? System) Search(TableSyntax syntax, ISqlCatalog? catalog)
    {
        foreach (var schema in catalog?.Path.ForRelation(syntax.Schema?.Text, syntax.Name.Text) ?? [])
        {
            var found = SearchPath.IsBuiltIn(schema) ? (null, catalog!.FindSystemTable(schema, syntax.Name.Text))
                : (catalog!.FindTable(QualifiedNames.Join(schema, syntax.Name.Text)), (SystemTable?)null);
            if (found is not (null, null))
                return found;
        }

        return default;
    }
}
