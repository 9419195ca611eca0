namespace OrleansGeo.Protocol;

/// <summary>The fields that only the record of a dropped table has. They need <see cref="ClusterVersion.Third"/>.</summary>
internal static class UndoTags
{
    public static ImmutableArray<TableTag> All { get; } =
    [
        new(
            50, static table => table.DroppedAt is not null, static (writer, table) => writer.WriteTimestamp(table.DroppedAt!.Value),
            static (ref reader, table) => table with { DroppedAt = reader.ReadTimestamp() }),
        new(
            51, static table => !table.RemovedForeignKeys.IsEmpty,
            static (writer, table) => writer.WriteList(table.RemovedForeignKeys, WriteRemovedKey),
            static (ref reader, table) => table with { RemovedForeignKeys = reader.ReadList(ReadRemovedKey) }),
    ];

    /// <summary>Returns a table without these fields, for a record of a table in use.</summary>
    public static TableInfo Without(TableInfo table) => table with { DroppedAt = null, RemovedForeignKeys = [] };

    private static void WriteRemovedKey(CodecWriter writer, RemovedForeignKey removed)
    {
        writer.WriteInt64(removed.Table);
        writer.WriteString(removed.TableName);
        ConstraintTags.WriteForeignKey(writer, removed.Key);
    }

    private static RemovedForeignKey ReadRemovedKey(ref CodecReader reader) =>
        new(reader.ReadInt64(), reader.ReadString(), ConstraintTags.ReadForeignKey(ref reader));
}
