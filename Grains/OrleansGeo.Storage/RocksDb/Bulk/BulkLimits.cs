namespace OrleansGeo.Storage.RocksDb;

/// <summary>The sizes for bulk puts, which all follow from that of a file.</summary>
/// <param name="FileBytes">A load with so many bytes in memory is written to a file.</param>
internal readonly record struct BulkLimits(long FileBytes)
{
    internal const int PiecesMax = 8_192;

    /// <summary>The memory for all loads. Further puts go to the memtable.</summary>
    internal long BufferBytes => FileBytes * 4;

    /// <summary>Smaller loads go to the memtable, because RocksDB never merges the files of its last level with their neighbours.</summary>
    internal long FileBytesMin => FileBytes / 16;

    /// <summary>Fewer bytes do not begin a load.</summary>
    internal long FirstPieceBytesMin => FileBytes / 1_024;

    /// <summary>The bytes of idle loads that one call moves to the memtable, which takes some milliseconds.</summary>
    internal long MovedBytesMax => FileBytes / 64;
}
