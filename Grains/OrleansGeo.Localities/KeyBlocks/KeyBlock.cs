namespace OrleansGeo.Localities;

/// <summary>
/// Consecutive keys of a table that is regional by row, and whose key is a number from a sequence. <b>While a partition has the grant of a
/// block, no other partition has a row in it.</b> So a new row there needs no other region. Every partition has a marker that names the
/// owner, so that a write elsewhere finds the grant and revokes it. See docs/adr/0096. Pure.
/// </summary>
/// <param name="Number">Block 0 begins with the key 1.</param>
internal readonly record struct KeyBlock(long Number)
{
    public const int Size = 256;

    private const int ValueId = 1;

    // The keys of counters begin with the positive id of a column.
    private static readonly Datum s_grants = Datum.FromInt64(-1);
    private static readonly Datum s_markers = Datum.FromInt64(-2);

    /// <summary>True if a table may have grants. Other nodes may still use them after it has lost its sequence.</summary>
    public static bool AreUsedBy(RowLayout layout) => layout is { Regions: not null, KeyPositions: [var key], Table.Partitions.Length: > 1 }
        && layout.Column(key) is { Type: DatumType.Int64 } and ({ Sequence: not null } or { SequenceGeneration: > 0 });

    /// <summary>Returns the block of a row in such a table.</summary>
    public static KeyBlock Of(RowLocations row) => Of(row.Key[0].AsInt64());

    public static KeyBlock Of(long key) => new((long)(((Int128)key - 1) >> int.Log2(Size)));

    /// <summary>Returns the blocks that have only keys between two values.</summary>
    public static IEnumerable<KeyBlock> Within(long first, long last)
    {
        var (from, to) = (Of(first).Number + ((first - 1) % Size == 0 ? 0 : 1), Of(last).Number - (last % Size == 0 ? 0 : 1));
        for (var number = from; number <= to; number++)
        {
            yield return new(number);
        }
    }

    /// <summary>Returns the stored form of a grant or a marker.</summary>
    public static byte[] Encode(long value) => RowCodec.Encode([new ColumnValue(ValueId, Datum.FromInt64(value))]);

    /// <summary>Returns the schema version for which a grant holds, or the partition that a marker names; null if it is missing.</summary>
    public static long? Decode(FoundValue? found) => found?.Value is { } stored ? RowCodec.Decode(stored)[0].Value.AsInt64() : null;

    public Key GrantIn(long partition) => TableKeys.Row(partition, SequenceCounter.Index, s_grants, Datum.FromInt64(Number));

    public Key MarkerIn(long partition) => TableKeys.Row(partition, SequenceCounter.Index, s_markers, Datum.FromInt64(Number));

    public KeySpan RowsIn(long partition) => new(
        TableKeys.Row(partition, TableKeys.PrimaryIndex, KeyAt(1)),
        TableKeys.Row(partition, TableKeys.PrimaryIndex, KeyAt(Size)).PrefixEnd);

    private Datum KeyAt(int place) => Datum.FromInt64(long.CreateSaturating(((Int128)Number * Size) + place));
}
