using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Keeps the <see cref="DeclaredRows"/> of a cursor in pages: the first ones in memory, and the others in a file. Its methods may wait for
/// the disk, so they run beside the gateway's thread, one at a time.
/// </summary>
/// <param name="port">Creates the file; null if there can be none.</param>
internal sealed class CursorPages(ISqlCursorPort? port) : IDisposable
{
    private const int PageBytes = 64 << 10;
    private const int KeptBytesMax = 256 << 10;
    private const int PageOverheadBytes = 40;

    private static readonly Comparer<Page> s_order = Comparer<Page>.Create(static (a, b) => a.FirstRow.CompareTo(b.FirstRow));

    private readonly List<Page> _pages = [];
    private TemporaryFile? _file;
    private long _keptBytes;

    public long Count { get; private set; }

    /// <summary>Its approximate memory. A file counts as all that may be kept, so the limits of memory also bound the open files.</summary>
    public long Bytes => (_file is null ? _keptBytes : KeptBytesMax) + ((long)PageOverheadBytes * _pages.Count);

    /// <summary>Appends rows, and returns the new count.</summary>
    /// <exception cref="SqlException">The disk has no room for them.</exception>
    public long Add(ImmutableArray<ImmutableArray<byte>> rows)
    {
        var (page, first) = (new CodecWriter(), Count);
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
                _pages.Add(new(first, Stored: default, page.ToArray()));
                _keptBytes += page.Length;
            }
            else
            {
                _file ??= new(port ?? throw NoRoom(), NoRoom);
                _pages.Add(new(first, _file.Write(page.Written), Kept: null));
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
        var found = _pages.BinarySearch(new(range.First, default, null), s_order);
        var page = _pages[found < 0 ? ~found - 1 : found];
        var bytes = page.Kept ?? ReadStored(page.Stored);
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

    private static SqlException NoRoom() => new(
        SqlStates.DiskFull,
        "the disk of this node, or the part of it that one caller may use, has no room for the rows of the cursor; "
        + "close other cursors, or select fewer rows");

    private byte[] ReadStored(FilePage page)
    {
        try
        {
            var bytes = new byte[page.Length];
            _file!.Read(page, bytes);
            return bytes;
        }
        catch (ObjectDisposedException)
        {
            throw new SqlException(SqlStates.UndefinedCursor, "the cursor was closed before the client had read all rows of its FETCH");
        }
    }

    private readonly record struct Page(long FirstRow, FilePage Stored, byte[]? Kept);
}
