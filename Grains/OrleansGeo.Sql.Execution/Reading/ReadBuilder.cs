using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Computes the read of a scan from the current values of its conditions.</summary>
internal sealed class ReadBuilder(ScanNode scan, KeyValues[] prefix, KeyValues[] bounds, KeyValues[] hints)
{
    private const int SpanBytes = 160;

    private static readonly IndexSpan[] s_all = [IndexSpan.All];

    public int PrefixLength => prefix.Length;

    /// <summary>The builders of <see cref="AccessPath.Branches"/>.</summary>
    public ReadBuilder[] Branches { get; init; } = [];

    private BoundOrder Order => field ??= new(scan.Table, scan.Table.KeyOf(scan.Access.Index)[prefix.Length]);

    /// <summary>Returns null if no row can match.</summary>
    public ValueTask<TableRead?> BuildAsync(Frame frame, SqlValue[] row, int goal, MemoryBudget.Reservation memory) =>
        Branches.Length > 0 ? UniteAsync(frame, row, goal, memory) : BuildOneAsync(frame, row, goal, memory);

    // The shared read has the hints, which may name a region. It also serves if a long array multiplies the branches.
    private async ValueTask<TableRead?> UniteAsync(Frame frame, SqlValue[] row, int goal, MemoryBudget.Reservation memory)
    {
        var (shared, reads, spans) = (await BuildOneAsync(frame, row, goal, memory), new List<TableRead>(), 0);
        foreach (var branch in shared is null ? [] : Branches)
        {
            if (await branch.BuildOneAsync(frame, row, goal, memory) is not { } read)
            {
                continue;
            }

            if ((spans += read.Spans.Count) > Branches.Length + AccessPath.CombinedSpansMax)
            {
                return shared;
            }

            reads.Add(read);
            await frame.Run.SpendAsync();
        }

        return reads.Count == 0 ? null
            : shared! with { Spans = [.. SharedSpan.Merge(reads).Values.SelectMany(static all => all).Select(static one => one.Span)] };
    }

    private async ValueTask<TableRead?> BuildOneAsync(Frame frame, SqlValue[] row, int goal, MemoryBudget.Reservation memory)
    {
        var spans = s_all;
        var isComplete = true;
        foreach (var column in prefix)
        {
            var conditions = await column.EvaluateAsync(frame, row);
            if (conditions is null)
            {
                return null;
            }

            if (conditions is not [{ Values: var values }]
                || (spans.Length > 1 && (long)spans.Length * values.Length > Math.Max(spans.Length, AccessPath.CombinedSpansMax)))
            {
                isComplete = false;
                break;
            }

            memory.Add((long)SpanBytes * spans.Length * values.Length);
            spans = Extend(spans, values);
        }

        if (await EvaluateAllAsync(isComplete ? bounds : [], frame, row) is not { } limits
            || await EvaluateAllAsync(hints, frame, row) is not { } others
            || (limits.Length > 0 ? Narrow(spans, limits) : spans) is not { } narrowed)
        {
            return null;
        }

        if (isComplete && scan.Access.NotNull is not null)
        {
            narrowed = Array.ConvertAll(narrowed, static span => span with { SkipsNulls = true });
        }

        return new(scan.Table, scan.Access.Index, narrowed, scan.Positions)
        {
            Order = scan.Access.Order,
            LimitHint = goal == Operator.AllRows ? null : goal,
            Hints = others,
            Locking = scan.Locking,
            Strength = scan.Strength,
            IsArbiter = scan.IsArbiter,
        };
    }

    private static IndexSpan[] Extend(IndexSpan[] spans, ImmutableArray<SqlValue> values)
    {
        var extended = new IndexSpan[spans.Length * values.Length];
        for (var i = 0; i < extended.Length; i++)
        {
            extended[i] = new(spans[i / values.Length].Prefix.Add(values[i % values.Length]));
        }

        return extended;
    }

    private static async ValueTask<ColumnCondition[]?> EvaluateAllAsync(KeyValues[] columns, Frame frame, SqlValue[] row)
    {
        ColumnCondition[] all = [];
        foreach (var column in columns)
        {
            if (await column.EvaluateAsync(frame, row) is not { } conditions)
            {
                return null;
            }

            all = [.. all, .. conditions];
        }

        return all;
    }

    /// <summary>Gives the tightest bounds to all spans. Returns null if no value lies between them.</summary>
    private IndexSpan[]? Narrow(IndexSpan[] spans, ColumnCondition[] limits)
    {
        SpanBound? lower = null, upper = null;
        foreach (var limit in limits)
        {
            var bound = new SpanBound(limit.Values[0], limit.Comparison is KeyComparison.LessOrEqual or KeyComparison.GreaterOrEqual);
            if (limit.Comparison is KeyComparison.Greater or KeyComparison.GreaterOrEqual)
            {
                lower = Order.Narrower(lower, bound, SpanEnd.Lower);
            }
            else
            {
                upper = Order.Narrower(upper, bound, SpanEnd.Upper);
            }
        }

        return Order.AreApart(upper, lower) ? null : Array.ConvertAll(spans, span => span with { Lower = lower, Upper = upper });
    }
}
