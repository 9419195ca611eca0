using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

// The operations of transactions.
public static partial class EnvelopeCodecOperations
{
    private static void WriteTransactional(CodecWriter writer, RangeOperation operation)
    {
        switch (operation)
        {
            case RangeOperation.WriteIntents intents:
                writer.WriteByte(12);
                WriteIntents(writer, intents);
                break;
            case RangeOperation.TransactionalGet read:
                writer.WriteByte(13);
                writer.WriteKeys(read.Keys);
                writer.WriteTimestamp(read.AtLeast);
                writer.WriteTimestamp(read.UpTo);
                break;
            case RangeOperation.Refresh refresh:
                writer.WriteByte(14);
                WriteRefresh(writer, refresh);
                break;
            case RangeOperation.FindIntents find:
                writer.WriteByte(15);
                writer.WriteKeys(find.Keys);
                find.Id.Write(writer);
                writer.WriteTimestamp(find.At);
                break;
            case RangeOperation.UpdateTransactionRecord update:
                writer.WriteByte(16);
                WriteRecordUpdate(writer, update);
                break;
            case RangeOperation.RefuseRequest refuse:
                writer.WriteByte(19);
                writer.WriteKey(refuse.Anchor);
                refuse.Request.Write(writer);
                EnvelopeCodecOutcomes.Write(writer, refuse.Refusal);
                break;
            case RangeOperation.TransactionalScan read:
                writer.WriteByte(20);
                writer.WriteSpan(read.Span);
                writer.WriteTimestamp(read.AtLeast);
                writer.WriteTimestamp(read.UpTo);
                writer.WriteBool(read.Descending);
                writer.WriteInt32(read.RowsMax);
                writer.WriteInt32(read.BytesMax);
                break;
            case RangeOperation.AskGateway ask:
                writer.WriteByte(21);
                writer.WriteBytes(ask.Request.AsSpan());
                break;
            case RangeOperation.BackupWork work:
                writer.WriteByte(64);
                writer.WriteBytes(work.Request.AsSpan());
                break;
            case RangeOperation.Finish finish:
                writer.WriteByte(22);
                writer.WriteList(finish.Commits, WriteRecordUpdate);
                writer.WriteList(finish.Resolutions, static (w, one) => one.Write(w));
                writer.WriteList(finish.Forgotten, static (w, place) =>
                {
                    w.WriteKey(place.Anchor);
                    place.Id.Write(w);
                });
                break;
            default:
                WriteRecovery(writer, operation);
                break;
        }
    }

    private static RangeOperation ReadTransactional(ref CodecReader reader, byte which) => which switch
    {
        12 => ReadIntents(ref reader),
        13 => new RangeOperation.TransactionalGet(reader.ReadKeys(), reader.ReadTimestamp(), reader.ReadTimestamp()),
        14 => ReadRefresh(ref reader),
        15 => new RangeOperation.FindIntents(reader.ReadKeys(), TransactionId.Read(ref reader), reader.ReadTimestamp()),
        16 => ReadRecordUpdate(ref reader),
        19 => new RangeOperation.RefuseRequest(
            reader.ReadKey(),
            RequestName.Read(ref reader),
            EnvelopeCodecOutcomes.Read(ref reader) as RangeOutcome.Refused ?? throw new CodecException("a refusal has another outcome")),
        20 => new RangeOperation.TransactionalScan(
            reader.ReadSpan(), reader.ReadTimestamp(), reader.ReadTimestamp(), reader.ReadBool(), reader.ReadInt32(), reader.ReadInt32()),
        21 => new RangeOperation.AskGateway(ReadBlob(ref reader)),
        64 => new RangeOperation.BackupWork(ReadBlob(ref reader)),
        22 => new RangeOperation.Finish(
            reader.ReadList(ReadRecordUpdate),
            reader.ReadList(static (ref r) => Resolution.Read(ref r)),
            reader.ReadList(static (ref r) => new RecordPlace(r.ReadKey(), TransactionId.Read(ref r)))),
        _ => ReadRecovery(ref reader, which),
    };

    private static void WriteRefresh(CodecWriter writer, RangeOperation.Refresh refresh)
    {
        writer.WriteKeys(refresh.Keys);
        writer.WriteList(refresh.Spans, static (w, span) => w.WriteSpan(span));
        writer.WriteTimestamp(refresh.From);
        writer.WriteTimestamp(refresh.To);
        writer.WriteBool(refresh.IsNewest);
        writer.WriteBool(refresh.By is not null);
        refresh.By?.Write(writer);
    }

    private static RangeOperation.Refresh ReadRefresh(ref CodecReader reader) => new(
        reader.ReadKeys(),
        reader.ReadList(static (ref r) => r.ReadSpan()),
        reader.ReadTimestamp(),
        reader.ReadTimestamp(),
        reader.ReadBool(),
        reader.ReadBool() ? TransactionId.Read(ref reader) : null);

    private static void WriteRecordUpdate(CodecWriter writer, RangeOperation.UpdateTransactionRecord update)
    {
        update.Transaction.Write(writer);
        writer.WriteByte((byte)update.Verdict);
        writer.WriteTimestamp(update.At);
        writer.WriteKeys(update.Keys);
        update.Request.Write(writer);
    }

    private static RangeOperation.UpdateTransactionRecord ReadRecordUpdate(ref CodecReader reader) => new(
        TransactionTag.Read(ref reader),
        reader.ReadEnum<TransactionVerdict>("verdict"),
        reader.ReadTimestamp(),
        reader.ReadKeys(),
        RequestName.Read(ref reader));

