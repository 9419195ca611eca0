namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Removes deleted data from the files of a store. It stays in three places: in the segments of the write-ahead log, in tables, and as the
/// first and last keys of tables in RocksDB's manifest. A purge replaces them in this order. See docs/adr/0099.
/// </summary>
internal sealed class StorePurge(RocksDbEngine engine, NativeHandle db, WriteAheadLog log, BulkFiles bulkFiles) : IDisposable
{
    // One compaction writes at most about so much before it removes its inputs.
    private const long CompactionBytesMax = 2L << 30;

    private FullCompaction? _compaction;

    /// <inheritdoc cref="IStorageEngine.Purge"/>
    public IEnumerable<string> Run() => AwaitReaders().Concat(PurgeLog()).Concat(PurgeTables()).Concat(PurgeManifest());

    public void Dispose() => _compaction?.Dispose();

    // A compaction keeps what a snapshot can see, and a cursor keeps the files that it reads.
    private IEnumerable<string> AwaitReaders()
    {
        var (readers, file) = (engine.ListChildren(), bulkFiles.PendingId);
        while (readers.Intersect(engine.ListChildren()).Any() || (file != 0 && file == bulkFiles.PendingId))
        {
            yield return "earlier reads are still running";
            engine.StoreIdleLoads();
        }
    }

    private IEnumerable<string> PurgeLog()
    {
        engine.ThrowIfUnusable();
        var last = log.ActiveNumber;
        engine.StoreYoung();
        log.MarkForPurge();
        engine.RollNow();
        while (log.Oldest.Number <= last)
        {
            yield return "its write buffers are being stored";
            engine.ThrowIfUnusable();
            engine.NoteStored();
            if (!engine.HasClosedMemtables && log.Oldest.Number <= last)
            {
                engine.RollNow();
            }
        }

        engine.RollNow();
        try
        {
            log.ClearFree();
        }
        catch (IOException reason)
        {
            throw engine.Fail($"A write to the store in {engine.Folder} failed: {reason.Message}");
        }
    }

    // RocksDB does not say whether a manual compaction was complete. It was if none of the former tables is left.
    private IEnumerable<string> PurgeTables()
    {
        var former = new DirectoryInfo(engine.Folder).GetFiles("*.sst");
        while (Array.Exists(former, static table => File.Exists(table.FullName)))
        {
            while (engine.MeasureSpace()?.FreeBytes < Math.Min(CompactionBytesMax, former.Sum(static table => table.Length)))
            {
                yield return "it needs more free disk space to rewrite its files";
            }

            foreach (var wait in AwaitTables().Concat(Compact()).Concat(AwaitReaders()))
            {
                yield return wait;
            }
        }
    }

    // A manual compaction first closes the memtable, whose log must be synced. So no write may come before it has done that.
    private IEnumerable<string> Compact()
    {
        engine.SyncLog();
        engine.TouchMemtable();
        _compaction = new(db);
        _compaction.AwaitEmptyMemtable();
        engine.CloseMemtable(log.ActiveNumber - 1, waits: false);
        do
        {
            yield return "it is rewriting its files";
        }
        while (!_compaction.HasEnded);
    }

    // RocksDB begins a new manifest when it adds a table and finds the old one too large.
    private IEnumerable<string> PurgeManifest()
    {
        var former = Directory.GetFiles(engine.Folder, "MANIFEST-*");
        LimitManifest(isTiny: true);
        while (Array.Exists(former, File.Exists))
        {
            engine.TouchMemtable();
            engine.CloseMemtableForFile();
            foreach (var wait in AwaitTables().Prepend("it is rewriting its manifest"))
            {
                yield return wait;
            }
        }

        LimitManifest(isTiny: false);
    }

    private IEnumerable<string> AwaitTables()
    {
        engine.ThrowIfUnusable();
        for (engine.NoteStored(); engine.HasClosedMemtables; engine.NoteStored())
        {
            yield return "its write buffers are being stored";
            engine.ThrowIfUnusable();
        }
    }

    private void LimitManifest(bool isTiny)
    {
        engine.ThrowIfUnusable();
        if (NativeDatabase.LimitManifest(db, isTiny) is { } text)
        {
            throw engine.FailBy("A change of the options of", text);
        }
    }
}
