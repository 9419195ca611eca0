namespace OrleansGeo.Localities;

/// <summary>
/// Does for the keys of <see cref="LocalChildren"/> what <see cref="TenantKeys"/> does for FOLLOWS: a new key or unique value that contains
/// a parent is checked only in the region of that parent. The commit requires that the parent and the grant are still there.
/// </summary>
internal sealed class LocalValues(GatewayServices core, OpenReads reads, RequestState scope, TransactionState transaction)
{
    /// <summary>Test builds only: a value is checked only in the region of its row, wherever its parent is.</summary>
    public const string BugIgnoresParent = "local-children.checks-own-region";

    /// <summary>Limits the writes to one table to their region, if they are inserts whose keys cannot be taken elsewhere.</summary>
    public async Task<(StepWrite[] Writes, GeoError? Error)> NarrowAsync(StepWrite[] writes)
    {
        var layout = RowLayout.Of(writes[0].Row.Table);
        if (writes[0].Regional?.Home?.Region is not { } region || KeyWithin(layout.Table, layout.KeyPositions) is not { } key
            || !Array.TrueForAll(writes, IsNewThere))
        {
            return (writes, null);
        }

        var parents = Array.ConvertAll(writes, write => TenantKeys.ParentIn(key, write.Row.Key));
        var (areLocal, error) = await AreLocalAsync(key, region, parents);
        return (areLocal ? Array.ConvertAll(writes, write => write with { Row = write.Row.OnlyIn(region) }) : writes, error);

        bool IsNewThere(StepWrite write) => write.InsertsUnwrittenKey(transaction.Writes) && write.Regional!.Home?.Region == region;
    }

    /// <summary>Tells a planner which of its new unique values cannot be taken in other regions. Returns null, or the error.</summary>
    public async Task<GeoError?> NarrowAsync(WritePlanner planner)
    {
        foreach (var (index, rows) in planner.RowsWithNewValues())
        {
            if (!index.Spec.NullsNotDistinct && KeyWithin(rows[0].Table, index.ExactPositions) is { } key
                && rows.Select(RegionOf).Distinct().ToList() is [var region])
            {
                var (areLocal, error) = await AreLocalAsync(key, region, Array.ConvertAll(
                    rows, row => new WantedParent(key, key.ParentOf(RowEffect.Current(transaction.Writes, row))!, Cause: 0)));
                if (error is not null)
                {
                    return error;
                }

                if (areLocal)
                {
                    planner.CheckOnlyNearby(index);
                }
            }
        }

        return null;
    }

    private ForeignKey? KeyWithin(TableDescriptor table, int[] positions) => LocalChildren.KeysOf(scope.View, table)
        .FirstOrDefault(key => Array.TrueForAll(key.Columns, positions.Contains) && LocalChildren.MayHaveGrants(key));

    private string RegionOf(RowLocations row) => TenantWrite.RegionOf(row, transaction.Writes);

    private async Task<(bool AreLocal, GeoError? Error)> AreLocalAsync(ForeignKey key, string region, WantedParent[] parents)
    {
        if (await new ParentReads(core, reads).LocateInAsync(scope, transaction, parents, region) is { } unread)
        {
            return (false, unread);
        }

        if (!Array.TrueForAll(parents, parent => TenantKeys.IsOnlyIn(transaction, parent, region)) && !PlantedBug.Is(BugIgnoresParent))
        {
            return (false, null);
        }

        return await new TenantReads(core, reads, transaction).AreLocalAsync(scope, key, region, isForWrite: true);
    }
}
