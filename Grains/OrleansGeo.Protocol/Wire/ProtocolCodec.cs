using OrleansGeo.Transactions;
using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>
/// Encodes the messages between nodes, and the records that they store. Most methods are generated from <see cref="EncodedAttribute"/>;
/// this file has the irregular formats. A case that got more fields has a further number, which is used only if one of them is set. So
/// older nodes still read the other messages of that case.
/// </summary>
[Codec(typeof(StoreCodec))]
internal static partial class ProtocolCodec
{
    private const byte PlainScan = 2;
    private const byte ScanOfChanges = 60;
    private const byte PlainWrite = 3;
    private const byte WriteWithChecks = 11;
    private const byte WriteWithGuards = 30;
    private const byte WriteWithExpiry = 72;
    private const byte WriteOfRun = 90;
    private const byte WithAnswer = 120;
    private const byte PlainIntents = 12;
    private const byte IntentsWithRequests = 91;

    private const byte PlainWritten = 3;
    private const byte WrittenWithChecked = 16;
    private const byte PlainRefusal = 4;
    private const byte RecordedRefusal = 21;
    private const byte RefusalByIndex = 26;
    private const byte RowsWithoutClock = 23;
    private const byte RowsWithClock = 41;

    private const byte PlainRecordedRefusal = 0;
    private const byte RecordedRefusalByIndex = 3;

    public static void Write(CodecWriter writer, ClusterVersion version) => writer.WriteInt32((int)version);

    public static ClusterVersion ReadClusterVersion(ref CodecReader reader) => (ClusterVersion)reader.ReadInt32();

    private static void Write(CodecWriter writer, Precondition condition)
    {
        writer.WriteBool(condition.IfExists);
        writer.WriteBool(condition.IfAbsent);
        writer.WriteList(condition.IfMatch, static (writer, version) => writer.WriteTimestamp(version));
        writer.WriteList(condition.IfNoneMatch, static (writer, version) => writer.WriteTimestamp(version));
    }

    private static Precondition ReadPrecondition(ref CodecReader reader)
    {
        var (exists, absent) = (reader.ReadBool(), reader.ReadBool());
        var match = reader.ReadList(static (ref reader) => reader.ReadTimestamp());
        var noneMatch = reader.ReadList(static (ref reader) => reader.ReadTimestamp());
        var isNone = !exists && !absent && match.IsEmpty && noneMatch.IsEmpty;
        return isNone ? Precondition.None : new(match, exists, absent, noneMatch);
    }

    private static void Write(CodecWriter writer, KeyCheck check)
    {
        writer.WriteKey(check.Key);
        Write(writer, check.Precondition);
        writer.WriteBool(check.IsWanted);
        writer.WriteOptional(check.Row, static (writer, row) => row.Write(writer));
    }

    private static KeyCheck ReadKeyCheck(ref CodecReader reader) =>
        new(reader.ReadKey(), ReadPrecondition(ref reader), IsWanted: reader.ReadBool(), Row: reader.ReadOptional(RowCheck.Read));

    private static void WriteWriteKindOrLock(CodecWriter writer, WriteKind kind) => writer.WriteByte((byte)kind);

    private static WriteKind ReadWriteKindOrLock(ref CodecReader reader) =>
        reader.ReadOptionalEnum<WriteKind>("kind of write") ?? KeyWrite.SharedLockKind;

    private static void WriteRefusal(CodecWriter writer, RangeOutcome.Refused refusal) => WriteCase(writer, refusal);

    private static RangeOutcome.Refused ReadRefusal(ref CodecReader reader) =>
        ReadRangeOutcome(ref reader) as RangeOutcome.Refused ?? throw new CodecException("a refusal has another outcome");

    private static void WriteCase(CodecWriter writer, RangeOperation.Scan scan)
    {
        writer.WriteByte(scan.ChangesAfter is null ? PlainScan : ScanOfChanges);
        WriteFields(writer, scan);
        if (scan.ChangesAfter is { } after)
        {
            writer.WriteTimestamp(after);
        }
    }

    private static RangeOperation.Scan ReadRangeOperationScan(ref CodecReader reader, byte number) => number == PlainScan
        ? ReadRangeOperationScan(ref reader)
        : ReadRangeOperationScan(ref reader) with { ChangesAfter = reader.ReadTimestamp() };

    private static void WriteCase(CodecWriter writer, RangeOperation.Write write)
    {
        if (!write.Answer.IsEmpty)
        {
            writer.WriteByte(WithAnswer);
            WriteCase(writer, write with { Answer = [] });
            writer.WriteBytes(write.Answer.AsSpan());
            return;
        }

        if (write.Run is { } rules)
        {
            writer.WriteByte(WriteOfRun);
            Write(writer, rules);
            WriteCase(writer, write with { Run = null });
            return;
        }

        if (write.Expiry is not null || write.Before != HlcTimestamp.Max)
        {
            writer.WriteByte(WriteWithExpiry);
            WriteCase(writer, write with { Expiry = null, Before = HlcTimestamp.Max });
            writer.WriteOptional(write.Expiry, Write);
            writer.WriteTimestamp(write.Before);
            return;
        }

        var number = write.ChecksAreGuards ? WriteWithGuards : write.Checks.IsEmpty ? PlainWrite : WriteWithChecks;
        writer.WriteByte(number);
        WriteFields(writer, write);
        if (number != PlainWrite)
        {
            writer.WriteList(write.Checks, Write);
        }
    }