    private static void WriteIntents(CodecWriter writer, RangeOperation.WriteIntents intents)
    {
        intents.Transaction.Write(writer);
        writer.WriteTimestamp(intents.At);
        writer.WriteList(intents.Writes, WriteOne);
        writer.WriteList(intents.Checks, WriteCheck);
        writer.WriteBool(intents.Stage is not null);
        if (intents.Stage is { } stage)
        {
            writer.WriteKeys(stage.Keys);
            writer.WriteBool(stage.MayMove);
            stage.Request.Write(writer);
        }
    }

    private static RangeOperation.WriteIntents ReadIntents(ref CodecReader reader)
    {
        var (tag, at) = (TransactionTag.Read(ref reader), reader.ReadTimestamp());
        var (writes, checks) = (reader.ReadList(ReadOne), reader.ReadList(ReadCheck));
        return new(
            tag, at, writes, checks,
            reader.ReadBool() ? new(reader.ReadKeys(), reader.ReadBool(), RequestName.Read(ref reader)) : null);
    }

    private static void WriteCheck(CodecWriter writer, KeyCheck check)
    {
        writer.WriteKey(check.Key);
        WriteCondition(writer, check.Precondition);
        writer.WriteBool(check.IsWanted);
        writer.WriteBool(check.Row is not null);
        check.Row?.Write(writer);
    }

    private static KeyCheck ReadCheck(ref CodecReader reader)
    {
        var (key, condition, wanted) = (reader.ReadKey(), ReadCondition(ref reader), reader.ReadBool());
        return new(key, condition, reader.ReadBool() ? RowCheck.Read(ref reader) : null, wanted);
    }
}

// The outcomes of transactions.
public static partial class EnvelopeCodecOutcomes
{
    private const byte RowsWithoutClock = 23;
    private const byte RowsWithClock = 41;

    private static void WriteTransactional(CodecWriter writer, RangeOutcome outcome)
    {
        switch (outcome)
        {
            case RangeOutcome.IntentsWritten written:
                writer.WriteByte(17);
                writer.WriteTimestamp(written.Timestamp);
                writer.WriteList(written.Keys, WriteWritten);
                writer.WriteList(written.Checked, WriteFound);
                writer.WriteBool(written.Staged);
                WanPath.Write(writer, written.QuorumPath);
                break;
            case RangeOutcome.CurrentRecord current:
                writer.WriteByte(18);
                writer.WriteBool(current.Record is not null);
                current.Record?.Write(writer);
                WanPath.Write(writer, current.QuorumPath);
                break;
            case RangeOutcome.Claimed claimed:
                writer.WriteByte(19);
                claimed.By.Write(writer);
                break;
            case RangeOutcome.ConditionChecked check:
                writer.WriteByte(20);
                writer.WriteBool(check.Holds);
                writer.WriteBool(check.MayHoldLater);
                break;
            case RangeOutcome.TransactionalRows read:
                writer.WriteByte(read.Clock == HlcTimestamp.Max ? RowsWithoutClock : RowsWithClock);
                writer.WriteList(read.Rows, WriteFound);
                writer.WriteBool(read.Resume is not null);
                if (read.Resume is { } rest)
                {
                    writer.WriteSpan(rest);
                }

                writer.WriteTimestamp(read.ReadAt);
                writer.WriteSpan(read.Held);
                if (read.Clock != HlcTimestamp.Max)
                {
                    writer.WriteTimestamp(read.Clock);
                }

                break;
            case RangeOutcome.GatewayAnswered answered:
                writer.WriteByte(22);
                writer.WriteBytes(answered.Answer.AsSpan());
                break;
            case RangeOutcome.Finished finished:
                writer.WriteByte(25);
                writer.WriteList(finished.CommittedAt, static (w, at) => w.WriteOptional(at));
                writer.WriteSpan(finished.Span);
                break;
            case RangeOutcome.Survivors survivors:
                writer.WriteByte(40);
                writer.WriteList(survivors.Replicas, WriteSurvivor);
                break;
            default:
                Invariant.Fail($"{outcome.GetType().Name} has no wire format");
                break;
        }
    }

    private static RangeOutcome ReadTransactional(ref CodecReader reader, byte which) => which switch
    {
        17 => new RangeOutcome.IntentsWritten(
            reader.ReadTimestamp(), reader.ReadList(ReadWritten), reader.ReadList(ReadFound), reader.ReadBool(), WanPath.Read(ref reader)),
        18 => new RangeOutcome.CurrentRecord(reader.ReadBool() ? TransactionRecord.Read(ref reader) : null, WanPath.Read(ref reader)),
        19 => new RangeOutcome.Claimed(TransactionTag.Read(ref reader)),
        20 => new RangeOutcome.ConditionChecked(reader.ReadBool(), reader.ReadBool()),
        RowsWithoutClock or RowsWithClock => new RangeOutcome.TransactionalRows(
            reader.ReadList(ReadFound), reader.ReadBool() ? reader.ReadSpan() : null, reader.ReadTimestamp(), reader.ReadSpan(),
            which == RowsWithClock ? reader.ReadTimestamp() : HlcTimestamp.Max),
        22 => new RangeOutcome.GatewayAnswered([.. reader.ReadBytes()]),
        25 => new RangeOutcome.Finished(reader.ReadList(static (ref r) => r.ReadOptionalTimestamp()), reader.ReadSpan()),
        40 => new RangeOutcome.Survivors(reader.ReadList(ReadSurvivor)),
        _ => throw new CodecException($"this build does not know the range outcome {which}"),
    };
}
