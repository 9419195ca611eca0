using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>A field of the stored record of a table that most tables do not have.</summary>
/// <param name="Number">Its number in the record. A number is never given to another field.</param>
/// <param name="IsSet">Whether a table has the field.</param>
/// <param name="Write">Writes the field of a table.</param>
/// <param name="Read">Reads the field, and returns the table with it.</param>
internal sealed record TableTag(byte Number, Func<TableInfo, bool> IsSet, Action<CodecWriter, TableInfo> Write, TableTagReader Read);

/// <summary>Reads a field, and returns the table with it.</summary>
internal delegate TableInfo TableTagReader(ref CodecReader reader, TableInfo table);

/// <summary>
/// The optional fields at the end of the record of a table: their count, then each after its number. A node refuses a record with a field
/// that it does not know, because it would misread the rows of the table.
/// </summary>
internal static class TableTags
{
    private static readonly ImmutableArray<TableTag> s_all =
    [
        new(
            1, static table => table.HighestDroppedColumnId > 0, static (writer, table) => writer.WriteInt32(table.HighestDroppedColumnId),
            static (ref reader, table) => table with { HighestDroppedColumnId = reader.ReadInt32() }),
        new(
            2, static table => !table.ColumnHistories.IsEmpty,
            static (writer, table) => writer.WriteList(table.ColumnHistories, StoreCodec.Write),
            static (ref reader, table) => table with { ColumnHistories = reader.ReadList(StoreCodec.ReadColumnHistory) }),
        new(
            3, static table => !table.FormerNames.IsEmpty, static (writer, table) => writer.WriteStrings(table.FormerNames),
            static (ref reader, table) => table with { FormerNames = reader.ReadStrings() }),
        new(
            4, static table => !table.FormerLayouts.IsEmpty,
            static (writer, table) => writer.WriteList(table.FormerLayouts, StoreCodec.Write),
            static (ref reader, table) => table with { FormerLayouts = reader.ReadList(StoreCodec.ReadFormerLayout) }),
        new(
            5, static table => table.GatherRegion is not null, static (writer, table) => writer.WriteString(table.GatherRegion!),
            static (ref reader, table) => table with { GatherRegion = reader.ReadString() }),
        RowExpiry.Tag,
        VersionRetention.Tag,
        .. ConstraintTags.All,
    ];

    /// <summary>True if a table has at least one of the fields.</summary>
    public static bool HasAny(TableInfo table) => s_all.Any(tag => tag.IsSet(table));

    /// <summary>Writes the fields that a table has.</summary>
    public static void Write(CodecWriter writer, TableInfo table)
    {
        TableTag[] present = [.. s_all.Where(tag => tag.IsSet(table))];
        writer.WriteUInt64((ulong)present.Length);
        foreach (var tag in present)
        {
            writer.WriteByte(tag.Number);
            tag.Write(writer, table);
        }
    }

    /// <summary>Reads the fields, and returns the table with them.</summary>
    public static TableInfo Read(ref CodecReader reader, TableInfo table)
    {
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            var number = reader.ReadByte();
            var tag = s_all.FirstOrDefault(tag => tag.Number == number)
                ?? throw new CodecException($"this build does not know field {number} of a table record");
            table = tag.Read(ref reader, table);
        }

        return table;
    }
}
