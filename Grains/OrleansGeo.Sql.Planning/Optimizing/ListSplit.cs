using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Plans <c>WHERE a IN (…) ORDER BY b LIMIT n</c> as the first n rows for each value of the list, which an index on (a, b) has in order.
/// Only those rows are then sorted.
/// </summary>
/// <param name="planner">The planner.</param>
/// <param name="rows">The number of rows that the limit takes.</param>
/// <param name="estimatedRows">Its estimate.</param>
internal sealed class ListSplit(PhysicalPlanner planner, Expression rows, double estimatedRows)
{
    // The search for the first rows of one value takes about as long as reading so many more.
    private const int SkippedPerValueMin = 100;

    private static readonly TableFunction s_unnest = (TableFunction)FunctionCatalog.BuiltIn.Find("unnest")[0];

    /// <summary>Returns a logical plan with the same result, or null.</summary>
    public static LimitNode? TryRewrite(PhysicalPlanner planner, LimitNode limit) =>
        LimitPushdown.RowsOf(limit) is { } rows
        && new ListSplit(planner, rows, planner.Estimates.RowsTakenBy(limit)) is var split
        && LimitPushdown.ReplaceSource(limit.Input, [], split.TrySplit) is { } input
            ? limit with { Input = input }
            : null;

    // The spans convert a value by its type, so all values must have the same.
    private static (ColumnRef Operand, Expression Array)? ListOf(Expression conjunct) => conjunct switch
    {
        InList { Operand: ColumnRef operand, Items: [var first, _, ..] items } when items.All(item => item.Type == first.Type) =>
            (operand, ArrayConstructor.Of(items, first.Type)),
        Quantified { Operator: ComparisonOperator.Equal, IsAll: false, Left: ColumnRef operand } any => (operand, any.Array),
        _ => null,
    };

    // An enum without nulls has one of its labels. Unlike a LabelOrder, this reads them all in one round trip.
    private static InList? ImpliedList(ScanNode scan, Expression value) =>
        value is ColumnRef && EnumLabels.Of(value.Type) is [_, ..] labels
        && new KeyConditions(scan).PartsOf(value) is [var column, ..] && !column.IsNullableIn(scan.Table)
            ? new InList(value, labels)
            : null;

    private ProjectNode? TrySplit(PlanNode node, ImmutableArray<SortKey> order)
    {
        if (order.IsEmpty || node.AsTable() is not ({ Locking: RowLocking.None } scan, var conjuncts)
            || !conjuncts.TrueForAll(Conjuncts.IsRepeatable))
        {
            return null;
        }

        return conjuncts.Select(list => Split(scan, conjuncts, list, order)).FirstOrDefault(static plan => plan is not null)
            ?? (ImpliedList(scan, order[0].Value) is { } labels ? Split(scan, [.. conjuncts, labels], labels, order) : null);
    }

    private ProjectNode? Split(ScanNode scan, List<Expression> conjuncts, Expression list, ImmutableArray<SortKey> order)
    {
        if (ListOf(list) is not ({ Type.Collation: null } operand, { Type.Element: { } type } array)
            || operand.Type is { Enum: null, Behavior.HasUnorderedKeys: true } || array.Reads(scan.ColumnIds()) || !array.IsMovable())
        {
            return null;
        }

        var value = planner.CreateColumn(type, "value");
        var equality = new Comparison(ComparisonOperator.Equal, operand, value.Reference);
        var ofOneValue = conjuncts.ConvertAll(item => ReferenceEquals(item, list) ? equality : item);
        var hasIndex = new AccessPaths(scan, ofOneValue).Find(order).Any(access =>
            !access.IsOneRow && (access.Path.Order != ReadOrder.Any || access.Sorted == order.Length)
            && access.Path.Prefix.Any(condition => condition.Values.Contains(value.Reference)));
        if (!hasIndex || !SkipsEnough(scan, conjuncts, ofOneValue))
        {
            return null;
        }

        var values = new DistinctNode(new TableFunctionNode([new(value, new(s_unnest, [array], type))], null), [value.Reference]);
        var first = LimitNode.Of(Conjuncts.Attach(scan, ofOneValue), rows, order);
        return new(
            new ApplyNode(JoinKind.Inner, values, first, null),
            [.. scan.Output.Select(static column => new Projection(column, column.Reference))]);
    }

    private bool SkipsEnough(ScanNode scan, List<Expression> conjuncts, List<Expression> ofOneValue)
    {
        var table = planner.Estimates.Of(scan.Table);
        return table.HasSample && table.RowsWhere(scan, ofOneValue) > estimatedRows + SkippedPerValueMin
            && planner.Costs.IsWorthACall(scan, table.RowsWhere(scan, conjuncts));
    }
}
