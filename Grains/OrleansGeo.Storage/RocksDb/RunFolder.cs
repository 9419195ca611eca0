using System.Collections.Concurrent;
using System.Globalization;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// The runs and bulk files of a store, in a folder of their own. RocksDB ingests a table by linking it, and then removes it from here.
/// </summary>
internal sealed unsafe class RunFolder(string store, NativeHandle db, string compression, long fileBytes, HandleCount count) : IDisposable
{
    private readonly string _folder = Path.Combine(store, "runs");

    // Never enumerated to make a decision.
    private readonly ConcurrentDictionary<long, RocksDbRunWriter> _writers = new();
    private long _lastId;

    internal RocksDbRunWriter Create(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        var id = ++_lastId;
        return _writers[id] = new(this, id, start.ToArray(), end.ToArray(), fileBytes);
    }

    internal void Take(SortedRun run) => (_writers.GetValueOrDefault(run.Id) ?? throw SortedRunWriter.Unknown()).Take();

    internal void Forget(long id) => _writers.TryRemove(id, out _);

    internal TableFile CreateFile(string path) => new(path, compression, count);

    internal string PathOf(long id, int file) => Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"{id}-{file}.sst"));

    internal string PathOfBulk(long id) => Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"bulk-{id}.sst"));

    internal IEnumerable<string> PathsOf(SortedRun run) => Enumerable.Range(0, run.Files).Select(file => PathOf(run.Id, file));

    /// <summary>Removes a file that the store does not need. If that fails, the next start removes it.</summary>
    internal static void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception reason) when (reason is IOException or UnauthorizedAccessException)
        {
            // See Clear.
        }
    }

    internal void SyncEntries() => DurableFolder.SyncEntries(_folder);

    /// <summary>True if all files of a run are here. RocksDB removes the first of them only when it has all durably.</summary>
    internal bool Holds(SortedRun run) => PathsOf(run).All(File.Exists);

    /// <summary>Adds files to the store, all or none, above all that it contains. Returns the error, if any.</summary>
    internal string? Ingest(string[] paths)
    {
        using var options = new NativeHandle(
            RocksDbNative.IngestOptionsCreate(), static (_, value) => RocksDbNative.IngestOptionsDestroy(value), count);
        RocksDbNative.IngestOptionsMoveFiles(options.Value, 1);
        byte* error = null;
        RocksDbNative.Ingest(db.Value, paths, (nuint)paths.Length, options.Value, &error);
        return RocksDbError.Take(error);
    }

    /// <summary>Removes what an earlier process has left. Call it when RocksDB has every run that the write-ahead log names.</summary>
    internal void Clear()
    {
        DurableFolder.Create(_folder);
        foreach (var path in Directory.GetFiles(_folder))
        {
            File.Delete(path);
        }
    }

    public void Dispose()
    {
        foreach (var writer in _writers.Values)
        {
            writer.Dispose();
        }
    }
}
