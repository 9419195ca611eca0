using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Checks a statement against the catalog, and lists the calls that execute it. Pure, as are all the planners.</summary>
internal sealed class DefinitionPlanner(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    private const int ActionsMax = 1_000;

    /// <summary>Plans a statement that changes the catalog. The database may be null only for a statement about databases.</summary>
    /// <exception cref="SqlException">The statement is wrong.</exception>
    public static DefinitionPlan Plan(
        DefinitionStatement statement, DatabaseRecord? database, SystemView view, EvaluationContext context, ClusterVersion version,
        SqlConnection? connection, bool prefersRewrite = false)
    {
        var now = WallTimes.Of(context.NowUnixMicroseconds);
        var plan = new DefinitionPlan { Offset = statement.Offset, PrefersRewrite = prefersRewrite, Times = context.Times, Now = now };
        if (statement is DatabaseStatement ofDatabase)
        {
            new DatabasePlanner(database, view, plan).Add(ofDatabase, context.GatewayRegion);
        }
        else
        {
            var catalog = new DefinitionCatalog(database!.Spec, view) { Version = version, Connection = connection };
            plan.Connection = connection;
            context.RefusesDefaultCase = catalog.HasAsciiCase;
            context.HasRoutine = (schema, name) => RoutineBinder.Find(new(schema, name), catalog.ForQueries(), catalog.Path).Any();
            plan.IsPreparation = new SerialSequences(catalog, context).TryDetach(statement, plan);
            if (!plan.IsPreparation)
            {
                new DefinitionPlanner(catalog, context, plan).Add(statement);
                new DependentDrops(catalog, context, plan).Add();
            }
        }

        plan.WithRewrite = plan.MayRound
            ? () => Plan(statement, database, view, context, version, connection, prefersRewrite: true) : null;
        return plan;
    }

    /// <summary>Plans the rewrite of a table whose rows are still stored by a key that was dropped.</summary>
    public static DefinitionPlan PlanWithoutKey(DatabaseSpec database, TableDescriptor table, EvaluationContext context)
    {
        var catalog = new DefinitionCatalog(database, DraftViews.With(SystemView.Empty, [table]));
        var editor = new TableEditor(new(catalog, table.Spec, context), new());
        editor.Rewrite.IsNeeded = true;
        editor.FinishRewrite();
        return editor.Plan;
    }

    private void Add(DefinitionStatement statement)
    {
        switch (statement)
        {
            case var _ when ViewPlanner.Concerns(statement, catalog):
                new ViewPlanner(catalog, context, plan).Add(statement);
                break;
            case CreateTableStatement create:
                CreateTable(create);
                break;
            case SchemaStatement ofSchema:
                new SchemaPlanner(catalog, context, plan).Add(ofSchema);
                break;
            case TypeStatement ofType:
                new TypeStatementPlanner(new(catalog, context, plan)).Add(ofType);
                break;
            case CollationStatement ofCollation:
                new CollationPlanner(catalog, plan).Add(ofCollation);
                break;
            case SequenceStatement ofSequence:
                new SequencePlanner(catalog, context, plan).Add(ofSequence);
                break;
            case RoutineStatement ofRoutine:
                new RoutinePlanner(catalog, context, plan).Add(ofRoutine);
                break;
            case TriggerStatement ofTrigger:
                new TriggerPlanner(catalog, context, plan).Add(ofTrigger);
                break;
            case CommentStatement comment:
                plan.Add(new CommentPlanner(catalog, comment).Plan());
                break;
            case MoveTablesStatement several:
                several.Moves.DistinctBy(move => NameOf(move.Table)).ToList().ForEach(Add);
                break;
            case AlterTableStatement { Actions.Length: > ActionsMax }:
                throw new SqlException(SqlStates.LimitExceeded, $"ALTER TABLE can have at most {ActionsMax} actions", statement.Offset);
            case AlterTableStatement { Actions: [TableAction.Rename rename] } alter when catalog.FindSerial(alter.Table) is not null:
                Add(new AlterSequenceStatement(alter.Table, alter.IfExists, new()) { NewName = rename.Name, Offset = alter.Offset });
                break;
            case AlterTableStatement alter when catalog.IsIndexOrSequence(alter.Table):
                throw SqlException.Unsupported("ALTER TABLE of an index or a sequence", alter.Table.Offset);
            case AlterTableStatement alter when catalog.FindTable(alter.Table) is { } table:
                new AlterTablePlanner(SubcommandsOf(table)).Add(alter.Actions);
                break;
            case AlterTableStatement alter:
                plan.Skip(alter.IfExists, catalog.Missing(alter.Table));
                break;
            case DropTableStatement drop:
                DropTables(drop);
                break;
            case CreateIndexStatement create:
                CreateIndex(create);
                break;
            case RenameIndexStatement { Index: (var within, _, var other) }
                when catalog.Resolve(new(within, other, other.Offset)) is { } found && !catalog.OwnersOf(found).Any():
                throw SqlException.Unsupported("ALTER INDEX of a table", other.Offset);
            case RenameIndexStatement rename when catalog.FindOwner(rename.Index) is { } owner:
                new ConstraintPlanner(SubcommandsOf(owner)).RenameIndex(rename.Index.Name.Text, rename.Name);
                break;
            case RenameIndexStatement rename:
                var (schema, _, name) = rename.Index;
                plan.Skip(rename.IfExists, catalog.Missing(new(schema, name, name.Offset)));
                break;
            default:
                DropIndexes((DropIndexStatement)statement);
                break;
        }
    }

    private string NameOf(TableSyntax table) => catalog.Resolve(table) ?? $"{table.Schema?.Text}.{table.Name.Text}";

    private TableEditor SubcommandsOf(TableSpec table) => new(new(catalog, table, context), plan);

    private void CreateTable(CreateTableStatement create)
    {
        if (catalog.RecordOfType(catalog.NewNameOf(create.Table)) is not null)
        {
            throw TypeEditor.Exists(create.Table.Name);
        }

        var exists = DefinitionCatalog.Exists(create.Table.Name);
        if (catalog.HasRelation(catalog.NewNameOf(create.Table)))
        {
            // PostgreSQL looks for the tables of LIKE first.
            var missing = create.Likes.FirstOrDefault(like => catalog.FindTable(like.Table) is null);
            plan.Skip(create.IfNotExists, missing is null || create.IfNotExists ? exists : catalog.Missing(missing.Table));
            return;
        }

        var table = NewTables.SpecOf(create, catalog, context, plan.Notices);
        plan.Add(new Subcommand.OnTable(new CreateTable(catalog.Database.Name, table))
        {
            Excuse = DefinitionPlan.Excuse(create.IfNotExists, "table-exists", exists),
        });
    }

    public void DropTables(DropTableStatement drop)
    {
        var (tables, editor) = (new List<TableDescriptor>(), new Dictionary<long, Subcommand>());
        foreach (var name in drop.Tables.DistinctBy(NameOf))
        {
            var missing = catalog.CheckQualifier(name.Schema)
                ?? new(SqlStates.UndefinedTable, $"table \"{name.Name.Text}\" does not exist", name.Offset);
            if (catalog.FindTable(name) is not { } table)
            {
                plan.Skip(drop.IfExists, missing);
                continue;
            }

            tables.Add(catalog.InfoOf(table.Name));
            plan.Drops.Add(new(tables[^1], drop.Cascades));
            editor[tables[^1].Id] = new Subcommand.OnTable(new DropTable(new(catalog.Database.Name, table.Name)))
            {
                Offset = name.Offset,
                DroppedId = tables[^1].Id,
                Excuse = DefinitionPlan.Excuse(drop.IfExists, "table-not-found", missing),
            };
        }

        var ordered = ForeignKeyEditor.ReleaseTables(plan, catalog.Objects, tables, drop.Cascades);
        plan.Subcommands.AddRange(ordered.Select(table =>
            editor[table.Id] with { RemovedForeignKeys = ForeignKeyEditor.RemovedFor(plan, catalog.Objects, table) }));
        new SequencePlanner(catalog, context, plan).DropOwned(tables.SelectMany(static one => one.Spec.Columns), drop.Cascades);
    }

    private void CreateIndex(CreateIndexStatement create)
    {
        var editor = SubcommandsOf(catalog.FindTable(create.Table) ?? throw catalog.Missing(create.Table));
        if (create.IsHash)
        {
            plan.Notices.Add("the index gets the method btree, which serves all queries that a hash index serves");
        }

        if (create is not { IfNotExists: true, Index.Name: { } name })
        {
            editor.AddIndex(editor.Table.IndexOf(create.Index));
        }
        else if (catalog.HasUnreliableIndex(QualifiedNames.Beside(editor.Table.Spec.Name, name.Text)))
        {
            throw new SqlException(
                SqlStates.ObjectInUse, $"the index \"{name.Text}\" is being built or removed; wait for its operation", name.Offset);
        }
        else if (catalog.HasRelation(QualifiedNames.Beside(editor.Table.Spec.Name, name.Text)))
        {
            plan.Skip(isExcused: true, DefinitionCatalog.Exists(name));
        }
        else
        {
            // The build of another request may still find duplicates.
            var excuse = DefinitionPlan.Excuse(create.Index.Form == IndexForm.Index, "index-exists", DefinitionCatalog.Exists(name));
            editor.AddIndex(editor.Table.IndexOf(create.Index), excuse);
        }
    }

    private void DropIndexes(DropIndexStatement drop)
    {
        var dropped = new HashSet<(string Table, string Index)>();
        foreach (var index in drop.Indexes)
        {
            var (name, offset) = (index.Name.Text, index.Name.Offset);
            var missing = catalog.CheckQualifier(index.Schema)
                ?? new(SqlStates.UndefinedObject, $"index \"{name}\" does not exist", offset);
            if (catalog.FindOwner(index) is not { } owner)
            {
                plan.Skip(drop.IfExists, missing);
            }
            else if (!owner.Indexes.Any(one => one.Name == name && one.Role == IndexRole.Index))
            {
                throw new SqlException(
                    SqlStates.DependentObjects, $"index \"{name}\" belongs to a constraint; use ALTER TABLE … DROP CONSTRAINT", offset);
            }
            else if (dropped.Add((owner.Name, name)))
            {
                plan.Offset = offset;
                SubcommandsOf(owner).DropIndex(name, drop.Cascades, DefinitionPlan.Excuse(drop.IfExists, "index-not-found", missing));
            }
        }
    }
}
