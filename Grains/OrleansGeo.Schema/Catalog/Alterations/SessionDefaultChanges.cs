using OrleansGeo.Requests;

namespace OrleansGeo.Schema;

/// <summary>Changes the settings with which connections to a database begin. SQL has checked their names and values.</summary>
internal sealed class SessionDefaultChanges(GatewayServices core, CatalogCommit commit, CatalogChanges changes)
{
    // Every change of a table writes them again, with the record of its database.
    private const int CountMax = 50;
    private const int CharsMax = 8_000;

    /// <summary>Returns null if the defaults of a database are within the limits.</summary>
    public static GeoError? CheckSize(DatabaseRecord database)
    {
        var defaults = database.Spec.SessionDefaults;
        return defaults.Count <= CountMax && defaults.Sum(static one => one.Key.Length + one.Value.Length) <= CharsMax ? null : new(
            GeoErrorKind.TooLarge, "too-many-settings",
            $"a database can have defaults for {CountMax} settings, with {CharsMax} characters together");
    }

    public async Task<GeoResult<DatabaseInfo>> SetAsync(RequestState scope, SetSessionDefault request)
    {
        var comment = request.Name == SetSessionDefault.Comment ? request.Value : null;
        if (await DefinitionErrors.CheckCommentAsync(core, scope, comment) is { } early)
        {
            return scope.Fail<DatabaseInfo>(early);
        }

        var anchor = SystemKeys.Database(request.Database);
        var body = RequestIds.Hash($"set default {request.Name?.Length} {request.Value?.Length} {request.Name} {request.Value}");
        var end = await commit.RunAsync(scope, new(request.Database, anchor, scope.Options.IdempotencyKey, body), [anchor], found =>
            found[0].Value is null ? (null, CatalogReader.NoDatabase(request.Database))
            : Plan(SystemRecords.DecodeDatabase(found[0].Value, found[0].Version), request));
        return end.Error is { } failed
            ? scope.Fail<DatabaseInfo>(failed)
            : scope.Ok(changes.Info(SystemRecords.DecodeDatabase(end.Record, end.Version)));
    }

    private static (CatalogPlan? Plan, GeoError? Error) Plan(DatabaseRecord database, SetSessionDefault request)
    {
        var after = new SettingChange(database.Id, request.Name, request.Value).ApplyTo(database);
        return CheckSize(after) is { } full ? (null, full) : (new([CatalogChanges.Touch(after)]), null);
    }
}
