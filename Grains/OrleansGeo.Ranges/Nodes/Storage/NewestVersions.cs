using System.Numerics;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The newest versions of rows that were read, in memory: reading such a row again needs no search in storage.
/// <see cref="RowStorage.NoteWritten"/> passes every change of versions to it. Not thread-safe.
/// </summary>
/// <param name="storage">The storage engine of the node.</param>
/// <param name="reader">Reads the versions that are not in memory.</param>
/// <param name="bytesMax">The memory for them.</param>
internal sealed class NewestVersions(IOrderedReader storage, MvccReader reader, long bytesMax)
{
    /// <summary>Test builds only: a version stays in memory when a newer one is written.</summary>
    public const string BugKeepsReplaced = "storage.keeps-replaced-versions";

    // The memory of an entry in addition to its key and value.
    private const int OverheadBytes = 150;

    // With more memory, a row may be read again after more others.
    private const int BytesPerPlace = 1 << 10;

    private readonly CodecWriter _key = new();

    // The hashes of keys that were not in memory when they were read. Each place has the last one.
    private readonly int[] _lastRead =
        new int[BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(bytesMax / BytesPerPlace, 1 << 14, 1 << 20))];

    // Versions that are read again move to the newer generation. When that is full, the older one is dropped.
    private Generation _newer = new();
    private Generation _older = new();

    /// <summary>False if no write can concern it.</summary>
    public bool FollowsWrites => !_newer.IsEmpty || !_older.IsEmpty;

    /// <summary>Gets the newest version of a key at or below a timestamp, including tombstones; false if there is none.</summary>
    public bool TryGet(Key key, HlcTimestamp at, out MvccValue value)
    {
        MvccKey.EncodePrefix(_key, key);
        if (!_newer.ByKey.TryGetValue(_key.Written, out value))
        {
            var isInMemory = _older.ByKey.TryGetValue(_key.Written, out value);
            if (!isInMemory && !_older.IsEmpty && !WasReadBefore(_key.Written))
            {
                return reader.TryGet(storage, key, at, out value);
            }

            if (!isInMemory && !reader.TryGetNewest(storage, key, out value))
            {
                return false;
            }

            Add(_key.Written, value);
        }

        return value.Timestamp <= at || reader.TryGet(storage, key, at, out value);
    }

    /// <summary>Follows the write or removal of a version.</summary>
    public void NoteWritten(Storage.WriteKind kind, ReadOnlySpan<byte> storageKey, ReadOnlySpan<byte> stored)
    {
        var key = MvccKey.PrefixOf(storageKey);
        var timestamp = MvccKey.TimestampOf(storageKey);
        var isNewer = _newer.ByKey.TryGetValue(key, out var known);
        if ((!isNewer && !_older.ByKey.TryGetValue(key, out known)) || timestamp < known.Timestamp || PlantedBug.Is(BugKeepsReplaced))
        {
            return;
        }

        // If the newest version is removed, an older one may become the newest.
        (isNewer ? _newer : _older).Remove(key);
        if (kind == Storage.WriteKind.Put)
        {
            Add(key, MvccValue.Decode(timestamp, stored));
        }
    }

    /// <summary>Follows the removal of all versions in some span.</summary>
    public void NoteRemoved()
    {
        _newer.Clear();
        _older.Clear();
    }

    // When memory runs short, a row that is read only once would take the place of one that is read often. The hash is the same in every
    // process, because the simulator gives a search in storage a duration.
    private bool WasReadBefore(ReadOnlySpan<byte> key)
    {
        var hash = (int)Crc32C.Append(0, key);
        ref var last = ref _lastRead[hash & (_lastRead.Length - 1)];
        var wasRead = last == hash;
        last = hash;
        return wasRead;
    }

    private void Add(ReadOnlySpan<byte> key, MvccValue value)
    {
        _older.Remove(key);
        _newer.Add(key, value);
        if (_newer.Bytes >= bytesMax / 2)
        {
            (_newer, _older) = (_older, _newer);
            _newer.Clear();
        }
    }

    private sealed class Generation
    {
        private readonly Dictionary<byte[], MvccValue> _values = new(ByteArrayComparer.Instance);

        public Generation() => ByKey = _values.GetAlternateLookup<ReadOnlySpan<byte>>();

        public Dictionary<byte[], MvccValue>.AlternateLookup<ReadOnlySpan<byte>> ByKey { get; }

        public long Bytes { get; private set; }

        public bool IsEmpty => _values.Count == 0;

        public void Add(ReadOnlySpan<byte> key, MvccValue value)
        {
            _ = ByKey.TryAdd(key, value);
            Bytes += key.Length + value.Bytes.Length + OverheadBytes;
        }

        public void Remove(ReadOnlySpan<byte> key)
        {
            if (ByKey.Remove(key, out _, out var removed))
            {
                Bytes -= key.Length + removed.Bytes.Length + OverheadBytes;
            }
        }

        public void Clear()
        {
            _values.Clear();
            Bytes = 0;
        }
    }
}
