using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the changes of the columns of an existing table.</summary>
internal sealed class ColumnPlanner(TableEditor editor)
{
    private readonly TableDraft _table = editor.Table;

    /// <summary>Adds a column without its constraints. Returns false if IF NOT EXISTS skips it.</summary>
    public bool Add(TableAction.AddColumn add)
    {
        var name = add.Column.Name;
        if (!add.Column.IsHidden && !RegionColumns.IsRegionType(add.Column.Type))
        {
            editor.FreeImplicitName(name.Text);
        }

        if (_table.FindColumn(name.Text) is not null)
        {
            editor.Plan.Skip(add.IfNotExists, _table.Exists(name));
            return false;
        }

        var column = ColumnSpecs.Of(add.Column, _table);
        if (add.Column.Computed is not null)
        {
            GeneratedColumnEditor.Add(editor, column, add.Column);
            return true;
        }

        var value = column.DefaultFunction is null ? null : RowDefaults.Bind(column);
        _table.Binder.CheckForExistingRows(value, name.Offset);
        var isGenerated = column.Sequence is not null || value is { IsVolatile: true } || RowDefaults.NeedsSql(column)
            || !DomainColumns.FitsExistingRows(column);
        if (isGenerated)
        {
            editor.AddColumn(column);
            editor.Rewrite.IsNeeded = true;
        }
        else if (column is { Nullable: false, Default: null, DefaultFunction: null })
        {
            editor.AddColumn(column with { Nullable = true });
            editor.ForbidNull(column.Name);
        }
        else if (value?.Contains(_table.Context.Times.Affects) == true)
        {
            AddWithValueOfSession(column, ColumnSpecs.ValueOf(value, RowLayout.TypeOf(column), name.Offset, _table.Context));
        }
        else
        {
            var isExcused = add.IfNotExists && add.Constraints.IsEmpty;
            editor.AddColumn(column, DefinitionPlan.Excuse(isExcused, "duplicate-column", _table.Exists(name)));
        }

        return true;
    }

    public void Change(TableAction action)
    {
        switch (action)
        {
            case TableAction.DropColumn drop when _table.FindColumn(drop.Column.Text) is null
                || (drop.IfExists && IsInternal(drop.Column)):
                editor.Plan.Skip(drop.IfExists, _table.Missing(drop.Column));
                break;
            case TableAction.DropColumn drop:
                DropKeyWith(drop);
                Drop(OutOfKey(drop.Column, "dropping"), drop.Column.Offset, drop.Cascades);
                break;
            case TableAction.RenameColumn rename:
                Rename(_table.ColumnOf(rename.Column), rename.Name);
                break;
            case TableAction.SetDefault set:
                SetDefault(WithoutIdentity(set.Column), set);
                break;
            case TableAction.SetNullable { IsNullable: true } set:
                AllowNull(WithoutIdentity(set.Column), set.Column);
                break;
            case TableAction.SetNullable set:
                editor.ForbidNull(_table.ColumnOf(set.Column).Name);
                break;
            case TableAction.SetHidden set:
                if (PrimaryKeys.IsRowId(_table.ColumnOf(set.Column) with { Hidden = true }))
                {
                    throw SqlException.Unsupported("hiding or showing a generated rowid", set.Offset);
                }

                editor.SetHidden(_table.ColumnOf(set.Column), set.IsHidden);
                break;
            case TableAction.DropExpression drop:
                GeneratedColumnEditor.DropExpression(editor, drop);
                break;
            case TableAction.SetType set:
                new TypePlanner(editor, set).Add();
                break;
            default:
                ChangeIdentity(action);
                break;
        }
    }

    private static bool IsIdentity(ColumnSpec column) => column.Sequence is { Kind: not SequenceKind.Serial };

    // The store would compute the value of the existing rows in UTC.
    private void AddWithValueOfSession(ColumnSpec column, Datum value)
    {
        editor.AddColumn(column with { Default = value.IsNull ? null : value, DefaultFunction = null, Tree = null });
        editor.SetDefault(column);
    }

    private void DropKeyWith(TableAction.DropColumn drop)
    {
        if (_table.Spec.PrimaryKey.Contains(drop.Column.Text) && PrimaryKeys.NameOfStored(_table.Spec) is not null)
        {
            ForeignKeyEditor.Drop(editor, key => key.Columns.Contains(drop.Column.Text));
            new KeyPlanner(editor).Drop($"column {drop.Column.Text}", drop.Cascades);
        }
    }

    private void Drop(ColumnSpec column, int offset, bool cascades)
    {
        var dependent = _table.Spec.Expiry?.Column == column.Name ? "the expiry of rows"
            : _table.ComputesRegionFrom(column.Name) ? "the region of rows"
            : null;
        if (dependent is not null)
        {
            throw new SqlException(
                SqlStates.DependentObjects, $"cannot drop column \"{column.Name}\" because {dependent} depends on it", offset);
        }

        GeneratedColumnEditor.DroppedWith(editor, column.Name, cascades, offset).ForEach(generated => Drop(generated, offset, cascades));
        editor.DropColumn(column.Name, cascades);
    }

    private void Rename(ColumnSpec column, Identifier name)
    {
        if (column.Name != name.Text)
        {
            editor.FreeImplicitName(name.Text);
        }

        if (_table.FindColumn(name.Text) is not null)
        {
            throw _table.Exists(name);
        }

        editor.RenameColumn(column.Name, DefinitionNames.CheckedColumn(name));
    }

