using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// The rules for DDL that may concern temporary objects. It is always a step of a block, because only a draft can change them. It needs
/// only the right to write, if its plan changes nothing else. Pure.
/// </summary>
internal static class TemporaryStatements
{
    public static SqlException NeedsConnection(int offset) =>
        new(SqlStates.FeatureNotSupported, "a temporary table or sequence needs a connection to the SQL port of a node", offset);

    /// <summary>True if a statement creates a temporary table or sequence.</summary>
    public static bool Creates(DefinitionStatement statement, SearchPath path) => NewNameOf(statement) is { } name
        && (name.Schema?.Text ?? path.Listed.FirstOrDefault()) is { } schema && path.MeansTemporary(schema);

    /// <summary>True if a statement must be a step of a block, where its plan decides which right it needs.</summary>
    public static bool NeedsBlock(SystemView view, string database, SqlSession session, DefinitionStatement statement, SqlText text)
    {
        var connection = text.Connection;

        // A script drops its temporary table before it creates it, also if its caller may drop no other.
        if (Creates(statement, SessionSettings.PathOf(connection, DatabaseSchemas.In(view, database)))
            || (DropsIfExists(statement) && !text.Rights.Include(database, new(RightLevel.Admin, database))))
        {
            return true;
        }

        if (TemporarySchema.Of(connection?.Settings) is not { } own || statement is DatabaseStatement)
        {
            return false;
        }

        // For a permanent table, these statements must run outside of a transaction.
        if (!session.MayHaveDraft && (statement.IsConcurrent || DdlRules.MovesTable(statement)))
        {
            return view.Databases.GetValueOrDefault(database) is { } record && TargetsOf(statement).Any(name =>
                new DefinitionCatalog(record.Spec, view) { Connection = connection }.Resolve(name) is { } stored
                && TemporaryNames.IsTable(stored));
        }

        return own.HasTables || session.MayHaveDraft;
    }

    /// <summary>True if a plan changes only the temporary tables of a connection.</summary>
    public static bool ChangesOnlyOwn(DefinitionPlan plan, SqlConnection? connection) => plan.Subcommands.TrueForAll(subcommand =>
        SchemaOf(subcommand) is { } schema && schema == TemporarySchema.Of(connection?.Settings)?.Name);

    /// <summary>True if a subcommand changes an object that is not in the catalog.</summary>
    public static bool IsInSession(Subcommand subcommand) => SchemaOf(subcommand) is { } schema && TemporaryNames.IsInSession(schema);

    private static string? SchemaOf(Subcommand subcommand) =>
        ((subcommand.Request as CreateTable)?.Spec.Name ?? subcommand.Table?.Table) is { } name ? QualifiedNames.SchemaOf(name) : null;

    private static TableSyntax? NewNameOf(DefinitionStatement statement) => statement switch
    {
        CreateTableStatement create => create.Table,
        CreateTableAsStatement create => create.Create.Table,
        CreateViewStatement create => create.Name,
        CreateSequenceStatement create => create.Name,
        CreateRoutineStatement create => create.Name,
        CreateEnumStatement create => create.Name,
        CreateDomainStatement create => create.Name,
        _ => null,
    };

    private static ImmutableArray<TableSyntax> TargetsOf(DefinitionStatement statement) => statement switch
    {
        AlterTableStatement alter => [alter.Table],
        CreateIndexStatement create => [create.Table],
        DropIndexStatement drop => [.. drop.Indexes.Select(TargetOf)],
        _ => [],
    };

    private static TableSyntax TargetOf(IndexName index) => new(index.Schema, index.Table ?? index.Name, index.Name.Offset);

    private static bool DropsIfExists(DefinitionStatement statement) => statement
        is DropTableStatement { IfExists: true } or DropIndexStatement { IfExists: true } or DropSequenceStatement { IfExists: true }
        or DropViewStatement { IfExists: true };
}
