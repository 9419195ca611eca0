using System.Globalization;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// The engine's write-ahead log: all batches in order, in segments that are reused. It replaces RocksDB's own log, for two reasons: its
/// syncs write no metadata, and log entries that are removed soon never reach a table (<see cref="YoungLogs"/>).
/// <para>
/// Recovery applies every record, from the oldest segment that was needed when the newest one was begun. This is correct although tables
/// already contain the effects of some records. Segments are freed from the oldest on, so the remaining ones end with the last batch.
/// Applying the same puts and removals again in order gives the same result. And tables contain no batch that the log can lose, because a
/// memtable is closed only after the log was synced (see <see cref="RocksDbEngine"/>).
/// </para>
/// Only one thread may use it at a time, except for <see cref="Sync"/>.
/// </summary>
internal sealed class WriteAheadLog(string folder, RocksDbOptions options) : IDisposable
{
    private const string Extension = ".wal";
    private const int SectionsPerSegment = 128;

    private readonly Lock _gate = new();
    private readonly List<WalSegment> _all = [];
    private readonly List<WalSegment> _free = [];
    private readonly List<WalSegment> _used = [];
    private readonly List<WalSection> _sections = [];
    private readonly WriteBatch _read = new();
    private byte[] _buffer = new byte[4096];
    private WalSegment? _active;
    private long _lastSection;

    // The sections before this one have no young entries. Only the last section gets new ones.
    private long _firstYoungSection;

    /// <summary>The sequence of the last batch.</summary>
    internal long Sequence { get; private set; }

    /// <summary>The number of the segment that receives batches now.</summary>
    internal long ActiveNumber => _active?.Number ?? 0;

    /// <summary>The number of the section that has the last batch.</summary>
    internal long LastSection => _lastSection;

    /// <summary>The number of segments that must not be overwritten yet, including the active one.</summary>
    internal int UsedCount => _used.Count;

    /// <summary>The number of bytes written in these segments.</summary>
    internal long UsedBytes => _used.Sum(static segment => segment.Written);

    /// <summary>These segments, oldest first.</summary>
    internal IReadOnlyList<WalSegment> Used => _used;

    /// <summary>The segment that is freed next.</summary>
    internal WalSegment Oldest => _used[0];

