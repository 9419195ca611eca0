namespace OrleansGeo.Localities;

/// <summary>
/// Searches for the outcomes of requests in a table that was replaced. Its ranges have refused all writes since before the replacement,
/// so a request that they have not recorded never will be.
/// </summary>
internal static class FormerOutcomes
{
    /// <summary>Test builds only: a request that is repeated after its table was replaced is executed again.</summary>
    public const string BugForgets = "rewrites.forgets-outcomes";

    /// <summary>Runs a search with the version that the ranges of a replaced table accept. Returns the default if it is not kept.</summary>
    public static async Task<T?> AskAsync<T>(
        GatewayServices core, RequestState scope, TableDescriptor former, Func<RequestState, Task<T>> search)
    {
        if (!core.View.Dropped.TryGetValue(former.Id, out var kept) || !DroppedTables.MayBeKept(core.View, kept.Info)
            || PlantedBug.Is(BugForgets))
        {
            return default;
        }

        var part = scope.Fork();
        part.Schema.RelyOn(new());
        foreach (var table in scope.Schema.Tables?.All.Prepend(kept.Info) ?? [kept.Info])
        {
            part.Schema.Tables!.Add(table);
        }

        var found = await search(part);
        scope.Join([part]);
        return found;
    }
}
