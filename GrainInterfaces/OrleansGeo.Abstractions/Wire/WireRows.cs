namespace OrleansGeo.Wire;

/// <summary>Encodes rows, writes, scans and read bounds.</summary>
internal static class WireRows
{
    // Set in the operator of a comparison that is followed by a path. Older builds refuse it as an unknown operator.
    private const byte HasPath = 0x80;

    // Protects the stack. It is above the limit of conditions, so that a caller who exceeds that limit gets the error that names it.
    private const int ConditionDepthMax = 4 * ScanCondition.DepthMax;

    public static void WriteBound(CodecWriter writer, ReadBound bound)
    {
        switch (bound)
        {
            case ReadBound.StrongRead:
                writer.WriteByte(1);
                break;
            case ReadBound.Bounded bounded:
                writer.WriteByte(2);
                writer.WriteInt64(bounded.MaxStalenessMs);
                writer.WriteBool(bounded.LocalOnly);
                break;
            case ReadBound.Exact exact:
                writer.WriteByte(3);
                writer.WriteInt64(exact.StalenessMs);
                writer.WriteBool(exact.LocalOnly);
                break;
            case ReadBound.At at:
                writer.WriteByte(4);
                writer.WriteTimestamp(at.Timestamp);
                writer.WriteBool(at.LocalOnly);
                break;
            default:
                Invariant.Fail($"unknown read bound type {bound.GetType().Name}");
                break;
        }
    }

    public static ReadBound ReadReadBound(ref CodecReader reader) => reader.ReadByte() switch
    {
        1 => ReadBound.Strong,
        2 => new ReadBound.Bounded(reader.ReadInt64(), reader.ReadBool()),
        3 => new ReadBound.Exact(reader.ReadInt64(), reader.ReadBool()),
        4 => new ReadBound.At(reader.ReadTimestamp(), reader.ReadBool()),
        var kind => throw new CodecException($"this build does not know the read bound {kind}"),
    };

    public static void WriteWrite(CodecWriter writer, RowWrite write)
    {
        writer.WriteByte((byte)write.Kind);
        WireFields.WriteKey(writer, write.Key);
        WireFields.WriteValues(writer, write.Values);
        WireFields.WriteTimestamps(writer, write.Precondition.IfMatch);
        writer.WriteBool(write.Precondition.IfExists);
        writer.WriteBool(write.Precondition.IfAbsent);
        WireFields.WriteTimestamps(writer, write.Precondition.IfNoneMatch);
    }

    public static RowWrite ReadWrite(ref CodecReader reader) => new(
        reader.ReadEnum<WriteKind>("kind of write"),
        WireFields.ReadKey(ref reader),
        WireFields.ReadValues(ref reader),
        new(WireFields.ReadTimestamps(ref reader), reader.ReadBool(), reader.ReadBool(), WireFields.ReadTimestamps(ref reader)));

    public static void WriteCondition(CodecWriter writer, ScanCondition condition)
    {
        writer.WriteString(condition.Column);
        writer.WriteByte((byte)((byte)condition.Operator | (condition.Path.IsEmpty ? 0 : HasPath)));
        if (condition.IsGroup)
        {
            writer.WriteList(condition.Operands, WriteCondition);
            return;
        }

        WireFields.WriteDatum(writer, condition.Literal);
        if (!condition.Path.IsEmpty)
        {
            writer.WriteStrings(condition.Path);
        }
    }

    public static ScanCondition ReadCondition(ref CodecReader reader) => ReadCondition(ref reader, 0);

