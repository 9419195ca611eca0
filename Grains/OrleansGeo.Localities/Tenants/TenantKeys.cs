namespace OrleansGeo.Localities;

/// <summary>
/// A key or unique value that contains the parent of its row can be taken only by a row with the same parent. All of these are in one
/// region, so a new value is checked only there. Pure.
/// </summary>
internal static class TenantKeys
{
    /// <summary>Test builds only: a unique value of a tenant is not checked again in the region to which its new row moves.</summary>
    public const string BugChecksFirstRegion = "tenants.checks-first-region";

    /// <summary>True if rows of a table that are equal in the columns at some positions are in one region.</summary>
    /// <remarks>Rows that have outlived their parent may be anywhere.</remarks>
    public static bool AreInOneRegion(TableDescriptor table, int[] positions) =>
        FollowingKeys.Of(table.Spec) is { Valid: true, Link: { } link } && !FollowingKeys.MayHaveOrphans(table.Spec)
        && RowReferences.PositionsOf(table, link.ColumnIds).All(positions.Contains);

    /// <summary>Limits the inserts among the writes to one table to the regions in which their parents were located.</summary>
    public static StepWrite[] Narrow(SystemView view, TransactionState transaction, StepWrite[] writes)
    {
        var layout = RowLayout.Of(writes[0].Row.Table);
        return layout.References.Following is { } spec && AreInOneRegion(layout.Table, layout.KeyPositions)
            && ForeignKey.Of(view, layout.Table, spec) is { } key
            ? Array.ConvertAll(writes, write => Narrow(key, transaction, write))
            : writes;
    }

    /// <summary>Returns the parent that the primary key of a row names.</summary>
    public static WantedParent ParentIn(ForeignKey key, ImmutableArray<Datum> row)
    {
        var keyPositions = RowLayout.Of(key.Child).KeyPositions;
        return WantedParent.Of(key, Array.ConvertAll(key.Columns, column => row[Array.IndexOf(keyPositions, column)]))!;
    }

    /// <summary>True if a parent was located in a region. One that the running statement has moved has not fetched its followers.</summary>
    public static bool IsOnlyIn(TransactionState transaction, WantedParent parent, string region) =>
        ParentReads.PlaceOf(transaction, parent) is { } place && parent.RegionOf(place) == region
        && !parent.Places.Any(other => other != place && transaction.Writes.ContainsKey(other));

    private static StepWrite Narrow(ForeignKey key, TransactionState transaction, StepWrite write) =>
        write is { Write.Kind: WriteKind.Insert, Regional.Home.Region: var region } && !write.Row.Places.Any(transaction.Writes.ContainsKey)
        && IsOnlyIn(transaction, ParentIn(key, write.Row.Key), region)
            ? write with { Row = write.Row.OnlyIn(region) }
            : write;
}
