namespace OrleansGeo.Localities;

/// <summary>Handles a key for which this node's directory has no range: the directory is outdated, or the table was removed.</summary>
internal static class MissingRanges
{
    /// <summary>Test builds only: a request that groups its keys by range waits until its deadline for those of a removed table.</summary>
    public const string BugAwaitsRemovedTable = "gateway.awaits-removed-table";

    public static GeoError NotFoundInTime { get; } = GatewayServices.Deadline("a range was not found in time");

    /// <summary>Refreshes the directory. Returns null if the caller should look for the range again, or else the error.</summary>
    public static async Task<GeoError?> AwaitAsync(GatewayServices core, RequestState scope, Key key)
    {
        if (scope.IsOver)
        {
            return NotFoundInTime;
        }

        if (await core.RefreshSystemAsync(scope) is { } error)
        {
            return error;
        }

        if (!scope.HasOpenWrite && core.Router.IsDropped(core.View, key) && !PlantedBug.Is(BugAwaitsRemovedTable))
        {
            return ErrorOfRemoved(core, scope);
        }

        await core.BackOffAsync(scope, 0);
        return null;
    }

    /// <summary>
    /// Returns the error for a key whose table has no ranges. If the request has found the table by its name in an older view, it must
    /// restart, because that name may have another table now.
    /// </summary>
    public static GeoError ErrorOfRemoved(GatewayServices core, RequestState scope) =>
        scope.Whole.Names.OfAttempt is { } tables && !ReferenceEquals(tables, core.View.Tables)
            ? GatewayServices.Outdated
            : new(GeoErrorKind.NotFound, RangeRequestSender.TableDropped, "no range holds the key any more: the table was dropped");
}
