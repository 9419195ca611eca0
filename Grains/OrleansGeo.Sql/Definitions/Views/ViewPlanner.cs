using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the statements about views, also ALTER TABLE and COMMENT ON COLUMN for a view.</summary>
internal sealed class ViewPlanner(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    public static bool Concerns(DefinitionStatement statement, DefinitionCatalog catalog) => statement switch
    {
        AlterTableStatement alter => catalog.IsView(alter.Table),
        CommentStatement { Subject: CommentSubject.Column } comment => catalog.IsView(comment.Name),
        _ => statement is ViewStatement or CommentStatement { Subject: CommentSubject.View },
    };

    /// <summary>Returns the position of a column of a view.</summary>
    public static int PositionOf(TableDescriptor view, Identifier column)
    {
        var position = view.Spec.View!.Columns.ToList().FindIndex(one => one.Name == column.Text);
        if (position < 0)
        {
            throw new SqlException(SqlStates.UndefinedColumn, $"column \"{column.Text}\" does not exist", column.Offset);
        }

        return position;
    }

    public void Add(DefinitionStatement statement)
    {
        switch (statement)
        {
            case CreateViewStatement create:
                Create(create, new(create, catalog, context));
                break;
            case DropViewStatement drop:
                Drop(drop);
                break;
            case CommentStatement comment:
                Comment(Find(comment.Name) ?? throw catalog.Missing(comment.Name), comment);
                break;
            default:
                Alter((statement as AlterViewStatement)?.Alter ?? (AlterTableStatement)statement);
                break;
        }
    }

    private static SqlException NotView(TableSyntax name) =>
        new(SqlStates.WrongObjectType, $"\"{name.Name.Text}\" is not a view", name.Offset);

    private static TableSpec WithColumn(TableDescriptor view, Identifier name, Func<ViewColumn, ViewColumn> change)
    {
        var (columns, position) = (view.Spec.View!.Columns, PositionOf(view, name));
        return view.Spec with { View = view.Spec.View with { Columns = columns.SetItem(position, change(columns[position])) } };
    }

    private TableDescriptor? Find(TableSyntax name)
    {
        if (catalog.IsView(name))
        {
            return catalog.InfoOf(catalog.Resolve(name)!);
        }

        if (catalog.Resolve(name) is not null || catalog.FindSerial(name) is not null)
        {
            throw NotView(name);
        }

        return null;
    }

    private void Create(CreateViewStatement create, NewView view)
    {
        var name = NameOf(create.Name, needsTemporary: view.Sources.Any(static one => TemporaryNames.IsTable(one.Spec.Name)));
        if (!catalog.IsTaken(name))
        {
            var record = RowlessObjects.TableOf(name, RecordKind.View) with { View = view.Spec, Uses = view.Uses };
            plan.Add(new Subcommand.OnTable(new CreateTable(catalog.Database.Name, record)) { Sources = view.Sources });
            return;
        }

        if (!create.Replaces)
        {
            throw DefinitionCatalog.Exists(create.Name.Name);
        }

        if (!catalog.HasTable(name) || catalog.InfoOf(name) is not { Spec.View: not null } old)
        {
            throw NotView(create.Name);
        }

        Replace(old, view);
    }

    // As in PostgreSQL, a view of a temporary table is temporary.
    private string NameOf(TableSyntax name, bool needsTemporary)
    {
        if (needsTemporary && name.Schema is null)
        {
            plan.Notices.Add($"view \"{name.Name.Text}\" will be a temporary view");
            name = name with { Schema = name.Name with { Text = TemporaryNames.Alias } };
        }

        var stored = catalog.NewNameOf(name);
        if (needsTemporary && !TemporaryNames.IsTable(stored))
        {
            throw new SqlException(
                SqlStates.InvalidTableDefinition, "cannot create temporary relation in non-temporary schema", name.Offset);
        }

        return stored;
    }

    private void Replace(TableDescriptor old, NewView view)
    {
        var (tables, before) = (catalog.ForQueries(), old.Spec.View!.Columns);
        var results = StoredViews.TryBind(tables.FindTable(old.Spec.Name)!, tables) ?? view.Results;
        foreach (var (i, column) in before.Index())
        {
            if (i >= view.Results.Length || view.Spec.Columns[i].Name != column.Name || view.Results[i].Type != results[i].Type)
            {
                throw new SqlException(
                    SqlStates.InvalidTableDefinition,
                    $"the new query must keep the position, the name and the type of view column \"{column.Name}\"", plan.Offset);
            }
        }

        if (view.Sources.Concat(view.Sources.SelectMany(catalog.Objects.SourcesOf)).Any(source => source.Id == old.Id))
        {
            throw SqlException.Unsupported("a view that reads itself, other than by CREATE RECURSIVE VIEW,", plan.Offset);
        }

        var columns = view.Spec.Columns.Select((column, i) => column with { Comment = before.ElementAtOrDefault(i)?.Comment });
        var uses = view.Uses.AddRange(old.Spec.Uses.Where(static use => use.User == UserKind.Trigger));
        var next = old.Spec with { View = view.Spec with { Columns = [.. columns] }, Uses = uses };
        plan.Add(new Subcommand.OnDefinition(new(old, next), "changeView") { Sources = view.Sources });
    }

    private void Drop(DropViewStatement drop)
    {
        foreach (var name in drop.Names)
        {
            if (Find(name) is { } view)
            {
                plan.Drops.Add(new(view, drop.Cascades));
                continue;
            }

            var missing = new SqlException(SqlStates.UndefinedTable, $"view \"{name.Name.Text}\" does not exist", name.Offset);
            plan.Skip(drop.IfExists, catalog.CheckQualifier(name.Schema) ?? missing);
        }
    }

    private void Comment(TableDescriptor view, CommentStatement comment)
    {
        var next = comment.Part is { } name ? WithColumn(view, name, column => column with { Comment = comment.Comment })
            : view.Spec with { Comment = comment.Comment };
        if (next.View!.Columns.Sum(static one => one.Comment?.Length) + (next.Comment?.Length ?? 0) > TableComments.CharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"the comments of a view can have {TableComments.CharsMax} characters", plan.Offset);
        }

        plan.Add(new Subcommand.OnDefinition(new(view, next), "setComment"));
    }

    private void Alter(AlterTableStatement alter)
    {
        if (Find(alter.Table) is not { } view)
        {
            plan.Skip(alter.IfExists, catalog.Missing(alter.Table));
            return;
        }

        switch (alter.Actions[0])
        {
            case TableAction.Rename { Name: var name }:
                Rename(view, QualifiedNames.SchemaOf(view.Spec.Name), name);
                break;
            case TableAction.SetSchema set when catalog.CheckSchema(set.Schema) is { } wrong:
                throw wrong;
            case TableAction.SetSchema set when set.Schema.Text == QualifiedNames.SchemaOf(view.Spec.Name):
                break;
            case TableAction.SetSchema set:
                Rename(view, set.Schema.Text, alter.Table.Name);
                break;
            case TableAction.RenameColumn { Name: var name } rename:
                var next = WithColumn(view, rename.Column, column => column with { Name = name.Text });
                if (view.Spec.View!.Columns.Any(column => column.Name == name.Text))
                {
                    throw new SqlException(SqlStates.DuplicateColumn, $"column \"{name.Text}\" already exists", name.Offset);
                }

                plan.Add(new Subcommand.OnDefinition(new(view, next), "changeView"));
                break;
            case TableAction.SetDefault or TableAction.WithoutEffect:
                throw SqlException.Unsupported("a default or an option for a view or its column", alter.Actions[0].Offset);
            default:
                throw new SqlException(SqlStates.WrongObjectType, $"\"{alter.Table.Name.Text}\" is not a table", alter.Table.Offset);
        }
    }

    private void Rename(TableDescriptor view, string schema, Identifier name)
    {
        var stored = QualifiedNames.Join(schema, name.Text);
        var planner = new AlterTablePlanner(new(new(catalog, view.Spec, context), plan));
        catalog.RequireFree(stored, name);
        planner.Rename(stored);
    }
}
