using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the statements that enums and domains share, and passes the others on.</summary>
internal sealed class TypeStatementPlanner(TypeEditor editor)
{
    private readonly DefinitionCatalog _catalog = editor.Catalog;

    public void Add(TypeStatement statement)
    {
        switch (statement)
        {
            case DropTypeStatement drop:
                Drop(drop);
                break;
            case AlterTypeStatement alter:
                Alter(TypeEditor.Find(_catalog, alter.Name, alter.NeedsDomain) ?? throw TypeEditor.Missing(_catalog, alter.Name), alter);
                break;
            case CreateEnumStatement create:
                new EnumPlanner(editor).Create(create);
                break;
            default:
                new DomainPlanner(editor).Create((CreateDomainStatement)statement);
                break;
        }
    }

    private void Drop(DropTypeStatement drop)
    {
        foreach (var name in drop.Names)
        {
            if (TypeEditor.Find(_catalog, name, drop.NeedsDomain) is { } record)
            {
                editor.Plan.Drops.Add(new(record, drop.Cascades));
            }
            else
            {
                editor.Plan.Skip(drop.IfExists, TypeEditor.Missing(_catalog, name));
            }
        }
    }

    private void Alter(TableDescriptor record, AlterTypeStatement alter)
    {
        var name = RowlessObjects.NameInSql(record.Spec);
        switch (alter.Action, TypeRecords.Of(record))
        {
            case (TypeAction.Rename rename, _):
                editor.Rename(record, QualifiedNames.Beside(name, rename.Name.Text));
                break;
            case (TypeAction.SetSchema set, _) when _catalog.CheckSchema(set.Schema) is { } wrong:
                throw wrong;
            case (TypeAction.SetSchema set, _) when set.Schema.Text == QualifiedNames.SchemaOf(name):
                break;
            case (TypeAction.SetSchema set, _):
                editor.Rename(record, QualifiedNames.Join(set.Schema.Text, QualifiedNames.LocalOf(name)));
                break;
            case (TypeAction.SetComment comment, _):
                var text = new TableComment(CommentTarget.Table, "", comment.Text);
                editor.Plan.Add(new Subcommand.Comment(new(new(record.Database, record.Spec.Name), text)));
                break;
            case (TypeAction.AddLabel add, EnumType type):
                new EnumPlanner(editor).AddLabel(record, type, add);
                break;
            case (TypeAction.RenameLabel rename, EnumType type):
                new EnumPlanner(editor).RenameLabel(record, type, rename);
                break;
            case (var action, DomainType type) when alter.NeedsDomain:
                new DomainPlanner(editor).Alter(record, type, action);
                break;
            default:
                throw new SqlException(SqlStates.WrongObjectType, $"{alter.Name.Name.Text} is not an enum", alter.Name.Offset);
        }
    }
}
