using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Tells which changes of the schema concern temporary tables. These are always steps of a block, and need only the right to write. The
/// node of the connection guesses that from the names, and the node of the block checks the plan. Pure.
/// </summary>
internal static class TemporaryStatements
{
    public static SqlException NeedsConnection(int offset) =>
        new(SqlStates.FeatureNotSupported, "a temporary table or sequence needs a connection to the SQL port of a node", offset);

    /// <summary>True if a statement creates a temporary table or sequence.</summary>
    public static bool Creates(DefinitionStatement statement, SearchPath path) => NewNameOf(statement) is { } name
        && (name.Schema?.Text ?? path.Listed.FirstOrDefault()) is { } schema && path.MeansTemporary(schema);

    /// <summary>False if a statement certainly concerns no temporary table.</summary>
    public static bool MayConcern(SystemView view, string database, SqlSession session, SessionAction.Define define)
    {
        var (statement, spec) = (define.Statement, view.Databases.GetValueOrDefault(database)?.Spec);
        var path = SessionSettings.PathOf(define.Sql.Connection, DatabaseSchemas.In(view, database));

        // CASCADE may drop a temporary view or function, which the connection must learn.
        if (MayCascade(statement) && !DefinitionRunner.MovesTable(statement) && path.Temporary is { } own
            && TemporaryTables.In(view, database, own).Any(static one => one.Spec.Kind != RecordKind.Table))
        {
            return true;
        }

        if (spec is null || TargetsOf(statement) is not [_, ..] targets)
        {
            // Only the plan shows whether a view reads a temporary table.
            return Creates(statement, path) || (statement is CreateViewStatement && path.Temporary is not null);
        }

        // A script drops its temporary table before it creates it, also if its caller may drop no other.
        var catalog = new DefinitionCatalog(spec, view) { Connection = define.Sql.Connection };
        if (DropsIfExists(statement) && !define.Sql.Rights.Include(database, new(RightLevel.Admin, database))
            && targets.All(name => catalog.Resolve(name) is null))
        {
            return true;
        }

        // Only the node of the block knows the tables of its draft.
        return path.Temporary is not null && (session.MayHaveDraft || targets.Any(name =>
            (catalog.FindSerial(name)?.Table.Name ?? catalog.Resolve(name)) is { } stored && TemporaryNames.IsTable(stored)));
    }

    /// <summary>True if a plan changes only the temporary tables of a connection.</summary>
    public static bool ChangesOnlyOwn(DefinitionPlan plan, SqlConnection? connection) => plan.Steps.TrueForAll(step =>
        ((step.Request as CreateTable)?.Spec.Name ?? step.Table?.Table) is { } name
        && QualifiedNames.SchemaOf(name) == TemporarySchema.Of(connection?.Settings)?.Name);

    private static TableSyntax? NewNameOf(DefinitionStatement statement) => statement switch
    {
        CreateTableStatement create => create.Table,
        CreateTableAsStatement create => create.Create.Table,
        CreateViewStatement create => create.Name,
        CreateSequenceStatement create => create.Name,
        CreateRoutineStatement create => create.Name,
        _ => null,
    };

    private static ImmutableArray<TableSyntax> TargetsOf(DefinitionStatement statement) => statement switch
    {
        AlterTableStatement alter => [alter.Table],
        AlterViewStatement view => [view.Alter.Table],
        DropViewStatement drop => drop.Names,
        DropTableStatement drop => drop.Tables,
        CreateIndexStatement create => [create.Table],
        TriggerStatement trigger => [trigger.Table],
        RenameIndexStatement rename => [TargetOf(rename.Index)],
        DropIndexStatement drop => [.. drop.Indexes.Select(TargetOf)],
        AlterSequenceStatement alter => [alter.Name],
        DropRoutineStatement drop => [.. drop.Routines.Select(static one => StoredRoutines.RecordNameOf(one.Name))],
        DropSequenceStatement drop => drop.Names,
        CommentStatement { Subject: not CommentSubject.Schema } comment => [comment.Name],
        _ => [],
    };

    private static TableSyntax TargetOf(IndexName index) => new(index.Schema, index.Table ?? index.Name, index.Name.Offset);

    private static bool MayCascade(DefinitionStatement statement) => statement is AlterTableStatement
        or DropTableStatement or DropViewStatement or DropRoutineStatement or DropTypeStatement or DropSchemaStatement;

    private static bool DropsIfExists(DefinitionStatement statement) => statement
        is DropTableStatement { IfExists: true } or DropIndexStatement { IfExists: true } or DropSequenceStatement { IfExists: true }
        or DropViewStatement { IfExists: true };
}
