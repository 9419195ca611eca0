using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Fails if a statement without an effect names an object that does not exist. Each method returns the notice for IF EXISTS, or null. Pure.
/// </summary>
internal static class ObjectChecks
{
    public static string? Check(DefinitionCatalog catalog, Identifier schema)
    {
        if (!SearchPath.IsBuiltIn(schema.Text) && catalog.CheckQualifier(schema) is { } missing)
        {
            throw missing;
        }

        return null;
    }

    public static string? Check(DefinitionCatalog catalog, MaintenanceStatement statement)
    {
        foreach (var (name, columns) in statement.Tables)
        {
            CheckTable(catalog, name, columns);
        }

        return null;
    }

    public static string? Check(DefinitionCatalog catalog, AccessStatement statement)
    {
        foreach (var schema in statement.Schemas)
        {
            Check(catalog, schema);
        }

        if (statement.Types.FirstOrDefault(type => TypeEditor.Find(catalog, type, needsDomain: false) is null) is { } unknown)
        {
            throw TypeEditor.Missing(catalog, unknown);
        }

        foreach (var routine in statement.Routines)
        {
            RoutineLookup.Find(routine, catalog.ForQueries());
        }

        if (statement.Collation is { } collation)
        {
            CollationResolution.Find(collation, catalog);
        }

        foreach (var name in statement.Relations)
        {
            if (KindOf(catalog, name) is not { } kind)
            {
                if (!statement.IfExists)
                {
                    throw catalog.Missing(name);
                }

                return $"{catalog.Missing(name).Message}, skipping";
            }

            if ((statement.Kind, kind) is (AccessKind.Sequence, not RelationKind.Sequence) or (AccessKind.Index, not RelationKind.Index)
                or (AccessKind.TableOrSequence, RelationKind.Index) or (AccessKind.View, not RelationKind.View))
            {
                throw new SqlException(
                    SqlStates.WrongObjectType, $"\"{name.Name.Text}\" is of another kind than {statement.Command} needs", name.Offset);
            }

            if (!statement.Columns.IsEmpty)
            {
                CheckTable(catalog, name, statement.Columns);
            }
        }

        return null;
    }

    private static RelationKind? KindOf(DefinitionCatalog catalog, TableSyntax name) =>
        catalog.FindSerial(name) is not null ? RelationKind.Sequence
        : catalog.Resolve(name) is not { } stored ? null
        : catalog.HasSequence(stored) ? RelationKind.Sequence
        : catalog.IsView(name) ? RelationKind.View
        : catalog.HasTable(stored) ? RelationKind.Table
        : RelationKind.Index;

    private static void CheckTable(DefinitionCatalog catalog, TableSyntax name, ImmutableArray<Identifier> columns)
    {
        if (catalog.IsView(name))
        {
            columns.ToList().ForEach(column => ViewPlanner.PositionOf(catalog.InfoOf(catalog.Resolve(name)!), column));
            return;
        }

        var table = new TableDraft(catalog, catalog.FindTable(name) ?? throw catalog.Missing(name), new());
        foreach (var column in columns)
        {
            table.ColumnOf(column);
        }
    }
}
