namespace OrleansGeo.Sql.Execution;

/// <summary>The share of one run of an operator in the <see cref="SpillSpace"/>. Its end frees all rows that were made with it.</summary>
internal sealed class OperatorMemory : IDisposable
{
    private readonly Action<long>? _countSpilled;
    private HashSet<Spillable>? _owned;
    private bool _hasEnded;

    public OperatorMemory(Frame frame)
    {
        (Run, Space, _countSpilled) = (frame.Run, frame.Run.Space, frame.CountSpilled);
        Space.Operators++;
    }

    public StatementRun Run { get; }

    public SpillSpace Space { get; }

    public long Bytes { get; private set; }

    /// <summary>Adds bytes, or returns them if the number is negative. It never fails.</summary>
    public void Add(long bytes)
    {
        if (!_hasEnded)
        {
            Bytes += bytes;
            Space.HeldBytes += bytes;
        }

        if (bytes > 0 && Space.IsDue)
        {
            Run.PauseSoon();
        }
    }

    public FilePage Write(Batch rows)
    {
        var page = Space.Write(rows);
        _countSpilled?.Invoke(page.Length);
        return page;
    }

    /// <summary>Takes rows that the space knows, or that have pages. Others need no disposal.</summary>
    public void Own(Spillable rows) => (_owned ??= []).Add(rows);

    public void Disown(Spillable rows) => _owned?.Remove(rows);

    public void Dispose()
    {
        if (_hasEnded)
        {
            return;
        }

        (var owned, _owned) = (_owned, null);
        foreach (var rows in owned ?? Enumerable.Empty<Spillable>())
        {
            rows.Dispose();
        }

        Add(-Bytes);
        _hasEnded = true;
        Space.Operators--;
    }
}

/// <summary>Rows in memory that any pause of the statement may write to its file.</summary>
internal abstract class Spillable(OperatorMemory memory) : IDisposable
{
    /// <summary>A larger row counts against the memory that cannot be spilled.</summary>
    private const long SmallRowBytesMax = 16 << 10;

    private bool _isCandidate;

    /// <summary>The memory that <see cref="SpillAsync"/> frees.</summary>
    public long Bytes { get; private set; }

    /// <summary>True while its rows are in use, and so cannot be written.</summary>
    protected bool IsPinned
    {
        get;
        set
        {
            field = value;
            Grow(0);
        }
    }

    protected OperatorMemory Memory => memory;

    /// <summary>Only the <see cref="SpillSpace"/> calls it.</summary>
    public abstract ValueTask SpillAsync();

    /// <summary>Removes all rows. It can be used again.</summary>
    public virtual void Dispose()
    {
        Grow(-Bytes);
        memory.Disown(this);
    }

    /// <summary>Returns the memory of a row, and fails if the statement could not hold it.</summary>
    protected long Measure(SqlValue[] row)
    {
        var bytes = MemoryBudget.BytesOf(row);
        if (bytes > SmallRowBytesMax)
        {
            memory.Run.Memory.Check(bytes);
        }

        return bytes;
    }

    protected void Grow(long bytes)
    {
        Bytes += bytes;
        memory.Space.GrowCandidate(_isCandidate ? bytes : 0);
        if (_isCandidate != (!IsPinned && Bytes > memory.Space.CandidateBytesMin))
        {
            _isCandidate = !_isCandidate;
            if (_isCandidate)
            {
                memory.Space.AddCandidate(this);
                memory.Own(this);
            }
            else
            {
                memory.Space.RemoveCandidate(this);
            }
        }

        memory.Add(bytes);
    }
}
