using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>Reads the optional fields at the end of an old record of a table: their count, then each field after its number.</summary>
internal static class OldTableFields
{
    /// <summary>Reads the fields, and returns the table with them.</summary>
    public static TableDescriptor Read(ref CodecReader reader, TableDescriptor table)
    {
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            table = ReadField(ref reader, table);
        }

        return table;
    }

    private static TableDescriptor ReadField(ref CodecReader reader, TableDescriptor table) => reader.ReadByte() switch
    {
        1 => table with { HighestDroppedColumnId = reader.ReadInt32() },
        2 => table with { ColumnHistories = reader.ReadList(StoreCodec.ReadColumnHistory) },
        3 => table with { FormerNames = reader.ReadStrings() },
        4 => table with { FormerLayouts = reader.ReadList(ProtocolCodec.ReadFormerLayout) },
        5 => table with { GatherRegion = reader.ReadString() },
        21 => ReadExpiry(ref reader, table),
        22 => table with { Spec = table.Spec with { KeepVersions = new(reader.ReadInt64()) } },
        30 => ReadColumns(ref reader, table),
        31 => table with { Spec = table.Spec with { Checks = reader.ReadList(StoreCodec.ReadCheckSpec) } },
        32 => table with { Spec = table.Spec with { PrimaryKeyName = reader.ReadString() } },
        33 => ReadRoles(ref reader, table),
        34 => table with { PendingChecks = reader.ReadList(ProtocolCodec.ReadPendingCheck) },
        35 => table with { PendingType = ProtocolCodec.ReadPendingType(ref reader) },
        36 => ReadRestarts(ref reader, table),
        40 => table with { Spec = table.Spec with { ForeignKeys = reader.ReadList(ReadForeignKey) } },
        41 => table with { Referrers = reader.ReadList(ProtocolCodec.ReadReferrer) },
        var number => throw new CodecException($"this build does not know field {number} of a table record"),
    };

    private static TableDescriptor ReadExpiry(ref CodecReader reader, TableDescriptor table)
    {
        var (id, after) = (reader.ReadInt32(), TimeSpan.FromTicks(reader.ReadInt64()));
        var position = table.ColumnIds.IndexOf(id);
        if (id != 0 && position < 0)
        {
            throw new CodecException($"the expiry of a table names the column {id}, which the table does not have");
        }

        var column = id == 0 ? null : table.Spec.Columns[position].Name;
        return table with { Spec = table.Spec with { Expiry = new(column, after) }, StoredExpiryColumnId = id };
    }

    private static TableDescriptor ReadColumns(ref CodecReader reader, TableDescriptor table)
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

    private static TableDescriptor ReadRestarts(ref CodecReader reader, TableDescriptor table)
    {
        var columns = table.Spec.Columns.ToArray();
        for (var i = 0; i < columns.Length; i++)
        {
            var (isRestarted, value) = (reader.ReadBool(), reader.ReadInt64());
            columns[i] = columns[i] with { SequenceRestart = isRestarted ? value : null };
        }

        return table with { Spec = table.Spec with { Columns = [.. columns] } };
    }

    private static ForeignKeySpec ReadForeignKey(ref CodecReader reader) => StoreCodec.ReadForeignKeySpec(ref reader) with
    {
        Link = reader.ReadOptional(StoreCodec.ReadForeignKeyLink),
        Validation = reader.ReadOptionalString(),
        IsTentative = reader.ReadBool(),
    };

    private static TableDescriptor ReadRoles(ref CodecReader reader, TableDescriptor table)
    {
        var indexes = table.Spec.Indexes.ToArray();
        for (var i = 0; i < indexes.Length; i++)
        {
            indexes[i] = indexes[i] with { Role = reader.ReadEnum<IndexRole>("role of an index") };
        }

        return table with { Spec = table.Spec with { Indexes = [.. indexes] } };
    }
}
