namespace OrleansGeo.Wire;

/// <summary>Encodes the expiry of tables, and the rows to delete.</summary>
internal static class WireExpiry
{
    public static void WriteRule(CodecWriter writer, TableExpiry? expiry)
    {
        writer.WriteBool(expiry is not null);
        if (expiry is not null)
        {
            writer.WriteOptional(expiry.Column);
            writer.WriteInt64(expiry.After.Ticks);
        }
    }

    public static TableExpiry? ReadRule(ref CodecReader reader) =>
        reader.ReadBool() ? new(reader.ReadOptionalString(), TimeSpan.FromTicks(reader.ReadInt64())) : null;

    public static void WriteInfo(CodecWriter writer, ExpiryInfo info) => WriteRule(writer, info.Rule);

    public static ExpiryInfo ReadInfo(ref CodecReader reader) => new(ReadRule(ref reader));

    public static void WriteTable(CodecWriter writer, TableInfo table)
    {
        WireSchema.WriteTable(writer, table);
        WriteRule(writer, table.Spec.Expiry);
    }

    public static TableInfo ReadTable(ref CodecReader reader)
    {
        var table = WireSchema.ReadTable(ref reader);
        return table with { Spec = table.Spec with { Expiry = ReadRule(ref reader) } };
    }

    public static void WriteSelection(CodecWriter writer, RowSelection rows)
    {
        WireFields.WriteKey(writer, rows.Prefix);
        writer.WriteList(rows.Where, WireRows.WriteCondition);
        writer.WriteBool(rows.AllRows);
    }

    public static RowSelection ReadSelection(ref CodecReader reader) =>
        new(WireFields.ReadKey(ref reader), reader.ReadList(WireRows.ReadCondition)) { AllRows = reader.ReadBool() };
}
