namespace OrleansGeo.Localities;

/// <summary>
/// The state of a scan of many spans with a fragment, at one timestamp. <see cref="FragmentReads"/> or <see cref="OpenFragments"/> fills
/// it on the gateway's thread, and its reader empties it on any thread; they take turns. The rows come in the order of their keys, whatever
/// the ranges and partitions and however the answers were cut. So a sum of floats does not depend on them. Pure.
/// </summary>
/// <param name="table">The table.</param>
/// <param name="partitions">The spans in each partition that may have rows.</param>
/// <param name="descending">Whether the rows come in reverse order.</param>
/// <param name="rowsWanted">The number of rows that will probably be enough; null if all are needed.</param>
internal sealed class FragmentScan(TableDescriptor table, List<PartitionScan> partitions, bool descending, int? rowsWanted)
{
    /// <summary>The number of ranges that are asked at once.</summary>
    public const int PartsAtOnce = 16;

    private const int RowsPerCallMax = 16_384;

    private int _rowsPerCall = Math.Clamp(rowsWanted ?? RowsPerCallMax, 1, RowsPerCallMax);

    public TableDescriptor Table => table;

    public IReadOnlyList<PartitionScan> Partitions => partitions;

    public bool ReadsAll => rowsWanted is null;

    /// <summary>The timestamp, once it is chosen. A transaction has its own instead.</summary>
    public FixedReadTimestamp Pin { get; set; }

    /// <summary>True when all rows and groups were taken.</summary>
    public bool IsDone => partitions.All(static partition => partition.Current is null);

    /// <summary>True if a range has yet to answer for some keys.</summary>
    public bool HasRest => partitions.Exists(static partition => partition.Parts.Any(static part => part.Rest is not null));

    /// <summary>The calls that run while the reader works; null if there are none.</summary>
    public FragmentCalls? Ahead { get; set; }

    /// <summary>The size of the rows and groups that the reader can take next.</summary>
    public long HeldBytes => partitions.Sum(static partition => partition.Current?.HeldBytes ?? 0);

    /// <summary>The number of these rows.</summary>
    public int HeldRows => partitions.Sum(static partition => partition.Current?.HeldRows ?? 0);

    /// <summary>Returns the calls to make next. Each round asks for more rows than the one before.</summary>
    /// <param name="at">The timestamp.</param>
    /// <param name="isEarly">The reader has yet to take the last answers.</param>
    public (ScanPart Part, RangeOperation.Scan Operation)[] NextCalls(HlcTimestamp at, bool isEarly = false)
    {
        var (rows, ahead) = (_rowsPerCall, ReadsAll ? Math.Max(1, PartsAtOnce / partitions.Count) : 1);
        _rowsPerCall = Math.Min(4 * rows, RowsPerCallMax);
        var calls = new List<(ScanPart, RangeOperation.Scan)>();
        foreach (var partition in partitions)
        {
            var first = partition.Current;
            foreach (var part in partition.Parts.Take(ahead))
            {
                if (part.WantsMore || (isEarly && part == first && part.HasRoom))
                {
                    calls.Add((part, part.OperationOf(at, rows)));
                }
            }
        }

        return [.. calls];
    }

    /// <summary>Returns a strong call for each part.</summary>
    public (ScanPart Part, RangeOperation.Scan Operation)[] StrongCalls() =>
        [.. partitions.SelectMany(static partition => partition.Parts).Select(part => (part, part.OperationOf(null, _rowsPerCall)))];

    /// <summary>Returns the partial groups of the next answer that has some, or null.</summary>
    public byte[]? TakeGroups() =>
        partitions.Select(static partition => partition.Current?.TakeGroups()).FirstOrDefault(static groups => groups is not null);

    /// <summary>Takes the next row, and returns the position of its partition. Returns -1 if that row is not known.</summary>
    public int TakeRow(out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        key = value = [];
        var next = FindNext();
        if (next >= 0)
        {
            partitions[next].Current!.TakeRow(out key, out value);
        }

        return next;
    }

    // A partition whose next row is not known may have the first one.
    private int FindNext()
    {
        var best = -1;
        for (var i = 0; i < partitions.Count; i++)
        {
            if (partitions[i].Current is not { } part)
            {
                continue;
            }

            if (part.NextBatch is null)
            {
                return -1;
            }

            best = best < 0 || partitions[i].NextName.SequenceCompareTo(partitions[best].NextName) > 0 == descending ? i : best;
        }

        return best;
    }
}
