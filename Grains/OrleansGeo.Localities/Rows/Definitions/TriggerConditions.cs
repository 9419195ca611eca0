using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Localities;

/// <summary>
/// Reads and stores the conditions of triggers. A condition with a tree is a <see cref="TableExpression"/> like any other. One that was
/// stored before cluster version 4 has only a text with the ids of columns, so it needs the record of its table. Pure.
/// </summary>
internal static class TriggerConditions
{
    public static ExpressionPlace PlaceIn(TableSpec table) => new TableExpression(PlaceKind.Condition, Text: "", Tree: null).PlaceIn(table);

    /// <summary>Returns the tree of the condition of a trigger; null if it has no condition.</summary>
    public static Expression? Bind(TriggerSpec trigger, TableDescriptor table) => TableExpression.Of(trigger)?.Bind(table.Spec)
        ?? (trigger.Condition is { } text ? TextCondition.Read(text, PlaceIn(table.Spec), table.ColumnIds) : null);

    /// <summary>Returns a trigger with a condition.</summary>
    /// <param name="trigger">The trigger.</param>
    /// <param name="bound">The condition.</param>
    /// <param name="table">Its table.</param>
    /// <param name="storesTree">False to store a text if that is enough, so that nodes of cluster version 3 can read it.</param>
    /// <exception cref="SqlException">It has a part that cannot be stored.</exception>
    public static TriggerSpec With(TriggerSpec trigger, Expression bound, TableDescriptor table, bool storesTree)
    {
        var (place, ids) = (PlaceIn(table.Spec), table.ColumnIds);
        var printer = new DefinitionPrinter(id => $"{place.NameOfRow(id)}.${ids[id % ids.Length]}", PrintStyle.Plain)
        {
            NameOfRow = place.NameOfRow,
        };
        var (text, plain) = (printer.Print(bound), bound.RewriteUp(static node => (node as KeywordValue)?.Value ?? node));
        if (!storesTree && !bound.Contains(static node => node is LinkedCall || CollationRules.IsCollatedSearch(node))
            && TryRead(text, table) is { } again && printer.Print(again) == printer.Print(plain))
        {
            return trigger with { Condition = text, Tree = null };
        }

        return trigger.With(new TableExpression(PlaceKind.Condition, text, Tree: null).With(bound, table.Spec, storesTree: true));
    }

    /// <summary>Lets the conditions without a tree follow a change of their types, as <c>TableExpressions.Follow</c> does.</summary>
    public static TableSpec FollowTexts(TableDescriptor before, TableSpec after, Func<Expression, Expression> change)
    {
        return after with { Triggers = [.. after.Triggers.Select(Follow)] };

        TriggerSpec Follow(TriggerSpec trigger) =>
            trigger.Tree is null && Bind(trigger, before) is { } tree && tree.Contains(static node => node.Type.Definition is not null)
                ? With(trigger, change(tree), before with { Spec = after }, storesTree: false)
                : trigger;
    }

    /// <summary>Returns a trigger whose text names an enum that a change takes from the last column with it; or null.</summary>
    public static TriggerSpec? FindUnreadable(TableDescriptor before, TableDescriptor after)
    {
        var columns = after.Spec.Columns.Zip(
            after.ColumnIds, (one, id) => id == after.PendingType?.ColumnId ? after.PendingType.ApplyTo(one) : one);
        var next = after with { Spec = after.Spec with { Columns = [.. columns] } };
        return after.Spec.Triggers.FirstOrDefault(one => one is { Tree: null, Condition: { } text }
            && !before.Spec.Columns.SequenceEqual(next.Spec.Columns) && TryRead(text, next) is null);
    }

    private static Expression? TryRead(string text, TableDescriptor table)
    {
        try
        {
            return TextCondition.Read(text, PlaceIn(table.Spec), table.ColumnIds);
        }
        catch (SqlException)
        {
            return null;
        }
    }
}
