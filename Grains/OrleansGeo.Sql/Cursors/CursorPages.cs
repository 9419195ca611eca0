namespace OrleansGeo.Sql;

/// <summary>
/// Keeps the <see cref="DeclaredRows"/> of a cursor in pages: the first ones in memory, and the others in a file. Its methods may wait for
/// the disk, so they run beside the node's thread, one at a time.
/// </summary>
/// <param name="port">Creates the file; null if there can be none.</param>
internal sealed class CursorPages(ISqlCursorPort? port) : IDisposable
{
    private const int PageBytes = 64 << 10;
    private const int KeptBytesMax = 256 << 10;
    private const int PageOverheadBytes = 32;

    private static readonly Comparer<Page> s_order = Comparer<Page>.Create(static (a, b) => a.FirstRow.CompareTo(b.FirstRow));

    private readonly List<Page> _pages = [];
    private CursorFile? _file;
    private long _keptBytes;

    public long Count { get; private set; }

    /// <summary>Its approximate memory. A file counts as all that may be kept, so the limits of memory also bound the open files.</summary>
    public long Bytes => (_file is null ? _keptBytes : KeptBytesMax) + ((long)PageOverheadBytes * _pages.Count);

    /// <summary>Appends rows, and returns the new count.</summary>
    /// <exception cref="SqlException">The disk has no room for them.</exception>
    public long Add(ImmutableArray<ImmutableArray<byte>> rows)
    {
        var (page, first, neededBytes) = (new CodecWriter(), Count, rows.Sum(static row => row.Length + 1L));
        for (var i = 0; i < rows.Length; i++)
        {
            page.WriteBytes(rows[i].AsSpan());
            Count++;
            if (page.Length < PageBytes && i < rows.Length - 1)
            {
                continue;
            }

            if (_keptBytes + page.Length <= KeptBytesMax)
            {
                _pages.Add(new(first, Offset: 0, page.Length, page.ToArray()));
                _keptBytes += page.Length;
            }
            else
            {
                _file ??= new(port ?? throw CursorFile.NoRoom());
                _pages.Add(new(first, _file.Write(page.Written, neededBytes), page.Length, Kept: null));

                // One look at the disk serves all these rows.
                neededBytes = 0;
            }

            page.Clear();
            first = Count;
        }

        return Count;
    }

    /// <summary>Returns the rows at the start of a range that are on one page, in the order of the range.</summary>
    /// <exception cref="SqlException">The file could not be read.</exception>
    public List<ReadOnlyMemory<byte>> Read(CursorRange range)
    {
        var found = _pages.BinarySearch(new(range.First, 0, 0, null), s_order);
        var page = _pages[found < 0 ? ~found - 1 : found];
        var bytes = page.Kept ?? _file!.Read(page.Offset, page.Length);
        var reader = new CodecReader(bytes);
        var rows = new List<ReadOnlyMemory<byte>>();
        var last = range.First + (range.Step * (range.Count - 1));
        for (var row = page.FirstRow; reader.Remaining > 0 && row <= Math.Max(range.First, last); row++)
        {
            var length = reader.ReadBytes().Length;
            if (row >= Math.Min(range.First, last))
            {
                rows.Add(bytes.AsMemory(bytes.Length - reader.Remaining - length, length));
            }
        }

        rows.Reverse(0, range.Step < 0 ? rows.Count : 0);
        return rows;
    }

    /// <summary>Removes the file. Any thread may call it.</summary>
    public void Dispose() => _file?.Dispose();

    private readonly record struct Page(long FirstRow, long Offset, int Length, byte[]? Kept);
}
