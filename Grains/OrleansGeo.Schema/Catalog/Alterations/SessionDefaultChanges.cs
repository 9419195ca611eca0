using OrleansGeo.Requests;

namespace OrleansGeo.Schema;

/// <summary>Changes the settings with which connections to a database begin. SQL has checked their names and values.</summary>
internal sealed class SessionDefaultChanges(GatewayServices core, CatalogCommit commit, CatalogChanges changes)
{
    // Every change of a table writes them again, with the record of its database.
    private const int CountMax = 50;
    private const int CharsMax = 8_000;

    public async Task<GeoResult<DatabaseInfo>> SetAsync(RequestState scope, SetSessionDefault request)
    {
        if (await core.RequireVersionAsync(scope, ClusterVersion.Third, "a database gets defaults for settings", null) is { } early)
        {
            return scope.Fail<DatabaseInfo>(early);
        }

        var anchor = SystemKeys.Database(request.Database);
        var body = RequestIds.Hash($"set default {request.Name?.Length} {request.Value?.Length} {request.Name} {request.Value}");
        var end = await commit.RunAsync(scope, new(request.Database, anchor, scope.IdempotencyKey, body), [anchor], found =>
            found[0].Value is null ? (null, CatalogReader.NoDatabase(request.Database))
            : Plan(SystemRecords.DecodeDatabase(found[0].Value, found[0].Version), request));
        return end.Error is { } failed
            ? scope.Fail<DatabaseInfo>(failed)
            : scope.Ok(changes.Info(SystemRecords.DecodeDatabase(end.Record, end.Version)));
    }

    private static (CatalogPlan? Plan, GeoError? Error) Plan(DatabaseRecord database, SetSessionDefault request)
    {
        var before = database.Spec.SessionDefaults;
        var after = request.Name is not { } name ? before.Clear()
            : request.Value is { } value ? before.SetItem(name, value) : before.Remove(name);
        return after.Count > CountMax || after.Sum(static one => one.Key.Length + one.Value.Length) > CharsMax
            ? (null, new(
                GeoErrorKind.TooLarge, "too-many-settings",
                $"a database can have defaults for {CountMax} settings, with {CharsMax} characters together"))
            : (new([CatalogChanges.Touch(database with { Spec = database.Spec with { SessionDefaults = after } })]), null);
    }
}
