namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Consecutive records of a <see cref="WalSegment"/>. Young writes are counted by section, so that they can be moved to RocksDB in small
/// steps, and without reading the sections that have none.
/// </summary>
/// <param name="Number">Sections are numbered from 1, through all segments, since the store was opened.</param>
/// <param name="Segment">The segment.</param>
/// <param name="Start">The position of its first record.</param>
/// <param name="FirstSequence">The sequence of that record.</param>
internal sealed record WalSection(long Number, WalSegment Segment, long Start, long FirstSequence)
{
    /// <summary>The position after its last record.</summary>
    internal long End { get; set; }

    /// <summary>The number of entries that were written here and are not in RocksDB.</summary>
    internal int YoungEntries { get; set; }
}
