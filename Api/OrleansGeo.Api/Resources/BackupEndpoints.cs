using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for backups, restores, copies of tables, and schedules. Callers name locations, never paths or addresses.</summary>
internal static class BackupEndpoints
{
    private const string Json = "application/json";
    private const int Accepted = StatusCodes.Status202Accepted;

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1").WithTags("Backups");
        group.MapPost("/backups/{location}", Create)
            .Describe("createBackup", "Writes a backup of a database, or of some tables, as of one moment", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Accepts<BackupBody>(Json).Produces<OperationView>(Accepted);
        group.MapGet("/backups/{location}", List)
            .Describe("listBackups", "Lists the backups in a location, newest first", RequestShape.Plain)
            .Needs(EndpointRight.ReadAll).Produces<BackupsView>();
        group.MapPost("/backups/{location}/{backup}/verify", Verify)
            .Describe("verifyBackup", "Reads all files of a backup. The operation fails if one is missing or damaged", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<OperationView>(Accepted);
        group.MapPost("/backups/{location}/{backup}/restore", Restore)
            .Describe("restoreBackup", "Restores a backup into new tables. They get their names when all are complete", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Accepts<RestoreBody>(Json).Produces<OperationView>(Accepted);
        group.MapDelete("/backups/{location}/{backup}", Delete)
            .Describe("deleteBackup", "Deletes a backup that no other backup and no operation needs", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces<OperationView>(Accepted);
        group.MapPost("/databases/{db}/tables/{table}/copy", Copy)
            .Describe("copyTable", "Copies a table, as it was at a moment, into a new table", RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<TableCopyBody>(Json).Produces<OperationView>(Accepted);
        group.MapGet("/backup-schedules", ListSchedules)
            .Describe("listBackupSchedules", "Lists the schedules of backups, by name", RequestShape.Plain)
            .Needs(EndpointRight.ReadAll).Produces<BackupSchedulesView>();
        group.MapPut("/backup-schedules/{schedule}", SetSchedule)
            .Describe("setBackupSchedule", "Creates or replaces a schedule that writes backups and deletes old ones", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Accepts<BackupScheduleBody>(Json).Produces<BackupScheduleView>();
        group.MapDelete("/backup-schedules/{schedule}", DropSchedule)
            .Describe("dropBackupSchedule", "Removes a schedule. Its backups stay", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Produces(StatusCodes.Status204NoContent);
    }

    private static Task<IResult> Create(string location, HttpContext http, IGeoStore store) => WithBodyAsync(
        http, members => BackupReader.Backup(location, members),
        spec => BeginAsync(http, store.BackUpAsync(spec, OptionsOf(http), http.RequestAborted)));

    private static async Task<IResult> List(string location, HttpContext http, IGeoStore store) => Answer.Of(
        await store.ListBackupsAsync(location, OptionsOf(http), http.RequestAborted), BackupsView.Of, GeoJsonContext.Default.BackupsView);

    private static Task<IResult> Verify(string location, string backup, HttpContext http, IGeoStore store) =>
        BeginAsync(http, store.VerifyBackupAsync(new(location, backup), OptionsOf(http), http.RequestAborted));

    private static Task<IResult> Restore(string location, string backup, HttpContext http, IGeoStore store) => WithBodyAsync(
        http, members => BackupReader.Restore(new(location, backup), members),
        spec => BeginAsync(http, store.RestoreBackupAsync(spec, OptionsOf(http), http.RequestAborted)));

    private static Task<IResult> Delete(string location, string backup, HttpContext http, IGeoStore store) =>
        BeginAsync(http, store.DeleteBackupAsync(new(location, backup), OptionsOf(http), http.RequestAborted));

    private static Task<IResult> Copy(string db, string table, HttpContext http, IGeoStore store) => WithBodyAsync(
        http, BackupReader.Copy,
        copy => BeginAsync(http, store.CopyTableAsync(new(db, table), copy.Name, copy.At, OptionsOf(http), http.RequestAborted)));

    private static async Task<IResult> ListSchedules(HttpContext http, IGeoStore store) => Answer.Of(
        await store.ListBackupSchedulesAsync(OptionsOf(http), http.RequestAborted), BackupSchedulesView.Of,
        GeoJsonContext.Default.BackupSchedulesView);

    private static Task<IResult> SetSchedule(string schedule, HttpContext http, IGeoStore store) => WithBodyAsync(
        http, members => BackupReader.Schedule(schedule, members),
        async wanted => Answer.Of(
            await store.SetBackupScheduleAsync(wanted, OptionsOf(http), http.RequestAborted), BackupScheduleView.Of,
            GeoJsonContext.Default.BackupScheduleView));

    private static async Task<IResult> DropSchedule(string schedule, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.DropBackupScheduleAsync(schedule, OptionsOf(http), http.RequestAborted));

    private static RequestOptions OptionsOf(HttpContext http) => GeoRequest.Of(http).Options;

    private static async Task<IResult> BeginAsync(HttpContext http, Task<GeoResult<OperationInfo>> begun) =>
        PlacementEndpoints.Accepted(http, await begun);

    private static async Task<IResult> WithBodyAsync<T>(HttpContext http, Func<JsonMembers, T> read, Func<T, Task<IResult>> execute)
    {
        using var body = await JsonBody.ReadAsync(http, JsonBody.SpecBytesMax);
        if (!body.IsOk)
        {
            return Answer.Unreadable(body);
        }

        var members = new JsonMembers(body.Root);
        var request = read(members);
        return members.Finish() is { } error ? new GeoProblem(error) : await execute(request);
    }
}
