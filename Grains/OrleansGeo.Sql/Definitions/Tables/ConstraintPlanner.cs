using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the changes of the constraints of an existing table.</summary>
internal sealed class ConstraintPlanner(TableEditor editor)
{
    private readonly TableDraft _table = editor.Table;

    public void Add(ConstraintSyntax constraint)
    {
        switch (constraint)
        {
            case CheckSyntax check:
                editor.AddCheck(_table.AddCheck(check));
                break;
            case ForeignKeySyntax reference:
                editor.FreeConstraintName(ForeignKeySpecs.Add(_table, reference).Name);
                ForeignKeyEditor.Add(editor, _table.Spec.ForeignKeys[^1]);
                break;
            case IndexSyntax { Existing: { } index }:
                AddUsingIndex(index, constraint.Name ?? index);
                break;
            case IndexSyntax { Form: IndexForm.PrimaryKey } key:
                new KeyPlanner(editor).Add(key);
                break;
            default:
                editor.AddIndex(_table.IndexOf((IndexSyntax)constraint));
                break;
        }
    }

    public void Drop(Identifier name, bool ifExists, bool cascades)
    {
        if (!_table.HasConstraint(name.Text))
        {
            editor.Plan.Skip(ifExists, Missing(name));
        }
        else if (IsCheck(name.Text))
        {
            editor.DropCheck(name.Text);
        }
        else if (IsForeignKey(name.Text))
        {
            ForeignKeyEditor.Drop(editor, key => key.Name == name.Text);
        }
        else if (name.Text == PrimaryKeys.NameOfStored(_table.Spec))
        {
            new KeyPlanner(editor).Drop($"constraint {name.Text}", cascades);
        }
        else
        {
            editor.DropIndex(name.Text, cascades);
        }
    }

    // A check is always valid.
    public void Validate(Identifier name)
    {
        if (IsForeignKey(name.Text))
        {
            ForeignKeyEditor.Validate(editor, name.Text);
        }
        else if (!IsCheck(name.Text))
        {
            throw !_table.HasConstraint(name.Text) ? Missing(name) : new(
                SqlStates.WrongObjectType, $"constraint \"{name.Text}\" is not a foreign key or check constraint", name.Offset);
        }
    }

    public void Alter(Identifier name, ConstraintTiming timing)
    {
        if (!IsForeignKey(name.Text))
        {
            throw !_table.HasConstraint(name.Text) ? Missing(name) : new(
                SqlStates.WrongObjectType, $"constraint \"{name.Text}\" is not a foreign key constraint", name.Offset);
        }

        ForeignKeyEditor.Change(
            editor, new ForeignKeyChange.SetTiming(_table.Name, name.Text, timing.IsDeferrable, timing.IsInitiallyDeferred));
    }

    public void Rename(Identifier constraint, Identifier name)
    {
        if (!_table.HasConstraint(constraint.Text))
        {
            throw Missing(constraint);
        }

        if (IsCheck(constraint.Text))
        {
            editor.Alter(new TableAlteration.RenameCheck(constraint.Text, _table.FreeConstraintName(name)));
        }
        else if (IsForeignKey(constraint.Text))
        {
            editor.Alter(new TableAlteration.RenameForeignKey(constraint.Text, _table.FreeConstraintName(name)));
        }
        else
        {
            RenameIndex(constraint.Text, name);
        }
    }

    public void RenameIndex(string index, Identifier name)
    {
        if (_table.Spec.Indexes.FirstOrDefault(one => one.Name == index) is { } found)
        {
            editor.Alter(new TableAlteration.RenameIndex(index, _table.FreeIndexName(name, found.Role)));
        }
        else
        {
            editor.NamePrimaryKey(_table.FreeIndexName(name, IndexRole.PrimaryKey));
        }
    }

    private void AddUsingIndex(Identifier given, Identifier name)
    {
        var index = _table.Spec.Indexes.FirstOrDefault(one => one.Name == given.Text);
        if (index is null)
        {
            throw new SqlException(SqlStates.UndefinedObject, $"index \"{given.Text}\" does not exist", given.Offset);
        }

        if (index.Role != IndexRole.Index || _table.Catalog.HasUnreliableIndex(QualifiedNames.Beside(_table.Spec.Name, index.Name)))
        {
            throw new SqlException(
                SqlStates.WrongObjectState, $"index \"{index.Name}\" is not complete, or already belongs to a constraint", given.Offset);
        }

        if (!index.Unique || index.IsComputed || index.Orders.Any(static one => one != default) || index.Columns.Any(IndexSpec.IsLower))
        {
            throw new SqlException(
                SqlStates.WrongObjectType, $"index \"{index.Name}\" must be unique, and have no expression, condition or order",
                given.Offset);
        }

        var next = index with
        {
            Name = name.Text == index.Name ? _table.FreeConstraintName(name) : _table.FreeIndexName(name, IndexRole.Unique),
            Role = IndexRole.Unique,
        };
        editor.FreeConstraintName(next.Name);
        editor.Plan.Add(new Subcommand.OnIndex(new(_table.Name, index.Name, next.Name)));
        _table.Spec = _table.Spec with { Indexes = _table.Spec.Indexes.Replace(index, next) };
    }

    private bool IsCheck(string name) => _table.Spec.Checks.Any(check => check.Name == name);

    private bool IsForeignKey(string name) => _table.Spec.ForeignKeys.Any(key => key.Name == name);

    private SqlException Missing(Identifier name) =>
        new(SqlStates.UndefinedObject, $"constraint \"{name.Text}\" of relation \"{_table.LocalName}\" does not exist", name.Offset);
}
