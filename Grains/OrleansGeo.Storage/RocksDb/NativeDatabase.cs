namespace OrleansGeo.Storage.RocksDb;

/// <summary>Opens or creates the database of RocksDB in the folder of a store.</summary>
internal static unsafe class NativeDatabase
{
    /// <summary>Returns the database, and the compression that its library has.</summary>
    internal static (NativeHandle Db, string Compression) Open(string folder, RocksDbOptions options, HandleCount count)
    {
        // RocksDB would begin an empty store, and delete the tables.
        if (!File.Exists(Path.Combine(folder, "CURRENT")) && SyncedMark.Exists(Path.Combine(folder, RocksDbEngine.LogFolder)))
        {
            throw new StorageCorruptException($"The store in {folder} is damaged: the file CURRENT is missing.");
        }

        var compression = "kLZ4Compression";
        var (db, text) = TryOpen(folder, options, compression, count);
        if (text is not null && RocksDbError.IsUnknownCompression(text))
        {
            // The library was built without LZ4.
            compression = "kNoCompression";
            (db, text) = TryOpen(folder, options, compression, count);
        }

        return text switch
        {
            null => (new(db, static (_, value) => RocksDbNative.Close(value), count), compression),
            _ when RocksDbError.IsLocked(text) => throw new StorageUnavailableException(
                $"The folder {folder} is in use by another node: stop that node or choose another folder ({text})."),
            _ when RocksDbError.IsDamage(text) || RocksDbError.IsManifestMissing(text) =>
                throw new StorageCorruptException($"The store in {folder} is damaged: {text}"),
            _ => throw new StorageUnavailableException($"The folder {folder} cannot be opened as a store: {text}"),
        };
    }

    /// <summary>Makes each change of the tables begin a new manifest, or restores the defaults. Returns the error, if any.</summary>
    internal static string? LimitManifest(NativeHandle db, bool isTiny)
    {
        byte* error = null;
        RocksDbNative.SetOptions(
            db.Value, 2, ["max_manifest_file_size", "max_manifest_space_amp_pct"], isTiny ? ["1", "0"] : ["1073741824", "500"], &error);
        return RocksDbError.Take(error);
    }

    private static (nint Db, string? Error) TryOpen(string folder, RocksDbOptions options, string compression, HandleCount count)
    {
        using var native = new NativeHandle(RocksDbNative.OptionsCreate(), static (_, value) => RocksDbNative.OptionsDestroy(value), count);
        byte* error = null;
        RocksDbNative.OptionsFromString(native.Value, options.ToNativeText(compression), native.Value, &error);
        if (RocksDbError.Take(error) is { } text)
        {
            throw new StorageUnavailableException($"This version of RocksDB cannot be used: {text}");
        }

        RocksDbNative.OptionsParallelism(native.Value, options.BackgroundThreads);
        var db = RocksDbNative.Open(native.Value, folder, &error);
        return (db, RocksDbError.Take(error));
    }
}
