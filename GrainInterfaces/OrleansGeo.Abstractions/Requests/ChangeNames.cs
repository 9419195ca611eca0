using System.Globalization;

namespace OrleansGeo.Requests;

/// <summary>Names requests that need the right of an administrator, for the audit log.</summary>
internal static class ChangeNames
{
    /// <summary>
    /// Returns the name of the REST operation with the same effect, and the changed object. The object is null if the request needs no
    /// such right.
    /// </summary>
    public static (string Operation, string? Target) Of(object request) => request switch
    {
        CreateDatabase create => ("createDatabase", create.Spec.Name),
        DropDatabase drop => ("dropDatabase", drop.Database),
        ChangeDatabase change => Of(change.Database, change.Change),
        CreateTable create => ("createTable", $"{create.Database}/{create.Spec.Name}"),
        ChangeTable change => ("changeTable", change.Subject),
        MoveTable move => ("changeTable", move.Subject),
        AlterTable alter => Of(alter.Subject, alter.Alteration),
        ForbidNull forbid => ("changeColumn", $"{forbid.Subject}/{forbid.Column}"),
        UndropTable undrop => ("undropTable", undrop.Subject),
        PurgeTable purge => ("purgeTable", purge.Subject),
        DropTable drop => ("dropTable", drop.Subject),
        WorkOnIndex { Work: IndexWork.Add } work => ("addIndex", $"{work.Subject}/{work.Work.Name}"),
        WorkOnIndex { Work: IndexWork.Drop } work => ("dropIndex", $"{work.Subject}/{work.Work.Name}"),
        WorkOnIndex work => ("verifyIndex", $"{work.Subject}/{work.Work.Name}"),
        SetExpiry set => (set.Expiry is null ? "removeExpiry" : "setExpiry", set.Subject),
        DeleteRows delete => ("deleteRows", delete.Subject),
        BackUp backUp => ("createBackup", $"{backUp.Spec.Source.Database}/{NameOf(backUp.Spec.Backup)}"),
        VerifyBackup verify => ("verifyBackup", NameOf(verify.Backup)),
        DeleteBackup delete => ("deleteBackup", NameOf(delete.Backup)),
        RestoreBackup restore => ("restoreBackup", $"{restore.Spec.Database}/{NameOf(restore.Spec.Backup)}"),
        CopyTable copy => ("copyTable", $"{copy.Subject}/{copy.Name}"),
        SetBackupSchedule set => ("setBackupSchedule", set.Schedule.Name),
        DropBackupSchedule drop => ("dropBackupSchedule", drop.Schedule),
        SplitRange split => ("splitRange", split.Range.ToString(CultureInfo.InvariantCulture)),
        TransferLeader transfer => ("transferLeader", string.Create(CultureInfo.InvariantCulture, $"{transfer.Range}/{transfer.Node}")),
        ChangeNode { Action: NodeLifecycleAction.Drain } change => (change.IsWanted ? "drainNode" : "undrainNode", change.Node),
        ChangeNode change => (change.IsWanted ? "decommissionNode" : "recommissionNode", change.Node),
        SteerOperation { Command: OperationCommand.Pause } steer => ("pauseOperation", steer.Id),
        SteerOperation { Command: OperationCommand.Resume } steer => ("resumeOperation", steer.Id),
        SteerOperation steer => ("cancelOperation", steer.Id),
        _ => ("", null),
    };

    private static (string Operation, string Target) Of(string table, TableAlteration alteration) => alteration switch
    {
        TableAlteration.DropColumn drop => ("dropColumn", $"{table}/{drop.Column}"),
        TableAlteration.RenameColumn rename => ("changeColumn", $"{table}/{rename.Column}"),
        TableAlteration.SetDefault set => ("changeColumn", $"{table}/{set.Column}"),
        TableAlteration.AllowNull allow => ("changeColumn", $"{table}/{allow.Column}"),
        TableAlteration.WidenColumn widen => ("changeColumn", $"{table}/{widen.Column}"),
        TableAlteration.DropFormerColumnName drop => ("dropFormerColumnName", $"{table}/{drop.Name}"),
        TableAlteration.DropFormerType drop => ("dropFormerColumnType", $"{table}/{drop.Column}"),
        TableAlteration.DropFormerName drop => ("dropFormerTableName", $"{table}/{drop.Name}"),
        _ => ("renameTable", table),
    };

    private static string NameOf(BackupRef backup) => $"{backup.Location}/{backup.Name}";

    private static (string Operation, string Target) Of(string database, DatabaseChange change) => change switch
    {
        DatabaseChange.AddRegion add => ("addRegion", $"{database}/{add.Region}"),
        DatabaseChange.DropRegion drop => ("dropRegion", $"{database}/{drop.Region}"),
        DatabaseChange.SetSuperRegion set => ("setSuperRegion", $"{database}/{set.Group.Name}"),
        DatabaseChange.DropSuperRegion drop => ("dropSuperRegion", $"{database}/{drop.Name}"),
        DatabaseChange.StartAnew => ("startAnew", database),
        _ => ("changeDatabase", database),
    };
}
