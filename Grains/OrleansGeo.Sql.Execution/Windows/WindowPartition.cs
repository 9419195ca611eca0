using System.Runtime.InteropServices;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>The sorted rows of one partition after the other, and their groups of peers. Rows and groups count from 0.</summary>
/// <param name="readers">The number of places at which the functions read rows at the same time.</param>
internal sealed class WindowPartition(RowOrder peers, OperatorMemory memory, int readers) : IDisposable
{
    private const int BlockGroups = 1024;

    // The first rows of the groups. A full block of them becomes one value of the buffer, so that they can be spilled too.
    private readonly RowBuffer _blocks = new(memory) { ChunkRowsMax = 1, LoadedChunksMax = readers };
    private readonly List<int> _lastBlock = [];

    public RowBuffer Rows { get; } = new(memory) { LoadedChunksMax = readers };

    /// <summary>The row that was added last; null if there is none.</summary>
    public SqlValue[]? Last { get; private set; }

    public StatementRun Run => memory.Run;

    /// <summary>The memory of the functions, which is released after the partition.</summary>
    public MemoryBudget.Reservation Memory { get; } = memory.Run.Memory.Reserve();

    public void Add(SqlValue[] row)
    {
        if (Last is null || peers.Compare(Last, row) != 0)
        {
            _lastBlock.Add(Rows.Count);
            if (_lastBlock.Count == BlockGroups)
            {
                _blocks.Add([SqlValue.Bytea(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_lastBlock)).ToArray())]);
                _lastBlock.Clear();
            }
        }

        Rows.Add(Last = row);
    }

    /// <summary>Returns the first row of a group. A number beyond the groups gives the start or the end of the partition.</summary>
    public int StartOf(long group)
    {
        var inLast = group - ((long)_blocks.Count * BlockGroups);
        return group < 0 ? 0
            : inLast < 0 ? BitConverter.ToInt32(_blocks[(int)(group / BlockGroups)][0].AsBytes, sizeof(int) * (int)(group % BlockGroups))
            : inLast < _lastBlock.Count ? _lastBlock[(int)inLast] : Rows.Count;
    }

    /// <summary>Returns the row_number, rank or dense_rank of a row.</summary>
    public int NumberOf(WindowKind kind, int row, int group) =>
        1 + (kind == WindowKind.RowNumber ? row : kind == WindowKind.Rank ? StartOf(group) : group);

    /// <summary>Removes all rows. It can then take those of the next partition.</summary>
    public void Dispose()
    {
        Rows.Dispose();
        _blocks.Dispose();
        _lastBlock.Clear();
        Memory.Dispose();
        Last = null;
    }
}
