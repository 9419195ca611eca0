namespace OrleansGeo.Wire;

/// <summary>Encodes changes of columns and names, and their effects, for requests and for the records of tables.</summary>
public static class AlterationCodec
{
    /// <summary>Writes an alteration: its case, the column or name that it concerns, and its other fields.</summary>
    public static void Write(CodecWriter writer, TableAlteration alteration)
    {
        var (number, subject) = alteration switch
        {
            TableAlteration.DropColumn drop => (1, drop.Column),
            TableAlteration.RenameColumn rename => (2, rename.Column),
            TableAlteration.DropFormerColumnName drop => (3, drop.Name),
            TableAlteration.SetDefault set => (4, set.Column),
            TableAlteration.AllowNull allow => (5, allow.Column),
            TableAlteration.WidenColumn widen => (6, widen.Column),
            TableAlteration.Rename rename => (7, rename.Name),
            TableAlteration.DropFormerType drop => (8, drop.Column),
            _ => (9, ((TableAlteration.DropFormerName)alteration).Name),
        };
        writer.WriteByte((byte)number);
        writer.WriteString(subject);
        switch (alteration)
        {
            case TableAlteration.RenameColumn rename:
                writer.WriteString(rename.Name);
                break;
            case TableAlteration.SetDefault set:
                WireFields.WriteDatum(writer, set.Value);
                writer.WriteOptional(set.Function);
                break;
            case TableAlteration.WidenColumn widen:
                writer.WriteByte((byte)widen.Type);
                break;
        }
    }

    /// <summary>Reads an alteration.</summary>
    public static TableAlteration Read(ref CodecReader reader) => reader.ReadByte() switch
    {
        1 => new TableAlteration.DropColumn(reader.ReadString()),
        2 => new TableAlteration.RenameColumn(reader.ReadString(), reader.ReadString()),
        3 => new TableAlteration.DropFormerColumnName(reader.ReadString()),
        4 => new TableAlteration.SetDefault(reader.ReadString(), WireFields.ReadDatum(ref reader), reader.ReadOptionalString()),
        5 => new TableAlteration.AllowNull(reader.ReadString()),
        6 => new TableAlteration.WidenColumn(reader.ReadString(), reader.ReadEnum<DatumType>("type")),
        7 => new TableAlteration.Rename(reader.ReadString()),
        8 => new TableAlteration.DropFormerType(reader.ReadString()),
        9 => new TableAlteration.DropFormerName(reader.ReadString()),
        var number => throw new CodecException($"this build knows no alteration of number {number}"),
    };

    /// <summary>Writes the histories of columns.</summary>
    public static void WriteHistories(CodecWriter writer, ImmutableArray<ColumnHistory> histories) =>
        writer.WriteList(histories, static (writer, history) =>
        {
            writer.WriteInt32(history.ColumnId);
            writer.WriteStrings(history.FormerNames);
            writer.WriteOptional(history.FirstName);
            writer.WriteByte((byte)(history.FormerType ?? DatumType.None));
            writer.WriteBool(history.ReturnsFormerType);
            writer.WriteOptional(history.NullCheck);
        });

    /// <summary>Reads the histories of columns.</summary>
    public static ImmutableArray<ColumnHistory> ReadHistories(ref CodecReader reader) =>
        reader.ReadList(static (ref reader) => new ColumnHistory(reader.ReadInt32())
        {
            FormerNames = reader.ReadStrings(),
            FirstName = reader.ReadOptionalString(),
            FormerType = reader.ReadOptionalEnum<DatumType>("type"),
            ReturnsFormerType = reader.ReadBool(),
            NullCheck = reader.ReadOptionalString(),
        });

    // Older clients refuse a table with further fields, so only the answers to newer requests have them.
    internal static void WriteTable(CodecWriter writer, TableInfo table)
    {
        WireSchema.WriteTable(writer, table);
        writer.WriteStrings(table.FormerNames);
        WriteHistories(writer, table.ColumnHistories);
    }

    internal static TableInfo ReadTable(ref CodecReader reader) =>
        WireSchema.ReadTable(ref reader) with { FormerNames = reader.ReadStrings(), ColumnHistories = ReadHistories(ref reader) };

    internal static void WriteDropped(CodecWriter writer, Listing<DroppedTable> tables) =>
        writer.WriteList(tables.Items, static (writer, dropped) =>
        {
            writer.WriteString(dropped.Name);
            WriteTable(writer, dropped.Table);
            writer.WriteTimestamp(dropped.DroppedAt);
            writer.WriteTimestamp(dropped.KeptUntil);
        });

    internal static Listing<DroppedTable> ReadDropped(ref CodecReader reader) => new(reader.ReadList(
        static (ref reader) => new DroppedTable(
            reader.ReadString(), ReadTable(ref reader), reader.ReadTimestamp(), reader.ReadTimestamp())));
}
