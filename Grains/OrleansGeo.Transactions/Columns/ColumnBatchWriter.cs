using System.Buffers.Binary;

namespace OrleansGeo.Transactions;

/// <summary>Makes a <see cref="ColumnBatch"/> of the rows of one scan. Pure.</summary>
/// <param name="rowsMax">The scan ends after so many rows, at most 4,096.</param>
internal sealed class ColumnBatchWriter(int rowsMax) : IRowSelector
{
    // A few larger rows would fill the memory, and a step to the next of them is not the cost of their scan.
    private const int RowBytesMax = 16 << 10;

    private readonly ByteColumnWriter _keys = new();
    private readonly ByteColumnWriter _versions = new();
    private readonly ByteColumnWriter _formats = new();
    private readonly SortedList<int, ByteColumnWriter> _columns = [];
    private readonly List<(int Id, Range Field)> _fields = [];
    private readonly CodecWriter _buffer = new();
    private int _rows;
    private int _longest;
    private bool _isRefused;

    public bool IsFull => _rows == rowsMax || (!_isRefused && _longest + RowBytesMax > ushort.MaxValue);

    /// <summary>Reads the newest rows at the start of a span. The batch is null if one of them is large, or is no row.</summary>
    /// <param name="cursor">A cursor whose bounds contain the span.</param>
    /// <param name="span">The span.</param>
    /// <param name="deleted">The spans that need not be read.</param>
    /// <param name="rowsMax">The size of the batch. It also limits the work for deleted rows.</param>
    public static (RowScan Scan, ColumnBatch? Batch) Read(IOrderedCursor cursor, KeySpan span, DeletedSpans deleted, int rowsMax)
    {
        var writer = new ColumnBatchWriter(rowsMax);
        var scan = new RowScan(span, HlcTimestamp.Max, isReverse: false, new(1, 1)) { Selector = writer, Deleted = deleted };
        new MvccScan().Continue(() => cursor, scan, workMax: 4 * rowsMax);
        return (scan, writer._isRefused ? null : writer.Finish(scan));
    }

    public bool Takes(scoped in ScannedRow row, out ReadOnlySpan<byte> value, scoped ref long work)
    {
        value = row.Stored;
        var key = row.KeyIn(_buffer);
        _isRefused = _isRefused || key.Length + value.Length > RowBytesMax || !TryListFields(value);
        if (!_isRefused)
        {
            Span<byte> version = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(version, row.Version.Value);
            Add(_keys, key);
            Add(_versions, version);
            Add(_formats, value.IsEmpty ? [] : value[..1]);
            AddFields(value);
        }

        _rows++;
        return false;
    }

    private void Add(ByteColumnWriter column, scoped ReadOnlySpan<byte> value)
    {
        column.Add(_rows, value);
        _longest = Math.Max(_longest, column.Length);
    }

    // Most rows have all columns.
    private void AddFields(ReadOnlySpan<byte> row)
    {
        for (var i = 0; i < _fields.Count; i++)
        {
            var (id, field) = _fields[i];
            var column = i < _columns.Count && _columns.GetKeyAtIndex(i) == id ? _columns.GetValueAtIndex(i)
                : _columns.GetValueOrDefault(id) ?? (_columns[id] = new());
            Add(column, row[field]);
        }
    }

    private bool TryListFields(ReadOnlySpan<byte> row)
    {
        _fields.Clear();
        try
        {
            return row.IsEmpty || RowCodec.TryListFields(row, _fields);
        }
        catch (CodecException)
        {
            // A read that needs this row reports it.
            return false;
        }
    }

    private ColumnBatch Finish(RowScan scan)
    {
        var shared = _rows == 0 ? [] : _keys[0][.._keys[0].CommonPrefixLength(_keys[_rows - 1])];
        return new()
        {
            Span = scan.Read,
            Since = scan.UnchangedSince,
            Count = _rows,
            RowBytes = _columns.Values.Sum(static column => column.Length) / Math.Max(1, _rows),
            KeyPrefix = shared.ToArray(),
            Keys = _keys.Finish(_rows, shared.Length),
            Versions = _versions.Finish(_rows),
            Formats = _formats.Finish(_rows),
            Ids = [.. _columns.Keys],
            Fields = [.. _columns.Values.Select(column => column.Finish(_rows))],
        };
    }
}
