global using Batch = System.Collections.Generic.List<OrleansGeo.Expressions.SqlValue[]>;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// A compiled node of a plan. It serves one execution of a statement at a time, in which it can run many times, also interleaved. So
/// <see cref="RunAsync"/> keeps the state of each run in local variables. An operator with other state is an <see cref="IRunState"/>.
/// </summary>
internal abstract class Operator
{
    public const int BatchRowsMax = 1024;

    /// <summary>The outer rows that share one read of a look-up or of a correlated subquery.</summary>
    public const int OuterRowsMax = 256;

    public const int AllRows = int.MaxValue;

    private const long GatheredBytesMax = 4 << 20;

    /// <summary>True if no row may be requested before it is needed. See <see cref="Planning.Plans.Effects"/>.</summary>
    public bool IsStepwise { get; set; }

    /// <summary>Returns batches that are not empty. Neither batches nor rows are changed afterwards.</summary>
    /// <param name="goal">The number of rows after which the caller will probably stop.</param>
    public abstract IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal);

    protected static IEnumerable<Batch> Split(Batch rows)
    {
        for (var start = 0; start < rows.Count; start += BatchRowsMax)
        {
            yield return rows.Count <= BatchRowsMax ? rows : rows.GetRange(start, Math.Min(BatchRowsMax, rows.Count - start));
        }
    }

    /// <summary>Regroups rows into the batches that share a read. The first has the size of the goal, and later ones grow.</summary>
    /// <param name="exactRowsMax">For work that has effects: the largest batch. No batch then reaches beyond the goal.</param>
    protected static async IAsyncEnumerable<Batch> GatherAsync(Operator input, Frame frame, int goal, int? exactRowsMax = null)
    {
        exactRowsMax = input.IsStepwise || frame.Run.Sink.IsRowByRow ? 1 : exactRowsMax;
        await using var batches = input.RunAsync(frame, goal).GetAsyncEnumerator();
        var (gathered, size, bytes) = (new Batch(), Math.Clamp(goal, 1, exactRowsMax ?? OuterRowsMax), 0L);
        SqlException? failure = null;
        while (await MoveNextAsync())
        {
            foreach (var row in batches.Current)
            {
                gathered.Add(row);
                if ((bytes += MemoryBudget.BytesOf(row)) > GatheredBytesMax || gathered.Count == size)
                {
                    yield return gathered;
                    goal = Math.Max(goal - gathered.Count, 1);
                    (gathered, size, bytes) = ([], exactRowsMax is { } max ? Math.Min(goal, max) : Math.Min(16 * size, OuterRowsMax), 0);
                }
            }
        }

        if (gathered.Count > 0)
        {
            yield return gathered;
        }

        if (failure is not null)
        {
            throw failure;
        }

        async ValueTask<bool> MoveNextAsync()
        {
            try
            {
                return await batches.MoveNextAsync();
            }
            catch (SqlException error) when (error.IsCausedByRow())
            {
                failure = error;
                return false;
            }
        }
    }
}
