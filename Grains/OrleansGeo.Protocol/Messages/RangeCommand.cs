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

    /// <summary>Removes single versions and request records, whatever their age.</summary>
    Erase = 11,

    /// <summary>Begins or ends a switch, or prepares or unfolds some of its writes.</summary>
    Switch = 12,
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

    /// <summary>Begins a write command; its operations are added next.</summary>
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
        into.WriteOptional(value);
    }

    /// <summary>Adds a row of a run, or a tombstone when the row is empty.</summary>
    public static void AddRow(CodecWriter into, Key key, ReadOnlySpan<byte> row)
    {
        into.WriteKey(key);
        into.WriteBool(!row.IsEmpty);
        if (!row.IsEmpty)
        {
            into.WriteBytes(row);
        }
    }

    /// <summary>Reads the beginning of a write command. Its operations follow.</summary>
    public static (HlcTimestamp Timestamp, RequestStamp Request, int Operations) ReadWriteHead(ref CodecReader reader)
    {
        reader.ReadVersion("a range command", WithFlags);
        reader.ReadByte();
        return (reader.ReadTimestamp(), ProtocolCodec.ReadRequestStamp(ref reader), reader.ReadCount());
    }

    /// <summary>Reads the next operation without copying its value. Returns false for a tombstone.</summary>
    public static bool ReadOperation(scoped ref CodecReader reader, out Key key, out ReadOnlySpan<byte> value)
    {
        key = reader.ReadKey();
        var hasValue = reader.ReadBool();
        value = hasValue ? reader.ReadBytes() : default;
        return hasValue;
    }

    public static WriteCommand ReadWrite(ReadOnlySpan<byte> payload) => Decode(payload, "a write command", static (ref r) =>
        new WriteCommand(r.ReadTimestamp(), ProtocolCodec.ReadRequestStamp(ref r), r.ReadArray(CopyOperation)));

    public static byte[] Declare(RangeStep.Declare declared)
    {
        var writer = Begin(CommandKind.Declare, declared.IsGlobal ? WithFlags : Version);
        writer.WriteByte((byte)declared.Goal);
        writer.WriteStrings(declared.LeasePreferences);
        return writer.ToArray();
    }

    public static RangeStep.Declare ReadDeclare(ReadOnlySpan<byte> payload)
    {
        var (goal, preferences) =
            Decode(payload, "a declare command", static (ref r) => (r.ReadEnum<SurvivalGoal>("survival goal"), r.ReadStrings()));
        return new(goal, preferences, payload[0] == WithFlags);
    }

    public static byte[] Split(RangeDescriptor left, RangeDescriptor right)
    {
        var writer = Begin(CommandKind.Split);
        left.Write(writer);
        right.Write(writer);
        return writer.ToArray();
    }

    public static (RangeDescriptor Left, RangeDescriptor Right) ReadSplit(ReadOnlySpan<byte> payload) =>
        Decode(payload, "a split command", static (ref r) => (RangeDescriptor.Read(ref r), RangeDescriptor.Read(ref r)));

    public static byte[] Collect(IReadOnlyList<byte[]> storageKeys) =>
        Encode(CommandKind.Collect, writer => writer.WriteList(storageKeys, static (w, key) => w.WriteBytes(key)));

    public static byte[][] ReadCollect(ReadOnlySpan<byte> payload) =>
        Decode(payload, "a collect command", static (ref r) => r.ReadArray(static (ref key) => key.ReadBytes().ToArray()));

    public static byte[] Advance(HlcTimestamp threshold) => Encode(CommandKind.Advance, writer => writer.WriteTimestamp(threshold));

    public static HlcTimestamp ReadAdvance(ReadOnlySpan<byte> payload) =>
        Decode(payload, "an advance command", static (ref r) => r.ReadTimestamp());

    public static byte[] Fence(int schemaVersion) => Encode(CommandKind.Fence, writer => writer.WriteInt32(schemaVersion));

    /// <summary>A fence that rejects nothing. It tells the followers that the leader has dropped row locks.</summary>
    public static byte[] LocksDropped() => Fence(0);

    public static bool IsLocksDropped(ReadOnlySpan<byte> payload) => KindOf(payload) == CommandKind.Fence && ReadFence(payload) == 0;

    public static int ReadFence(ReadOnlySpan<byte> payload) => Decode(payload, "a fence command", static (ref r) => r.ReadInt32());

    public static byte[] SetWitnessLogTruncated(bool isTruncated) =>
        Encode(CommandKind.SetWitnessLogTruncated, writer => writer.WriteBool(isTruncated));

    public static bool ReadWitnessLogTruncated(ReadOnlySpan<byte> payload) =>
        Decode(payload, "a witness log command", static (ref r) => r.ReadBool());

    public static byte[] SetMergeState(long generation, MergeState state)
    {
        var writer = Begin(CommandKind.SetMergeState);
        writer.WriteInt64(generation);
        ProtocolCodec.Write(writer, state);
        return writer.ToArray();
    }

    public static (long Generation, MergeState State) ReadMergeState(ReadOnlySpan<byte> payload) =>
        Decode(payload, "a merge state command", static (ref r) => (r.ReadInt64(), ProtocolCodec.ReadMergeState(ref r)));

    public static byte[] Merge(RangeOutcome.Frozen right) => Encode(CommandKind.Merge, writer => ProtocolCodec.WriteFields(writer, right));

    public static RangeOutcome.Frozen ReadMerge(ReadOnlySpan<byte> payload) =>
        Decode(payload, "a merge command", ProtocolCodec.ReadRangeOutcomeFrozen);

    public static byte[] Erase(RangeOperation.Erase erase) => Encode(CommandKind.Erase, writer => ProtocolCodec.WriteFields(writer, erase));

    public static RangeOperation.Erase ReadErase(ReadOnlySpan<byte> payload) =>
        Decode(payload, "an erase command", ProtocolCodec.ReadRangeOperationErase);

    public static byte[] Switch(SwitchCommand command) => Encode(CommandKind.Switch, writer => ProtocolCodec.Write(writer, command));

    public static SwitchCommand ReadSwitch(ReadOnlySpan<byte> payload) =>
        Decode(payload, "a switch command", ProtocolCodec.ReadSwitchCommand);

    private static (Key, byte[]?) CopyOperation(ref CodecReader reader) => (reader.ReadKey(), reader.ReadOptionalBytes());

    private static CodecWriter Begin(CommandKind kind, byte version = Version)
    {
        var writer = new CodecWriter();
        writer.WriteByte(version);
        writer.WriteByte((byte)kind);
        return writer;
    }

    private static byte[] Encode(CommandKind kind, Action<CodecWriter> write)
    {
        var writer = Begin(kind);
        write(writer);
        return writer.ToArray();
    }

    private static T Decode<T>(ReadOnlySpan<byte> payload, string what, ItemReader<T> read)
    {
        var reader = new CodecReader(payload);
        reader.ReadVersion("a range command", WithFlags);
        reader.ReadByte();
        var command = read(ref reader);
        reader.ExpectEnd(what);
        return command;
    }
}

/// <summary>The record of a request, which is stored together with its writes.</summary>
[Encoded]
internal readonly record struct RequestStamp(
    Key Anchor, ImmutableArray<byte> Id, ImmutableArray<byte> BodyHash, HlcTimestamp KeepUntil, byte[] Outcome);

/// <summary>A decoded write command.</summary>
internal readonly record struct WriteCommand(HlcTimestamp Timestamp, RequestStamp Request, (Key Key, byte[]? Value)[] Operations);
