using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>A filter or a projection of a <see cref="FlatOperator"/>.</summary>
internal readonly record struct FlatStep(Calculation Calculation, bool IsFilter);

/// <summary>
/// Reads the row with one key or unique value, and applies the filters and projections above its scan. It replaces a chain of operators,
/// whose batches would cost more than the row.
/// </summary>
internal sealed class FlatOperator(ReadBuilder reads, FlatStep[] steps) : Operator
{
    /// <summary>Returns the scan if this operator can run a node; else null. A limit above the scan cannot remove its one row.</summary>
    public static ScanNode? ScanOf(PlanNode node)
    {
        var top = node;
        while (node is FilterNode or ProjectNode or LimitNode { Offset: null, Count: Constant { Value: { IsNull: false, AsInt64: > 0 } } })
        {
            node = ((UnaryNode)node).Input;
        }

        return node is ScanNode scan && (scan.IsByKey || scan.IsByUniqueValue) && scan.Access.Prefix.All(one => one.IsSingleValue)
            && !top.Descendants().SelectMany(one => one.Expressions()).Any(Waits)
            ? scan
            : null;
    }

    public override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        using var memory = frame.Run.Memory.Reserve();
        if (await reads.BuildAsync(frame, [], goal, memory) is not { } read)
        {
            yield break;
        }

        // A source may return further rows, which the filter removes.
        await using var cursor = frame.Source.Open(read);
        while (await cursor.NextAsync() is { } rows)
        {
            for (var i = 0; i < rows.Count; i++)
            {
                var result = Calculate(frame, rows[i]);
                await frame.Run.SpendAsync();
                if (result is not null)
                {
                    yield return [result];
                }
            }
        }
    }

    /// <summary>Returns the read of the row, in a run without pauses; null if no row can match.</summary>
    public TableRead? BuildRead(Frame frame)
    {
        using var memory = frame.Run.Memory.Reserve();
        var read = reads.BuildAsync(frame, [], AllRows, memory);
        if (!read.IsCompleted)
        {
            throw new InvalidOperationException("a flat operator has paused");
        }

        return read.Result;
    }

    /// <summary>Applies the filters and projections. Returns null if a filter removes the row.</summary>
    public SqlValue[]? Calculate(Frame frame, SqlValue[] row)
    {
        foreach (var (calculation, isFilter) in steps)
        {
            frame.Run.Spend(calculation.WorkBytes);
            if (!isFilter)
            {
                row = calculation.Evaluate(frame, row);
            }
            else if (!calculation.Test(frame, row))
            {
                return null;
            }
        }

        return row;
    }

    private static bool Waits(Expression expression) => expression.Contains(node => node is Subquery or WaitingCall);
}
