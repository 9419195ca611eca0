using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// A table that is copied, restored or brought back under another name stands beside the tables in use, and must not act on them. So it
/// loses its triggers, and its links to sequences that do not come with it. The callers leave out its foreign keys. Pure.
/// </summary>
internal static class DetachedTables
{
    /// <summary>Test builds only: a table keeps its triggers and sequences under another name.</summary>
    public const string BugKeepsLinks = "undo.copy-keeps-links";

    /// <summary>Returns a table without these parts.</summary>
    /// <param name="table">The table.</param>
    /// <param name="along">The identities of the records that are restored with it.</param>
    /// <param name="showsCopies">True for a view all of whose tables get other names too.</param>
    public static TableDescriptor Detach(TableDescriptor table, IReadOnlyCollection<long> along, bool showsCopies = false)
    {
        // A view has no rows of its own. Without its INSTEAD OF triggers, it would write the tables in use that they protect.
        if (table.Spec.Kind == RecordKind.View && !showsCopies)
        {
            return table;
        }

        var spec = table.Spec.Triggers.Aggregate(table.Spec, WithoutTrigger);
        return PlantedBug.Is(BugKeepsLinks) ? table : table with { Spec = spec with { Columns = [.. spec.Columns.Select(Detached)] } };

        ColumnSpec Detached(ColumnSpec column) => SequencesOf(column).All(along.Contains) ? column.Owning([])
            : column.Owning([]) with { UsedSequence = null, DefaultFunction = null, Tree = null };
    }

    /// <summary>
    /// Returns a table without the checks and triggers that call a function whose signature has the table's row type. That function cannot
    /// read the rows of a copy, whose columns may differ. And after a drop, each of the two could come back only after the other.
    /// </summary>
    /// <param name="table">The table.</param>
    /// <param name="find">Returns the record that had an identity at the moment of the table, or null.</param>
    public static TableDescriptor WithoutRowFunctions(TableDescriptor table, Func<long, TableDescriptor?> find)
    {
        var spec = table.Spec.Triggers.Where(one => Calls(one.Tree)).Aggregate(table.Spec, WithoutTrigger);
        return ConstraintRules.Without(table with { Spec = spec }, check => Calls(check.Tree));

        bool Calls(ExpressionTree? tree) => tree is not null && tree.Links.Any(link => link.Kind == (int)LinkKind.Function
            && find(link.Record)?.Spec.Uses.Any(use => (use.UserId, use.Record) == (link.Part, table.Identity)) == true);
    }

    /// <summary>Names the triggers, checks and defaults that a table has lost, such as "trigger audit", and its survival goal.</summary>
    public static IEnumerable<string> LeftOut(TableSpec before, TableSpec after) =>
        before.Triggers.ExceptBy(after.Triggers.Select(static one => one.Id), static one => one.Id)
            .Select(static one => $"trigger {one.Name}")
            .Concat(before.Checks.Select(static one => $"check {one.Name}").Except(after.Checks.Select(static one => $"check {one.Name}")))
            .Concat(before.Columns.Zip(after.Columns)
                .Where(static pair => pair is { First.DefaultFunction: not null, Second.DefaultFunction: null })
                .Select(static pair => $"default of column {pair.First.Name}"))
            .Concat(LostGoal(before, after));

    /// <summary>Names the goal of a table if its database no longer has the regions for it.</summary>
    public static IEnumerable<string> LostGoal(TableSpec before, TableSpec after) =>
        (before.Survive, after.Survive) is (SurvivalGoal.Region, null) ? ["survival goal region"] : [];

    private static TableSpec WithoutTrigger(TableSpec table, TriggerSpec one) => ObjectUses.Without(table, UserKind.Trigger, one.Id);

    private static IEnumerable<long> SequencesOf(ColumnSpec column) => column.UsedSequence is { } only ? [only]
        : (column.Tree?.Links ?? []).Where(static link => link.Kind == (int)LinkKind.Sequence).Select(static link => link.Record);
}
