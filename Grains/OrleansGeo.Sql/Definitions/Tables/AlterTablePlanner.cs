using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans ALTER TABLE. As in PostgreSQL, the actions are executed by their kind, and not in the order of the text.</summary>
internal sealed class AlterTablePlanner(TableEditor editor)
{
    private readonly TableDraft _table = editor.Table;
    private readonly ColumnPlanner _columns = new(editor);
    private readonly ConstraintPlanner _constraints = new(editor);

    private SequencePlanner Sequences => new(_table.Catalog, _table.Context, editor.Plan);

    private enum Pass
    {
        Drop,
        Type,
        AddColumn,
        NotNull,
        AddIndex,
        Other,

        // A rewrite replaces the subcommands of the earlier passes.
        Restart,
    }

    public void Add(ImmutableArray<TableAction> actions)
    {
        if (actions.Any(LocalityPlanner.IsPlacement))
        {
            new LocalityPlanner(editor).Add(actions);
            return;
        }

        if (actions.Any(static action => action is TableAction.DropColumn or TableAction.SetType))
        {
            TriggerPlanner.BindTexts(editor);
        }

        List<TableAction> all = [.. actions];
        foreach (var pass in Enum.GetValues<Pass>())
        {
            if (pass == Pass.Restart)
            {
                editor.FinishRewrite();
            }

            var before = _table.Spec;
            foreach (var action in all.FindAll(action => PassOf(action) == pass))
            {
                editor.Plan.Offset = action.Offset;
                if (action is not TableAction.AddColumn add)
                {
                    Add(action);
                }
                else if (_columns.Add(add))
                {
                    all.AddRange(add.Constraints.Select(static one => new TableAction.AddConstraint(one) { Offset = one.Offset }));
                }
            }

            if (pass == Pass.Type && all.Exists(static action => action is TableAction.SetType))
            {
                editor.FollowTypes(before);
            }
        }

        // A rewrite computes the values of such a column from the numbers of its rows, without nextval.
        var added = actions.OfType<TableAction.AddColumn>().Select(add => _table.FindColumn(add.Column.Name.Text));
        SqlException.UnsupportedIf(
            added.Any(static column => column?.Sequence is not null) && _table.Binder.ReadsLastValue,
            "lastval in a statement that adds a serial or identity column", editor.Plan.Offset);
        editor.Finish();
        FinishSequences(actions);
    }

    /// <summary>Gives the table another stored name. Unlike a rename by REST, it frees the former one at once.</summary>
    public void Rename(string name)
    {
        var former = _table.Spec.Name;
        if (TemporaryNames.IsTable(former) && !TemporaryNames.IsTable(name))
        {
            throw SqlException.Unsupported("moving a temporary table or sequence to another schema", editor.Plan.Offset);
        }

        // A type that is stored beside a sequence leaves the stored name free.
        if (_table.Spec.Kind is RecordKind.Table or RecordKind.View && !SequenceObjects.Is(_table.Spec)
            && _table.Catalog.RecordOfType(name) is not null)
        {
            throw TypeEditor.Exists(new(QualifiedNames.LocalOf(name), IsQuoted: true, editor.Plan.Offset));
        }

        editor.Alter(new TableAlteration.Rename(name));
        _table.Spec = _table.Spec with { Name = name };
        editor.Alter(new TableAlteration.DropFormerName(former));
    }

    private static Pass PassOf(TableAction action) => action switch
    {
        TableAction.DropColumn or TableAction.DropConstraint or TableAction.DropIdentity or TableAction.SetDefault { Value: null }
            or TableAction.SetNullable { IsNullable: true } or TableAction.DropExpression => Pass.Drop,
        TableAction.SetType => Pass.Type,
        TableAction.AddColumn => Pass.AddColumn,
        TableAction.SetNullable => Pass.NotNull,
        TableAction.AddConstraint { Constraint: IndexSyntax } or TableAction.AlterPrimaryKey => Pass.AddIndex,
        TableAction.AlterIdentity => Pass.Restart,
        _ => Pass.Other,
    };

    private void Add(TableAction action)
    {
        switch (action)
        {
            case TableAction.AddConstraint add:
                _constraints.Add(add.Constraint);
                break;
            case TableAction.AlterPrimaryKey alter:
                new KeyPlanner(editor).Alter(alter);
                break;
            case TableAction.DropConstraint drop:
                _constraints.Drop(drop.Constraint, drop.IfExists, drop.Cascades);
                break;
            case TableAction.ValidateConstraint validate:
                _constraints.Validate(validate.Constraint);
                break;
            case TableAction.AlterConstraint alter:
                _constraints.Alter(alter.Constraint, alter.Timing);
                break;
            case TableAction.SetTriggers set:
                TriggerPlanner.Set(editor, set);
                break;
            case TableAction.RenameConstraint rename:
                _constraints.Rename(rename.Constraint, rename.Name);
                break;
            case TableAction.Rename rename:
                Rename(QualifiedNames.Beside(_table.Spec.Name, _table.FreeRelationName(rename.Name)));
                break;
            case TableAction.SetSchema set:
                SetSchema(set.Schema);
                break;
            case TableAction.WithoutEffect option:
                Check(option);
                break;
            default:
                _columns.Change(action);
                break;
        }
    }

    private void Check(TableAction.WithoutEffect option)
    {
        if (option.Column is { } column)
        {
            _table.ColumnOf(column);
        }
        else if (option.Index is { } index && !PrimaryKeys.IndexNamesOf(_table.Spec).Contains(index.Text))
        {
            throw new SqlException(
                SqlStates.UndefinedObject, $"index \"{index.Text}\" for table \"{_table.LocalName}\" does not exist", index.Offset);
        }
        else if (option.SetsOwner)
        {
            editor.Plan.Notices.Add(AccessStatement.Warning);
        }
    }

    private void FinishSequences(ImmutableArray<TableAction> actions)
    {
        foreach (var drop in actions.OfType<TableAction.DropColumn>())
        {
            Sequences.DropOwned(editor.Before.Spec.Columns.Where(one => one.Name == drop.Column.Text), drop.Cascades);
        }
    }

    private void SetSchema(Identifier schema)
    {
        var (catalog, name) = (_table.Catalog, QualifiedNames.LocalOf(_table.Spec.Name));
        catalog.RequireSchema(schema);
        if (schema.Text == QualifiedNames.SchemaOf(_table.Spec.Name))
        {
            return;
        }

        var taken = PrimaryKeys.IndexNamesOf(_table.Spec).Prepend(name)
            .FirstOrDefault(one => catalog.HasRelation(QualifiedNames.Join(schema.Text, one)));
        if (taken is not null)
        {
            throw new SqlException(
                SqlStates.DuplicateTable, $"relation \"{taken}\" already exists in schema \"{schema.Text}\"", schema.Offset);
        }

        Rename(QualifiedNames.Join(schema.Text, name));
        Sequences.MoveOwned(_table.Spec, schema);
    }
}
