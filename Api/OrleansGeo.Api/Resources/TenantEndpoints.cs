using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Files;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;
using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for a tenant, which is a row with all rows that follow it, and for erasing rows.</summary>
internal static class TenantEndpoints
{
    private const string Key = "key";

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var table = routes.MapGroup("/v1/databases/{db}/tables/{table}").WithTags("Tenants");
        table.MapGet("/tenant", Show)
            .Describe("getTenant", "Counts the rows of a tenant, and lists their nodes and backups", RequestShape.Plain.With(Key))
            .Needs(EndpointRight.ReadAll).Produces<TenantReport>();
        table.MapGet("/tenant/export", Export).WithMetadata(new FileTransfer())
            .Describe(
                "exportTenant", "Returns all rows of a tenant as of one moment, as JSON lines. A row comes before its followers",
                RequestShape.Plain.With(Key, "at") with { MediaTypes = [FileEndpoints.Ndjson] })
            .Needs(EndpointRight.Read).Produces<TenantRowView>(StatusCodes.Status200OK, FileEndpoints.Ndjson)
            .ProducesProblem(StatusCodes.Status410Gone);
        ChangeEndpoints.Describe(
            table.MapGet("/tenant/changes", Follow), "streamTenantChanges", "Streams the changes of the rows of a tenant", Key);
        table.MapPost("/tenant/move", Move)
            .Describe(
                "moveTenant", "Moves a tenant of any size to another region, and answers when it is there",
                RequestShape.LongWrite.With(Key))
            .Needs(EndpointRight.Write).Accepts<MoveTenantBody>("application/json").Produces(StatusCodes.Status204NoContent);
        table.MapPost("/tenant/restore", Restore)
            .Describe("restoreTenant", "Gives a tenant the rows that it had at an earlier time", RequestShape.Plain.With(Key))
            .Needs(EndpointRight.Admin).Accepts<RestoreTenantBody>("application/json").Produces<RestoredTenant>()
            .ProducesProblem(StatusCodes.Status410Gone);
        table.MapPost("/rows:erase", Erase)
            .Describe(
                "eraseRows", "Begins an operation that removes rows and their followers from all disks, with their old versions",
                RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<EraseBody>("application/json").Produces<OperationView>(StatusCodes.Status202Accepted);
    }

    private static Task<IResult> Show(string db, string table, HttpContext http, IGeoStore store) =>
        WithKeyAsync(new(db, table), http, store, async key => Answer.Of(
            await store.DescribeTenantAsync(new(db, table), key, http.PatientOptions(), http.RequestAborted), static report => report));

    private static Task<IResult> Export(string db, string table, HttpContext http, IGeoStore store) =>
        WithKeyAsync(new(db, table), http, store, key => new TenantExport(http, store, new(db, table), key).RunAsync());

    private static Task<IResult> Follow(string db, string table, HttpContext http, IGeoStore store) =>
        WithKeyAsync(new(db, table), http, store, key => ChangeEndpoints.OpenAsync(
            http, start => store.ReadTenantChangesAsync(new(db, table), key, start, http.Options(), http.RequestAborted)));

    private static Task<IResult> Move(string db, string table, HttpContext http, IGeoStore store) =>
        WithTableAsync(new(db, table), http, store, info => ReadKey(GeoRequest.Of(http).Query[Key], info, out var key) is { } invalid
            ? Task.FromResult<IResult>(new GeoProblem(invalid))
            : JsonBody.ExecuteAsync(
                http, static body => body.RequiredText("region"), region => TenantMoveRun.RunAsync(http, store, db, info, key, region)));

    private static Task<IResult> Restore(string db, string table, HttpContext http, IGeoStore store) =>
        WithKeyAsync(new(db, table), http, store, key => JsonBody.ExecuteAsync(http, ReadMoment, async at => Answer.Of(
            await store.RestoreTenantAsync(new(db, table), key, at, http.PatientOptions(), http.RequestAborted), static done => done)));

    private static Task<IResult> Erase(string db, string table, HttpContext http, IGeoStore store) =>
        WithTableAsync(new(db, table), http, store, info => JsonBody.ExecuteAsync(http, body => ReadKeys(body, info), async keys =>
            Answer.Accepted(http, await store.EraseRowsAsync(new(db, table), keys, http.Options(), http.RequestAborted))));

    private static HlcTimestamp ReadMoment(JsonMembers body) => body.Timestamp("at", required: true) ?? default;

    private static ImmutableArray<ImmutableArray<Datum>> ReadKeys(JsonMembers body, TableInfo table) =>
    [
        .. body.Items("keys", required: true, EraseRows.KeysMax).Select(item =>
        {
            body.Refuse(RowJson.ReadKey(item.Value, table, item.Path, whole: true, out var key));
            return key;
        }),
    ];

    private static async Task<IResult> WithTableAsync(TableRef name, HttpContext http, IGeoStore store, Func<TableInfo, Task<IResult>> then)
    {
        var found = await store.FindTableAsync(name, ReadBound.Strong, http.Options(), http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        return await then(found.Value);
    }

    private static Task<IResult> WithKeyAsync(
        TableRef name, HttpContext http, IGeoStore store, Func<ImmutableArray<Datum>, Task<IResult>> then) =>
        WithTableAsync(name, http, store, table => ReadKey(GeoRequest.Of(http).Query[Key], table, out var key) is { } invalid
            ? Task.FromResult<IResult>(new GeoProblem(invalid))
            : then(key));

    /// <summary>Reads a whole primary key from its literals, or returns the error.</summary>
    internal static GeoError? ReadKey(string? literals, TableInfo table, out ImmutableArray<Datum> key)
    {
        var (error, columns) = (default(GeoError), table.Spec.PrimaryKey);
        key = ScanEndpoints.KeyValues(literals, Key, table, columns, ref error) ?? [];
        return error ?? (key.Length == columns.Length ? null : Refusal.Wrong(
            Key, "wrong-key-length",
            $"'{Key}' needs a value for each column of the key of {table.Spec.Name}: {string.Join(", ", columns)}."));
    }
}
