using System.Buffers;
using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// The memory and the file that the operators of one execution share for the rows that they hold. See docs/adr/0072.
/// <para>
/// Beyond the limit, the next pause of the statement writes the largest <see cref="Spillable"/> to the file, whichever operator owns it.
/// Hash tables cannot be written. They stop growing when <see cref="IsFull"/> says so, and their operators sort the further rows.
/// </para>
/// </summary>
internal sealed class SpillSpace(StatementRun run, IQueryHost host, long memoryBytesMax) : IDisposable
{
    private const int PausesPerCheck = 16;

    private readonly List<Spillable> _candidates = [];
    private long _candidateBytes;
    private ISpillFile? _file;
    private SpillCodec? _codec;
    private CodecWriter? _page;
    private bool _isSpilling;
    private int _pauses;

    public long BytesMax { get; private set; } = Math.Min(memoryBytesMax, host.WorkBytesMax);

    /// <summary>The memory of all <see cref="OperatorMemory"/>.</summary>
    public long HeldBytes { get; set; }

    /// <summary>The number of <see cref="OperatorMemory"/> in use.</summary>
    public int Operators { get; set; }

    /// <summary>The memory that sorts and buffers keep even if hash tables have all the rest. Short runs need many merges.</summary>
    public long RunBytes => BytesMax / 8;

    /// <summary>The size above which a <see cref="Spillable"/> is worth a write.</summary>
    public long CandidateBytesMin => BytesMax / 1024;

    /// <summary>True if the next pause must write rows.</summary>
    public bool IsDue => _candidateBytes > RunBytes && IsOver && !_isSpilling;

    private bool IsOver => HeldBytes + run.Memory.UsedBytes > BytesMax;

    /// <summary>Tells if a hash table of some size must stop growing. Each operator gets a share, however much the others hold.</summary>
    public bool IsFull(long tableBytes) => IsOver && !IsDue && tableBytes > BytesMax / (4 * Math.Max(2, Operators));

    public void AddCandidate(Spillable rows)
    {
        _candidates.Add(rows);
        _candidateBytes += rows.Bytes;
    }

    public void RemoveCandidate(Spillable rows)
    {
        _candidates.Remove(rows);
        _candidateBytes -= rows.Bytes;
    }

    public void GrowCandidate(long bytes) => _candidateBytes += bytes;

    /// <summary>Follows the memory and the disk of the node. Call it at each turn of the host.</summary>
    public void Refresh()
    {
        BytesMax = Math.Min(memoryBytesMax, host.WorkBytesMax);
        if (++_pauses % PausesPerCheck == 0)
        {
            _file?.CheckRoom();
        }
    }

    /// <summary>Writes rows to the file until enough memory is free.</summary>
    public async ValueTask SpillAsync()
    {
        while (IsDue)
        {
            _isSpilling = true;
            try
            {
                _file ??= await host.CreateFileAsync();
                await _candidates.MaxBy(static rows => rows.Bytes)!.SpillAsync();
            }
            finally
            {
                _isSpilling = false;
            }
        }
    }

    /// <summary>Writes rows. The file exists from the first <see cref="Spillable.SpillAsync"/> on.</summary>
    public FilePage Write(Batch rows)
    {
        (_codec, _page) = (_codec ?? new(), _page ?? new());
        _page.Clear();
        foreach (var row in rows)
        {
            _codec.Write(_page, row);
        }

        return _file!.Write(_page.Written);
    }

    public Batch Read(FilePage page, int count)
    {
        var bytes = ArrayPool<byte>.Shared.Rent(page.Length);
        _file!.Read(page, bytes.AsSpan(0, page.Length));
        var rows = new Batch(count);
        for (var reader = new CodecReader(bytes.AsSpan(0, page.Length)); reader.Remaining > 0;)
        {
            rows.Add(_codec!.Read(ref reader));
        }

        ArrayPool<byte>.Shared.Return(bytes);
        return rows;
    }

    public void Free(FilePage page) => _file!.Free(page);

    public void Dispose() => _file?.Dispose();
}
