namespace OrleansGeo.Schema;

/// <summary>Makes all nodes drop the values that they have cached for the sequences of a table.</summary>
internal static class SequenceCaches
{
    /// <summary>
    /// Gives the table a new version, and returns null when every live node has it. The ranges still accept the earlier version, so that
    /// the transaction of the caller can commit.
    /// </summary>
    public static async Task<GeoError?> DropAsync(GatewayServices core, RequestState caller, TableDescriptor table)
    {
        var scope = core.Host.NewRequest(caller.Remaining);
        var request = new CatalogRequest(
            table.Database, SystemKeys.Table(table.Database, table.Spec.Name), null, RequestIds.Hash("drop cached values"))
        {
            // A draft that holds the table may be waiting for the transaction of the caller.
            PassesDrafts = true,
        };
        var end = await new CatalogCommit(core).RunAsync(scope, request, PlanAsync);
        caller.Cost.AddHops(scope.Cost.Path);
        return end.Error;

        async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync()
        {
            var (now, _, error) = await new CatalogReader(core).ReadTableAsync(scope, new(table.Database, table.Spec.Name));
            return now is null ? (null, error)
                : (new([IndexRequests.Write(now, now.Info with { SchemaVersion = now.Info.SchemaVersion + 1 })]), null);
        }
    }
}
