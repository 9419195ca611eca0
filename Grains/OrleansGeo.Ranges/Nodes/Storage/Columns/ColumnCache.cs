using System.Runtime.InteropServices;
using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The batches of columns that a node has in memory. Each shows its span as storage does now, because a write there removes it. So every
/// batch that is written to storage must be passed to <see cref="Apply"/>. Not thread-safe. See docs/adr/0076.
/// </summary>
/// <param name="bytesMax">The memory for them. The last load may exceed it.</param>
/// <param name="quietMicros">After a write, its span is not loaded for so long.</param>
/// <param name="clock">Returns the time.</param>
internal sealed class ColumnCache(long bytesMax, long quietMicros, Func<MonoTime> clock)
{
    /// <summary>Test builds only: a batch stays in memory when one of its rows is written.</summary>
    public const string BugKeepsWritten = "columns.keeps-written";

    /// <summary>Test builds only: a batch is added although one of its rows was written while it was loaded.</summary>
    public const string BugMissesConcurrentWrite = "columns.misses-concurrent-write";

    /// <summary>Test builds only: a read takes a batch that has versions above its timestamp.</summary>
    public const string BugShowsLaterVersions = "columns.shows-later-versions";

    /// <summary>Test builds only: a batch stays in memory when its span is removed or replaced.</summary>
    public const string BugKeepsRemoved = "columns.keeps-removed";

    // A batch that was used more recently gives way to no other. So a table that does not fit keeps a part of its rows in memory.
    private const long UnusedMicros = 60_000_000;
    private const long SweepMicros = UnusedMicros / 10;

    // Their spans are disjoint and ascending.
    private readonly List<Entry> _entries = [];
    private readonly CodecWriter _key = new();
    private MonoTime _nextSweep;

    // The span of the running load, up to the first key that was written since it began.
    private KeySpan? _unwritten;

    /// <summary>The memory in use.</summary>
    public long Bytes { get; private set; }

    private ReadOnlySpan<Entry> Entries => CollectionsMarshal.AsSpan(_entries);

    /// <summary>Returns the batches in a span that are valid at a timestamp.</summary>
    public ColumnBatches In(KeySpan span, HlcTimestamp at)
    {
        var (batches, now) = (default(List<ColumnBatch>), _entries.Count == 0 ? default : clock());
        for (var i = FirstEndingAfter(span.Start.Span); i < _entries.Count && _entries[i].Span.Start < span.End; i++)
        {
            if (_entries[i].Batch is { } batch && (batch.Since <= at || PlantedBug.Is(BugShowsLaterVersions)))
            {
                (batches ??= []).Add(batch);
                _entries[i].TouchedAt = now;
            }
        }

        return batches is null ? ColumnBatches.None : new([.. batches]);
    }

    /// <summary>
    /// Returns the first span without a batch that overlaps some wanted keys. It may continue up to a bound. Null if there is none, or no
    /// room. Otherwise open its cursor at once, and call <see cref="EndLoad"/> before the next load.
    /// </summary>
    public KeySpan? BeginLoad(KeySpan wanted, Key bound)
    {
        var (now, start) = (clock(), wanted.Start);
        SweepIfFull(now);
        var next = FirstEndingAfter(start.Span);
        for (; next < _entries.Count && _entries[next].Span.Start <= start && start < wanted.End; next++)
        {
            if (_entries[next] is { Batch: null } written && now.MicrosSince(written.TouchedAt) >= quietMicros)
            {
                start = written.Span.Start;
                Remove(next, 1);
                break;
            }

            start = _entries[next].Span.End;
        }

        var gap = new KeySpan(start, bound).Intersect(new(start, next < _entries.Count ? _entries[next].Span.Start : bound));
        return _unwritten = start < wanted.End && !gap.IsEmpty && Bytes < bytesMax ? gap : null;
    }

