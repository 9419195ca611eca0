using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The state of a replica besides its log, hard state and data.</summary>
/// <param name="Descriptor">The range as of the applied index; null while the replica waits for its first snapshot.</param>
/// <param name="Truncated">Last log index that was removed.</param>
/// <param name="TruncatedTerm">Its term.</param>
/// <param name="Base">The configuration in effect there.</param>
internal sealed record ReplicaState(RangeDescriptor? Descriptor, LogIndex Truncated, Term TruncatedTerm, Configuration? Base)
{
    /// <summary>True for a witness, which keeps only the end of the log and none of the range's data.</summary>
    public bool IsLogOnly { get; init; }
}

/// <summary>A replica as it was loaded from storage.</summary>
internal sealed class StoredReplica(RangeId range)
{
    public RangeId Range { get; } = range;

    public HardState HardState { get; set; } = HardState.Initial;

    public ReplicaState? State { get; set; }

    public LogIndex Applied { get; set; }

    /// <summary>True if this node has deleted a log of the range, and has received no snapshot since.</summary>
    public bool Removed { get; set; }

    /// <inheritdoc cref="RestoredReplica.HasNeverHadLog"/>
    public bool HasNeverHadLog => State?.Base is null && !Removed && Range != SystemKeys.RangeId;

    /// <summary>The threshold of versions up to which all garbage was removed here.</summary>
    public HlcTimestamp Swept { get; set; }

    /// <summary>The entries after <see cref="Unloaded"/>.</summary>
    public List<LogEntry> Log { get; } = [];

    /// <summary>The applied entries in a range with a witness. After a long outage, they may not fit into memory.</summary>
    public UnloadedEntries? Unloaded { get; private set; }

    /// <summary>Adds the next entry of the log. <see cref="State"/> and <see cref="Applied"/> must be set.</summary>
    public void Add(LogEntry entry)
    {
        if (State is not ({ IsLogOnly: true } or { Descriptor.Configuration.Witnesses.IsEmpty: false }) || entry.Index > Applied)
        {
            Log.Add(entry);
            return;
        }

        var (earlier, bytes) = (Unloaded?.Configurations ?? [], (Unloaded?.Bytes ?? 0) + ReplicaLog.SizeOf(entry));
        Unloaded = new(entry.Index, entry.Term, bytes, entry.Kind == EntryKind.Configuration ? earlier.Add(entry) : earlier);
    }
}

/// <summary>Writes and reads a replica's own records. Each value begins with a format version.</summary>
internal static class ReplicaStore
{
    // The state of a replica that holds no data.
    private const byte LogOnlyVersion = 2;
    private const int SingleDeletesMax = 100_000;

    public static void PutHardState(WriteBatch batch, RangeId range, HardState state, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteByte(1);
        buffer.WriteInt64(state.Term.Value);
        buffer.WriteInt32(state.Vote.Value);
        buffer.WriteInt32(state.FortifiedLeader.Value);
        buffer.WriteInt64(state.FortifiedEpoch.Value);
        buffer.WriteInt64(state.FortifiedTerm.Value);
        batch.Put(LocalKeys.Replica(range, LocalKeys.HardStateKind), buffer.Written);
    }

    public static void PutState(WriteBatch batch, RangeId range, ReplicaState state, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteByte(state.IsLogOnly ? LogOnlyVersion : (byte)1);
        buffer.WriteBool(state.Descriptor is not null);
        state.Descriptor?.Write(buffer);
        buffer.WriteInt64(state.Truncated.Value);
        buffer.WriteInt64(state.TruncatedTerm.Value);
        buffer.WriteBool(state.Base is not null);
        state.Base?.Write(buffer);
        batch.Put(LocalKeys.Replica(range, LocalKeys.StateKind), buffer.Written);
    }

    public static void PutApplied(WriteBatch batch, ReadOnlySpan<byte> key, LogIndex applied, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteByte(1);
        buffer.WriteInt64(applied.Value);
        batch.Put(key, buffer.Written);
    }

    public static void PutSwept(WriteBatch batch, RangeId range, HlcTimestamp swept, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteByte(1);
        buffer.WriteTimestamp(swept);
        batch.Put(LocalKeys.Replica(range, LocalKeys.SweptKind), buffer.Written);
    }

    public static void PutResolved(WriteBatch batch, RangeId range, HlcTimestamp resolved, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteByte(1);
        buffer.WriteTimestamp(resolved);
        batch.Put(LocalKeys.Resolved(range), buffer.Written);
    }

    /// <summary>Reads the newest timestamp that the replica can serve; zero if none is stored.</summary>
    public static HlcTimestamp ReadResolved(IOrderedReader storage, RangeId range)
    {
        if (!storage.TryGet(LocalKeys.Resolved(range), out var value))
        {
            return HlcTimestamp.Zero;
        }

        var reader = new CodecReader(value);
        reader.ReadVersion("a resolved timestamp", 1);
        var resolved = reader.ReadTimestamp();
        reader.ExpectEnd("a resolved timestamp");
        return resolved;
    }

    public static void PutEntry(WriteBatch batch, RangeId range, in LogEntry entry, CodecWriter buffer)
    {
        Span<byte> key = stackalloc byte[LocalKeys.LogKeyLength];
        LocalKeys.Log(key, range, entry.Index);
        buffer.Clear();
        buffer.WriteByte(1);
        buffer.WriteInt64(entry.Term.Value);
        buffer.WriteByte((byte)entry.Kind);
        buffer.WriteRaw(entry.Payload.Span);
        batch.Put(key, buffer.Written);
    }

