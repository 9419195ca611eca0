using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the statements that enums and domains share, and passes the others on.</summary>
internal sealed class TypeStatementPlanner(TypeSteps steps)
{
    private readonly DefinitionCatalog _catalog = steps.Catalog;

    public void Add(TypeStatement statement)
    {
        switch (statement)
        {
            case DropTypeStatement drop:
                Drop(drop);
                break;
            case AlterTypeStatement alter:
                Alter(TypeSteps.Find(_catalog, alter.Name, alter.NeedsDomain) ?? throw TypeSteps.Missing(_catalog, alter.Name), alter);
                break;
            case CreateEnumStatement create:
                new EnumPlanner(steps).Create(create);
                break;
            default:
                new DomainPlanner(steps).Create((CreateDomainStatement)statement);
                break;
        }
    }

    private void Drop(DropTypeStatement drop)
    {
        foreach (var name in drop.Names)
        {
            if (TypeSteps.Find(_catalog, name, drop.NeedsDomain) is { } record)
            {
                steps.Plan.Drops.Add(new(record, drop.Cascades));
            }
            else
            {
                steps.Plan.Skip(drop.IfExists, TypeSteps.Missing(_catalog, name));
            }
        }
    }

    private void Alter(TableDescriptor record, AlterTypeStatement alter)
    {
        var name = RowlessObjects.NameInSql(record.Spec);
        switch (alter.Action, TypeRecords.Of(record))
        {
            case (TypeAction.Rename rename, _):
                steps.Rename(record, QualifiedNames.Beside(name, rename.Name.Text));
                break;
            case (TypeAction.SetSchema set, _) when _catalog.CheckSchema(set.Schema) is { } wrong:
                throw wrong;
            case (TypeAction.SetSchema set, _) when set.Schema.Text == QualifiedNames.SchemaOf(name):
                break;
            case (TypeAction.SetSchema set, _):
                steps.Rename(record, QualifiedNames.Join(set.Schema.Text, QualifiedNames.LocalOf(name)));
                break;
            case (TypeAction.SetComment comment, _):
                var text = new TableComment(CommentTarget.Table, "", comment.Text);
                steps.Plan.Add(new DefinitionStep.Comment(new(new(record.Database, record.Spec.Name), text)));
                break;
            case (TypeAction.AddLabel add, EnumType type):
                new EnumPlanner(steps).AddLabel(record, type, add);
                break;
            case (TypeAction.RenameLabel rename, EnumType type):
                new EnumPlanner(steps).RenameLabel(record, type, rename);
                break;
            case (var action, DomainType type) when alter.NeedsDomain:
                new DomainPlanner(steps).Alter(record, type, action);
                break;
            default:
                throw new SqlException(SqlStates.WrongObjectType, $"{alter.Name.Name.Text} is not an enum", alter.Name.Offset);
        }
    }
}
