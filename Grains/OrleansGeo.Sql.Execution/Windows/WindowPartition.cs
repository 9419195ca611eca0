namespace OrleansGeo.Sql.Execution;

/// <summary>The sorted rows of one partition, and their groups of peers. Rows and groups count from 0.</summary>
internal sealed class WindowPartition
{
    private readonly List<int> _groupStarts = [];

    private WindowPartition(Batch rows, StatementRun run, MemoryBudget.Reservation memory) => (Rows, Run, Memory) = (rows, run, memory);

    public Batch Rows { get; }

    public StatementRun Run { get; }

    /// <summary>The memory of the functions, which is released after the partition.</summary>
    public MemoryBudget.Reservation Memory { get; }

    public static async ValueTask<WindowPartition> CreateAsync(
        Batch rows, RowOrder peers, StatementRun run, MemoryBudget.Reservation memory)
    {
        var partition = new WindowPartition(rows, run, memory);
        for (var i = 0; i < rows.Count; i++)
        {
            if (i == 0 || peers.Compare(rows[i - 1], rows[i]) != 0)
            {
                memory.Add(sizeof(int));
                partition._groupStarts.Add(i);
            }

            await run.SpendAsync();
        }

        return partition;
    }

    /// <summary>Returns the first row of a group. A number beyond the groups gives the start or the end of the partition.</summary>
    public int StartOf(long group) => group < 0 ? 0 : group < _groupStarts.Count ? _groupStarts[(int)group] : Rows.Count;
}
