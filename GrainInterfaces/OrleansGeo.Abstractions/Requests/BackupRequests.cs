using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

// Locations belong to the cluster, and a backup in them can have the rows of any database. So only a copy needs less than the right for
// all databases.
[StoreOperation(45, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record BackUp(BackupSpec Spec) : StoreRequest<OperationInfo>
{
    protected override AuditName Audit => new("createBackup", $"{Spec.Source.Database}/{Spec.Backup.Path}");
}

[StoreOperation(46, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListBackups(string Location) : StoreRequest<Listing<BackupInfo>>;

[StoreOperation(47, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record VerifyBackup(BackupRef Backup) : StoreRequest<OperationInfo>
{
    protected override AuditName Audit => AuditOf(Backup.Path);
}

[StoreOperation(48, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record DeleteBackup(BackupRef Backup) : StoreRequest<OperationInfo>
{
    protected override AuditName Audit => AuditOf(Backup.Path);
}

[StoreOperation(49, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record RestoreBackup(RestoreSpec Spec) : StoreRequest<OperationInfo>
{
    protected override AuditName Audit => AuditOf($"{Spec.Database}/{Spec.Backup.Path}");
}

[StoreOperation(50, StoreArea.Catalog, RightLevel.Admin)]
internal sealed partial record CopyTable(TableRef Table, string Name, HlcTimestamp? At) : TableRequest<OperationInfo>(Table)
{
    protected override AuditName Audit => AuditOf($"{Subject}/{Name}");
}

[StoreOperation(51, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record SetBackupSchedule(BackupSchedule Schedule) : StoreRequest<BackupScheduleInfo>
{
    protected override AuditName Audit => AuditOf(Schedule.Name);
}

[StoreOperation(52, StoreArea.Cluster, RightLevel.Read)]
internal sealed partial record ListBackupSchedules : StoreRequest<Listing<BackupScheduleInfo>>;

[StoreOperation(53, StoreArea.Cluster, RightLevel.Admin)]
internal sealed partial record DropBackupSchedule(string Schedule) : StoreRequest<BackupScheduleInfo>
{
    protected override AuditName Audit => AuditOf(Schedule);
}