    /// <summary>Adds what a load has read, in ascending order. A span without a batch counts as written now.</summary>
    public void EndLoad(IEnumerable<(KeySpan Span, ColumnBatch? Batch)> loaded)
    {
        foreach (var (span, batch) in loaded)
        {
            var isUnwritten = _unwritten!.Value.Contains(span) || PlantedBug.Is(BugMissesConcurrentWrite);
            var entry = new Entry(span, isUnwritten ? batch : null) { TouchedAt = clock() };
            _entries.Insert(FirstEndingAfter(span.Start.Span), entry);
            Bytes += entry.Bytes;
        }

        _unwritten = null;
    }

    /// <summary>Follows a batch that was written to storage.</summary>
    public void Apply(WriteBatch batch)
    {
        if (_entries.Count == 0 && _unwritten is null)
        {
            return;
        }

        foreach (var operation in batch)
        {
            if (operation.Kind is Storage.WriteKind.Put or Storage.WriteKind.Delete && operation.Key[0] == MvccKey.Prefix)
            {
                NoteWritten(EscapedBytes.Unescaped(MvccKey.PrefixOf(operation.Key)[1..], _key));
            }
            else if (operation.Kind == Storage.WriteKind.DeleteRange && MvccKey.HasVersionsBetween(operation.Key, operation.Value)
                && !PlantedBug.Is(BugKeepsRemoved))
            {
                NoteRemoved(operation.Key, operation.Value);
            }
        }
    }

    private static bool EndsBefore(KeySpan span, ReadOnlySpan<byte> stored) => MvccKey.SpanBounds(span).End.SequenceCompareTo(stored) <= 0;

    private static bool BeginsBefore(KeySpan span, ReadOnlySpan<byte> stored) =>
        MvccKey.SpanBounds(span).Start.SequenceCompareTo(stored) < 0;

    private void NoteWritten(ReadOnlySpan<byte> key)
    {
        if (_unwritten is { } load && key.SequenceCompareTo(load.Start.Span) >= 0 && key.SequenceCompareTo(load.End.Span) < 0)
        {
            _unwritten = load with { End = new(key.ToArray()) };
        }

        var next = FirstEndingAfter(key);
        if (next < _entries.Count && _entries[next] is var entry && key.SequenceCompareTo(entry.Span.Start.Span) >= 0
            && !PlantedBug.Is(BugKeepsWritten))
        {
            Bytes -= entry.Batch?.Bytes ?? 0;
            (entry.Batch, entry.TouchedAt) = (null, clock());
        }
    }

    // The bounds are keys of storage.
    private void NoteRemoved(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (_unwritten is { } load && !EndsBefore(load, start) && BeginsBefore(load, end))
        {
            _unwritten = load with { End = load.Start };
        }

        var first = Bisection.CountWhile(Entries, start, static (entry, start) => EndsBefore(entry.Span, start));
        Remove(first, Bisection.CountWhile(Entries[first..], end, static (entry, end) => BeginsBefore(entry.Span, end)));
    }

    private void Remove(int first, int count)
    {
        foreach (var entry in Entries.Slice(first, count))
        {
            Bytes -= entry.Bytes;
        }

        _entries.RemoveRange(first, count);
    }

    private void SweepIfFull(MonoTime now)
    {
        if (Bytes >= bytesMax && now >= _nextSweep)
        {
            _entries.RemoveAll(entry => now.MicrosSince(entry.TouchedAt) >= UnusedMicros);
            (Bytes, _nextSweep) = (_entries.Sum(static entry => entry.Bytes), now.AddMicros(SweepMicros));
        }
    }

    private int FirstEndingAfter(ReadOnlySpan<byte> key) =>
        Bisection.CountWhile(Entries, key, static (entry, key) => entry.Span.End.Span.SequenceCompareTo(key) <= 0);

    private sealed class Entry(KeySpan span, ColumnBatch? batch)
    {
        private const int OwnBytes = 128;

        public KeySpan Span => span;

        /// <summary>Null if the span was written, or has rows that fit no batch.</summary>
        public ColumnBatch? Batch { get; set; } = batch;

        /// <summary>The last use of the batch; without one, the last write.</summary>
        public MonoTime TouchedAt { get; set; }

        public long Bytes => OwnBytes + span.Start.Length + span.End.Length + (Batch?.Bytes ?? 0);
    }
}
