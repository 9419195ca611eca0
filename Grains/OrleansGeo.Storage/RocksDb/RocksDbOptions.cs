using System.Globalization;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>The settings of a <see cref="RocksDbEngine"/>. The defaults suit a node that shares a small machine.</summary>
public sealed record RocksDbOptions
{
    // The index and the filter of a table are read in parts, through the cache. So memory does not grow with the size of the store.
    private const string TableFormat = "block_size=16K;filter_policy=bloomfilter:10;partition_filters=true;index_type=kTwoLevelIndexSearch";
    private const string TableCaching = "cache_index_and_filter_blocks=true;pin_l0_filter_and_index_blocks_in_cache=true";

    /// <summary>The size of a write buffer in memory, from which a table is made. There are up to three.</summary>
    public long WriteBufferBytes { get; init; } = 64L << 20;

    /// <summary>The size of a write-ahead log segment. Its disk space is allocated when it is created.</summary>
    public long SegmentBytes { get; init; } = 32L << 20;

    /// <summary>The number of segments kept for young log entries and open write buffers. Recovery after a crash reads them all.</summary>
    public int SegmentsMax { get; init; } = 8;

    /// <summary>The keys of logs, if there are any.</summary>
    public LogKeySpace? LogKeys { get; init; }

    /// <summary>Keys whose values are replaced or removed soon. These spaces must not overlap each other or the log keys.</summary>
    public IReadOnlyList<ShortLivedKeySpace> ShortLivedKeys { get; init; } = [];

    /// <summary>The size from which a run continues in another file. The index and the filter of one file are in memory.</summary>
    internal long RunFileBytes { get; init; } = 256L << 20;

    /// <summary>The size of a file of bulk puts. Four times as much may be in memory.</summary>
    internal long BulkFileBytes { get; init; } = 16L << 20;

    /// <summary>Called for each synced file of the write-ahead log, for tests of power failures.</summary>
    internal Action<string>? Synced { get; init; }

    /// <summary>
    /// Disk space that is reserved, and released when the disk is full, so that the store can still be opened and emptied. At most a 32nd
    /// of the disk; 0 for none.
    /// </summary>
    public long ReserveBytes { get; init; }

    /// <summary>The size of the cache for uncompressed blocks, indexes and filters.</summary>
    public long BlockCacheBytes { get; init; } = 64L << 20;

    /// <summary>The number of background threads for flushing and compaction.</summary>
    public int BackgroundThreads { get; init; } = 2;

    /// <summary>The maximum number of open files.</summary>
    public int OpenFilesMax { get; init; } = 2_048;

    /// <summary>The names or paths of the native library to try, in order.</summary>
    public IReadOnlyList<string> LibraryNames { get; init; } = RocksDbLibrary.DefaultNames;

    /// <summary>True if a span may contain log keys or short-lived keys.</summary>
    internal bool MayBeYoung(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        var mayBeYoung = LogKeys?.Overlaps(start, end) == true;
        for (var i = 0; i < ShortLivedKeys.Count; i++)
        {
            mayBeYoung |= ShortLivedKeys[i].Overlaps(start, end);
        }

        return mayBeYoung;
    }

    /// <summary>Returns the options of RocksDB for the table of a run.</summary>
    internal static string TableText(string compression) => $"compression={compression};block_based_table_factory={{{TableFormat}}}";

    /// <summary>Returns the options of RocksDB itself, in the text form of its OPTIONS file.</summary>
    internal string ToNativeText(string compression) => string.Join(
        ';',
        "create_if_missing=true",
        "paranoid_checks=true",

        // The write-ahead log also contains all data that is in memory when a database is closed.
        "avoid_flush_during_shutdown=true",

        // Recovery stops at a torn record and drops everything after it, even in later logs. This is the prefix that the contract promises.
        // Absolute consistency would refuse to open the store after every power failure. SyncedMark checks that no synced batch is dropped
        // this way.
        "wal_recovery_mode=kPointInTimeRecovery",

        // The engine closes a full write buffer itself, after syncing its log. RocksDB must not do it earlier.
        $"write_buffer_size={WriteBufferBytes * 4}",
        "max_write_buffer_number=3",

        // A write that waits stops the whole node. Bulk writers pause long before (see IsBehind).
        "level0_slowdown_writes_trigger=48",
        "level0_stop_writes_trigger=64",
        "memtable_prefix_bloom_size_ratio=0.02",
        "memtable_whole_key_filtering=true",
        "level_compaction_dynamic_level_bytes=true",

        // No table of a compaction has keys with different first bytes. So the files of a new table of rows fit into the last level.
        "sst_partitioner_factory={id=SstPartitionerFixedPrefixFactory;length=1}",
        $"compression={compression}",
        $"block_based_table_factory={{block_cache={{capacity={BlockCacheBytes}}};{TableFormat};{TableCaching}}}",
        $"max_open_files={OpenFilesMax.ToString(CultureInfo.InvariantCulture)}",
        "bytes_per_sync=1M",
        "keep_log_file_num=2",
        "max_log_file_size=1M",
        "info_log_level=WARN_LEVEL",
        "stats_dump_period_sec=0",
        "stats_persist_period_sec=0");
}
