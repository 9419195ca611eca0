using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>The properties of DDL that follow from its syntax. Pure.</summary>
internal static class DdlRules
{
    /// <summary>
    /// True if a change can be part of a transaction. Creating and dropping a database cannot, and neither can a change of its regions,
    /// because no rollback undoes the move of data. For a table, its draft decides.
    /// </summary>
    public static bool IsTransactional(DefinitionStatement statement) =>
        statement is (not DatabaseStatement) or AlterDatabaseStatement { Action: DatabaseAction.SetDefault or DatabaseAction.SetComment };

    /// <summary>True if a statement changes the locality or the goal of a table.</summary>
    public static bool MovesTable(DefinitionStatement statement) =>
        statement is MoveTablesStatement || (statement is AlterTableStatement alter && alter.Actions.Any(LocalityPlanner.IsPlacement));
}
