namespace OrleansGeo.Schema;

/// <summary>
/// Sets and removes the expiry of a table. The change is answered when the ranges reject requests that use the previous rule, so that no
/// node removes a row by it afterwards.
/// </summary>
internal sealed class ExpiryChanges(GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences)
{
    // Wait this long for all nodes to learn of a change. The ranges reject the requests of a node that learns of it later.
    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns null if the expiry of a table is valid.</summary>
    /// <param name="spec">The table.</param>
    /// <param name="path">The text before the names of fields in errors.</param>
    public static GeoError? Check(TableSpec spec, string path)
    {
        if (spec.Expiry is not var (name, after))
        {
            return null;
        }

        var min = name is null ? 1 : 0;
        if (after.TotalSeconds < min || after > TableExpiry.AfterMax || after.Ticks % TimeSpan.TicksPerSecond != 0)
        {
            return new(
                GeoErrorKind.Unprocessable, "bad-expiry",
                $"rows must expire {min} to {(long)TableExpiry.AfterMax.TotalSeconds} whole seconds after "
                + (name is null ? "their last write, or at the time in a column" : "the time in the column"),
                path + "afterSeconds");
        }

        return name is null ? null : spec.Columns.FirstOrDefault(column => column.Name == name) switch
        {
            null => new(
                GeoErrorKind.Unprocessable, "unknown-column", $"the table {spec.Name} has no column {DatumText.Quote(name)}",
                path + "column"),
            { Type: not DatumType.Timestamp } => new(
                GeoErrorKind.Unprocessable, "wrong-type", $"the expiry column {name} must have the type timestamp", path + "column"),
            _ => null,
        };
    }

    /// <summary>Returns a rule as text for the hash of a request; empty for none.</summary>
    public static string Describe(TableExpiry? expiry) => expiry is null ? string.Empty : $" expiry {expiry.Column} {expiry.After.Ticks}";

    public async Task<GeoResult<ExpiryInfo>> SetAsync(RequestState scope, TableRef name, TableExpiry? expiry)
    {
        var anchor = SystemKeys.Table(name.Database, name.Table);
        var body = RequestIds.Hash($"set expiry {RequestIds.Names(name.Database, name.Table)}{Describe(expiry)}");
        var end = await commit.RunAsync(
            scope, new(name.Database, anchor, scope.Options.IdempotencyKey, body, Everywhere: false), () => PlanAsync(scope, name, expiry));
        if (end.Error is { } failed)
        {
            return scope.Fail<ExpiryInfo>(failed);
        }

        var announcing = scope.Fork(s_announceTimeout);
        if (await core.RefreshSystemAsync(announcing) is null)
        {
            await commit.AwaitEverywhereAsync(announcing, core.View.Applied);
        }

        var table = SystemRecords.DecodeTable(end.Record, end.Version).Info;
        if (await fences.RaiseAsync(scope, table) is { } late)
        {
            return scope.Fail<ExpiryInfo>(CatalogCommit.Unconfirmed(
                $"the expiry was changed, but some nodes may still use the previous rule; repeat the request: {late.Detail}"));
        }

        return scope.Ok(new ExpiryInfo(table.Spec.Expiry));
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAsync(RequestState scope, TableRef name, TableExpiry? expiry)
    {
        var (table, _, error) = await catalog.ReadTableAsync(scope, name);
        if (table is null)
        {
            return (null, error);
        }

        var changed = table.Info with { Spec = table.Info.Spec with { Expiry = expiry }, StoredExpiryColumnId = 0 };
        return Check(changed.Spec, string.Empty) is { } invalid
            ? (null, invalid)
            : (new([IndexRequests.Write(table, expiry == table.Info.Spec.Expiry ? table.Info : IndexSteps.Newer(changed))]), null);
    }
}
