using OrleansGeo.Placement;

namespace OrleansGeo.Protocol;

/// <summary>The kinds of log entries of a range. The first byte of an entry is the format version, the second the kind.</summary>
internal enum CommandKind : byte
{
    /// <summary>Writes versions of keys at one timestamp, together with the record of the request.</summary>
    Write = 1,

    /// <summary>Splits the range in two.</summary>
    Split = 2,

    /// <summary>Removes expired request records.</summary>
    Collect = 3,

    /// <summary>Sets the survival goal, the preferred regions of the leaseholder, and where strong reads are served.</summary>
    Declare = 4,

    /// <summary>Writes and resolves intents, and changes transaction records and request records.</summary>
    Transact = 5,

    /// <summary>Rejects reads below a timestamp from now on. The versions that only such reads could see may then be removed.</summary>
    Advance = 6,

    /// <summary>Rejects requests that use an older schema version from now on.</summary>
    Fence = 7,

    /// <summary>
    /// Sets whether a witness may truncate log entries that too few other voters have. While it may, the range survives fewer failures.
    /// </summary>
    SetWitnessLogTruncated = 8,

    /// <summary>Offers, freezes, cancels or confirms a merge, if the range still has a certain generation.</summary>
    SetMergeState = 9,

    /// <summary>Takes over the keys and the data of the frozen right neighbour.</summary>
    Merge = 10,
}

/// <summary>
/// Encodes and decodes commands. A command is the result of an evaluation, never the request itself. Applying it reads nothing but the
/// request record, so every replica does the same.
/// </summary>
internal static class RangeCommand
{
    private const byte Version = 1;

    // Used for ranges that serve strong reads in every region.
    private const byte WithFlags = 2;

    public static CommandKind KindOf(ReadOnlySpan<byte> payload)
    {
        var reader = new CodecReader(payload);
        reader.ReadVersion("a range command", WithFlags);
        return (CommandKind)reader.ReadByte();
    }

    /// <summary>Begins a write command; <see cref="AddOperation"/> then adds its operations.</summary>
    public static void BeginWrite(CodecWriter into, HlcTimestamp timestamp, RequestStamp request, int operations)
    {
        into.Clear();
        into.WriteByte(Version);
        into.WriteByte((byte)CommandKind.Write);
        into.WriteTimestamp(timestamp);
        ProtocolCodec.Write(into, request);
        into.WriteUInt64((ulong)operations);
    }

    /// <summary>Adds a value, or a tombstone when the value is null.</summary>
    public static void AddOperation(CodecWriter into, Key key, byte[]? value)
    {
        into.WriteKey(key);
        into.WriteBool(value is not null);
        if (value is not null)
        {
            into.WriteBytes(value);
        }
    }

    public static WriteCommand ReadWrite(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var timestamp = reader.ReadTimestamp();
        var request = ProtocolCodec.ReadRequestStamp(ref reader);
        var operations = new (Key, byte[]?)[reader.ReadCount()];
        for (var i = 0; i < operations.Length; i++)
        {
            var key = reader.ReadKey();
            operations[i] = (key, reader.ReadBool() ? reader.ReadBytes().ToArray() : null);
        }

        reader.ExpectEnd("a write command");
        return new(timestamp, request, operations);
    }

    public static byte[] Declare(RangeStep.Declare declared)
    {
        var writer = new CodecWriter();
        writer.WriteByte(declared.IsGlobal ? WithFlags : Version);
        writer.WriteByte((byte)CommandKind.Declare);
        writer.WriteByte((byte)declared.Goal);
        writer.WriteStrings(declared.LeasePreferences);
        return writer.ToArray();
    }

    public static RangeStep.Declare ReadDeclare(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var declared = new RangeStep.Declare(reader.ReadEnum<SurvivalGoal>("survival goal"), reader.ReadStrings(), payload[0] == WithFlags);
        reader.ExpectEnd("a declare command");
        return declared;
    }

