using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Short-lived values of one <see cref="ShortLivedKeySpace"/> that are in the write-ahead log and in memory, but not in RocksDB. A value
/// that is replaced or removed while it is here needs no space in a memtable, no tombstone and no space in a table. Values are moved to
/// RocksDB when their section of the log is old, or when their span is read in order.
/// </summary>
/// <remarks>
/// It knows every key of the space that RocksDB contains, so it passes on a removal only if RocksDB has something to remove.
/// </remarks>
/// <param name="space">The space of its keys.</param>
/// <param name="countYoung">Counts values by section.</param>
internal sealed class ShortLivedValues(ShortLivedKeySpace space, Action<long, int> countYoung)
{
    private readonly Dictionary<byte[], ShortLivedValue>.AlternateLookup<ReadOnlySpan<byte>> _byKey =
        new Dictionary<byte[], ShortLivedValue>(ByteArrayComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
    private int _young;

    /// <summary>The space of its keys.</summary>
    internal ShortLivedKeySpace Space => space;

    /// <summary>True if a read of the span from RocksDB may miss a value that is only here.</summary>
    internal bool MayHold(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => _young > 0 && space.Overlaps(start, end);

    /// <summary>Records that RocksDB contains a value of the key.</summary>
    internal void NoteStored(ReadOnlySpan<byte> key)
    {
        if (space.Contains(key))
        {
            _byKey[key] = new(null, 0, true);
        }
    }

    /// <summary>The value of a key if it is here; null if only RocksDB can have it.</summary>
    internal byte[]? Find(ReadOnlySpan<byte> key) =>
        _young > 0 && space.Contains(key) && _byKey.TryGetValue(key, out var found) ? found.Value : null;

    /// <summary>Adds a value that a section contains; false if the key does not belong to the space.</summary>
    internal bool TakePut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long section)
    {
        if (!space.Contains(key))
        {
            return false;
        }

        ref var place = ref CollectionsMarshal.GetValueRefOrAddDefault(_byKey, key, out _);
        Count(place, -1);
        place = new(value.ToArray(), section, place.IsStored);
        Count(place, 1);
        return true;
    }

    /// <summary>Removes the value of a key of this space; false if RocksDB must remove the key as well.</summary>
    internal bool TakeDelete(ReadOnlySpan<byte> key)
    {
        if (!_byKey.Remove(key, out _, out var removed))
        {
            return true;
        }

        Count(removed, -1);
        return !removed.IsStored;
    }

    /// <summary>Removes the values of a span. RocksDB must remove the span as well.</summary>
    internal void DeleteRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (!space.Overlaps(start, end))
        {
            return;
        }

        foreach (var (key, value) in _byKey.Dictionary)
        {
            if (IsWithin(key, start, end))
            {
                Count(value, -1);
                _byKey.Dictionary.Remove(key);
            }
        }
    }

    /// <summary>Moves the values of a span to a batch for RocksDB, and calls back with the section of each.</summary>
    internal void Move(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, WriteBatch to, Action<long> from)
    {
        foreach (var (key, value) in _byKey.Dictionary)
        {
            if (value.Value is not null && IsWithin(key, start, end))
            {
                Move(key, value, to);
                from(value.Section);
            }
        }
    }

    /// <summary>Moves the values of a section to a batch for RocksDB.</summary>
    internal void Move(long section, WriteBatch to)
    {
        foreach (var (key, value) in _byKey.Dictionary)
        {
            if (value.Section == section)
            {
                Move(key, value, to);
            }
        }
    }

    // Replacing the value of an existing key does not invalidate an enumeration.
    private void Move(byte[] key, ShortLivedValue value, WriteBatch to)
    {
        to.Put(key, value.Value);
        Count(value, -1);
        _byKey.Dictionary[key] = new(null, 0, true);
    }

    private void Count(in ShortLivedValue value, int by)
    {
        if (value.Value is not null)
        {
            countYoung(value.Section, by);
            _young += by;
        }
    }

    private static bool IsWithin(ReadOnlySpan<byte> key, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) =>
        key.SequenceCompareTo(start) >= 0 && key.SequenceCompareTo(end) < 0;

    /// <summary>The state of a key.</summary>
    /// <param name="Value">The value; null if only RocksDB has it.</param>
    /// <param name="Section">The section that contains the value; 0 if only RocksDB has it.</param>
    /// <param name="IsStored">True if RocksDB contains a value of the key, this one or an older one.</param>
    private readonly record struct ShortLivedValue(byte[]? Value, long Section, bool IsStored);
}
