namespace OrleansGeo.Wire;

/// <summary>Encodes backups, restores and schedules.</summary>
internal static class WireBackups
{
    public static void WriteBackup(CodecWriter writer, BackupRef backup)
    {
        writer.WriteString(backup.Location);
        writer.WriteString(backup.Name);
    }

    public static BackupRef ReadBackup(ref CodecReader reader) => new(reader.ReadString(), reader.ReadString());

    public static void WriteSpec(CodecWriter writer, BackupSpec spec)
    {
        WriteBackup(writer, spec.Backup);
        WriteSource(writer, spec.Source);
        writer.WriteOptional(spec.At);
        writer.WriteOptional(spec.Base);
    }

    public static BackupSpec ReadSpec(ref CodecReader reader) => new(ReadBackup(ref reader), ReadSource(ref reader))
    {
        At = reader.ReadOptionalTimestamp(),
        Base = reader.ReadOptionalString(),
    };

    public static void WriteRestore(CodecWriter writer, RestoreSpec spec)
    {
        WriteBackup(writer, spec.Backup);
        writer.WriteString(spec.Database);
        WriteNames(writer, spec.Tables);
        WriteNames(writer, spec.Regions);
    }

    public static RestoreSpec ReadRestore(ref CodecReader reader) => new(ReadBackup(ref reader), reader.ReadString())
    {
        Tables = ReadNames(ref reader),
        Regions = ReadNames(ref reader),
    };

    public static void WriteInfos(CodecWriter writer, Listing<BackupInfo> backups) =>
        writer.WriteList(backups.Items, static (writer, backup) =>
        {
            writer.WriteString(backup.Name);
            writer.WriteString(backup.Database);
            writer.WriteTimestamp(backup.At);
            writer.WriteBool(backup.IsComplete);
            writer.WriteStrings(backup.Tables);
            writer.WriteStrings(backup.Needs);
            writer.WriteInt64(backup.Rows);
            writer.WriteInt64(backup.Bytes);
            writer.WriteOptional(backup.Schedule);
        });

    public static Listing<BackupInfo> ReadInfos(ref CodecReader reader) => new(reader.ReadList(static (ref reader) => new BackupInfo(
        reader.ReadString(), reader.ReadString(), reader.ReadTimestamp(), reader.ReadBool(), reader.ReadStrings(), reader.ReadStrings(),
        reader.ReadInt64(), reader.ReadInt64(), reader.ReadOptionalString())));

    public static void WriteSchedule(CodecWriter writer, BackupSchedule schedule)
    {
        writer.WriteString(schedule.Name);
        writer.WriteString(schedule.Cron);
        writer.WriteString(schedule.Location);
        WriteSource(writer, schedule.Source);
        writer.WriteInt32(schedule.Keep);
        writer.WriteInt32(schedule.FullEvery);
    }

    public static BackupSchedule ReadSchedule(ref CodecReader reader) =>
        new(reader.ReadString(), reader.ReadString(), reader.ReadString(), ReadSource(ref reader), reader.ReadInt32(), reader.ReadInt32());

    public static void WriteScheduleInfo(CodecWriter writer, BackupScheduleInfo info)
    {
        WriteSchedule(writer, info.Schedule);
        writer.WriteTimestamp(info.Next);
        writer.WriteOptional(info.LastBackup);
        writer.WriteOptional(info.Failure);
    }

    public static BackupScheduleInfo ReadScheduleInfo(ref CodecReader reader) =>
        new(ReadSchedule(ref reader), reader.ReadTimestamp(), reader.ReadOptionalString(), reader.ReadOptionalString());

    public static void WriteScheduleInfos(CodecWriter writer, Listing<BackupScheduleInfo> schedules) =>
        writer.WriteList(schedules.Items, WriteScheduleInfo);

    public static Listing<BackupScheduleInfo> ReadScheduleInfos(ref CodecReader reader) => new(reader.ReadList(ReadScheduleInfo));

    private static void WriteSource(CodecWriter writer, BackupSource source)
    {
        writer.WriteString(source.Database);
        writer.WriteStrings(source.Tables);
        WriteNames(writer, source.RegionLocations);
    }

    private static BackupSource ReadSource(ref CodecReader reader) =>
        new(reader.ReadString()) { Tables = reader.ReadStrings(), RegionLocations = ReadNames(ref reader) };

    private static void WriteNames(CodecWriter writer, ImmutableSortedDictionary<string, string> names) =>
        writer.WriteList<KeyValuePair<string, string>>(names, static (writer, pair) =>
        {
            writer.WriteString(pair.Key);
            writer.WriteString(pair.Value);
        });

    private static ImmutableSortedDictionary<string, string> ReadNames(ref CodecReader reader) =>
        ImmutableSortedDictionary<string, string>.Empty.SetItems(
            reader.ReadList(static (ref reader) => KeyValuePair.Create(reader.ReadString(), reader.ReadString())));
}
