using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>The conditions of a scan on the rows or index entries of one partition, for a replica, which has no schema. Pure.</summary>
/// <param name="Checks">All must hold.</param>
/// <param name="KeyColumnIds">The column of each value of a stored key, or -1; empty if no check is on one of them.</param>
/// <param name="Expiry">Expired rows are not taken; null to take them.</param>
/// <param name="SkippedMax">The scan ends when so many rows were not taken.</param>
[Encoded]
internal sealed record RowSelector(ImmutableArray<RowCheck> Checks, ImmutableArray<int> KeyColumnIds, RowExpiry? Expiry, int SkippedMax)
    : IRowSelector
{
    // No column has this id, so its check uses the default.
    private const int ConstantId = 0;

    private readonly int _weight = 1 + Checks.Sum(Comparisons);

    int IRowSelector.Weight => _weight;

    /// <summary>Returns the selector of valid conditions. It takes expired rows too, and has no limit.</summary>
    /// <param name="layout">The table.</param>
    /// <param name="index">The index, which must hold all columns of the conditions; null for rows.</param>
    /// <param name="where">The conditions.</param>
    /// <param name="stored">A key in the partition.</param>
    public static RowSelector Of(RowLayout layout, RowIndex? index, ImmutableArray<ScanCondition> where, Key stored)
    {
        var (ids, inKey, isKeyUsed) = (layout.Table.ColumnIds, index?.KeyPositions ?? layout.KeyPositions, false);
        ImmutableArray<RowCheck> checks = [.. where.Select(condition => RowCheck.Of(layout, condition, SourceOf))];
        return new(checks, isKeyUsed ? [.. inKey.Select(position => position < 0 ? -1 : ids[position])] : [], null, int.MaxValue);

        (int, Datum) SourceOf(int position)
        {
            if (layout.Regions is { } regions && position == regions.Position && (index is not null || !regions.IsInKey))
            {
                return (ConstantId, Datum.FromString(regions.PartitionOf(stored).Region));
            }

            isKeyUsed |= inKey.Contains(position);
            return (ids[position], index is not null || inKey.Contains(position) ? Datum.Null : layout.Missing(position));
        }
    }

    public bool Takes(Key key, ReadOnlySpan<byte> value, HlcTimestamp version, HlcTimestamp at)
    {
        var inKey = KeyColumnIds.IsEmpty ? [] : RowMapper.KeyOf(key);
        foreach (var check in Checks)
        {
            if (!check.Holds(value, KeyColumnIds.AsSpan(), inKey.AsSpan()))
            {
                return false;
            }
        }

        return Expiry is null || Expiry.ExpiresAt(key, value, version) > at;
    }

    private static int Comparisons(RowCheck check) => check.Operands.IsEmpty ? 1 : check.Operands.Sum(Comparisons);
}
