using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Running;

/// <summary>The rows of a cursor in code, or of a <see cref="HeldResult"/>. Full pages go to a file, if the node has a disk.</summary>
/// <param name="core">The gateway.</param>
/// <param name="state">The code to which the memory is charged, or null.</param>
internal sealed class CursorRows(GatewayServices core, CodeState? state) : IDisposable
{
    private const long PageBytes = 4L << 20;

    private readonly SpillCodec _codec = new();
    private readonly List<long> _firstRows = [];
    private readonly List<FilePage> _pages = [];
    private readonly List<SqlValue[]> _last = [];
    private (long First, List<SqlValue[]> Rows)? _read;
    private StatementFile? _file;
    private long _lastBytes;

    public long Count { get; private set; }

    /// <summary>True if the caller should call <see cref="WritePage"/>.</summary>
    public bool IsPageFull => _lastBytes > PageBytes && core.SpillQuota.Settings.NodeBytesMax > 0;

    private long FirstOfLast => Count - _last.Count;

    public void Add(SqlValue[] row)
    {
        var bytes = MemoryBudget.BytesOf(row);
        state?.Reserve(bytes);
        _last.Add(row);
        (Count, _lastBytes) = (Count + 1, _lastBytes + bytes);
    }

    /// <summary>Moves the rows in memory to the file. Call it beside the gateway's thread.</summary>
    public void WritePage()
    {
        var page = new CodecWriter();
        _last.ForEach(row => _codec.Write(page, row));

        // A cursor with a file has one of its pages in memory.
        state?.Reserve(_file is null ? PageBytes : 0);
        _pages.Add((_file ??= new(core.SpillQuota, core.Host.Metrics)).Write(page.Written));
        _firstRows.Add(FirstOfLast);
        ClearLast();
    }

    /// <summary>Returns a row by its index from 0. Call it beside the gateway's thread.</summary>
    public SqlValue[] Read(long index)
    {
        if (index >= FirstOfLast)
        {
            return _last[(int)(index - FirstOfLast)];
        }

        if (_read is not { } known || index < known.First || index >= known.First + known.Rows.Count)
        {
            var found = _firstRows.BinarySearch(index);
            _read = known = ReadPage(found >= 0 ? found : ~found - 1);
        }

        return known.Rows[(int)(index - known.First)];
    }

    /// <summary>Removes all rows. Another run of the query can then add its own.</summary>
    public void Dispose()
    {
        ClearLast();
        state?.Reserve(_file is null ? 0 : -PageBytes);
        _file?.Dispose();
        _pages.Clear();
        _firstRows.Clear();
        (_file, _read, Count) = (null, null, 0);
    }

    private void ClearLast()
    {
        state?.Reserve(-_lastBytes);
        _last.Clear();
        _lastBytes = 0;
    }

    private (long First, List<SqlValue[]> Rows) ReadPage(int number)
    {
        var (bytes, rows) = (new byte[_pages[number].Length], new List<SqlValue[]>());
        _file!.Read(_pages[number], bytes);
        state?.Context.WorkBytes += PageBytes;
        for (var reader = new CodecReader(bytes); reader.Remaining > 0;)
        {
            rows.Add(_codec.Read(ref reader));
        }

        return (_firstRows[number], rows);
    }
}
