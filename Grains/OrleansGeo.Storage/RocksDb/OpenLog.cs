namespace OrleansGeo.Storage.RocksDb;

/// <summary>The log and the synced mark of a folder. A store of a version that used RocksDB's own log has neither yet.</summary>
internal sealed record OpenLog(WriteAheadLog Log, SyncedMark Mark)
{
    internal static OpenLog Of(string folder, RocksDbOptions options, NativeHandle db)
    {
        var logs = Path.Combine(folder, RocksDbEngine.LogFolder);
        if (!Directory.Exists(logs))
        {
            RefuseLoss(folder, db);
        }

        DurableFolder.Create(logs);
        SyncedMark.Delete(folder);
        var mark = new SyncedMark(logs);
        try
        {
            return new(WriteAheadLog.Open(logs, options), mark);
        }
        catch
        {
            mark.Dispose();
            throw;
        }
    }

    internal static StorageCorruptException LostWrites(string folder, long recovered, long synced) => new(
        $"The store in {folder} lost writes that were durable (recovered up to {recovered}, synced up to {synced}).");

    private static void RefuseLoss(string folder, NativeHandle db)
    {
        var recovered = (long)RocksDbNative.LatestSequenceNumber(db.Value);
        if (!SyncedMark.Exists(folder))
        {
            if (recovered > 0)
            {
                throw new StorageCorruptException(
                    $"The store in {folder} lost writes: its write-ahead log, the subfolder {RocksDbEngine.LogFolder}, is missing.");
            }

            return;
        }

        using var mark = new SyncedMark(folder);
        if (recovered < mark.Sequence)
        {
            throw LostWrites(folder, recovered, mark.Sequence);
        }
    }
}
