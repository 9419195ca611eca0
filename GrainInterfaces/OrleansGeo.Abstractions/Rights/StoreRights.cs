using OrleansGeo.Requests;

namespace OrleansGeo.Rights;

/// <summary>
/// The right that each operation of a store needs when it arrives as bytes, and the database for which it is needed. It is the right of the
/// REST endpoint with the same effect. An operation that is not in this table is refused.
/// </summary>
internal static class StoreRights
{
    /// <summary>Returns the right that a request needs; null if the operation is not in the table.</summary>
    public static StoreRight? Of(object request) => request switch
    {
        GetCluster or ListNodes or ListLatencies or GetReadiness or GetSurvival => new(RightLevel.Observe, null),
        ListOperations or GetOperation => new(RightLevel.Observe, null),

        // These show keys of rows, or databases that the caller may not know.
        ListRanges or ListLeftBehind or ListDatabases or Explain => new(RightLevel.Read, null),

        CreateDatabase or DropDatabase => new(RightLevel.Admin, null),
        SplitRange or TransferLeader or ChangeNode or SteerOperation => new(RightLevel.Admin, null),

        // Locations belong to the cluster, and a backup in them can have the rows of any database.
        BackUp or VerifyBackup or DeleteBackup or RestoreBackup or SetBackupSchedule or DropBackupSchedule => new(RightLevel.Admin, null),
        ListBackups or ListBackupSchedules => new(RightLevel.Read, null),
        CopyTable copy => new(RightLevel.Admin, copy.Table.Database),

        GetDatabase get => new(RightLevel.Read, get.Database),
        ListTables list => new(RightLevel.Read, list.Database),
        GetTable get => new(RightLevel.Read, get.Table.Database),
        GetTableHistory get => new(RightLevel.Read, get.Table.Database),
        ListDroppedTables list => new(RightLevel.Read, list.Database),
        GetExpiry get => new(RightLevel.Read, get.Table.Database),
        ReadChanges read => new(RightLevel.Read, read.Request.Database),
        ReadRow read => new(RightLevel.Read, read.Table.Database),
        ReadRows read => new(RightLevel.Read, read.Table.Database),
        Scan scan => new(RightLevel.Read, scan.Table.Database),
        CountRows count => new(RightLevel.Read, count.Table.Database),
        EstimateRows estimate => new(RightLevel.Read, estimate.Table.Database),

        WriteRow write => new(RightLevel.Write, write.Table.Database),
        WriteRows write => new(RightLevel.Write, write.Table.Database),

        Transact { Transaction.Writes.IsEmpty: true } transact => new(RightLevel.Read, transact.Database),
        Transact transact => new(RightLevel.Write, transact.Database),
        BeginTransaction begin => new(RightLevel.Read, begin.Database),
        StepTransaction { Step: TransactionStep.Write } step => new(RightLevel.Write, step.Database),
        StepTransaction step => new(RightLevel.Read, step.Database),

        ChangeDatabase change => new(RightLevel.Admin, change.Database),
        CreateTable create => new(RightLevel.Admin, create.Database),
        ChangeTable change => new(RightLevel.Admin, change.Table.Database),
        AlterTable alter => new(RightLevel.Admin, alter.Table.Database),
        ForbidNull forbid => new(RightLevel.Admin, forbid.Table.Database),
        UndropTable undrop => new(RightLevel.Admin, undrop.Table.Database),
        PurgeTable purge => new(RightLevel.Admin, purge.Table.Database),
        MoveTable move => new(RightLevel.Admin, move.Table.Database),
        SetExpiry set => new(RightLevel.Admin, set.Table.Database),
        DeleteRows delete => new(RightLevel.Admin, delete.Table.Database),
        WorkOnIndex work => new(RightLevel.Admin, work.Table.Database),
        DropTable drop => new(RightLevel.Admin, drop.Table.Database),
        _ => null,
    };
}
