namespace OrleansGeo.Schema.Backups;

/// <summary>Sets, lists and drops the schedules of backups.</summary>
internal sealed class ScheduleRequests(GatewayServices core, CatalogCommit commit, BackupRequests backups)
{
    public const int SchedulesMax = 100;
    public const int KeepMax = 1_000;

    public Listing<BackupScheduleInfo> List() =>
        new([.. core.View.BackupSchedules.Values.Select(found => ScheduleRecord.Decode(found.Value!).Describe(core.View))]);

    public async Task<GeoResult<BackupScheduleInfo>> SetAsync(RequestState scope, BackupSchedule schedule)
    {
        if ((Check(schedule) ?? await core.RefreshSystemAsync(scope)) is { } invalid)
        {
            return scope.Fail<BackupScheduleInfo>(invalid);
        }

        // Plans the first backup without beginning it, so that a mistake shows now and not at night.
        var next = ScheduleRecord.NextAfter(schedule.Cron, core.Host.WallTime)!.Value;
        var first = new BackupSpec(new(schedule.Location, BackupNames.OfSchedule(schedule.Name, next)), schedule.Source);
        if ((await backups.PlannerOf(scope, first, schedule.Name)("0", 0)).Error is { Kind: not GeoErrorKind.AlreadyExists } refused)
        {
            return scope.Fail<BackupScheduleInfo>(refused);
        }

        var content = Convert.ToHexStringLower(BackupJson.Encode(schedule).AsSpan());
        return await ChangeAsync(scope, schedule.Name, content, found =>
        {
            var record = found.Value is null
                ? new(new(schedule, next, null, null)) { Created = core.Host.Clock }
                : ScheduleRecord.Decode(found.Value);
            return found.Value is null && core.View.BackupSchedules.Count >= SchedulesMax
                ? (null, new(GeoErrorKind.Unprocessable, "too-many-schedules", $"there are {SchedulesMax} schedules, which is the limit"))
                : (new([(record with { Info = record.Info with { Schedule = schedule, Next = next } }).Replace(found)]), null);
        });
    }

    public Task<GeoResult<BackupScheduleInfo>> DropAsync(RequestState scope, string name) => ChangeAsync(scope, name, "drop", found =>
        found.Value is null
            ? (null, new(GeoErrorKind.NotFound, "schedule-not-found", $"there is no schedule {DatumText.Quote(name)}", "schedule"))
            : (new([new(WriteKind.Delete, found.Key, default, Precondition.VersionIs(found.Version))]), null));

    private GeoError? Check(BackupSchedule schedule) => BackupNames.Check(schedule.Name, "schedule") ?? (
        schedule.Name.Length > BackupNames.ScheduleCharsMax
            ? Invalid("bad-name", "schedule", $"the name of a schedule must have at most {BackupNames.ScheduleCharsMax} characters")
        : ScheduleRecord.NextAfter(schedule.Cron, core.Host.WallTime) is null ? Invalid(
            "bad-cron", "cron", $"{DatumText.Quote(schedule.Cron)} is not a cron expression that matches a time, such as \"30 2 * * *\"")
        : schedule.Keep is < 1 or > KeepMax ? Invalid("invalid", "keep", $"keep must be between 1 and {KeepMax}")
        : schedule.FullEvery is < 1 or > KeepMax ? Invalid("invalid", "fullEvery", $"fullEvery must be between 1 and {KeepMax}")
        : null);

    private static GeoError Invalid(string code, string field, string detail) => new(GeoErrorKind.Unprocessable, code, detail, field);

    private async Task<GeoResult<BackupScheduleInfo>> ChangeAsync(
        RequestState scope, string name, string content, Func<FoundValue, (CatalogPlan? Plan, GeoError? Error)> decide)
    {
        var key = SystemKeys.BackupSchedule(name);
        var request = new CatalogRequest(string.Empty, key, scope.Options.IdempotencyKey, RequestIds.Hash($"schedule {name} {content}"));
        var end = await commit.RunAsync(scope, request, [key], found => decide(found[0]));
        return end.Error is { } failed ? scope.Fail<BackupScheduleInfo>(failed)
            : scope.Ok(ScheduleRecord.Decode(end.Record!).Describe(core.View));
    }
}
