namespace OrleansGeo.Wire;

/// <summary>Encodes the requests and pages of change feeds.</summary>
internal static class WireChanges
{
    public static void WriteRequest(CodecWriter writer, ChangeRequest request)
    {
        writer.WriteString(request.Database);
        writer.WriteOptional(request.Table);
        switch (request.Start)
        {
            case ChangeStart.Latest latest:
                writer.WriteByte(1);
                writer.WriteBool(latest.WithRows);
                break;
            case ChangeStart.Since since:
                writer.WriteByte(2);
                writer.WriteTimestamp(since.Timestamp);
                break;
            case ChangeStart.After after:
                writer.WriteByte(3);
                writer.WriteString(after.Cursor);
                break;
        }

        writer.WriteBool(request.WithBefore);

        // An older node refuses a request with this byte, instead of leaving the drops out.
        if (request.WithDrops)
        {
            writer.WriteBool(true);
        }
    }

    public static ChangeRequest ReadRequest(ref CodecReader reader) =>
        new(reader.ReadString(), reader.ReadOptionalString(), ReadStart(ref reader), reader.ReadBool())
        {
            WithDrops = reader.Remaining > 0
                && (reader.ReadBool() ? true : throw new CodecException("a request for changes has a stray byte")),
        };

    public static void WritePage(CodecWriter writer, ChangePage page)
    {
        writer.WriteList(page.Changes, static (writer, change) =>
        {
            writer.WriteString(change.Table);
            writer.WriteByte((byte)change.Kind);
            WireFields.WriteKey(writer, change.Key);
            writer.WriteTimestamp(change.Version);
            WriteRow(writer, change.Row);
            WriteRow(writer, change.Before);
            writer.WriteString(change.Cursor);
        });
        writer.WriteTimestamp(page.Resolved);
        writer.WriteString(page.Cursor);
    }

    public static ChangePage ReadPage(ref CodecReader reader) => new(
        reader.ReadList(static (ref reader) => new CommittedChange(
            reader.ReadString(), reader.ReadEnum<ChangeKind>("kind of change"), WireFields.ReadKey(ref reader), reader.ReadTimestamp(),
            ReadRow(ref reader), ReadRow(ref reader), reader.ReadString())),
        reader.ReadTimestamp(),
        reader.ReadString());

    private static ChangeStart ReadStart(ref CodecReader reader) => reader.ReadByte() switch
    {
        1 => new ChangeStart.Latest(reader.ReadBool()),
        2 => new ChangeStart.Since(reader.ReadTimestamp()),
        3 => new ChangeStart.After(reader.ReadString()),
        var kind => throw new CodecException($"this build does not know the start {kind} of a change feed"),
    };

    private static void WriteRow(CodecWriter writer, Row? row)
    {
        writer.WriteBool(row is not null);
        if (row is not null)
        {
            WireFields.WriteValues(writer, row.Values);
        }
    }

    private static Row? ReadRow(ref CodecReader reader) => reader.ReadBool() ? new(WireFields.ReadValues(ref reader)) : null;
}