    /// <summary>Opens the log in a folder. Call <see cref="Recover"/> next.</summary>
    internal static WriteAheadLog Open(string folder, RocksDbOptions options)
    {
        var log = new WriteAheadLog(folder, options);
        try
        {
            foreach (var path in Directory.GetFiles(folder, "*" + Extension).Order(StringComparer.Ordinal))
            {
                var segment = WalSegment.Open(path, options.Synced);
                log._all.Add(segment);
                (segment.Number > 0 ? log._used : log._free).Add(segment);
            }

            log._used.Sort(static (a, b) => a.Number.CompareTo(b.Number));
            log.FreeStored();
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Passes every remaining batch to the callback, in order. Throws <see cref="StorageCorruptException"/> if batches are missing in
    /// between. It may be repeated. Call <see cref="BeginAfterRecovery"/> next.
    /// </summary>
    internal void Recover(Action<WriteBatch> apply)
    {
        // Data written by a killed process may exist only in the page cache. Sync it, because tables must not be ahead of the log.
        foreach (var segment in _used)
        {
            segment.Sync();
        }

        if (_used.Count > 0 && _used[0].Number != _used[^1].OldestNeeded)
        {
            throw new StorageCorruptException(
                $"The store in {folder} is damaged: it lost writes that were durable. Segment {_used[^1].OldestNeeded} of the "
                + $"write-ahead log is missing; {_used[0].Path} is segment {_used[0].Number}.");
        }

        _sections.Clear();
        for (var i = 0; i < _used.Count; i++)
        {
            var segment = _used[i];
            if (i > 0 && segment.FirstSequence != Sequence + 1)
            {
                throw new StorageCorruptException(
                    $"The store in {folder} is damaged: it lost writes that were durable. The write-ahead log ends at batch "
                    + $"{Sequence}, but {segment.Path} begins at batch {segment.FirstSequence}.");
            }

            _active = segment;
            Sequence = segment.FirstSequence - 1;
            segment.Written = WalSegment.HeaderBytes;
            ForEachBatch(segment, segment.Written, segment.FirstSequence, long.MaxValue, recovered =>
            {
                segment.Written = AddToSection(recovered);
                Sequence++;
                apply(recovered);
            });
        }
    }

    /// <summary>Begins the first segment after a start. All recovered data must be in tables.</summary>
    internal void BeginAfterRecovery()
    {
        var number = _used.Count > 0 ? _used[^1].Number : 0;
        _free.AddRange(_used);
        _used.Clear();
        _sections.Clear();
        Begin(number + 1, 0);
    }

    /// <summary>True if the active segment has no space for a batch.</summary>
    internal bool MustRoll(WriteBatch batch) => !_active!.Fits(batch.Bytes);

    /// <summary>Appends a batch.</summary>
    internal void Append(WriteBatch batch)
    {
        var bytes = WalSegment.RecordHeaderBytes + batch.Bytes;
        if (_buffer.Length < bytes + WalSegment.BlockBytes)
        {
            _buffer = new byte[Math.Max(_buffer.Length * 2, bytes + WalSegment.BlockBytes)];
        }

        batch.Encoded.CopyTo(_buffer.AsSpan(WalSegment.RecordHeaderBytes));
        AddToSection(batch);
        _active!.Append(_buffer, bytes, Sequence + 1);
        lock (_gate)
        {
            Sequence++;
        }
    }

    /// <summary>Continues in the next segment, which has space for the batch. The active one must be synced.</summary>
    internal void Roll(WriteBatch batch) => Begin(_active!.Number + 1, batch.Bytes);

    /// <summary>Makes all batches written before the call durable. Returns the sequence of the last one. Thread-safe.</summary>
    internal long Sync()
    {
        WalSegment segment;
        long sequence;
        lock (_gate)
        {
            (segment, sequence) = (_active!, Sequence);
        }

        // Earlier segments were synced when they were full.
        segment.Sync();
        return sequence;
    }

    /// <summary>Changes the number of entries in a section that are not in RocksDB.</summary>
    internal void AddYoung(long number, int count)
    {
        var section = Section(number);
        section.YoungEntries += count;
        section.Segment.YoungEntries += count;
    }

    /// <summary>Keeps the segment of a section until the current content of RocksDB's memory is in tables.</summary>
    internal void KeepUntilStored(long section) => Section(section).Segment.NeededUntilStored = ActiveNumber;

    /// <summary>Frees the oldest segments whose data is all in tables. Tables contain all writes up to the given segment.</summary>
    internal void Free(long storedThrough)
    {
        while (_used.Count > 1 && _used[0].YoungEntries == 0 && _used[0].NeededUntilStored <= storedThrough)
        {
            var kept = _sections.FindIndex(section => section.Segment != _used[0]);
            _sections.RemoveRange(0, kept < 0 ? _sections.Count : kept);
            _free.Add(_used[0]);
            _used.RemoveAt(0);
        }
    }

    /// <summary>Makes each file lose its present content when it is used again, or by <see cref="ClearFree"/>.</summary>
    internal void MarkForPurge() => _all.ForEach(static segment => segment.MustBePurged = true);

    /// <summary>Empties the marked files that are free. Call it right after a roll: a recovery then needs none of them.</summary>
    internal void ClearFree() => _free.FindAll(static segment => segment.MustBePurged).ForEach(static segment => segment.Clear());

    /// <summary>The oldest section with young entries, in the segments up to a number; null if there is none.</summary>
    internal WalSection? OldestYoung(long segmentMax)
    {
        if (_sections.Count == 0)
        {
            return null;
        }

        _firstYoungSection = Math.Max(_firstYoungSection, _sections[0].Number);
        while (_firstYoungSection < _lastSection && Section(_firstYoungSection).YoungEntries == 0)
        {
            _firstYoungSection++;
        }

        return Section(_firstYoungSection) is { YoungEntries: > 0 } section && section.Segment.Number <= segmentMax ? section : null;
    }

    /// <summary>
    /// Passes every batch of a section to the callback. Throws <see cref="StorageCorruptException"/> if one of them cannot be read.
    /// </summary>
    internal void Read(WalSection section, Action<WriteBatch> visit)
    {
        var end = ForEachBatch(section.Segment, section.Start, section.FirstSequence, section.End, visit);
        if (end != section.End)
        {
            throw new StorageCorruptException(
                $"{section.Segment.Path} is damaged: it was written up to byte {section.Segment.Written} and is readable up to byte {end}");
        }
    }

    public void Dispose()
    {
        foreach (var segment in _all)
        {
            segment.Dispose();
        }
    }

    private WalSection Section(long number) => _sections[(int)(number - _sections[0].Number)];

    // The batch is the next record of the active segment. Returns the position after it.
    private long AddToSection(WriteBatch batch)
    {
        var segment = _active!;
        if (_sections is not [.., var last] || last.Segment != segment
            || last.End - last.Start >= options.SegmentBytes / SectionsPerSegment)
        {
            _sections.Add(last = new(++_lastSection, segment, segment.Written, Sequence + 1));
        }

        return last.End = segment.Written + WalSegment.RecordHeaderBytes + batch.Bytes;
    }

    private void Begin(long number, long batchBytes)
    {
        var room = Math.Max(options.SegmentBytes, WalSegment.HeaderBytes + WalSegment.RecordHeaderBytes + batchBytes);
        var segment = TakeFree();
        segment.Begin(number, Sequence + 1, _used.Count > 0 ? _used[0].Number : number, room);
        _used.Add(segment);
        lock (_gate)
        {
            _active = segment;
        }
    }

    // Data that was already stored when the newest segment was begun need not be read again.
    private void FreeStored()
    {
        var stored = _used.Count == 0 ? 0 : _used.FindIndex(segment => segment.Number >= _used[^1].OldestNeeded);
        _free.AddRange(_used[..stored]);
        _used.RemoveRange(0, stored);
    }

    private WalSegment TakeFree()
    {
        if (_free.Count > 0)
        {
            var oldest = _free[0];
            _free.RemoveAt(0);
            return oldest;
        }

        var path = Path.Combine(folder, (_all.Count + 1).ToString("D4", CultureInfo.InvariantCulture) + Extension);
        var segment = WalSegment.Open(path, options.Synced);
        _all.Add(segment);
        DurableFolder.SyncEntries(folder);
        return segment;
    }

    // Returns the end of the last valid record.
    private long ForEachBatch(WalSegment segment, long at, long sequence, long end, Action<WriteBatch> visit)
    {
        for (; at < end; sequence++)
        {
            if (segment.Read(at, ref _buffer) is not { } record || record.Sequence != sequence)
            {
                break;
            }

            _read.Load(_buffer.AsSpan(WalSegment.RecordHeaderBytes, record.Bytes));
            visit(_read);
            at += WalSegment.RecordHeaderBytes + record.Bytes;
        }

        return at;
    }
}
