using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>How often a subplan must run.</summary>
internal enum Repetition
{
    Once,

    /// <summary>The outer values determine the result, so later rows can reuse it.</summary>
    PerArguments,

    /// <summary>Only rows of one batch that have the same outer values share a run.</summary>
    PerBatch,
    PerRow,
}

/// <summary>Reduces the rows of a subquery to its value.</summary>
internal delegate ValueTask<SqlValue> Reduction(Operator plan, Frame frame);

/// <summary>Gives the values for which an expression must wait: those of a subquery or of a <see cref="WaitingCall"/>.</summary>
internal interface IDeferredValues
{
    /// <summary>The value for all rows, if it is the same and known already.</summary>
    Outcome? Shared { get; }

    /// <summary>Returns the result of an earlier request with these arguments, or null.</summary>
    Outcome? Recall(SqlValue[] arguments);

    ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory);
}

/// <summary>Runs one subquery for the rows that need it.</summary>
internal sealed class SubqueryRunner(Operator plan, Reduction reduce, Repetition repetition) : IDeferredValues, IRunState
{
    // A subquery that gives a span is needed again by the filter. Without recent results, each level of nesting would double the reads.
    private readonly RecentOutcomes _recent = new();

    /// <summary>The result of a subquery that runs once, after it ran.</summary>
    public Outcome? Shared { get; private set; }

    /// <summary>Returns the distinct arguments, and for each given one its index among them.</summary>
    public static (Batch Distinct, int[] Indexes) Share(IEnumerable<SqlValue[]> arguments, Repetition repetition)
    {
        var (distinct, seen) = (new Batch(), new Dictionary<SqlValue[], int>(IdenticalRows.Comparer));
        return (distinct, [.. arguments.Select(IndexOf)]);

        int IndexOf(SqlValue[] values)
        {
            if (repetition != Repetition.PerRow && !seen.TryAdd(values, distinct.Count))
            {
                return seen[values];
            }

            distinct.Add(values);
            return distinct.Count - 1;
        }
    }

    public void Reset()
    {
        Shared = null;
        _recent.Reset();
    }

    public Outcome? Recall(SqlValue[] arguments) => _recent.Find(arguments);

    public async ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        if (repetition == Repetition.Once)
        {
            Shared ??= await RunAsync(frame.Detach(), frame.Run.Memory.Reserve());
            return;
        }

        var (distinct, indexes) = Share(requests.Select(request => request.Arguments), repetition);
        var outcomes = new Outcome[distinct.Count];
        await ReadBatcher.RunAsync(frame, distinct, async (index, own) => outcomes[index] = await RunAsync(own, memory));
        for (var i = 0; i < requests.Count; i++)
        {
            requests[i].Row.Known[requests[i].Slot] = outcomes[indexes[i]];
        }

        for (var i = 0; repetition == Repetition.PerArguments && i < distinct.Count; i++)
        {
            _recent.Add(distinct[i], outcomes[i], frame.Run.Memory);
        }
    }

    private async ValueTask<Outcome> RunAsync(Frame frame, MemoryBudget.Reservation memory)
    {
        PlanTraversal.CheckStack();
        try
        {
            await frame.Run.SpendAsync(8 * StatementRun.RowWorkBytes);
            var value = await reduce(plan, frame);
            memory.Add(value.Bytes);
            return new(value);
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            return new(default, error);
        }
    }
}
