using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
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

    private static Task<IResult> Create(string location, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, members => BackupReader.Backup(location, members),
        spec => BeginAsync(http, store.BackUpAsync(spec, http.Options(), http.RequestAborted)));

    private static async Task<IResult> List(string location, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListBackupsAsync(location, http.Options(), http.RequestAborted), BackupsView.Of);

    private static Task<IResult> Verify(string location, string backup, HttpContext http, IGeoStore store) =>
        BeginAsync(http, store.VerifyBackupAsync(new(location, backup), http.Options(), http.RequestAborted));

    private static Task<IResult> Restore(string location, string backup, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, members => BackupReader.Restore(new(location, backup), members),
        spec => BeginAsync(http, store.RestoreBackupAsync(spec, http.Options(), http.RequestAborted)));

    private static Task<IResult> Delete(string location, string backup, HttpContext http, IGeoStore store) =>
        BeginAsync(http, store.DeleteBackupAsync(new(location, backup), http.Options(), http.RequestAborted));

    private static Task<IResult> Copy(string db, string table, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, BackupReader.Copy,
        copy => BeginAsync(http, store.CopyTableAsync(new(db, table), copy.Name, copy.At, http.Options(), http.RequestAborted)));

    private static async Task<IResult> ListSchedules(HttpContext http, IGeoStore store) =>
        Answer.Of(await store.ListBackupSchedulesAsync(http.Options(), http.RequestAborted), BackupSchedulesView.Of);

    private static Task<IResult> SetSchedule(string schedule, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, members => BackupReader.Schedule(schedule, members),
        async wanted => Answer.Of(await store.SetBackupScheduleAsync(wanted, http.Options(), http.RequestAborted), BackupScheduleView.Of));

    private static async Task<IResult> DropSchedule(string schedule, HttpContext http, IGeoStore store) =>
        Answer.Done(await store.DropBackupScheduleAsync(schedule, http.Options(), http.RequestAborted));

    private static async Task<IResult> BeginAsync(HttpContext http, Task<GeoResult<OperationInfo>> begun) =>
        Answer.Accepted(http, await begun);
}
