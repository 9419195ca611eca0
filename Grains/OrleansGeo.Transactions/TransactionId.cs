using System.Buffers.Binary;

namespace OrleansGeo.Transactions;

/// <summary>
/// Identifies one attempt at a transaction. The coordinator chooses it at random. No two attempts share an id, even for the same request.
/// So an intent and a record with the same id belong to the same attempt, and the decision about an id is final.
/// </summary>
internal readonly record struct TransactionId(ulong High, ulong Low) : IComparable<TransactionId>
{
    /// <summary>The length of the stored form in bytes.</summary>
    public const int Length = 16;

    /// <summary>Chooses a random id.</summary>
    public static TransactionId Draw(Prng prng) => new(prng.NextUInt64(), prng.NextUInt64());

    /// <summary>Reads the stored form from the beginning of bytes.</summary>
    public static TransactionId Read(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(source), BinaryPrimitives.ReadUInt64BigEndian(source[8..]));

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static TransactionId Read(ref CodecReader reader) => new(reader.ReadFixed64(), reader.ReadFixed64());

    /// <summary>Appends the stored form.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteFixed64(High);
        writer.WriteFixed64(Low);
    }

    public int CompareTo(TransactionId other) => (High, Low).CompareTo((other.High, other.Low));

    public override string ToString() => $"{High:x16}{Low:x16}";
}

/// <summary>Data that every part of an attempt carries, so that any node that finds the part can finish the whole transaction.</summary>
/// <param name="Id">The attempt.</param>
/// <param name="Anchor">The first key that the attempt writes. Its record is stored beside this key, and moves with it when the range
/// splits.</param>
/// <param name="Priority">When the request first tried. Retries keep it, so that the request that has waited longest goes first.</param>
/// <param name="Coordinator">The node that executes the transaction.</param>
internal sealed record TransactionTag(TransactionId Id, Key Anchor, HlcTimestamp Priority, NodeId Coordinator)
{
    /// <summary>
    /// True if this transaction has precedence over another in a conflict: it began earlier, or at the same time on a node with a lower id.
    /// This is a total order, and both transactions see the same one. So if two wait for each other, exactly one gives way.
    /// </summary>
    public bool GoesBefore(TransactionTag other) =>
        (Priority, Coordinator.Value, Id).CompareTo((other.Priority, other.Coordinator.Value, other.Id)) < 0;

    /// <summary>Appends the stored form.</summary>
    public void Write(CodecWriter writer)
    {
        Id.Write(writer);
        writer.WriteKey(Anchor);
        writer.WriteTimestamp(Priority);
        writer.WriteInt32(Coordinator.Value);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static TransactionTag Read(ref CodecReader reader) =>
        new(TransactionId.Read(ref reader), reader.ReadKey(), reader.ReadTimestamp(), new(reader.ReadInt32()));
}
