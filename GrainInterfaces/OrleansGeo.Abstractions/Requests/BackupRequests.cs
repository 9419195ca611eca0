using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

internal sealed record BackUp(BackupSpec Spec) : StoreRequest<OperationInfo>(Definition)
{
    public static readonly StoreOperation<OperationInfo> Definition = new(
        45, StoreArea.Cluster, WireOperations.WriteOperation, WireOperations.ReadOperation,
        static (ref reader) => new BackUp(WireBackups.ReadSpec(ref reader)),
        changes: true);

    public override void WriteContent(CodecWriter writer) => WireBackups.WriteSpec(writer, Spec);

    public override Task<GeoResult<OperationInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.BackUpAsync(Spec, options, cancellation);
}

internal sealed record ListBackups(string Location) : StoreRequest<Listing<BackupInfo>>(Definition)
{
    public static readonly StoreOperation<Listing<BackupInfo>> Definition = new(
        46, StoreArea.Cluster, WireBackups.WriteInfos, WireBackups.ReadInfos,
        static (ref reader) => new ListBackups(reader.ReadString()));

    public override void WriteContent(CodecWriter writer) => writer.WriteString(Location);

    public override Task<GeoResult<Listing<BackupInfo>>> CallAsync(
        IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ListBackupsAsync(Location, options, cancellation);
}

internal sealed record VerifyBackup(BackupRef Backup) : StoreRequest<OperationInfo>(Definition)
{
    public static readonly StoreOperation<OperationInfo> Definition = new(
        47, StoreArea.Cluster, WireOperations.WriteOperation, WireOperations.ReadOperation,
        static (ref reader) => new VerifyBackup(WireBackups.ReadBackup(ref reader)),
        changes: true);

    public override void WriteContent(CodecWriter writer) => WireBackups.WriteBackup(writer, Backup);

    public override Task<GeoResult<OperationInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.VerifyBackupAsync(Backup, options, cancellation);
}

internal sealed record DeleteBackup(BackupRef Backup) : StoreRequest<OperationInfo>(Definition)
{
    public static readonly StoreOperation<OperationInfo> Definition = new(
        48, StoreArea.Cluster, WireOperations.WriteOperation, WireOperations.ReadOperation,
        static (ref reader) => new DeleteBackup(WireBackups.ReadBackup(ref reader)),
        changes: true);

    public override void WriteContent(CodecWriter writer) => WireBackups.WriteBackup(writer, Backup);

    public override Task<GeoResult<OperationInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.DeleteBackupAsync(Backup, options, cancellation);
}

internal sealed record RestoreBackup(RestoreSpec Spec) : StoreRequest<OperationInfo>(Definition)
{
    public static readonly StoreOperation<OperationInfo> Definition = new(
        49, StoreArea.Cluster, WireOperations.WriteOperation, WireOperations.ReadOperation,
        static (ref reader) => new RestoreBackup(WireBackups.ReadRestore(ref reader)),
        changes: true);

    public override void WriteContent(CodecWriter writer) => WireBackups.WriteRestore(writer, Spec);

    public override Task<GeoResult<OperationInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.RestoreBackupAsync(Spec, options, cancellation);
}

internal sealed record CopyTable(TableRef Table, string Name, HlcTimestamp? At) : StoreRequest<OperationInfo>(Definition)
{
    public static readonly StoreOperation<OperationInfo> Definition = new(
        50, StoreArea.Catalog, WireOperations.WriteOperation, WireOperations.ReadOperation,
        static (ref reader) => new CopyTable(WireFields.ReadTable(ref reader), reader.ReadString(), reader.ReadOptionalTimestamp()),
        changes: true);

    public override string Subject => TableSubject(Table);

    public override void WriteContent(CodecWriter writer)
    {
        WireFields.WriteTable(writer, Table);
        writer.WriteString(Name);
        writer.WriteOptional(At);
    }

    public override Task<GeoResult<OperationInfo>> CallAsync(IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.CopyTableAsync(Table, Name, At, options, cancellation);
}

internal sealed record SetBackupSchedule(BackupSchedule Schedule) : StoreRequest<BackupScheduleInfo>(Definition)
{
    public static readonly StoreOperation<BackupScheduleInfo> Definition = new(
        51, StoreArea.Cluster, WireBackups.WriteScheduleInfo, WireBackups.ReadScheduleInfo,
        static (ref reader) => new SetBackupSchedule(WireBackups.ReadSchedule(ref reader)),
        changes: true);

    public override void WriteContent(CodecWriter writer) => WireBackups.WriteSchedule(writer, Schedule);

    public override Task<GeoResult<BackupScheduleInfo>> CallAsync(
        IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.SetBackupScheduleAsync(Schedule, options, cancellation);
}

internal sealed record ListBackupSchedules() : StoreRequest<Listing<BackupScheduleInfo>>(Definition)
{
    public static readonly StoreOperation<Listing<BackupScheduleInfo>> Definition = new(
        52, StoreArea.Cluster, WireBackups.WriteScheduleInfos, WireBackups.ReadScheduleInfos,
        static (ref _) => new ListBackupSchedules());

    public override Task<GeoResult<Listing<BackupScheduleInfo>>> CallAsync(
        IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.ListBackupSchedulesAsync(options, cancellation);
}

internal sealed record DropBackupSchedule(string Schedule) : StoreRequest<BackupScheduleInfo>(Definition)
{
    public static readonly StoreOperation<BackupScheduleInfo> Definition = new(
        53, StoreArea.Cluster, WireBackups.WriteScheduleInfo, WireBackups.ReadScheduleInfo,
        static (ref reader) => new DropBackupSchedule(reader.ReadString()),
        changes: true);

    public override void WriteContent(CodecWriter writer) => writer.WriteString(Schedule);

    public override Task<GeoResult<BackupScheduleInfo>> CallAsync(
        IGeoStore store, RequestOptions options, CancellationToken cancellation) =>
        store.DropBackupScheduleAsync(Schedule, options, cancellation);
}
