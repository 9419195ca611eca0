using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql.Running;

/// <summary>One version of a key of a temporary table.</summary>
/// <param name="Key">The key.</param>
/// <param name="Version">The timestamp of the write.</param>
/// <param name="Value">The value; null for a deletion.</param>
/// <param name="Older">The version before it, while a rollback or a reader may need that.</param>
internal sealed record TemporaryRow(Key Key, HlcTimestamp Version, byte[]? Value, TemporaryRow? Older)
{
    /// <summary>The estimated memory, with that of the older versions.</summary>
    public long Bytes { get; } = HeapSize.EntryBytes + HeapSize.Of(Key) + HeapSize.Of(Value) + (Older?.Bytes ?? 0);
}

/// <summary>The rows of a temporary table from one key up to the next page.</summary>
internal sealed class TemporaryPage(Key first)
{
    public Key First => first;

    /// <summary>The rows in the order of their keys; null while they are only in the file.</summary>
    public List<TemporaryRow>? Rows { get; set; }

    /// <summary>Its place in the file; null if it has changed since it was written there.</summary>
    public FilePage? Stored { get; set; }

    public LinkedListNode<TemporaryPage>? InMemory { get; set; }

    public int Count { get; set; }

    /// <summary>The estimated memory of its <see cref="Rows"/>.</summary>
    public long Bytes { get; set; }

    /// <summary>The newest version that was written to it.</summary>
    public HlcTimestamp Newest { get; set; }

    /// <summary>Its <see cref="Rows"/> have no needless version up to this timestamp.</summary>
    public HlcTimestamp PrunedUpTo { get; set; }
}

/// <summary>
/// Keeps the recently used pages of a session's temporary tables in memory, and the others in an encrypted file. It holds fewer pages while
/// the node is short of memory. Its methods throw a <see cref="SqlException"/> if the disk is full or fails, and lose no row then.
/// </summary>
/// <param name="core">The gateway.</param>
/// <param name="memory">The share of the node's memory.</param>
internal sealed class TemporaryPages(GatewayServices core, MemoryShare memory)
{
    private const long LoadedBytesMax = 8L << 20;

    // The least recently used page comes first.
    private readonly LinkedList<TemporaryPage> _loaded = [];
    private StatementFile? _file;
    private int _storedPages;
    private long _loadedBytes;

    // The pages themselves stay in memory.
    private long _pageBytes;

    public bool HasFile => _file is not null;

    private bool IsFull => _loadedBytes > Math.Min(LoadedBytesMax, core.Host.Spilling.WorkBytesMax)
        || memory.Set(_loadedBytes + _pageBytes) is not null;

    /// <summary>Returns a new page.</summary>
    public TemporaryPage Add(Key first, List<TemporaryRow> rows)
    {
        var page = new TemporaryPage(first) { Rows = rows };
        page.InMemory = _loaded.AddLast(page);
        _pageBytes += BytesOf(page);
        Resize(page, rows.Sum(static row => row.Bytes));
        return page;
    }

    /// <summary>Returns the rows of a page. They stay in memory until another page is loaded. It needs no room on the disk.</summary>
    public List<TemporaryRow> Load(TemporaryPage page)
    {
        if (page.InMemory is { } node)
        {
            _loaded.Remove(node);
            _loaded.AddLast(node);
            return page.Rows!;
        }

        var bytes = new byte[page.Stored!.Value.Length];
        _file!.Read(page.Stored.Value, bytes);
        (page.Rows, page.InMemory) = (Decode(bytes), _loaded.AddLast(page));
        Resize(page, page.Rows.Sum(static row => row.Bytes));
        Evict(mayWrite: false);
        return page.Rows;
    }

    /// <summary>Call it before the rows of the page that was loaded last are changed.</summary>
    public void BeginChange(TemporaryPage page)
    {
        Evict(mayWrite: true);
        FreeInFile(page);
    }

    /// <summary>Records the memory of the rows of a loaded page.</summary>
    public void Resize(TemporaryPage page, long bytes)
    {
        _loadedBytes += bytes - page.Bytes;
        (page.Bytes, page.Count) = (bytes, page.Rows?.Count ?? page.Count);
        memory.Record(_loadedBytes + _pageBytes);
    }

    public void Remove(TemporaryPage page)
    {
        _pageBytes -= BytesOf(page);
        Unload(page);
        FreeInFile(page);
    }

    private static long BytesOf(TemporaryPage page) => (2 * HeapSize.EntryBytes) + HeapSize.Of(page.First);

    private static CodecWriter Encode(List<TemporaryRow> rows)
    {
        var writer = new CodecWriter();
        foreach (var row in rows)
        {
            writer.WriteKey(row.Key);
            for (var one = row; one is not null; one = one.Older)
            {
                writer.WriteTimestamp(one.Version);
                writer.WriteBytes(one.Value);
                writer.WriteBool(one.Older is not null);
            }
        }

        return writer;
    }

    private static List<TemporaryRow> Decode(byte[] bytes)
    {
        var reader = new CodecReader(bytes);
        var (rows, versions) = (new List<TemporaryRow>(), new Stack<(HlcTimestamp Version, byte[]? Value)>());
        while (reader.Remaining > 0)
        {
            var (key, row) = (reader.ReadKey(), default(TemporaryRow));
            do
            {
                versions.Push((reader.ReadTimestamp(), reader.ReadBytes() is { IsEmpty: false } value ? value.ToArray() : null));
            }
            while (reader.ReadBool());

            while (versions.TryPop(out var one))
            {
                row = new(key, one.Version, one.Value, row);
            }

            rows.Add(row!);
        }

        return rows;
    }

    private void Evict(bool mayWrite)
    {
        for (var node = _loaded.First; node?.Next is { } next && IsFull; node = next)
        {
            var page = node.Value;
            if (page.Stored is null && mayWrite)
            {
                _file ??= new(core.SpillQuota, core.Host.Metrics) { IsOfTemporaryTables = true };
                page.Stored = _file.Write(Encode(page.Rows!).Written);
                _storedPages++;
            }

            if (page.Stored is not null)
            {
                Unload(page);
            }
        }
    }

    private void Unload(TemporaryPage page)
    {
        if (page.InMemory is { } node)
        {
            _loaded.Remove(node);
        }

        (page.Rows, page.InMemory, page.PrunedUpTo) = (null, null, HlcTimestamp.Zero);
        Resize(page, 0);
    }

    private void FreeInFile(TemporaryPage page)
    {
        if (page.Stored is { } stored)
        {
            _file!.Free(stored);
            page.Stored = null;
            _storedPages--;
        }

        if (_storedPages == 0)
        {
            _file?.Dispose();
            _file = null;
        }
    }
}
