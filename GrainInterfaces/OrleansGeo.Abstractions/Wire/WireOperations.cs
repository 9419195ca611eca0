namespace OrleansGeo.Wire;

/// <summary>Encodes operations, and the failures that the cluster survives.</summary>
internal static class WireOperations
{
    // A flag in the state's byte: a loss report follows.
    private const byte WithLosses = 0x80;

    // A flag in the state's byte: the progress of a job follows. The name of its index is empty if it concerns none.
    private const byte WithIndex = 0x40;

    public static void WriteOperation(CodecWriter writer, OperationInfo operation)
    {
        var hasProgress = operation.Index is not null || operation.Examined > 0 || operation.Failure is not null;
        writer.WriteString(operation.Id);
        writer.WriteString(operation.Kind);
        writer.WriteString(operation.Database);
        writer.WriteOptional(operation.Table);
        writer.WriteString(operation.What);
        writer.WriteByte((byte)(
            (byte)operation.State | (operation.StartedAnew.IsEmpty ? 0 : WithLosses) | (hasProgress ? WithIndex : 0)));
        writer.WriteTimestamp(operation.Begun);
        writer.WriteOptional(operation.Ended);
        writer.WriteInt32(operation.Ranges);
        writer.WriteInt32(operation.RangesDone);
        writer.WriteOptional(operation.Waits);
        writer.WriteList(operation.Lost, static (writer, lost) =>
        {
            writer.WriteString(lost.Table);
            writer.WriteInt64(lost.Range);
            writer.WriteStrings(lost.Voters);
            writer.WriteStrings(lost.Gone);
        });
        if (!operation.StartedAnew.IsEmpty)
        {
            writer.WriteList(operation.StartedAnew, WriteRenewed);
        }

        if (hasProgress)
        {
            writer.WriteString(operation.Index ?? string.Empty);
            writer.WriteInt64(operation.Examined);
            writer.WriteOptional(operation.Failure);
            writer.WriteInt64(operation.Faults);
            IndexCodec.WriteFindings(writer, operation.Findings);
        }
    }

    public static OperationInfo ReadOperation(ref CodecReader reader)
    {
        var (id, kind, database) = (reader.ReadString(), reader.ReadString(), reader.ReadString());
        var (table, what, state) = (reader.ReadOptionalString(), reader.ReadString(), reader.ReadByte());
        var known = (OperationState)(state & ~(WithLosses | WithIndex));
        var operation = new OperationInfo(
            id, kind, database, table, what,
            Enum.IsDefined(known) ? known : throw new CodecException($"this build does not know the operation state {state}"),
            reader.ReadTimestamp(), reader.ReadOptionalTimestamp(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadOptionalString())
        {
            Lost = reader.ReadList(static (ref reader) => new LostRange(
                reader.ReadString(), reader.ReadInt64(), reader.ReadStrings(), reader.ReadStrings())),
            StartedAnew = (state & WithLosses) != 0 ? reader.ReadList(ReadRenewed) : [],
        };
        return (state & WithIndex) == 0 ? operation : operation with
        {
            Index = reader.ReadString() is { Length: > 0 } index ? index : null,
            Examined = reader.ReadInt64(),
            Failure = reader.ReadOptionalString(),
            Faults = reader.ReadInt64(),
            Findings = IndexCodec.ReadFindings(ref reader),
        };
    }

    public static void WriteOperations(CodecWriter writer, Listing<OperationInfo> operations) =>
        writer.WriteList(operations.Items, WriteOperation);

    public static Listing<OperationInfo> ReadOperations(ref CodecReader reader) => new(reader.ReadList(ReadOperation));

    public static OperationCommand ReadCommand(ref CodecReader reader) => reader.ReadEnum<OperationCommand>("command");

    public static void WriteLeftBehind(CodecWriter writer, LeftBehindPage page)
    {
        writer.WriteList(page.Rows, static (writer, row) =>
        {
            writer.WriteString(row.Table);
            writer.WriteString(row.Node);
            WireFields.WriteKey(writer, row.Key);
            writer.WriteTimestamp(row.Version);
            writer.WriteBool(row.Row is not null);
            if (row.Row is { } content)
            {
                WireFields.WriteValues(writer, content.Values);
            }
        });
        writer.WriteOptional(page.Next);
    }

    public static LeftBehindPage ReadLeftBehind(ref CodecReader reader) => new(
        reader.ReadList(static (ref reader) => new LeftBehindRow(
            reader.ReadString(), reader.ReadString(), WireFields.ReadKey(ref reader), reader.ReadTimestamp(),
            reader.ReadBool() ? new(WireFields.ReadValues(ref reader)) : null)),
        reader.ReadOptionalString());

    public static void WriteSurvival(CodecWriter writer, SurvivalInfo survival)
    {
        WriteReport(writer, survival.Cluster);
        WriteReport(writer, survival.System);
        writer.WriteList(survival.Databases, WriteReport);
    }

    public static SurvivalInfo ReadSurvival(ref CodecReader reader) =>
        new(ReadReport(ref reader), ReadReport(ref reader), reader.ReadList(ReadReport));

    private static void WriteRenewed(CodecWriter writer, RenewedRange range)
    {
        writer.WriteString(range.Table);
        writer.WriteInt64(range.Range);
        writer.WriteInt64(range.Was);
        writer.WriteOptional(range.From);
        writer.WriteTimestamp(range.At);
        writer.WriteOptional(range.CompleteUpTo);
        writer.WriteList(range.LeftBehind, static (writer, left) =>
        {
            writer.WriteString(left.Node);
            writer.WriteInt64(left.Writes);
            writer.WriteOptional(left.First);
            writer.WriteOptional(left.Last);
            writer.WriteBool(left.IsExact);
        });
    }

    private static RenewedRange ReadRenewed(ref CodecReader reader) => new(
        reader.ReadString(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadOptionalString(), reader.ReadTimestamp(),
        reader.ReadOptionalTimestamp(), reader.ReadList(static (ref reader) => new LeftBehindWrites(
            reader.ReadString(), reader.ReadInt64(), reader.ReadOptionalTimestamp(), reader.ReadOptionalTimestamp(), reader.ReadBool())));

    private static void WriteReport(CodecWriter writer, SurvivalReport report)
    {
        writer.WriteString(report.Name);
        writer.WriteBool(report.AnyNode);
        writer.WriteBool(report.AnyZone);
        writer.WriteBool(report.AnyRegion);
        writer.WriteStrings(report.Regions);
        writer.WriteBool(report.GoalsMet);
        writer.WriteList(report.Shortfalls, static (writer, shortfall) =>
        {
            writer.WriteString(shortfall.Loss);
            writer.WriteInt32(shortfall.Ranges);
            writer.WriteString(shortfall.Table);
            writer.WriteInt64(shortfall.Range);
            writer.WriteBool(shortfall.BreaksGoal);
            writer.WriteString(shortfall.Reason);
        });
    }

    private static SurvivalReport ReadReport(ref CodecReader reader) => new(
        reader.ReadString(), reader.ReadBool(), reader.ReadBool(), reader.ReadBool(), reader.ReadStrings(), reader.ReadBool(),
        reader.ReadList(static (ref reader) => new SurvivalShortfall(
            reader.ReadString(), reader.ReadInt32(), reader.ReadString(), reader.ReadInt64(), reader.ReadBool(), reader.ReadString())));
}
