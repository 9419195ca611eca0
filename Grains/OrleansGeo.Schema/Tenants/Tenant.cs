namespace OrleansGeo.Schema.Tenants;

/// <summary>A tenant: its tables, and the row with which it begins. That row need not exist.</summary>
internal sealed record Tenant(TenantTables Tables, RowLocations Root)
{
    /// <summary>Finds a table, and checks that it allows some primary keys.</summary>
    public static async Task<(List<Tenant> Tenants, GeoError? Error)> FindAsync(
        GatewayServices core, CatalogReader catalog, RequestState scope, TableRef name, ImmutableArray<ImmutableArray<Datum>> keys)
    {
        var (record, error) = await catalog.TableAsync(scope, name);
        if ((error ?? RowlessObjects.CheckIsTable(record!.Info.Spec)) is { } missing)
        {
            return ([], missing);
        }

        var (tables, tenants) = (new TenantTables(core.View, record!.Info), new List<Tenant>());
        foreach (var key in keys)
        {
            if (RowMapper.TryKey(tables.Root, key, out var row) is { } invalid)
            {
                return ([], invalid);
            }

            tenants.Add(new(tables, new(tables.Root, key, row)));
        }

        return (tenants, null);
    }
}
