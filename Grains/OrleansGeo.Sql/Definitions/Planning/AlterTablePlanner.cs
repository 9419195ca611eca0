using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Plans ALTER TABLE. As in PostgreSQL, the actions are executed by their kind, and not in the order of the text.</summary>
internal sealed class AlterTablePlanner(TableSteps steps)
{
    private readonly TableDraft _table = steps.Table;
    private readonly ColumnPlanner _columns = new(steps);
    private readonly ConstraintPlanner _constraints = new(steps);

    private enum Pass
    {
        Drop,
        Type,
        AddColumn,
        NotNull,
        AddIndex,
        Other,
        Placement,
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
    }

    private static Pass PassOf(TableAction action) => action switch
    {
        TableAction.DropColumn or TableAction.DropConstraint or TableAction.DropIdentity or TableAction.SetDefault { Value: null }
            or TableAction.SetNullable { IsNullable: true } => Pass.Drop,
        TableAction.SetType => Pass.Type,
        TableAction.AddColumn => Pass.AddColumn,
        TableAction.SetNullable => Pass.NotNull,
        TableAction.AddConstraint { Constraint: IndexSyntax } => Pass.AddIndex,
        TableAction.SetLocality or TableAction.SetSurvival => Pass.Placement,
        _ => Pass.Other,
    };

    private void Add(TableAction action)
    {
        switch (action)
        {
            case TableAction.AddConstraint add:
                _constraints.Add(add.Constraint);
                break;
            case TableAction.DropConstraint drop:
                _constraints.Drop(drop.Constraint, drop.IfExists);
                break;
            case TableAction.RenameConstraint rename:
                _constraints.Rename(rename.Constraint, rename.Name);
                break;
            case TableAction.Rename rename:
                Rename(rename.Name);
                break;
            case TableAction.SetLocality { Locality: { Form: LocalityForm.RegionalByRow } byRow }:
                SetRegionalByRow(byRow);
                break;
            case TableAction.SetLocality { Locality: var locality }:
                // A global table keeps the regions that it excepts.
                Move(new(locality.Form == LocalityForm.Global && _table.Spec.Locality is TableLocality.Global global
                    ? global : NewTables.LocalityOf(locality, _table.Catalog)));
                break;
            case TableAction.SetSurvival set:
                Move(new(Survive: new(NewTables.GoalOf(set.SurvivesRegion))));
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

    private void SetRegionalByRow(LocalitySyntax locality)
    {
        if (_table.Spec.Locality is TableLocality.RegionalByRow present)
        {
            Move(new(locality.Name is not { } other || other.Text == present.Column ? present
                : throw SqlException.Unsupported("replacing the region column", other.Offset)));
            return;
        }

        var name = locality.Name is { } given ? DefinitionNames.CheckedColumn(given)
            : _table.FindColumn(RegionColumns.Usual) is { } usual && !IsFormerRegionColumn(usual) ? RegionColumns.Other
            : RegionColumns.Usual;
        if (_table.FindColumn(name) is { } column)
        {
            steps.DropColumn(IsFormerRegionColumn(column) ? column : throw SqlException.Unsupported(
                $"making the existing column \"{name}\" the region column, which would move rows,", locality.Offset));
            steps.Plan.Notices.Add($"the hidden column \"{name}\" of the earlier locality is replaced by a new one");
        }

        Move(new(new TableLocality.RegionalByRow(name)), steps.StepOf(new TableAlteration.SetHidden(name, IsHidden: true)));
    }

    // A table that stops being regional by row keeps its region column, with the region of all rows as the default.
    private bool IsFormerRegionColumn(ColumnSpec column) => column is { Hidden: true, Nullable: false, Default.Type: DatumType.String }
        && _table.Catalog.Database.Regions.Contains(column.Default.Value.AsString()) && !_table.Spec.PrimaryKey.Contains(column.Name)
        && !_table.Spec.Indexes.Any(index => index.ColumnNames().Concat(index.Storing).Contains(column.Name));

    private void Move(TableMove move, DefinitionStep? meanwhile = null) =>
        steps.Plan.Add(new DefinitionStep.Operation(new MoveTable(_table.Name, move)) { Meanwhile = meanwhile });
}