    private static RangeOperation.Write ReadRangeOperationWrite(ref CodecReader reader, byte number) => number switch
    {
        PlainWrite => ReadRangeOperationWrite(ref reader),
        WriteOfRun when ReadRunRules(ref reader) is var rules => ReadInnerWrite(ref reader, "be a run") with { Run = rules },
        WriteWithExpiry => ReadInnerWrite(ref reader, "have an expiry") with
        {
            Expiry = reader.ReadOptional(ReadRowExpiry),
            Before = reader.ReadTimestamp(),
        },
        WithAnswer => ReadInnerWrite(ref reader, "have an answer") with { Answer = [.. reader.ReadBytes()] },
        WriteWithChecks => ReadRangeOperationWrite(ref reader) with { Checks = reader.ReadList(ReadKeyCheck) },
        _ => ReadRangeOperationWrite(ref reader) with { Checks = reader.ReadList(ReadKeyCheck), ChecksAreGuards = true },
    };

    private static RangeOperation.Write ReadInnerWrite(ref CodecReader reader, string property) =>
        ReadRangeOperation(ref reader) as RangeOperation.Write ?? throw new CodecException($"only a write can {property}");

    private static void WriteCase(CodecWriter writer, RangeOperation.WriteIntents intents)
    {
        writer.WriteByte(intents.Requests.IsEmpty ? PlainIntents : IntentsWithRequests);
        WriteFields(writer, intents);
        if (!intents.Requests.IsEmpty)
        {
            writer.WriteList(intents.Requests, static (writer, request) => request.Write(writer));
        }
    }

    private static RangeOperation.WriteIntents ReadRangeOperationWriteIntents(ref CodecReader reader, byte number) => number == PlainIntents
        ? ReadRangeOperationWriteIntents(ref reader)
        : ReadRangeOperationWriteIntents(ref reader) with { Requests = reader.ReadList(RequestName.Read) };

    private static void WriteCase(CodecWriter writer, RangeOutcome.Written written)
    {
        // Only a replayed write has an answer, and it has no checked values.
        writer.WriteByte(!written.Answer.IsEmpty ? WithAnswer : written.Checked.IsEmpty ? PlainWritten : WrittenWithChecked);
        WriteFields(writer, written);
        if (!written.Answer.IsEmpty)
        {
            writer.WriteBytes(written.Answer.AsSpan());
        }
        else if (!written.Checked.IsEmpty)
        {
            writer.WriteList(written.Checked, Write);
        }
    }

    private static RangeOutcome.Written ReadRangeOutcomeWritten(ref CodecReader reader, byte number) => number switch
    {
        PlainWritten => ReadRangeOutcomeWritten(ref reader),
        WithAnswer => ReadRangeOutcomeWritten(ref reader) with { Answer = [.. reader.ReadBytes()] },
        _ => ReadRangeOutcomeWritten(ref reader) with { Checked = reader.ReadList(ReadFoundValue) },
    };

    private static void WriteCase(CodecWriter writer, RangeOutcome.Refused refused)
    {
        writer.WriteByte(refused.Index != 0 ? RefusalByIndex : refused.IsRecorded ? RecordedRefusal : PlainRefusal);
        WriteFields(writer, refused);
        if (refused.Index != 0)
        {
            writer.WriteBool(refused.IsRecorded);
            writer.WriteInt64(refused.Index);
        }

        WriteContent(writer, refused);
    }

    private static RangeOutcome.Refused ReadRangeOutcomeRefused(ref CodecReader reader, byte number) => ReadContent(
        ref reader,
        number == RefusalByIndex
            ? ReadRangeOutcomeRefused(ref reader) with { IsRecorded = reader.ReadBool(), Index = reader.ReadInt64() }
            : ReadRangeOutcomeRefused(ref reader) with { IsRecorded = number == RecordedRefusal });

    private static void WriteContent(CodecWriter writer, RangeOutcome.Refused refused)
    {
        if (refused.Reason >= RefusalReason.Violation)
        {
            writer.WriteBytes(refused.Content.AsSpan());
        }
    }

    private static RangeOutcome.Refused ReadContent(ref CodecReader reader, RangeOutcome.Refused refused) =>
        refused.Reason >= RefusalReason.Violation ? refused with { Content = [.. reader.ReadBytes()] } : refused;

    private static void WriteCase(CodecWriter writer, RangeOutcome.TransactionalRows read)
    {
        writer.WriteByte(read.Clock == HlcTimestamp.Max ? RowsWithoutClock : RowsWithClock);
        WriteFields(writer, read);
        if (read.Clock != HlcTimestamp.Max)
        {
            writer.WriteTimestamp(read.Clock);
        }
    }

    private static RangeOutcome.TransactionalRows ReadRangeOutcomeTransactionalRows(ref CodecReader reader, byte number) =>
        number == RowsWithoutClock
            ? ReadRangeOutcomeTransactionalRows(ref reader)
            : ReadRangeOutcomeTransactionalRows(ref reader) with { Clock = reader.ReadTimestamp() };

    private static void WriteCase(CodecWriter writer, RecordedOutcome.Refused recorded)
    {
        writer.WriteByte(recorded.Refusal.Index == 0 ? PlainRecordedRefusal : RecordedRefusalByIndex);
        WriteFields(writer, recorded);
        if (recorded.Refusal.Index != 0)
        {
            writer.WriteInt64(recorded.Refusal.Index);
        }

        WriteContent(writer, recorded.Refusal);
    }

    private static RecordedOutcome.Refused ReadRecordedOutcomeRefused(ref CodecReader reader, byte number) => new(ReadContent(
        ref reader, ReadRangeOutcomeRefused(ref reader) with { Index = number == PlainRecordedRefusal ? 0 : reader.ReadInt64() }));
}