    private static ScanCondition ReadCondition(ref CodecReader reader, int depth)
    {
        var (column, number) = (reader.ReadString(), reader.ReadByte());
        if ((ScanOperator)number is ScanOperator.Or or ScanOperator.And)
        {
            return depth < ConditionDepthMax
                ? ScanCondition.Group((ScanOperator)number, reader.ReadList((ref r) => ReadCondition(ref r, depth + 1)))
                : throw new CodecException($"a condition has more than {ScanCondition.DepthMax} levels");
        }

        var comparison = (ScanOperator)(number & ~HasPath) is >= ScanOperator.Equal and <= ScanOperator.IsNotNull and var known
            ? new ScanCondition(column, known, WireFields.ReadDatum(ref reader))
            : throw new CodecException($"this build does not know the operator {number}");
        return (number & HasPath) == 0 ? comparison : comparison.At(reader.ReadStrings());
    }

    public static void WriteScan(CodecWriter writer, ScanRequest scan)
    {
        WireFields.WriteKey(writer, scan.Prefix);
        WireFields.WriteOptionalKey(writer, scan.From);
        WireFields.WriteOptionalKey(writer, scan.To);
        writer.WriteList(scan.Where, WriteCondition);
        writer.WriteBool(scan.Descending);
        writer.WriteInt32(scan.Limit);
        writer.WriteOptional(scan.PageToken);
        writer.WriteOptional(scan.Region);
        writer.WriteOptional(scan.Index);
        writer.WriteStrings(scan.Columns);
    }

    public static ScanRequest ReadScan(ref CodecReader reader) => new(
        WireFields.ReadKey(ref reader),
        WireFields.ReadOptionalKey(ref reader),
        WireFields.ReadOptionalKey(ref reader),
        reader.ReadList(ReadCondition),
        reader.ReadBool(),
        reader.ReadInt32(),
        reader.ReadOptionalString())
    {
        Region = reader.ReadOptionalString(),
        Index = reader.ReadOptionalString(),
        Columns = reader.ReadStrings(),
    };

    public static void WriteVersioned(CodecWriter writer, VersionedRow row)
    {
        WireFields.WriteKey(writer, row.Key);
        writer.WriteTimestamp(row.Version);
        WireFields.WriteValues(writer, row.Row.Values);
    }

    public static VersionedRow ReadVersioned(ref CodecReader reader) =>
        new(WireFields.ReadKey(ref reader), reader.ReadTimestamp(), new(WireFields.ReadValues(ref reader)));

    public static void WriteFound(CodecWriter writer, Listing<VersionedRow?> rows) =>
        writer.WriteList(rows.Items, static (writer, row) =>
        {
            writer.WriteBool(row is not null);
            if (row is not null)
            {
                WriteVersioned(writer, row);
            }
        });

    public static Listing<VersionedRow?> ReadFound(ref CodecReader reader) =>
        new(reader.ReadList(static (ref reader) => reader.ReadBool() ? ReadVersioned(ref reader) : null));

    public static void WriteWritten(CodecWriter writer, WriteResult result)
    {
        writer.WriteBool(result.Created);
        WireFields.WriteKey(writer, result.Key);
        writer.WriteTimestamp(result.Version);
        writer.WriteBool(result.Row is not null);
        if (result.Row is { } row)
        {
            WireFields.WriteValues(writer, row.Values);
        }
    }

    public static WriteResult ReadWritten(ref CodecReader reader) => new(
        reader.ReadBool(),
        WireFields.ReadKey(ref reader),
        reader.ReadTimestamp(),
        reader.ReadBool() ? new(WireFields.ReadValues(ref reader)) : null);

    public static void WriteEachWritten(CodecWriter writer, Listing<GeoResult<WriteResult>> results) =>
        writer.WriteList(results.Items, static (writer, result) => WireResults.Write(writer, result, WriteWritten));

    public static Listing<GeoResult<WriteResult>> ReadEachWritten(ref CodecReader reader) =>
        new(reader.ReadList(static (ref reader) => WireResults.Read(ref reader, ReadWritten)));

    public static void WritePage(CodecWriter writer, ScanPage page)
    {
        writer.WriteList(page.Rows, WriteVersioned);
        writer.WriteOptional(page.Next);
    }

    public static ScanPage ReadPage(ref CodecReader reader) =>
        new(reader.ReadList(ReadVersioned), reader.ReadOptionalString());
}
