using OrleansGeo.Primitives;
using OrleansGeo.Reports;
using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(181, StoreArea.Catalog, RightLevel.Read)]
internal sealed partial record DescribeTenant(TableRef Table, ImmutableArray<Datum> Key) : TableRequest<TenantReport>(Table)
{
    // It lists backups.
    public override StoreRight Right => new(RightLevel.Read, null);

    public override bool IsBulk => true;

    public override bool IsLong => true;
}

[StoreOperation(182, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ReadTenant(TableRef Table, ImmutableArray<Datum> Key, HlcTimestamp? At, ImmutableArray<FollowerScan> Pending)
    : TableRequest<TenantPage>(Table)
{
    public override bool IsBulk => true;
}

[StoreOperation(183, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ReadTenantChanges(TableRef Table, ImmutableArray<Datum> Key, ChangeStart Start)
    : TableRequest<ChangePage>(Table)
{
    public override bool IsBulk => true;
}

[StoreOperation(184, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record RestoreTenant(TableRef Table, ImmutableArray<Datum> Key, HlcTimestamp At)
    : TableRequest<RestoredTenant>(Table)
{
    public override bool IsBulk => true;

    public override bool IsLong => true;
}

[StoreOperation(185, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record EraseRows(TableRef Table, ImmutableArray<ImmutableArray<Datum>> Keys) : TableRequest<OperationInfo>(Table)
{
    /// <summary>The most keys of one request.</summary>
    public const int KeysMax = 1_000;
}
