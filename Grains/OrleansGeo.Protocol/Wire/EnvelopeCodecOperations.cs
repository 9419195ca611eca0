using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Consensus;

namespace OrleansGeo.Protocol;

/// <summary>Encodes <see cref="RangeOperation"/>: a byte for the case, then its fields in order.</summary>
public static partial class EnvelopeCodecOperations
{
    /// <summary>Writes an operation.</summary>
    public static void Write(CodecWriter writer, RangeOperation operation)
    {
        switch (operation)
        {
            case RangeOperation.Get get:
                writer.WriteByte(1);
                writer.WriteKeys(get.Keys);
                writer.WriteOptional(get.At);
                writer.WriteBool(get.LocalOnly);
                break;
            case RangeOperation.Scan scan:
                WriteScan(writer, scan);
                break;
            case RangeOperation.Write write when write.Expiry is not null || write.Before != HlcTimestamp.Max:
                WriteExpiring(writer, write);
                break;
            case RangeOperation.Write write:
                writer.WriteByte(write.ChecksAreGuards ? (byte)30 : write.Checks.IsEmpty ? (byte)3 : (byte)11);
                writer.WriteList(write.Writes, WriteOne);
                writer.WriteBytes(write.RequestId.AsSpan());
                writer.WriteBytes(write.BodyHash.AsSpan());
                writer.WriteInt64(write.RetainMs);
                writer.WriteBool(write.MayRepeat);
                if (write.ChecksAreGuards || !write.Checks.IsEmpty)
                {
                    writer.WriteList(write.Checks, WriteCheck);
                }

                break;
            case RangeOperation.Freshness:
                writer.WriteByte(4);
                break;
            case RangeOperation.Split split:
                writer.WriteByte(5);
                writer.WriteOptional(split.At?.Array);
                writer.WriteInt64(split.NewRange.Value);
                break;
            case RangeOperation.TransferLeader transfer:
                writer.WriteByte(6);
                writer.WriteInt32(transfer.To.Value);
                break;
            case RangeOperation.AwaitApplied await:
                writer.WriteByte(7);
                writer.WriteInt64(await.Index.Value);
                break;
            case RangeOperation.EstimateRows estimate:
                writer.WriteByte(76);
                writer.WriteSpan(estimate.Span);
                break;
            case RangeOperation.Status:
                writer.WriteByte(8);
                break;
            case RangeOperation.Reconfigure change:
                writer.WriteByte(9);
                change.Target.Write(writer);
                writer.WriteInt64(change.Generation);
                break;
            case RangeOperation.MeasuredRtts:
                writer.WriteByte(10);
                break;
            case RangeOperation.LatestTimestamp latest:
                writer.WriteByte(31);
                writer.WriteSpan(latest.Span);
                break;
            case RangeOperation.Versioned or RangeOperation.Fence or RangeOperation.Routed or RangeOperation.Freeze:
                WriteWithVersion(writer, operation);
                break;
            default:
                WriteTransactional(writer, operation);
                break;
        }
    }

    /// <summary>Reads an operation.</summary>
    public static RangeOperation Read(ref CodecReader reader) => reader.ReadByte() switch
    {
        1 => new RangeOperation.Get(
            reader.ReadKeys(), reader.ReadOptionalTimestamp(), reader.ReadBool()),
        2 => ReadScan(ref reader),
        60 => ReadScan(ref reader) with { ChangesAfter = reader.ReadTimestamp() },
        3 => ReadWrite(ref reader),
        11 => ReadWrite(ref reader) with { Checks = reader.ReadList(ReadCheck) },
        30 => ReadWrite(ref reader) with { Checks = reader.ReadList(ReadCheck), ChecksAreGuards = true },
        4 => new RangeOperation.Freshness(),
        5 => new RangeOperation.Split(reader.ReadOptionalBytes() is { } at ? new Key(at) : null, new(reader.ReadInt64())),
        6 => new RangeOperation.TransferLeader(new(reader.ReadInt32())),
        7 => new RangeOperation.AwaitApplied(new(reader.ReadInt64())),
        8 => new RangeOperation.Status(),
        76 => new RangeOperation.EstimateRows(reader.ReadSpan()),
        9 => new RangeOperation.Reconfigure(Configuration.Read(ref reader), reader.ReadInt64()),
        10 => new RangeOperation.MeasuredRtts(),
        31 => new RangeOperation.LatestTimestamp(reader.ReadSpan()),
        32 => new RangeOperation.Versioned(reader.ReadInt32(), ReadNested(ref reader)),
        33 => new RangeOperation.Fence(reader.ReadSpan(), reader.ReadInt32()),
        50 => new RangeOperation.Routed(reader.ReadInt64(), ReadNested(ref reader)),
        51 => new RangeOperation.Freeze(reader.ReadInt64()),
        72 => ReadExpiring(ref reader),
        var other => ReadTransactional(ref reader, other),
    };

