using OrleansGeo.Consensus;

namespace OrleansGeo.Protocol;

/// <summary>
/// Requests the part of a snapshot after the last key that the receiver has, and acknowledges everything before it. The receiver repeats
/// the request while no part arrives.
/// </summary>
[Encoded]
internal sealed class SnapshotFetch : NodeMessage
{
    public required RangeId Range { get; init; }

    /// <summary>The snapshot to continue; 0 to begin a new one.</summary>
    public required long Snapshot { get; init; }

    /// <summary>The lowest index that the snapshot may have: that of the offer.</summary>
    public required LogIndex AtLeast { get; init; }

    /// <summary>The last storage key received; empty for the beginning.</summary>
    public required byte[] After { get; init; }
}

/// <summary>The receiver refuses a snapshot, so the next one can be sent.</summary>
[Encoded]
internal sealed class SnapshotCancel : NodeMessage
{
    public required RangeId Range { get; init; }

    public required long Snapshot { get; init; }
}

/// <summary>A part of a snapshot, or the message that the sender has deleted the snapshot.</summary>
internal sealed class SnapshotPart : NodeMessage
{
    public required RangeId Range { get; init; }

    public required long Snapshot { get; init; }

    /// <summary>The sender has no such snapshot any more; begin again.</summary>
    public bool Gone { get; init; }

    /// <summary>The snapshot replaces the log up to this index.</summary>
    public LogIndex Index { get; init; }

    public Term Term { get; init; }

    /// <summary>The range as of the snapshot; null only when gone.</summary>
    public RangeDescriptor? Descriptor { get; init; }

    /// <summary>Copied from the request, to distinguish a late answer from the expected one.</summary>
    public byte[] After { get; init; } = [];

    public (byte[] Key, byte[] Value)[] Pairs { get; init; } = [];

    /// <summary>True when no pairs follow these.</summary>
    public bool IsLast { get; init; }

    /// <summary>CRC-32C of all keys and values, checked before anything is stored.</summary>
    public uint Checksum { get; init; }

    public static uint ChecksumOf((byte[] Key, byte[] Value)[] pairs)
    {
        var crc = uint.MaxValue;
        foreach (var (key, value) in pairs)
        {
            crc = Crc32C.Append(Crc32C.Append(crc, key), value);
        }

        return ~crc;
    }

    public static void Write(CodecWriter writer, SnapshotPart part)
    {
        writer.WriteInt64(part.Range.Value);
        writer.WriteInt64(part.Snapshot);
        writer.WriteBool(part.Gone);
        if (part.Gone)
        {
            return;
        }

        writer.WriteInt64(part.Index.Value);
        writer.WriteInt64(part.Term.Value);
        part.Descriptor!.Write(writer);
        writer.WriteBytes(part.After);
        writer.WriteUInt64((ulong)part.Pairs.Length);
        foreach (var (key, value) in part.Pairs)
        {
            writer.WriteBytes(key);
            writer.WriteBytes(value);
        }

        writer.WriteBool(part.IsLast);
        writer.WriteUInt64(part.Checksum);
    }

    public static SnapshotPart Read(ref CodecReader reader)
    {
        var range = new RangeId(reader.ReadInt64());
        var snapshot = reader.ReadInt64();
        if (reader.ReadBool())
        {
            return new() { Range = range, Snapshot = snapshot, Gone = true };
        }

        return new()
        {
            Range = range,
            Snapshot = snapshot,
            Index = new(reader.ReadInt64()),
            Term = new(reader.ReadInt64()),
            Descriptor = RangeDescriptor.Read(ref reader),
            After = reader.ReadBytes().ToArray(),
            Pairs = reader.ReadArray(static (ref r) => (r.ReadBytes().ToArray(), r.ReadBytes().ToArray())),
            IsLast = reader.ReadBool(),
            Checksum = (uint)reader.ReadUInt64(),
        };
    }

    /// <summary>The size of the keys and values.</summary>
    internal long Bytes => Pairs.Sum(static pair => (long)pair.Key.Length + pair.Value.Length);

    public SnapshotPoint Point => new(Index, Term, Descriptor!.Configuration);

    /// <summary>The last storage key that the receiver has after this part.</summary>
    public byte[] Next => Pairs.Length > 0 ? Pairs[^1].Key : After;

    /// <summary>The part as input for the rules of the receiver; not available when <see cref="Gone"/>.</summary>
    public SnapshotPartInfo Info => new(Snapshot, Point, After, Next, IsLast, Checksum == ChecksumOf(Pairs));
}
