using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Computes the read of a scan from the current values of its conditions.</summary>
internal sealed class ReadBuilder(ScanNode scan, KeyValues[] prefix, KeyValues[] bounds, KeyValues[] hints)
{
    /// <summary>Lists for several columns multiply. Above this number of spans, the later columns are left to the filter.</summary>
    private const int CombinedSpansMax = 4096;

    private const int SpanBytes = 160;

    public int PrefixLength => prefix.Length;

    /// <summary>Returns null if no row can match.</summary>
    public async ValueTask<TableRead?> BuildAsync(Frame frame, SqlValue[] row, int goal, MemoryBudget.Reservation memory)
    {
        List<IndexSpan> spans = [IndexSpan.All];
        var isComplete = true;
        foreach (var column in prefix)
        {
            var conditions = await column.EvaluateAsync(frame, row);
            if (conditions is null)
            {
                return null;
            }

            if (conditions is not [{ Values: var values }]
                || (spans.Count > 1 && (long)spans.Count * values.Length > Math.Max(spans.Count, CombinedSpansMax)))
            {
                isComplete = false;
                break;
            }

            memory.Add((long)SpanBytes * spans.Count * values.Length);
            spans = Extend(spans, values);
        }

        if (await EvaluateAllAsync(isComplete ? bounds : [], frame, row) is not { } limits
            || await EvaluateAllAsync(hints, frame, row) is not { } others)
        {
            return null;
        }

        return limits.Count > 0 && !Narrow(spans, limits) ? null : new(scan.Table, scan.Access.Index, spans, scan.Positions)
        {
            Order = scan.Access.Order,
            LimitHint = goal == Operator.AllRows ? null : goal,
            Hints = others,
            Locking = scan.Locking,
        };
    }

    private static List<IndexSpan> Extend(List<IndexSpan> spans, ImmutableArray<SqlValue> values)
    {
        var extended = new List<IndexSpan>(spans.Count * values.Length);
        foreach (var span in spans)
        {
            foreach (var value in values)
            {
                extended.Add(new(span.Prefix.Add(value)));
            }
        }

        return extended;
    }

    private static async ValueTask<List<ColumnCondition>?> EvaluateAllAsync(KeyValues[] columns, Frame frame, SqlValue[] row)
    {
        var all = new List<ColumnCondition>();
        foreach (var column in columns)
        {
            if (await column.EvaluateAsync(frame, row) is not { } conditions)
            {
                return null;
            }

            all.AddRange(conditions);
        }

        return all;
    }

    /// <summary>Gives the tightest bounds to all spans, and tells if a value lies between them.</summary>
    private bool Narrow(List<IndexSpan> spans, List<ColumnCondition> limits)
    {
        var behavior = scan.Table.Columns[limits[0].Column].Type.Behavior;
        SpanBound? lower = null, upper = null;
        foreach (var limit in limits)
        {
            var bound = new SpanBound(limit.Values[0], limit.Comparison is KeyComparison.LessOrEqual or KeyComparison.GreaterOrEqual);
            var tie = bound.Inclusive ? 0 : 1;
            if (limit.Comparison is KeyComparison.Greater or KeyComparison.GreaterOrEqual)
            {
                lower = lower is { } other && Math.Sign(behavior.Compare(other.Value, bound.Value)) >= tie ? other : bound;
            }
            else
            {
                upper = upper is { } other && Math.Sign(behavior.Compare(bound.Value, other.Value)) >= tie ? other : bound;
            }
        }

        for (var i = 0; i < spans.Count; i++)
        {
            spans[i] = spans[i] with { Lower = lower, Upper = upper };
        }

        return lower is not { } from || upper is not { } to
            || behavior.Compare(from.Value, to.Value) < (from.Inclusive && to.Inclusive ? 1 : 0);
    }
}
