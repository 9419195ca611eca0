using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Schema.Tenants;

/// <summary>Lists the backups of a database in all locations, and names the nodes and locations that did not answer.</summary>
internal delegate Task<(ImmutableArray<KeptBackup> Backups, ImmutableArray<string> Unchecked)> BackupListing(
    RequestState scope, string database);

/// <summary>Executes the requests about one tenant.</summary>
internal sealed class TenantRequests(
    GatewayServices core, RowServices rows, BackupListing listBackups, Func<RequestState, Tenant, IRestoreGuard> newGuard)
{
    public void AddTo(RequestHandlers handlers)
    {
        handlers.Add("describe-tenant", (RequestState scope, DescribeTenant request) =>
            RunAsync(scope, request.Table, request.Key, tenant => new TenantSurvey(core, rows, scope, tenant).RunAsync(listBackups)));
        handlers.Add("read-tenant", (RequestState scope, ReadTenant request) =>
            RunAsync(scope, request.Table, request.Key, tenant => ReadAsync(scope, tenant, request)));
        handlers.Add("read-tenant-changes", (RequestState scope, ReadTenantChanges request) =>
            RunAsync(scope, request.Table, request.Key, tenant => ReadChangesAsync(scope, tenant, request.Start)));
        handlers.Add("restore-tenant", (RequestState scope, RestoreTenant request) =>
            RunAsync(scope, request.Table, request.Key, tenant => RestoreAsync(scope, tenant, request.At)));
    }

    private async Task<GeoResult<T>> RunAsync<T>(
        RequestState scope, TableRef table, ImmutableArray<Datum> key, Func<Tenant, Task<GeoResult<T>>> execute)
        where T : class
    {
        var (tenants, error) = await Tenant.FindAsync(core, rows.Catalog, scope, table, [key]);
        if (error is not null)
        {
            return scope.Fail<T>(error);
        }

        return await execute(tenants[0]);
    }

    private async Task<GeoResult<TenantPage>> ReadAsync(RequestState scope, Tenant tenant, ReadTenant request)
    {
        (var at, GeoError? error) = (request.At ?? default, null);
        if (request.At is null)
        {
            (at, error) = await TenantWalk.LatestAsync(core, rows, scope, tenant);
        }

        if ((error ?? (at > core.Host.Clock ? FutureTimestamps.OfRead(core.Host, at, "at") : tenant.Tables.CheckPast(at))) is { } refused)
        {
            return scope.Fail<TenantPage>(refused);
        }

        var walk = new TenantWalk(core, rows, tenant, at);
        walk.Pending.AddRange(request.Pending);
        var reading = request.Pending.IsEmpty ? walk.FirstAsync(scope) : walk.NextAsync(scope);
        var (table, stored, unread) = await reading;
        var layout = RowLayout.Of(table);
        var found = stored.Select(row =>
            new VersionedRow(RowMapper.KeyOf(row.Key), row.Version, layout.ToRow(layout.Decode(row), withNulls: true)));
        return unread is null
            ? scope.Ok(new TenantPage(at, table.Spec.Name, [.. found], [.. walk.Pending]), $"at;ts={at}", at)
            : scope.Fail<TenantPage>(unread);
    }

    private async Task<GeoResult<ChangePage>> ReadChangesAsync(RequestState scope, Tenant tenant, ChangeStart start)
    {
        var root = tenant.Tables.Root;
        var feed = new ReadChanges(new(root.Database, Table: null, start, WithBefore: true));
        var page = await core.Handlers.Of(feed).ExecuteAsync(scope, feed);
        if (!page.IsOk || page.Value.Changes.IsEmpty)
        {
            return page;
        }

        // The feed has waited for the catalog of its window, which may have further followers.
        return await RunAsync(scope, new(root.Database, root.Spec.Name), tenant.Root.Key, now => new TenantChanges(core, rows, scope, now)
            .FilterAsync(page.Value, page.Meta.ReadTimestamp!.Value, ((ChangeStart.After)start).Cursor));
    }

    private async Task<GeoResult<RestoredTenant>> RestoreAsync(RequestState scope, Tenant tenant, HlcTimestamp at)
    {
        if (tenant.Tables.All.Find(static table => RowLayout.Of(table).HasCallingRules) is { } calling)
        {
            return scope.Fail<RestoredTenant>(new(
                GeoErrorKind.Unprocessable, "not-supported",
                $"the table {calling.Spec.Name} has a check, an index or a generated column that calls a user-defined function", "table"));
        }

        for (var round = 0; ; round++)
        {
            var result = await new TenantRestore(core, rows, scope, tenant, newGuard(scope, tenant)).RunAsync(at);
            if (result.Error?.Kind != GeoErrorKind.Conflict || scope.IsOver)
            {
                return result;
            }

            scope.Conflicts++;
            await core.BackOffAsync(scope, round);
        }
    }
}
