namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Log entries that are in the write-ahead log but not in RocksDB. Most are removed while they are young. Then they need no space in a
/// memtable, no tombstone and no space in a table. This class only knows the section of each entry. To read one, the engine first moves all
/// of them to RocksDB; that happens when a store is opened, and rarely later.
/// </summary>
/// <param name="space">The keys of the logs.</param>
/// <param name="highestStored">Finds the highest index of a log in RocksDB.</param>
/// <param name="countYoung">Counts entries by section.</param>
internal sealed class YoungLogs(LogKeySpace space, Func<byte[], ulong?> highestStored, Action<long, int> countYoung)
{
    private readonly Dictionary<byte[], YoungLog>.AlternateLookup<ReadOnlySpan<byte>> _byName =
        new Dictionary<byte[], YoungLog>(ByteArrayComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>The number of entries that are only in the write-ahead log.</summary>
    internal long Count { get; private set; }

    /// <summary>True if a read of the span from RocksDB may miss an entry.</summary>
    internal bool MayHold(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => Count > 0 && space.Overlaps(start, end);

    /// <summary>True if a read of the key from RocksDB would miss its entry.</summary>
    internal bool Holds(ReadOnlySpan<byte> key) =>
        Count > 0 && space.Contains(key)
        && _byName.TryGetValue(space.NameOf(key), out var log) && log.SectionOf(space.IndexOf(key)) != 0;

    /// <summary>True if the key is that of a log entry.</summary>
    internal bool IsLogKey(ReadOnlySpan<byte> key) => space.Contains(key);

    /// <summary>Adds an entry that a section contains; false if RocksDB must store it, like any other key.</summary>
    internal bool TakePut(ReadOnlySpan<byte> key, long section)
    {
        if (!space.Contains(key))
        {
            return false;
        }

        var log = LogOf(space.NameOf(key));
        var index = space.IndexOf(key);
        var before = log.SectionOf(index);
        if (!log.TryPut(index, section))
        {
            log.NoteStored(index);
            return false;
        }

        if (before != 0)
        {
            countYoung(before, -1);
            Count--;
        }

        countYoung(section, 1);
        Count++;
        return true;
    }

    /// <summary>Removes an entry; false if RocksDB must remove the key as well.</summary>
    internal bool TakeDelete(ReadOnlySpan<byte> key)
    {
        if (!space.Contains(key))
        {
            return false;
        }

        var log = LogOf(space.NameOf(key));
        var index = space.IndexOf(key);
        Forget(log, index);
        return !log.MayBeStored(index);
    }

    /// <summary>Removes the entries of a span. RocksDB must remove the span as well.</summary>
    internal void DeleteRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (!MayHold(start, end))
        {
            return;
        }

        foreach (var (name, log) in _byName.Dictionary)
        {
            if (log.Count == 0 || space.KeyOf(name, log.Last).AsSpan().SequenceCompareTo(start) < 0
                || space.KeyOf(name, log.First).AsSpan().SequenceCompareTo(end) >= 0)
            {
                continue;
            }

            var (first, count) = (log.First, log.Count);
            for (var i = 0; i < count; i++)
            {
                var index = first + (ulong)i;
                var key = space.KeyOf(name, index).AsSpan();
                if (key.SequenceCompareTo(start) >= 0 && key.SequenceCompareTo(end) < 0)
                {
                    Forget(log, index);
                }
            }
        }
    }

    /// <summary>Copies the entries that a batch of a section wrote, and that are still young, to another batch.</summary>
    internal void Pick(long section, WriteBatch from, WriteBatch to)
    {
        foreach (var operation in from)
        {
            // An entry written twice in one section is copied twice; the later one also wins in RocksDB.
            if (operation.Kind == WriteKind.Put && space.Contains(operation.Key)
                && _byName.TryGetValue(space.NameOf(operation.Key), out var log) && log.SectionOf(space.IndexOf(operation.Key)) == section)
            {
                to.Put(operation.Key, operation.Value);
            }
        }
    }

    /// <summary>Removes the entries that were picked from all batches of a section, because RocksDB gets them now.</summary>
    internal void NoteStored(WriteBatch picked)
    {
        foreach (var operation in picked)
        {
            var (log, index) = (LogOf(space.NameOf(operation.Key)), space.IndexOf(operation.Key));
            log.NoteStored(index);
            Forget(log, index);
        }
    }

    private void Forget(YoungLog log, ulong index)
    {
        var section = log.SectionOf(index);
        if (section != 0)
        {
            log.Remove(index);
            countYoung(section, -1);
            Count--;
        }
    }

    private YoungLog LogOf(ReadOnlySpan<byte> name)
    {
        if (!_byName.TryGetValue(name, out var log))
        {
            var copy = name.ToArray();
            log = new(highestStored(copy));
            _byName.Dictionary.Add(copy, log);
        }

        return log;
    }
}

/// <summary>The young entries of one log: a ring buffer of section numbers by index. Removed entries in between are zero.</summary>
internal sealed class YoungLog(ulong? highestStored)
{
    private long[] _sections = new long[8];
    private int _head;
    private ulong? _highestStored = highestStored;

    /// <summary>The index of the first entry.</summary>
    internal ulong First { get; private set; }

    /// <summary>The number of places from the first entry to the last.</summary>
    internal int Count { get; private set; }

    /// <summary>The index of the last entry; there must be one.</summary>
    internal ulong Last => First + (ulong)(Count - 1);

    /// <summary>True if RocksDB may contain a value of the entry.</summary>
    internal bool MayBeStored(ulong index) => index <= _highestStored;

    /// <summary>Records that RocksDB contains a value of the entry.</summary>
    internal void NoteStored(ulong index) => _highestStored = Math.Max(_highestStored ?? 0, index);

    /// <summary>The section that contains the entry; 0 if the entry is not young.</summary>
    internal long SectionOf(ulong index) =>
        Count > 0 && index >= First && index - First < (ulong)Count ? _sections[Slot(index)] : 0;

    /// <summary>Sets the section of an entry; false if the index is neither among the others nor directly after them.</summary>
    internal bool TryPut(ulong index, long section)
    {
        if (Count == 0)
        {
            First = index;
            _head = 0;
        }

        if (index < First || index - First > (ulong)Count)
        {
            return false;
        }

        if (index - First == (ulong)Count)
        {
            if (Count == _sections.Length)
            {
                Grow();
            }

            Count++;
        }

        _sections[Slot(index)] = section;
        return true;
    }

    /// <summary>Removes an entry.</summary>
    internal void Remove(ulong index)
    {
        _sections[Slot(index)] = 0;
        while (Count > 0 && _sections[Slot(First)] == 0)
        {
            _head = (_head + 1) & (_sections.Length - 1);
            First++;
            Count--;
        }

        while (Count > 0 && _sections[Slot(Last)] == 0)
        {
            Count--;
        }
    }

    private int Slot(ulong index) => (int)((ulong)_head + (index - First)) & (_sections.Length - 1);

    private void Grow()
    {
        var larger = new long[_sections.Length * 2];
        for (var i = 0; i < Count; i++)
        {
            larger[i] = _sections[(_head + i) & (_sections.Length - 1)];
        }

        _sections = larger;
        _head = 0;
    }
}
