using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Rewrites a window of which only the first rows are needed. If it is known how many rows of the input these need, the input gets a limit,
/// so that replicas can sort the rows. Any other window ends when it has no reader, or at its <see cref="WindowNode.Last"/> number.
/// </summary>
internal static class WindowLimits
{
    /// <summary>Removes the keys of the partition for which a condition allows only one value.</summary>
    public static WindowNode WithoutFixedKeys(WindowNode window)
    {
        if (window.Input.AsTable() is not var (scan, conjuncts))
        {
            return window;
        }

        var equalities = conjuncts.OfType<Comparison>().Where(static one => one.Operator == ComparisonOperator.Equal).ToList();
        return window with
        {
            Partition = window.Partition.RemoveAll(key => key is ColumnRef
                && equalities.Exists(one => (one.Left == key && IsFixed(one.Right, key)) || (one.Right == key && IsFixed(one.Left, key)))),
        };

        bool IsFixed(Expression value, Expression key) =>
            value.Type.Behavior == key.Type.Behavior && value.IsRepeatable() && !value.Reads(scan.ColumnIds());
    }

    /// <summary>Returns a plan with the same first rows in an order. It may lack later ones.</summary>
    public static PlanNode ForLimit(WindowNode window, Expression rows, ImmutableArray<SortKey> order) =>
        (Follows(window, order) ? TryLimitInput(window, rows, keepsTies: false) : null) ?? window;

    /// <summary>Returns a plan with all rows that pass a condition. It may lack others.</summary>
    public static PlanNode ForFilter(WindowNode window, Expression condition)
    {
        var last = Conjuncts.Of(condition).Select(conjunct => BoundOf(conjunct, window)).OfType<LastNumber>()
            .MinBy(static bound => bound.Value is Constant number ? number.Value.AsInt64 : long.MaxValue);
        if (last is null || !LimitPushdown.MaySkipRows(window))
        {
            return window;
        }

        var limited = last.Value is not Constant { Value.AsInt64: var rows } ? null
            : TryLimitInput(window, LimitPushdown.NumberOf(Math.Max(rows, 0)), keepsTies: last.Kind != WindowKind.RowNumber);
        return limited ?? window with { Last = last };
    }

    /// <summary>Tells if the results of a window without partitions come in an order.</summary>
    public static bool Follows(WindowNode window, ImmutableArray<SortKey> order) => window.Partition.IsEmpty
        && (window.Order.Take(order.Length).SequenceEqual(order)
            || (order is [{ Descending: false, Value: ColumnRef column }] && NumberingOf(column, window) is not null));

    private static LastNumber? BoundOf(Expression conjunct, WindowNode window) =>
        conjunct is Comparison
        {
            Operator: ComparisonOperator.Less or ComparisonOperator.LessOrEqual or ComparisonOperator.Equal,
            Left: ColumnRef column,
            Right: { Type.IsInteger: true } last,
        }
        && last is Constant { Value.IsNull: false } or Parameter or Cast { Operand: Parameter }
        && NumberingOf(column, window) is { } kind
            ? new(kind, last)
            : null;

    private static WindowKind? NumberingOf(ColumnRef column, WindowNode window) =>
        window.Functions.FirstOrDefault(function => function.Column.Id == column.Column && function.Kind.NumbersRows())?.Kind;

    /// <summary>Returns a plan that has the first rows of a window, and no row with wrong results; or null.</summary>
    /// <param name="keepsTies">Whether it must also have the peers of the last of these.</param>
    private static PlanNode? TryLimitInput(WindowNode window, Expression rows, bool keepsTies)
    {
        if (!window.Partition.IsEmpty || window.NeedsWholePartitions || !window.Order.All(static key => key.Value is ColumnRef)
            || !LimitPushdown.MaySkipRows(window) || ((keepsTies || window.ReadsPeers) && !HasNoPeers(window)))
        {
            return null;
        }

        return window.Functions.Select(RowsAheadOf).DefaultIfEmpty(0).Max() switch
        {
            0 => WithLimit(rows),
            < int.MaxValue and var ahead when rows is Constant { Value.AsInt64: >= 0 and < int.MaxValue and var count } =>
                LimitNode.Of(WithLimit(LimitPushdown.NumberOf(count + ahead)), rows, []),
            _ => null,
        };

        WindowNode WithLimit(Expression count) => window with { Input = LimitPushdown.Limit(window.Input, count, window.Order) };
    }

    // Returns how many later rows a function reads, without peers; the highest number if that is not known.
    private static long RowsAheadOf(WindowColumn function) => function switch
    {
        { Kind: WindowKind.Lag or WindowKind.Lead, Arguments: var arguments } =>
            (arguments is [_] ? 1 : CountOf(arguments[1])) is { } offset ? (function.Kind == WindowKind.Lead ? offset : 0) : long.MaxValue,
        _ when !function.Kind.HasFrame() || function.Frame.Frame.End <= FrameBound.CurrentRow => 0,
        { Frame.Frame.Unit: FrameUnit.Rows } => CountOf(function.Frame.End) ?? long.MaxValue,
        _ => long.MaxValue,
    };

    private static long? CountOf(Expression? offset) =>
        offset is Constant { Value: { IsNull: false, AsInt64: >= 0 and var count } } ? count : null;

    private static bool HasNoPeers(WindowNode window) => window.Input.AsTable() is var (scan, _) && !scan.Table.PrimaryKey.IsEmpty
        && scan.Table.KeyOf(null).All(part => window.Order.Any(key => key.Value == scan.WithOwnColumns(part.ValueIn(scan.Table))));
}
