using System.Buffers.Binary;
using System.Text.Json;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Patterns;

/// <summary>A list on the disk of a machine. A change is visible at once, and survives a crash when its task has ended.</summary>
internal sealed class Journal<T>
{
    private readonly MemoryEngine _engine;
    private readonly List<T> _entries = [];

    /// <summary>Reads the entries that the disk has.</summary>
    public Journal(Machine machine)
    {
        _engine = machine.Disk.Open(machine.Time);
        while (_engine.TryGet(KeyOf(_entries.Count), out var stored))
        {
            _entries.Add(JsonSerializer.Deserialize<T>(stored)!);
        }

        Synced = _entries.Count;
    }

    public IReadOnlyList<T> Entries => _entries;

    /// <summary>The number of entries that survive a crash.</summary>
    public int Synced { get; private set; }

    public Task AppendAsync(T entry) => ReplaceFromAsync(_entries.Count, [entry]);

    /// <summary>Replaces the entries from a position on, atomically.</summary>
    public async Task ReplaceFromAsync(int position, IEnumerable<T> entries)
    {
        var batch = new WriteBatch();
        batch.DeleteRange(KeyOf(position), KeyOf(int.MaxValue));
        _entries.RemoveRange(position, _entries.Count - position);
        Synced = Math.Min(Synced, position);
        foreach (var entry in entries)
        {
            batch.Put(KeyOf(_entries.Count), JsonSerializer.SerializeToUtf8Bytes(entry));
            _entries.Add(entry);
        }

        var count = _entries.Count;
        _engine.Write(batch);
        await _engine.SyncAsync();
        Synced = Math.Min(count, _entries.Count);
    }

    private static byte[] KeyOf(int position)
    {
        var key = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, position);
        return key;
    }
}
