using OrleansGeo.Descriptions;
using OrleansGeo.Reports;
using OrleansGeo.Schema;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A tenant whose calls mostly come from one region, and cost round trips from there.</summary>
/// <param name="Parent">Its row.</param>
/// <param name="Most">The calls from that region.</param>
/// <param name="Regions">The calls from all regions.</param>
internal sealed record FarTenant(WantedParent Parent, TenantCalls Most, TenantCalls[] Regions);

/// <summary>
/// Finds tenants that should move to their callers. The evidence does not say where a tenant is. Its row is read instead, so a tenant that
/// has moved or was deleted gets no advice. Pure.
/// </summary>
internal sealed class TenantAdvisor(SystemView view, DatabaseSpec database, Evidence evidence)
{
    /// <summary>The rows of so many tenants are read for one request.</summary>
    public const int TenantsMax = 20;

    // Each call that the nodes may have forgotten is taken as one from the present region of the tenant.
    private readonly long _forgotten = evidence.Nodes.Sum(static node => node.ForgottenCallsMax);

    /// <summary>Returns the tenants that may get advice, those with the most far calls first.</summary>
    public FarTenant[] FindCandidates()
    {
        if (!evidence.CoversAllRegions || database.Placement == PlacementPolicy.Restricted)
        {
            return [];
        }

        var all = from use in evidence.Nodes.SelectMany(static node => node.Tenants)
                  group use by (use.Table, Name: RowReferences.NameOf(use.Key.AsSpan())) into same
                  let regions = SumByRegion(same)
                  let most = regions.MaxBy(static one => one.Calls)!
                  where 2 * most.Calls > regions.Sum(static one => one.Calls) && IsWorthMoving(most, callsAtHome: 0)
                  orderby most.FarCalls descending, same.Key.Table, same.Key.Name
                  let parent = RowOf(same.First(), most.Region)
                  where parent is not null
                  select new FarTenant(parent, most, regions);
        return [.. all.Take(TenantsMax)];
    }

    /// <summary>Returns the move of a tenant that was found in a region; null if it should stay there.</summary>
    public TableAdvice? Advise(FarTenant tenant, string home)
    {
        var (key, most) = (tenant.Parent.Key, tenant.Most);
        var (table, atHome) = (key.Parent.Table, tenant.Regions.Where(one => one.Region == home).Sum(static one => one.Calls));
        var permitted = Domicile.RegionsOf(database, home);
        var condition = string.Join(" AND ", key.ParentColumns.Select(position => table.Spec.Columns[position]).Zip(
            tenant.Parent.Values, static (column, value) => $"{Identifiers.Quote(column.Name)} = {TablePrinter.LiteralOf(value, column)}"));

        // A terminal shows control characters as escapes, and the statement would then name another tenant.
        if (home == most.Region || !IsWorthMoving(most, atHome) || (!permitted.IsEmpty && !permitted.Contains(most.Region))
            || condition.Any(char.IsControl))
        {
            return null;
        }

        var calls = (double)tenant.Regions.Sum(static one => one.Calls);
        return new(
            AdviceKind.TenantRegion, [table.Spec.Name],
            $"{evidence.InPeriod}, {AmountText.Percent(most.Calls / calls)} of the calls for the tenant with {condition} in "
            + $"{table.Spec.Name} came from {most.Region}, and {AmountText.Percent(atHome / calls)} from its region {home}.",
            $"UPDATE {Advisor.NameInStatement(table)} SET {Identifiers.Quote(RowLayout.Of(table).Regions!.Name)} = "
            + $"{Identifiers.QuoteText(most.Region)} WHERE {condition}",
            most.FarCalls - atHome, SavedRowsRead: 0);
    }

    private static TenantCalls[] SumByRegion(IEnumerable<TenantUse> uses) =>
    [
        .. from calls in uses.SelectMany(static use => use.Regions)
           group calls by calls.Region into same
           select new TenantCalls(same.Key, same.Sum(static one => one.Calls), same.Sum(static one => one.FarCalls)),
    ];

    private bool IsWorthMoving(TenantCalls most, long callsAtHome) => most.FarCalls - callsAtHome - _forgotten >= PlacementAdvisor.SavedMin
        && most.FarCalls >= PlacementAdvisor.HomeGainMin * (callsAtHome + _forgotten);

    // Returns null unless an UPDATE of the region column can move the tenant to a region.
    private WantedParent? RowOf(TenantUse tenant, string region)
    {
        if (view.TableOf(tenant.Table)?.Info is not { Becomes: null, Spec.Locality: TableLocality.RegionalByRow { As: null } } table
            || FollowingKeys.Of(table.Spec) is not null || table.PartitionIn(region) is not { TakesRows: true }
            || table.Referrers.Any(referrer => ForeignKeyRules.RegionIn(table, referrer.ColumnIds) is not null))
        {
            return null;
        }

        // The type of the key may have changed since the calls.
        var key = ForeignKey.AllTo(view, table).FirstOrDefault(static one => one.Spec.IsFollowing);
        return key?.ParentColumns.Select(position => table.Spec.Columns[position].Type)
            .SequenceEqual(tenant.Key.Select(static value => value.Type)) == true
                ? WantedParent.Of(key, [.. tenant.Key])
                : null;
    }
}