    // Operations that name a schema version or a generation.
    private static void WriteWithVersion(CodecWriter writer, RangeOperation operation)
    {
        switch (operation)
        {
            case RangeOperation.Versioned versioned:
                writer.WriteByte(32);
                writer.WriteInt32(versioned.SchemaVersion);
                Write(writer, versioned.Operation);
                break;
            case RangeOperation.Fence fence:
                writer.WriteByte(33);
                writer.WriteSpan(fence.Span);
                writer.WriteInt32(fence.SchemaVersion);
                break;
            case RangeOperation.Routed routed:
                writer.WriteByte(50);
                writer.WriteInt64(routed.Generation);
                Write(writer, routed.Operation);
                break;
            case RangeOperation.Freeze freeze:
                writer.WriteByte(51);
                writer.WriteInt64(freeze.Generation);
                break;
        }
    }

    private static void WriteExpiring(CodecWriter writer, RangeOperation.Write write)
    {
        writer.WriteByte(72);
        Write(writer, write with { Expiry = null, Before = HlcTimestamp.Max });
        RowExpiry.Write(writer, write.Expiry);
        writer.WriteTimestamp(write.Before);
    }

    private static RangeOperation.Write ReadExpiring(ref CodecReader reader) => ReadNested(ref reader) is RangeOperation.Write write
        ? write with { Expiry = RowExpiry.Read(ref reader), Before = reader.ReadTimestamp() }
        : throw new CodecException("only a write can have an expiry");

    // Bytes from outside may nest any number of these.
    private static RangeOperation ReadNested(ref CodecReader reader) => RuntimeHelpers.TryEnsureSufficientExecutionStack()
        ? Read(ref reader)
        : throw new CodecException("a request has too many nested operations");

    private static void WriteScan(CodecWriter writer, RangeOperation.Scan scan)
    {
        writer.WriteByte(scan.ChangesAfter is null ? (byte)2 : (byte)60);
        writer.WriteSpan(scan.Span);
        writer.WriteOptional(scan.At);
        writer.WriteBool(scan.Descending);
        writer.WriteInt32(scan.RowsMax);
        writer.WriteInt32(scan.BytesMax);
        writer.WriteBool(scan.LocalOnly);
        if (scan.ChangesAfter is { } after)
        {
            writer.WriteTimestamp(after);
        }
    }

    private static RangeOperation.Scan ReadScan(ref CodecReader reader) => new(
        reader.ReadSpan(), reader.ReadOptionalTimestamp(), reader.ReadBool(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadBool());

    private static void WriteOne(CodecWriter writer, KeyWrite write)
    {
        writer.WriteByte((byte)write.Kind);
        writer.WriteKey(write.Key);
        writer.WriteBytes(write.Value.Span);
        WriteCondition(writer, write.Precondition);
    }

    private static void WriteCondition(CodecWriter writer, Precondition condition)
    {
        writer.WriteBool(condition.IfExists);
        writer.WriteBool(condition.IfAbsent);
        writer.WriteList(condition.IfMatch, static (w, version) => w.WriteTimestamp(version));
        writer.WriteList(condition.IfNoneMatch, static (w, version) => w.WriteTimestamp(version));
    }

    private static KeyWrite ReadOne(ref CodecReader reader)
    {
        var kind = reader.ReadOptionalEnum<WriteKind>("kind of write") ?? KeyWrite.SharedLockKind;
        var key = reader.ReadKey();
        var value = reader.ReadBytes().ToArray();
        return new(kind, key, value, ReadCondition(ref reader));
    }

    private static RangeOperation.Write ReadWrite(ref CodecReader reader) => new(
        reader.ReadList(ReadOne), ReadBlob(ref reader), ReadBlob(ref reader), reader.ReadInt64(), reader.ReadBool());

    private static Precondition ReadCondition(ref CodecReader reader)
    {
        var (exists, absent) = (reader.ReadBool(), reader.ReadBool());
        var match = reader.ReadList(static (ref r) => r.ReadTimestamp());
        var noneMatch = reader.ReadList(static (ref r) => r.ReadTimestamp());
        var isNone = !exists && !absent && match.IsEmpty && noneMatch.IsEmpty;
        return isNone ? Precondition.None : new(match, exists, absent, noneMatch);
    }

    private static ImmutableArray<byte> ReadBlob(ref CodecReader reader) =>
        ImmutableCollectionsMarshal.AsImmutableArray(reader.ReadBytes().ToArray());
}
