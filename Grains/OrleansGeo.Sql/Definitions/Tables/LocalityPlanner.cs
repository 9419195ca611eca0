using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the changes of the locality and the survival goal of an existing table.</summary>
internal sealed class LocalityPlanner(TableEditor editor)
{
    private readonly TableDraft _table = editor.Table;

    public static bool IsPlacement(TableAction action) => action is TableAction.SetLocality or TableAction.SetSurvival;

    /// <summary>
    /// Plans the actions of a statement as one move, with the changes of FOLLOWS before and after it. No other change may go with it, since
    /// one of them could fail alone.
    /// </summary>
    public void Add(ImmutableArray<TableAction> actions)
    {
        Check(actions);
        editor.Plan.Offset = actions[0].Offset;
        var syntax = actions.OfType<TableAction.SetLocality>().SingleOrDefault()?.Locality;
        var locality = syntax is null ? null : LocalityOf(syntax);
        var following = syntax?.Follows is { } follows ? ForeignKeySpecs.FollowingOf(_table, locality!, follows) : null;
        var keepsParent = following is not null && FollowingKeys.Of(_table.Spec) is { } present
            && FollowingKeys.ParentOf(present) == FollowingKeys.ParentOf(following);
        if (locality is not null && !keepsParent)
        {
            ForeignKeyEditor.Drop(editor, static key => key.IsFollowing);
        }

        var goal = actions.OfType<TableAction.SetSurvival>().LastOrDefault();
        var move = new TableMove(keepsParent ? null : locality, goal is null ? null : new(NewTables.GoalOf(goal.SurvivesRegion)));
        if (move != new TableMove())
        {
            editor.Plan.Add(editor.SubcommandOf(new MoveTable(_table.Name, move), now => IsInEffect(move, now.Spec)));
        }

        if (keepsParent)
        {
            ForeignKeyEditor.Validate(editor, FollowingKeys.Name);
        }
        else if (following is not null)
        {
            ForeignKeyEditor.Add(editor, following);
        }

        editor.Finish();
    }

    private static bool IsInEffect(TableMove move, TableSpec table) =>
        (move.Locality is null || IsSame(table.Locality, move.Locality)) && (move.Survive is not { } own || table.Survive == own.Goal);

    private void Check(ImmutableArray<TableAction> actions)
    {
        if (actions.OfType<TableAction.SetLocality>().Skip(1).FirstOrDefault() is { } second)
        {
            throw new SqlException(SqlStates.SyntaxError, "a statement can set the locality only once", second.Offset);
        }

        if (TemporaryNames.IsTable(_table.Spec.Name))
        {
            throw SqlException.Unsupported("a change of placement for a temporary table", actions[0].Offset);
        }

        if (actions.FirstOrDefault(static action => !IsPlacement(action)) is { } other)
        {
            throw new SqlException(
                SqlStates.ActiveTransaction, "SET LOCALITY and SURVIVE cannot be combined with other changes; send these separately",
                other.Offset);
        }
    }

    private TableLocality LocalityOf(LocalitySyntax locality)
    {
        var present = _table.Spec.Locality;
        if (locality.Form != LocalityForm.RegionalByRow)
        {
            if (present is TableLocality.RegionalByRow left)
            {
                CheckOverwrite(left, locality.Offset);
            }

            // A global table keeps the regions that it excepts.
            return locality.Form == LocalityForm.Global && present is TableLocality.Global
                ? present : NewTables.LocalityOf(locality, _table.Catalog);
        }

        if (present is TableLocality.RegionalByRow byRow)
        {
            if (locality.Name is { } other && _table.ColumnOf(other).Name != byRow.Column)
            {
                throw SqlException.Unsupported("replacing the region column", other.Offset);
            }

            return present;
        }

        var name = locality.Name is { } given ? NameGivenColumn(given) : NameImplicitColumn(locality.Offset);
        editor.FreeColumnName(name);
        return new TableLocality.RegionalByRow(name);
    }

    private static SqlException ColumnExists(string name, int offset) => new(
        SqlStates.FeatureNotSupported,
        $"making the existing column \"{name}\" the region column is not supported; name a new column after AS, and then move the rows "
        + "with an UPDATE of that column",
        offset);

    private static bool IsSame(TableLocality a, TableLocality b) => (a, b) switch
    {
        (TableLocality.Regional one, TableLocality.Regional other) => one.Region == other.Region,
        (TableLocality.RegionalByRow one, TableLocality.RegionalByRow other) => one.Column == other.Column,
        _ => a is TableLocality.Global && b is TableLocality.Global,
    };

    // The store moves a row to the one region by writing that into its region column.
    private void CheckOverwrite(TableLocality.RegionalByRow left, int offset)
    {
        if (left.As is null && !_table.FindColumn(left.Column)!.Hidden && editor.Before.Becomes is null)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"leaving REGIONAL BY ROW would overwrite all values of the column \"{left.Column}\"; copy them to another column if you "
                + $"need them, and hide it with ALTER COLUMN \"{left.Column}\" SET NOT VISIBLE",
                offset);
        }

        editor.Plan.Notices.Add($"all rows move to one region, which overwrites the values of the column \"{left.Column}\""
            + (left.As is null ? "" : "; it is not computed any more"));
    }

    private string NameGivenColumn(Identifier name)
    {
        if (_table.FindColumn(name.Text) is not null)
        {
            throw ColumnExists(name.Text, name.Offset);
        }

        editor.Plan.Notices.Add($"the table has no column \"{name.Text}\", so it is added as a hidden column with the region of each row");
        return DefinitionNames.CheckedColumn(name);
    }

    private string NameImplicitColumn(int offset)
    {
        var name = _table.FindColumn(ImplicitColumns.Region) is { } usual && !IsLeftOver(usual) ? ImplicitColumns.OtherRegion
            : ImplicitColumns.Region;
        if (_table.FindColumn(name) is { } column)
        {
            if (!IsLeftOver(column))
            {
                throw ColumnExists(name, offset);
            }

            editor.DropColumn(name, cascades: false);
            editor.Plan.Notices.Add($"the hidden column \"{name}\" of the earlier locality is replaced by a new one");
        }
        else if (name == ImplicitColumns.OtherRegion)
        {
            editor.Plan.Notices.Add(
                $"the column \"{ImplicitColumns.Region}\" does not place the rows, but the hidden column \"{name}\" does");
        }

        return name;
    }

    // True for a column that the catalog records as an earlier region column, unless the user has shown it or built on it since.
    private bool IsLeftOver(ColumnSpec column) => column.Hidden && !editor.IsUsed(column.Name)
        && editor.Before.IndexOf(column.Name) is >= 0 and var position && ReferenceEquals(editor.Before.Spec.Columns[position], column)
        && editor.Before.FormerLayouts.Any(layout => layout.RegionColumnId == editor.Before.ColumnIds[position]);
}