    /// <summary>Reads an entry that must exist.</summary>
    public static LogEntry ReadEntry(IOrderedReader storage, RangeId range, LogIndex index)
    {
        Invariant.Holds(storage.TryGet(KeyOf(range, index), out var value));
        var reader = new CodecReader(value);
        reader.ReadVersion("a log entry", 1);
        return ReadEntry(ref reader, index);
    }

    /// <summary>
    /// Removes entries. A range tombstone in the busiest part of the store would slow down every read near it, so only the log of a long
    /// outage gets one.
    /// </summary>
    public static void DeleteEntries(WriteBatch batch, RangeId range, LogIndex first, LogIndex last)
    {
        if (last.Value - first.Value >= SingleDeletesMax)
        {
            batch.DeleteRange(KeyOf(range, first), KeyOf(range, last.Next));
            return;
        }

        Span<byte> key = stackalloc byte[LocalKeys.LogKeyLength];
        for (var index = first; index <= last; index = index.Next)
        {
            LocalKeys.Log(key, range, index);
            batch.Delete(key);
        }
    }

    /// <summary>
    /// Removes all records of a replica except its hard state, which a later replica of the same range on this node must keep. A mark
    /// says that its log was deleted.
    /// </summary>
    public static void DeleteReplica(WriteBatch batch, RangeId range)
    {
        batch.Delete(LocalKeys.Replica(range, LocalKeys.StateKind));
        batch.Delete(LocalKeys.Replica(range, LocalKeys.AppliedKind));
        batch.Delete(LocalKeys.Replica(range, LocalKeys.SweptKind));
        batch.Delete(LocalKeys.Resolved(range));
        batch.DeleteRange(LocalKeys.Replica(range, LocalKeys.LogKind), LocalKeys.Replica(range, LocalKeys.LogKind + 1));
        batch.Put(LocalKeys.Replica(range, LocalKeys.RemovedKind), [1]);
    }

    /// <summary>Removes all replicated data of a span.</summary>
    public static void DeleteData(WriteBatch batch, KeySpan span)
    {
        foreach (var stretch in ReplicatedSpaces.Of(span))
        {
            batch.DeleteRange(stretch.Start, stretch.End);
        }
    }

    /// <summary>Reads a replica's hard state, which is kept when the replica is removed; the initial one when there is none.</summary>
    public static HardState ReadHardState(IStorageEngine storage, RangeId range)
    {
        var stored = new StoredReplica(range);
        var key = LocalKeys.Replica(range, LocalKeys.HardStateKind);
        if (storage.TryGet(key, out var value))
        {
            ReadInto(stored, key, value);
        }

        return stored.HardState;
    }

    /// <summary>Reads every replica of the store, in the order of range ids.</summary>
    public static List<StoredReplica> LoadAll(IOrderedReader reader) => Load(reader, LocalKeys.ReplicasStart, LocalKeys.ReplicasEnd);

    /// <summary>Reads the replica of one range. Returns one without state if nothing is stored.</summary>
    public static StoredReplica Load(IOrderedReader reader, RangeId range) =>
        Load(reader, LocalKeys.Replica(range, 0), LocalKeys.Replica(new(range.Value + 1), 0)).SingleOrDefault() ?? new(range);

    private static List<StoredReplica> Load(IOrderedReader reader, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        var replicas = new List<StoredReplica>();
        using var cursor = reader.OpenCursor(start, end);
        for (cursor.SeekAtOrAfter(start); cursor.IsValid; cursor.MoveNext())
        {
            var range = LocalKeys.RangeOf(cursor.Key);
            if (replicas.Count == 0 || replicas[^1].Range != range)
            {
                replicas.Add(new(range));
            }

            ReadInto(replicas[^1], cursor.Key, cursor.Value);
        }

        return replicas;
    }

    private static byte[] KeyOf(RangeId range, LogIndex index)
    {
        var key = new byte[LocalKeys.LogKeyLength];
        LocalKeys.Log(key, range, index);
        return key;
    }

    private static LogEntry ReadEntry(ref CodecReader reader, LogIndex index) =>
        new(new(reader.ReadInt64()), index, reader.ReadEnum<EntryKind>("kind of log entry"), reader.ReadRaw(reader.Remaining).ToArray());

    private static void ReadInto(StoredReplica replica, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var reader = new CodecReader(value);
        var version = reader.ReadVersion("a replica record", LocalKeys.KindOf(key) == LocalKeys.StateKind ? LogOnlyVersion : (byte)1);
        switch (LocalKeys.KindOf(key))
        {
            case LocalKeys.HardStateKind:
                replica.HardState = new(
                    new(reader.ReadInt64()), new(reader.ReadInt32()), new(reader.ReadInt32()),
                    new(reader.ReadInt64()), new(reader.ReadInt64()));
                break;
            case LocalKeys.StateKind:
                var descriptor = reader.ReadBool() ? RangeDescriptor.Read(ref reader) : null;
                var truncated = new LogIndex(reader.ReadInt64());
                var term = new Term(reader.ReadInt64());
                replica.State = new(descriptor, truncated, term, reader.ReadBool() ? Configuration.Read(ref reader) : null)
                {
                    IsLogOnly = version == LogOnlyVersion,
                };
                break;
            case LocalKeys.AppliedKind:
                replica.Applied = new(reader.ReadInt64());
                break;
            case LocalKeys.LogKind:
                replica.Add(ReadEntry(ref reader, LocalKeys.IndexOf(key)));
                break;
            case LocalKeys.SweptKind:
                replica.Swept = reader.ReadTimestamp();
                break;
            case LocalKeys.RemovedKind:
                replica.Removed = true;
                break;
            default:
                throw new CodecException($"a replica record of kind {LocalKeys.KindOf(key)}");
        }

        reader.ExpectEnd("a replica record");
    }
}
