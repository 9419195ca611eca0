using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Estimates the number of rows in a span, beside the node's thread. Storage knows only the approximate bytes of a span, which include old
/// versions and deleted rows, and depend on compression. So it reads some parts, which tell how many rows those bytes stand for.
/// </summary>
/// <param name="storage">The store of the node.</param>
/// <param name="runBeside">Runs a piece of work on another thread.</param>
/// <param name="sample">Gets the rows that are read, or null.</param>
internal sealed class RowEstimator(IStorageEngine storage, Func<Func<object>, Task> runBeside, RowSample? sample = null)
{
    /// <summary>The work for a number of rows alone. A step to the next version is a unit of work.</summary>
    public const int CountingWork = 4 * PieceWork;

    // A much smaller part would be below the resolution of the estimates of storage.
    private const int PieceWork = 4_096;
    private const int BytesPerWork = 256;
    private const int EstimatedBytesMin = 64 << 10;

    // Each part of a large span is read from its beginning, because parts differ: a queue begins with deleted rows.
    private const int HalvingsMax = 4;

    // After so many old versions of one row, a seek is cheaper than more steps.
    private const int OldVersionsMax = 8;

    /// <summary>Returns the approximate bytes of a span. Storage cannot estimate a small one, so its pairs are added up.</summary>
    public static long EstimateBytes(IStorageEngine storage, KeySpan span)
    {
        var bounds = MvccKey.SpanBounds(span);
        var bytes = storage.EstimateBytes(bounds.Start, bounds.End);
        if (bytes > EstimatedBytesMin)
        {
            return bytes;
        }

        using var cursor = storage.OpenCursor(bounds.Start, bounds.End);
        var sum = 0L;
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid && sum < EstimatedBytesMin; cursor.MoveNext())
        {
            sum += cursor.Key.Length + cursor.Value.Length;
        }

        return sum;
    }

    /// <summary>Returns the approximate number of keys whose newest version is a value. It is exact if the work is enough.</summary>
    public async Task<long> EstimateAsync(KeySpan span, int work)
    {
        var first = await ReadAsync(span, PieceWork, sample: null);
        var mayEnd = first.Scale * PieceWork <= work;
        return await EstimateAsync(span, mayEnd ? 2 * work : work, mayEnd ? 0 : Math.Min(int.Log2(work / PieceWork), HalvingsMax));
    }

    private async Task<long> EstimateAsync(KeySpan span, int work, int halvings)
    {
        if (halvings > 0 && await MiddleKey.FindAsync(storage, span) is { } middle)
        {
            return await EstimateAsync(span with { End = middle }, work / 2, halvings - 1)
                + await EstimateAsync(span with { Start = middle }, work / 2, halvings - 1);
        }

        var (rows, scale) = await ReadAsync(span, work, sample);
        return (long)(rows * scale);
    }

    // Returns the rows that were read, and how many times their bytes the span has.
    private async Task<(long Rows, double Scale)> ReadAsync(KeySpan span, int work, RowSample? sample)
    {
        var (bounds, read) = (MvccKey.SpanBounds(span), new Progress(sample));
        using var cursor = storage.OpenDetachedCursor(bounds.Start, bounds.End, isBulk: true);
        for (read.Next = bounds.Start; read.Next is not null && work > 0; work -= PieceWork)
        {
            await runBeside(() => cursor.Use(read.Continue));
        }

        if (read.Next is not { } end)
        {
            return (read.Rows, 1);
        }

        var stored = storage.EstimateBytes(bounds.Start, end);
        return (read.Rows, Math.Max(1, (double)storage.EstimateBytes(bounds.Start, bounds.End) / (stored > 0 ? stored : read.Bytes)));
    }

    private sealed class Progress(RowSample? sample)
    {
        private readonly CodecWriter _row = new();

        /// <summary>The key at which it continues; null at the end.</summary>
        public byte[]? Next { get; set; }

        public long Rows { get; private set; }

        public long Bytes { get; private set; }

        public Progress Continue(IOrderedCursor cursor)
        {
            var (work, oldVersions) = (0, 0);
            for (cursor.SeekAtOrAfter(Next); cursor.IsValid && work < PieceWork;)
            {
                var prefix = MvccKey.PrefixOf(cursor.Key);
                var value = cursor.Value;
                (Bytes, work) = (Bytes + prefix.Length + value.Length, work + 1 + (value.Length / BytesPerWork));
                oldVersions = prefix.SequenceEqual(_row.Written) ? oldVersions + 1 : 0;
                if (oldVersions == 0)
                {
                    Add(prefix, value);
                }

                if (oldVersions < OldVersionsMax)
                {
                    cursor.MoveNext();
                }
                else
                {
                    cursor.SeekAtOrAfter(MvccKey.VersionsOf(MvccKey.DecodeKey(prefix)).End);
                }
            }

            Next = cursor.IsValid ? cursor.Key.ToArray() : null;
            return this;
        }

        private void Add(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> newest)
        {
            _row.Clear();
            _row.WriteRaw(prefix);
            if (!MvccValue.IsStoredTombstone(newest))
            {
                Rows++;
                sample?.Offer(prefix, newest);
            }
        }
    }
}
