using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Finds the parents of the rows that a statement reads or writes in a following table. Each parent is given by the values of its key. Runs
/// on the gateway's thread, and throws a <see cref="StoreFailedException"/> for an error.
/// </summary>
internal sealed class FollowedParents(GatewayServices core, RowServices rows, RequestState scope, TransactionState transaction)
{
    /// <summary>True to end with a <see cref="RowsElsewhereException"/> if the parents were in one other region before.</summary>
    public bool MayLeave { get; init; }

    /// <summary>Returns the region for each of some new rows, or null if its parent is missing. The parents must stay there.</summary>
    public async Task<string?[]> LocateAsync(TableDescriptor table, List<Datum[]> keys)
    {
        var key = ForeignKey.Of(scope.View, table, RowLayout.Of(table).References.Following!)
            ?? throw new StoreFailedException(GatewayServices.Outdated);
        var ofRows = await core.RunAsync(keys.Count > KeySteps.RowsOnThreadMax, () => keys.ConvertAll(one => WantedParent.Of(key, one)));
        List<WantedParent> parents = [.. ofRows.OfType<WantedParent>().DistinctBy(static parent => parent.Places.FirstOrDefault())];
        await LeaveIfElsewhereAsync(parents.Select(static parent => parent.Places));
        Check((await new ParentReads(core, new(core, rows.TransactionReads)).LocateAsync(scope, transaction, parents))?.Whole);
        foreach (var parent in parents)
        {
            if (ParentReads.PlaceOf(transaction, parent) is { } place)
            {
                core.ParentHints.Note(parent.Places, place);
            }
        }

        return [.. ofRows.Select(parent => parent is null ? null : RowFollowing.RegionOf(transaction, parent))];
    }

    /// <inheritdoc cref="IStoreReads.FindRegionAsync"/>
    public async Task<string?> FindRegionAsync(TableDescriptor table, NamedParents named)
    {
        if (TenantReads.KeysOf(scope.View, table).FirstOrDefault(one => named.Columns.SequenceEqual(one.Columns)) is not { } key)
        {
            return null;
        }

        WantedParent[] parents = [.. named.Values.Select(one => WantedParent.Of(key, one)!)];
        await LeaveIfElsewhereAsync(parents.Select(static parent => parent.Places));
        var (region, error) = await new TenantReads(core, new(core, rows.TransactionReads), transaction).FindRegionAsync(scope, parents);
        Check(error);
        return region;
    }

    /// <summary>Reads one row of a table that has followers, and remembers where it is.</summary>
    public async Task<FoundValue?[]> FindAsync(RowLocations parent, Func<ValueTask<FoundValue?[]>> find)
    {
        await LeaveIfElsewhereAsync([parent.Places]);
        var found = await find();
        if (found[0] is { } stored)
        {
            core.ParentHints.Note(parent.Places, stored.Key);
        }

        return found;
    }

    private static void Check(GeoError? error) => SqlErrors.ThrowIf(error is null ? null : RowErrors.OfRefusal(error));

    private async ValueTask LeaveIfElsewhereAsync(IEnumerable<ImmutableArray<Key>> parents)
    {
        if (MayLeave && await core.ParentHints.FindHomeAsync(scope, parents) is { } home)
        {
            throw new RowsElsewhereException(home);
        }
    }
}
