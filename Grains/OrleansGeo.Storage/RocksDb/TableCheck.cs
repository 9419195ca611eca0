using System.Runtime.InteropServices;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Verifies one table on the disk. A cursor would get blocks from the caches, and RocksDB's own verification reads all tables in one call
/// that cannot be paused. So an empty database without caches ingests a link to the table, and verifies its blocks first.
/// </summary>
internal static unsafe partial class TableCheck
{
    private const string ScratchFolder = "table-check";
    private const string Options = "create_if_missing=true;disable_auto_compactions=true;info_log_level=FATAL_LEVEL;"
        + "stats_dump_period_sec=0;stats_persist_period_sec=0;block_based_table_factory={no_block_cache=true}";

    private const nuint ReadAheadBytes = 1 << 20;

    /// <summary>Lists the tables that a database consists of.</summary>
    public static List<StoragePart> ListTables(NativeHandle db)
    {
        using var files = new NativeHandle(LiveFiles(db.Value), static (_, value) => LiveFilesDestroy(value), new());
        var tables = new List<StoragePart>();
        for (var i = 0; i < LiveFilesCount(files.Value); i++)
        {
            tables.Add(new(Path.GetFileName(Marshal.PtrToStringUTF8(LiveFileName(files.Value, i))!), (long)LiveFileSize(files.Value, i)));
        }

        return tables;
    }

    /// <summary>Reads a table of the store in a folder. It uses nothing of the open store, so any thread may call it.</summary>
    public static FileCheck Run(string folder, StoragePart table)
    {
        var file = new FileInfo(Path.Combine(folder, table.Name));
        if (!file.Exists || file.Length != table.Bytes)
        {
            return new(false, $"{file.FullName} {(file.Exists ? $"has {file.Length} bytes instead of {table.Bytes}" : "is missing")}");
        }

        // Not every file system can bypass the page cache.
        var scratch = Path.Combine(folder, ScratchFolder);
        var check = Ingest(scratch, file.FullName, Options + ";use_direct_reads=true");
        return check is (false, null) ? Ingest(scratch, file.FullName, Options) : check;
    }

    private static FileCheck Ingest(string scratch, string path, string optionsText)
    {
        Delete(scratch);
        try
        {
            using var db = TryOpen(scratch, optionsText);
            if (db is null)
            {
                return new(false, null);
            }

            using var options = new NativeHandle(
                RocksDbNative.IngestOptionsCreate(), static (_, value) => RocksDbNative.IngestOptionsDestroy(value), new());
            AllowTablesOfDatabases(options.Value, 1);
            LinkFiles(options.Value, 1);
            VerifyChecksums(options.Value, 1);
            ReadAhead(options.Value, ReadAheadBytes);
            byte* error = null;
            RocksDbNative.Ingest(db.Value, [path], 1, options.Value, &error);
            return RocksDbError.Take(error) is { } text ? new(false, RocksDbError.IsDamagedTable(text) ? text : null) : new(true, null);
        }
        finally
        {
            Delete(scratch);
        }
    }

    private static NativeHandle? TryOpen(string scratch, string optionsText)
    {
        using var options = new NativeHandle(
            RocksDbNative.OptionsCreate(), static (_, value) => RocksDbNative.OptionsDestroy(value), new());
        byte* error = null;
        RocksDbNative.OptionsFromString(options.Value, optionsText, options.Value, &error);
        var db = error is null ? RocksDbNative.Open(options.Value, scratch, &error) : 0;
        return RocksDbError.Take(error) is null ? new(db, static (_, value) => RocksDbNative.Close(value), new()) : null;
    }

    private static void Delete(string scratch)
    {
        if (Directory.Exists(scratch))
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_livefiles")]
    private static partial nint LiveFiles(nint db);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_livefiles_destroy")]
    private static partial void LiveFilesDestroy(nint files);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_livefiles_count")]
    private static partial int LiveFilesCount(nint files);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_livefiles_name")]
    private static partial nint LiveFileName(nint files, int index);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_livefiles_size")]
    private static partial nuint LiveFileSize(nint files, int index);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_allow_db_generated_files")]
    private static partial void AllowTablesOfDatabases(nint options, byte value);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_link_files")]
    private static partial void LinkFiles(nint options, byte value);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_verify_checksums_before_ingest")]
    private static partial void VerifyChecksums(nint options, byte value);

    [LibraryImport(RocksDbNative.Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_verify_checksums_readahead_size")]
    private static partial void ReadAhead(nint options, nuint bytes);
}
