using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace OrleansGeo.Files;

/// <summary>The rows of a file that have the key of an earlier row.</summary>
/// <param name="Count">The number of these rows.</param>
/// <param name="Line">The line of the first of them.</param>
/// <param name="EarlierLine">The line whose key it repeats.</param>
internal readonly record struct RepeatedKeys(long Count, long Line, long EarlierLine)
{
    // 8 MiB of entries.
    private const int RunEntriesMax = 512 * 1024;
    private const int ReadEntries = 256;

    /// <summary>
    /// Finds the repetitions by an external sort of 64-bit hashes of the keys, so that memory does not grow with the file. Rows that
    /// cannot be read, and rows whose key is generated, repeat nothing.
    /// </summary>
    public static RepeatedKeys Find(
        IEnumerable<FileRow> rows, ImmutableArray<int> key, ImportOptions options, CancellationToken cancellation)
    {
        var (entries, runs) = (new List<Entry>(), 0);
        Stream? scratch = null;
        try
        {
            foreach (var row in rows)
            {
                cancellation.ThrowIfCancellationRequested();
                if (HashOf(row, key) is { } hash)
                {
                    entries.Add(new(hash, row.Line));
                }

                if (entries.Count == RunEntriesMax)
                {
                    entries.Sort();
                    var bytes = MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(entries));
                    if (!options.HasScratchRoom(bytes.Length))
                    {
                        throw new FileRefusedException(FileRefusedException.NoRoomCode, "the disk has no room to compare the keys");
                    }

                    (scratch ??= options.CreateScratchFile()).Write(bytes);
                    entries.Clear();
                    runs++;
                }
            }

            entries.Sort();
            return Merge(Enumerable.Range(0, runs).Select(run => ReadRun(scratch!, run, cancellation)).Append(entries));
        }
        finally
        {
            scratch?.Dispose();
        }
    }

    /// <summary>Returns a sentence about the repetitions of the key of a table.</summary>
    public string Describe(FileTable table) =>
        $"{(Count == 1 ? "1 line repeats" : $"{Count} lines repeat")} the key ({table.DescribeKey()}) of an earlier line; "
        + $"line {Line} repeats line {EarlierLine}.";

    /// <summary>Returns a hash of some columns of a row; null if one of them has no value.</summary>
    public static ulong? HashOf(FileRow row, ImmutableArray<int> key) =>
        FileRow.EncodeKey(row.ValuesAt(key)) is { } encoded ? HashOf(encoded.Span) : null;

    // Each word is mixed in by steps that can be reversed. So keys of one length that differ in one word never collide.
    private static ulong HashOf(ReadOnlySpan<byte> key)
    {
        const ulong Odd = 0x9E3779B97F4A7C15;
        var hash = (ulong)key.Length * Odd;
        Span<byte> word = stackalloc byte[sizeof(ulong)];
        for (var at = 0; at < key.Length; at += word.Length)
        {
            word.Clear();
            key.Slice(at, Math.Min(word.Length, key.Length - at)).CopyTo(word);
            hash ^= BinaryPrimitives.ReadUInt64LittleEndian(word);
            for (var round = 0; round < 3; round++)
            {
                hash = (hash ^ (hash >> 31)) * Odd;
            }
        }

        return hash;
    }

    private static IEnumerable<Entry> ReadRun(Stream scratch, long run, CancellationToken cancellation)
    {
        var piece = new Entry[ReadEntries];
        for (var at = 0; at < RunEntriesMax; at += ReadEntries)
        {
            cancellation.ThrowIfCancellationRequested();
            scratch.Position = ((run * RunEntriesMax) + at) * Marshal.SizeOf<Entry>();
            scratch.ReadExactly(MemoryMarshal.AsBytes(piece.AsSpan()));
            foreach (var entry in piece)
            {
                yield return entry;
            }
        }
    }

    private static RepeatedKeys Merge(IEnumerable<IEnumerable<Entry>> runs)
    {
        var heads = new PriorityQueue<IEnumerator<Entry>, Entry>(runs.Select(static run => run.GetEnumerator())
            .Where(static run => run.MoveNext()).Select(static run => (run, run.Current)));
        var (found, previous) = (default(RepeatedKeys), default(Entry?));
        while (heads.TryDequeue(out var run, out var entry))
        {
            if (previous is { } earlier && earlier.Hash == entry.Hash)
            {
                found = found.Count == 0 || entry.Line < found.Line
                    ? new(found.Count + 1, entry.Line, earlier.Line)
                    : found with { Count = found.Count + 1 };
            }

            previous = entry;
            if (run.MoveNext())
            {
                heads.Enqueue(run, run.Current);
            }
        }

        return found;
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Entry(ulong Hash, long Line) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => Hash == other.Hash ? Line.CompareTo(other.Line) : Hash.CompareTo(other.Hash);
    }
}