    // A serial that had its own sequence before the statement is detached by now.
    private void SetDefault(ColumnSpec column, TableAction.SetDefault set)
    {
        if (column.GeneratedAs is not null)
        {
            throw new SqlException(SqlStates.SyntaxError, $"column \"{column.Name}\" is a generated column", set.Column.Offset);
        }

        if (column.Sequence is not null && new SerialSequences(_table.Catalog, _table.Context).KeepsDefault(_table.Spec, set))
        {
            return;
        }

        var changed = ColumnSpecs.WithDefault(column, set.Value, _table) with { Sequence = null };
        if (column.Sequence is not null)
        {
            editor.SetSequence(column.Name, null);
        }

        // The same name may mean another sequence by now.
        if (changed.Default != column.Default || changed.DefaultFunction != column.DefaultFunction || changed.Tree != column.Tree
            || column.UsedSequence is not null)
        {
            Ordinary(set.Column, "changing the default of");
            editor.SetDefault(changed);
        }
    }

    private void AllowNull(ColumnSpec column, Identifier name)
    {
        if (PrimaryKeys.ColumnsOf(_table.Spec).Contains(column.Name))
        {
            throw new SqlException(SqlStates.InvalidTableDefinition, $"column \"{column.Name}\" is in a primary key", name.Offset);
        }

        editor.AllowNull(OutOfKey(name, "allowing null in").Name);
    }

    private void ChangeIdentity(TableAction action)
    {
        switch (action)
        {
            case TableAction.AddIdentity add:
                AddIdentity(_table.ColumnOf(add.Column), add);
                break;
            case TableAction.AlterIdentity alter when IsIdentity(_table.ColumnOf(alter.Column)):
                if (alter.IsAlways is { } isAlways)
                {
                    var kind = isAlways ? SequenceKind.Always : SequenceKind.ByDefault;
                    editor.SetSequence(alter.Column.Text, _table.ColumnOf(alter.Column).Sequence! with { Kind = kind });
                }

                editor.AlterSequence(_table.ColumnOf(alter.Column), alter.Options, alter.Offset);
                break;
            case TableAction.AlterIdentity alter:
                throw Wrong(alter.Column, "is not an identity column");
            case TableAction.DropIdentity drop when IsIdentity(_table.ColumnOf(drop.Column)):
                editor.SetSequence(drop.Column.Text, null);
                break;
            case TableAction.DropIdentity drop:
                editor.Plan.Skip(drop.IfExists, Wrong(drop.Column, "is not an identity column"));
                break;
        }
    }

    private void AddIdentity(ColumnSpec column, TableAction.AddIdentity add)
    {
        var identity = ColumnSpecs.WithIdentity(column with { Sequence = null }, add.Identity, _table);
        if (column.Nullable)
        {
            throw Wrong(add.Column, "must be NOT NULL before identity can be added");
        }

        if (column is not { Sequence: null, Default: null, DefaultFunction: null, GeneratedAs: null })
        {
            throw Wrong(add.Column, "already has a default or an identity");
        }

        editor.SetSequence(column.Name, identity.Sequence);
        if (identity.SequenceName is { } name)
        {
            editor.Plan.Add(new Subcommand.OnSequence(new SequenceChange.RenameSerial(_table.Name, column.Name, name)));
        }

        if (identity.IdentityLimits is not null)
        {
            editor.SetIdentity(_table.ColumnOf(add.Column), identity with { SequenceRestart = identity.Sequence!.Start });
        }

        _table.SetColumn(identity);
    }

    private SqlException Wrong(Identifier column, string what) =>
        new(SqlStates.WrongObjectState, $"column \"{column.Text}\" of relation \"{_table.LocalName}\" {what}", column.Offset);

    private ColumnSpec WithoutIdentity(Identifier name)
    {
        var column = _table.ColumnOf(name);
        if (IsIdentity(column))
        {
            throw new SqlException(
                SqlStates.SyntaxError, $"column \"{name.Text}\" of relation \"{_table.LocalName}\" is an identity column", name.Offset);
        }

        return column;
    }

    // The table has such a column only because of how it is stored.
    private bool IsInternal(Identifier name) => _table.ColumnOf(name).Hidden
        && (PrimaryKeys.IsRowId(_table.ColumnOf(name)) || (_table.Spec.Locality as TableLocality.RegionalByRow)?.Column == name.Text);

    // Returns a column that the store does not need for itself.
    private ColumnSpec Ordinary(Identifier name, string change)
    {
        if (PrimaryKeys.HasRowId(_table.Spec) && _table.Spec.PrimaryKey[0] == name.Text)
        {
            throw SqlException.Unsupported($"{change} a generated rowid", name.Offset);
        }

        if ((_table.Spec.Locality as TableLocality.RegionalByRow)?.Column == name.Text)
        {
            throw SqlException.Unsupported($"{change} the region column", name.Offset);
        }

        return _table.ColumnOf(name);
    }

    // Does the same for a change that a key does not allow. If the column is in a key that was dropped, the rows get another one.
    private ColumnSpec OutOfKey(Identifier name, string change)
    {
        var column = Ordinary(name, change);
        if (_table.Spec.PrimaryKey.Contains(column.Name))
        {
            editor.Rewrite.IsNeeded = true;
        }

        return column;
    }
}
