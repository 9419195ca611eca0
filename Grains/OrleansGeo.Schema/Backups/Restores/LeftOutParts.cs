namespace OrleansGeo.Schema.Backups;

/// <summary>Removes the parts that the tables of a restore or copy do not get, and names them for the operation. Pure.</summary>
internal sealed class LeftOutParts
{
    private const int NamedMax = 20;

    private readonly List<string> _names = [];

    /// <summary>Applies <see cref="DetachedTables.WithoutRowFunctions"/> and <see cref="DetachedTables.Detach"/>.</summary>
    public TableDescriptor Detach(
        TableDescriptor table, IReadOnlyCollection<long> along, Func<long, TableDescriptor?> find, bool showsCopies = false)
    {
        var detached = DetachedTables.Detach(DetachedTables.WithoutRowFunctions(table, find), along, showsCopies);
        _names.AddRange(DetachedTables.LeftOut(table.Spec, detached.Spec));
        return detached;
    }

    /// <summary>
    /// Returns a record without the defaults and checks that have some trees. A function keeps the texts of its defaults, which are then
    /// bound at each call, like its body.
    /// </summary>
    public TableDescriptor RemoveExpressions(TableDescriptor record, Func<ExpressionTree, bool> isRemoved)
    {
        var spec = record.Spec;
        _names.AddRange(spec.Columns.Where(one => Has(one.Tree)).Select(one => $"default of column {one.Name} of {spec.Name}"));
        _names.AddRange(spec.Checks.Where(one => Has(one.Tree)).Select(one => $"check {one.Name} of {spec.Name}"));
        var rest = spec with
        {
            Columns = [.. spec.Columns.Select(one => Has(one.Tree) ? one with { DefaultFunction = null, Tree = null } : one)],
            Routines = [.. spec.Routines.Select(one => one.Defaults.Any(isRemoved) ? one with { Defaults = [] } : one)],
        };
        return ConstraintRules.Without(record with { Spec = rest }, check => Has(check.Tree));

        bool Has(ExpressionTree? tree) => tree is not null && isRemoved(tree);
    }

    /// <summary>Returns a table without some of its indexes.</summary>
    public TableDescriptor RemoveIndexes(TableDescriptor table, IndexSpec[] indexes)
    {
        _names.AddRange(indexes.Select(static index => $"index {index.Name}"));
        return indexes.Select(index => table.IndexStates[table.Spec.Indexes.IndexOf(index)].Id).Aggregate(table, IndexSteps.Removed);
    }

    /// <summary>Names the survival goal of a table if its new record lacks it.</summary>
    public void NoteGoal(TableDescriptor original, TableDescriptor table) => _names.AddRange(
        DetachedTables.LostGoal(original.Spec, table.Spec).Select(goal => $"{goal} of {original.Spec.Name}"));

    /// <summary>Returns the end of the description of the operation.</summary>
    public string Describe(List<string> foreignKeys) =>
        (foreignKeys.Count == 0 ? "" : $", without the foreign keys to other tables ({ListOf(foreignKeys)})")
        + (_names.Count == 0 ? "" : $", without {ListOf(_names)}");

    private static string ListOf(List<string> names) =>
        string.Join(", ", names.Take(NamedMax)) + (names.Count > NamedMax ? $" and {names.Count - NamedMax} more" : "");
}
