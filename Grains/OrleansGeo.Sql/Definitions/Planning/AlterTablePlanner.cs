using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Plans ALTER TABLE. As in PostgreSQL, the actions are executed by their kind, and not in the order of the text.</summary>
internal sealed class AlterTablePlanner(TableSteps steps)
{
    private readonly TableDraft _table = steps.Table;
    private readonly ColumnPlanner _columns = new(steps);
    private readonly ConstraintPlanner _constraints = new(steps);
    private readonly LocalityPlanner _placement = new(steps);

    private enum Pass
    {
        Drop,
        Type,
        AddColumn,
        NotNull,
        AddIndex,
        Other,
        Placement,

        // After a change of placement that has failed, the sequence is unchanged.
        Restart,
    }

    public void Add(ImmutableArray<TableAction> actions)
    {
        if (actions.OfType<TableAction.SetLocality>().Skip(1).FirstOrDefault() is { } second)
        {
            throw new SqlException(SqlStates.SyntaxError, "a statement can set the locality only once", second.Offset);
        }

        List<TableAction> all = [.. actions];
        foreach (var pass in Enum.GetValues<Pass>())
        {
            if (pass == Pass.Placement)
            {
                steps.FinishRewrite();
            }

            foreach (var action in all.FindAll(action => PassOf(action) == pass))
            {
                steps.Plan.Offset = action.Offset;
                if (action is not TableAction.AddColumn add)
                {
                    Add(action);
                }
                else if (_columns.Add(add))
                {
                    all.AddRange(add.Constraints.Select(static one => new TableAction.AddConstraint(one) { Offset = one.Offset }));
                }
            }
        }

        steps.Finish();
    }

    private static Pass PassOf(TableAction action) => action switch
    {
        TableAction.DropColumn or TableAction.DropConstraint or TableAction.DropIdentity or TableAction.SetDefault { Value: null }
            or TableAction.SetNullable { IsNullable: true } => Pass.Drop,
        TableAction.SetType => Pass.Type,
        TableAction.AddColumn => Pass.AddColumn,
        TableAction.SetNullable => Pass.NotNull,
        TableAction.AddConstraint { Constraint: IndexSyntax } or TableAction.AlterPrimaryKey => Pass.AddIndex,
        TableAction.SetLocality or TableAction.SetSurvival => Pass.Placement,
        TableAction.RestartIdentity => Pass.Restart,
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
                new KeyPlanner(steps).Alter(alter);
                break;
            case TableAction.DropConstraint drop:
                _constraints.Drop(drop.Constraint, drop.IfExists, drop.Cascades);
                break;
            case TableAction.ValidateConstraint validate:
                _constraints.Validate(validate.Constraint);
                break;
            case TableAction.RenameConstraint rename:
                _constraints.Rename(rename.Constraint, rename.Name);
                break;
            case TableAction.Rename rename:
                Rename(rename.Name);
                break;
            case TableAction.SetLocality set:
                _placement.SetLocality(set.Locality);
                break;
            case TableAction.SetSurvival set:
                _placement.SetGoal(NewTables.GoalOf(set.SurvivesRegion));
                break;
            case not TableAction.WithoutEffect:
                _columns.Change(action);
                break;
        }
    }

    private void Rename(Identifier name)
    {
        var former = _table.Spec.Name;
        steps.Alter(new TableAlteration.Rename(
            _table.HasRelation(name.Text) ? throw DefinitionCatalog.Exists(name) : DefinitionNames.Checked(name)));
        _table.Spec = _table.Spec with { Name = name.Text };
        steps.Alter(new TableAlteration.DropFormerName(former));
    }
}
