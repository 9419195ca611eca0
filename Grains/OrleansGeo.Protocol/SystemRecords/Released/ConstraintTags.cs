using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>The fields of the record of a table that SQL has brought. They need <see cref="ClusterVersion.TaggedFields"/>.</summary>
internal static class ConstraintTags
{
    public static ImmutableArray<TableTag> All { get; } =
    [
        new(
            30, static table => table.Spec.Columns.Any(static one => NewerDefinitions.HasFields(one) || one.SequenceGeneration > 0),
            WriteColumns, ReadColumns),
        new(
            31, static table => !table.Spec.Checks.IsEmpty, static (writer, table) => writer.WriteList(table.Spec.Checks, StoreCodec.Write),
            static (ref reader, table) => table with { Spec = table.Spec with { Checks = reader.ReadList(StoreCodec.ReadCheckSpec) } }),
        new(
            32, static table => table.Spec.PrimaryKeyName is not null,
            static (writer, table) => writer.WriteString(table.Spec.PrimaryKeyName!),
            static (ref reader, table) => table with { Spec = table.Spec with { PrimaryKeyName = reader.ReadString() } }),
        new(33, static table => table.Spec.Indexes.Any(NewerDefinitions.HasFields), WriteRoles, ReadRoles),
        new(
            34, static table => !table.PendingChecks.IsEmpty,
            static (writer, table) => writer.WriteList(table.PendingChecks, StoreCodec.Write),
            static (ref reader, table) => table with { PendingChecks = reader.ReadList(StoreCodec.ReadPendingCheck) }),
        new(
            35, static table => table.PendingType is not null, static (writer, table) => StoreCodec.Write(writer, table.PendingType!),
            static (ref reader, table) => table with { PendingType = StoreCodec.ReadPendingType(ref reader) }),
        new(36, static table => table.Spec.Columns.Any(static one => one.SequenceRestart is not null), WriteRestarts, ReadRestarts),
        new(
            40,
            static table => !table.Spec.ForeignKeys.IsEmpty,
            static (writer, table) => writer.WriteList(table.Spec.ForeignKeys, WriteForeignKey),
            static (ref reader, table) => table with { Spec = table.Spec with { ForeignKeys = reader.ReadList(ReadForeignKey) } }),
        new(
            41,
            static table => !table.Referrers.IsEmpty,
            static (writer, table) => writer.WriteList(table.Referrers, StoreCodec.Write),
            static (ref reader, table) => table with { Referrers = reader.ReadList(StoreCodec.ReadReferrer) }),
    ];

    private static void WriteColumns(CodecWriter writer, TableInfo table)
    {
        foreach (var column in table.Spec.Columns)
        {
            writer.WriteOptional(column.SqlType);
            writer.WriteOptional(column.Sequence, StoreCodec.Write);
            writer.WriteInt32(column.SequenceGeneration);
            writer.WriteBool(column.Hidden);
        }
    }

    private static TableInfo ReadColumns(ref CodecReader reader, TableInfo table)
    {
        var columns = table.Spec.Columns.ToArray();
        for (var i = 0; i < columns.Length; i++)
        {
            columns[i] = columns[i] with
            {
                SqlType = reader.ReadOptionalString(),
                Sequence = reader.ReadOptional(StoreCodec.ReadColumnSequence),
                SequenceGeneration = reader.ReadInt32(),
                Hidden = reader.ReadBool(),
            };
        }

        return table with { Spec = table.Spec with { Columns = [.. columns] } };
    }

    private static void WriteRestarts(CodecWriter writer, TableInfo table)
    {
        foreach (var column in table.Spec.Columns)
        {
            writer.WriteBool(column.SequenceRestart is not null);
            writer.WriteInt64(column.SequenceRestart ?? 0);
        }
    }

    private static TableInfo ReadRestarts(ref CodecReader reader, TableInfo table)
    {
        var columns = table.Spec.Columns.ToArray();
        for (var i = 0; i < columns.Length; i++)
        {
            var (isRestarted, value) = (reader.ReadBool(), reader.ReadInt64());
            columns[i] = columns[i] with { SequenceRestart = isRestarted ? value : null };
        }

        return table with { Spec = table.Spec with { Columns = [.. columns] } };
    }

    private static void WriteForeignKey(CodecWriter writer, ForeignKeySpec key)
    {
        StoreCodec.Write(writer, key);
        writer.WriteOptional(key.Link, StoreCodec.Write);
        writer.WriteOptional(key.Validation);
        writer.WriteBool(key.IsTentative);
    }

    private static ForeignKeySpec ReadForeignKey(ref CodecReader reader) => StoreCodec.ReadForeignKeySpec(ref reader) with
    {
        Link = reader.ReadOptional(StoreCodec.ReadForeignKeyLink),
        Validation = reader.ReadOptionalString(),
        IsTentative = reader.ReadBool(),
    };

    private static void WriteRoles(CodecWriter writer, TableInfo table)
    {
        foreach (var index in table.Spec.Indexes)
        {
            writer.WriteByte((byte)index.Role);
        }
    }

    private static TableInfo ReadRoles(ref CodecReader reader, TableInfo table)
    {
        var indexes = table.Spec.Indexes.ToArray();
        for (var i = 0; i < indexes.Length; i++)
        {
            indexes[i] = indexes[i] with { Role = reader.ReadEnum<IndexRole>("role of an index") };
        }

        return table with { Spec = table.Spec with { Indexes = [.. indexes] } };
    }
}