    public static byte[] Split(RangeDescriptor left, RangeDescriptor right)
    {
        var writer = Begin(CommandKind.Split);
        left.Write(writer);
        right.Write(writer);
        return writer.ToArray();
    }

    public static (RangeDescriptor Left, RangeDescriptor Right) ReadSplit(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var split = (RangeDescriptor.Read(ref reader), RangeDescriptor.Read(ref reader));
        reader.ExpectEnd("a split command");
        return split;
    }

    public static byte[] Collect(IReadOnlyList<byte[]> storageKeys)
    {
        var writer = Begin(CommandKind.Collect);
        writer.WriteUInt64((ulong)storageKeys.Count);
        foreach (var key in storageKeys)
        {
            writer.WriteBytes(key);
        }

        return writer.ToArray();
    }

    public static List<byte[]> ReadCollect(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var keys = new List<byte[]>();
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            keys.Add(reader.ReadBytes().ToArray());
        }

        reader.ExpectEnd("a collect command");
        return keys;
    }

    public static byte[] Advance(HlcTimestamp threshold)
    {
        var writer = Begin(CommandKind.Advance);
        writer.WriteTimestamp(threshold);
        return writer.ToArray();
    }

    public static HlcTimestamp ReadAdvance(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var threshold = reader.ReadTimestamp();
        reader.ExpectEnd("an advance command");
        return threshold;
    }

    public static byte[] Fence(int schemaVersion)
    {
        var writer = Begin(CommandKind.Fence);
        writer.WriteInt32(schemaVersion);
        return writer.ToArray();
    }

    public static int ReadFence(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var schemaVersion = reader.ReadInt32();
        reader.ExpectEnd("a fence command");
        return schemaVersion;
    }

    public static byte[] SetWitnessLogTruncated(bool isTruncated)
    {
        var writer = Begin(CommandKind.SetWitnessLogTruncated);
        writer.WriteBool(isTruncated);
        return writer.ToArray();
    }

    public static bool ReadWitnessLogTruncated(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var isTruncated = reader.ReadBool();
        reader.ExpectEnd("a witness log command");
        return isTruncated;
    }

    public static byte[] SetMergeState(long generation, MergeState state)
    {
        var writer = Begin(CommandKind.SetMergeState);
        writer.WriteInt64(generation);
        ProtocolCodec.Write(writer, state);
        return writer.ToArray();
    }

    public static (long Generation, MergeState State) ReadMergeState(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var change = (reader.ReadInt64(), ProtocolCodec.ReadMergeState(ref reader));
        reader.ExpectEnd("a merge state command");
        return change;
    }

    public static byte[] Merge(RangeOutcome.Frozen right)
    {
        var writer = Begin(CommandKind.Merge);
        ProtocolCodec.WriteFields(writer, right);
        return writer.ToArray();
    }

    public static RangeOutcome.Frozen ReadMerge(ReadOnlySpan<byte> payload)
    {
        var reader = Begin(payload);
        var right = ProtocolCodec.ReadRangeOutcomeFrozen(ref reader);
        reader.ExpectEnd("a merge command");
        return right;
    }

    private static CodecWriter Begin(CommandKind kind)
    {
        var writer = new CodecWriter();
        writer.WriteByte(Version);
        writer.WriteByte((byte)kind);
        return writer;
    }

    private static CodecReader Begin(ReadOnlySpan<byte> payload)
    {
        var reader = new CodecReader(payload);
        reader.ReadVersion("a range command", WithFlags);
        reader.ReadByte();
        return reader;
    }
}

/// <summary>The record of a request, which is stored together with its writes.</summary>
[Encoded]
internal readonly record struct RequestStamp(
    Key Anchor, ImmutableArray<byte> Id, ImmutableArray<byte> BodyHash, HlcTimestamp KeepUntil, byte[] Outcome);

/// <summary>A decoded write command.</summary>
internal readonly record struct WriteCommand(HlcTimestamp Timestamp, RequestStamp Request, (Key Key, byte[]? Value)[] Operations);
