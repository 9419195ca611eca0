using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The node's own records in its storage: its identity, how often it started, and its promises. Also initialises an empty store.
/// </summary>
internal static class NodeStore
{
    // The format of the data is the cluster version that the node has seen. So a build refuses data of a cluster that has outgrown it,
    // even if it knows no cluster version.
    private const byte FormatVersion = (byte)ClusterVersions.Newest;

    /// <summary>The term in which every range begins. It is below that of the first election.</summary>
    internal static Term FirstTerm { get; } = new(1);

    /// <summary>
    /// Initialises an empty store for a node that is a member of the first system range. If the store was initialised before, checks that
    /// it belongs to the same node and changes nothing. With a <paramref name="pendingDisk"/>, the other seeds must admit the node before
    /// it takes part. Durable when completed.
    /// </summary>
    /// <exception cref="StorageUnavailableException">The store belongs to another node or cluster, or has a newer format.</exception>
    public static async Task InitialiseAsync(
        IStorageEngine storage, NodeIdentity identity, RangeDescriptor system, NodeId firstLeader,
        IReadOnlyList<KeyValuePair<Key, byte[]>> records, ulong? pendingDisk = null)
    {
        if (storage.TryGet(LocalKeys.Identity, out _))
        {
            Check(ReadIdentity(storage, identity.Name), identity);
            return;
        }

        var batch = new WriteBatch();
        var buffer = new CodecWriter();
        PutIdentity(batch, identity, buffer);
        PutNewReplica(batch, system, FirstTerm, HardState.Initial with { Term = FirstTerm, Vote = firstLeader }, buffer);
        if (pendingDisk is { } disk)
        {
            PutDisk(batch, LocalKeys.PendingDisk, disk);
        }

        var key = new CodecWriter();
        foreach (var (user, value) in records)
        {
            MvccKey.Encode(key, user, new(1));
            MvccValue.Encode(buffer, value);
            batch.Put(key.Written, buffer.Written);
        }

        storage.Write(batch);
        await storage.SyncAsync();
    }

    /// <summary>
    /// Initialises an empty store for a node that joined a running cluster. The node has no range yet, and gets the system range from its
    /// members. If the store was initialised before, checks that it belongs to the same node. Durable when completed.
    /// </summary>
    /// <exception cref="StorageUnavailableException">The store belongs to another node or cluster, or has a newer format.</exception>
    public static async Task InitialiseJoinedAsync(IStorageEngine storage, NodeIdentity identity)
    {
        if (storage.TryGet(LocalKeys.Identity, out _))
        {
            Check(ReadIdentity(storage, identity.Name), identity);
            return;
        }

        var batch = new WriteBatch();
        PutIdentity(batch, identity, new());
        storage.Write(batch);
        await storage.SyncAsync();
    }

    /// <summary>
    /// The token with which a node asks to join. It is drawn once and stored. So a node that asked and crashed before it received the
    /// answer gets the same id when it asks again. Durable when completed.
    /// </summary>
    /// <param name="storage">The node's storage.</param>
    /// <param name="fresh">A random token, used if none is stored yet.</param>
    public static async Task<ImmutableArray<byte>> JoinTokenAsync(IStorageEngine storage, ImmutableArray<byte> fresh)
    {
        if (storage.TryGet(LocalKeys.JoinToken, out var kept))
        {
            return [.. kept];
        }

        var batch = new WriteBatch();
        batch.Put(LocalKeys.JoinToken, fresh.AsSpan());
        storage.Write(batch);
        await storage.SyncAsync();
        return fresh;
    }

    /// <summary>True if the store holds a replica of a range.</summary>
    internal static bool HasReplica(IStorageEngine storage, RangeId range) =>
        storage.TryGet(LocalKeys.Replica(range, LocalKeys.AppliedKind), out _);

    /// <summary>True if the store already belongs to a node.</summary>
    public static bool IsInitialised(IStorageEngine storage) => storage.TryGet(LocalKeys.Identity, out _);

    /// <summary>True if the node wants to join its cluster and is not a member yet.</summary>
    internal static bool IsJoining(IStorageEngine storage) =>
        (storage.TryGet(LocalKeys.JoinToken, out _) || IsSeedStartForbidden(storage)) && !IsInitialised(storage);

    /// <summary>True if the store must join as a new node, whatever the settings are.</summary>
    internal static bool IsSeedStartForbidden(IStorageEngine storage) => storage.TryGet(LocalKeys.NoSeed, out _);

    /// <summary>Empties the store of a seed that was refused, so that it joins as a new node. Durable when completed.</summary>
    internal static async Task ClearRefusedSeedAsync(IStorageEngine storage)
    {
        // The mark stays after the join, but only a seed that was never admitted has a pending disk.
        if (!IsSeedStartForbidden(storage) || !storage.TryGet(LocalKeys.PendingDisk, out _))
        {
            return;
        }

        var batch = new WriteBatch();
        batch.DeleteRange([0x00], [0xff]);
        batch.Put(LocalKeys.NoSeed, []);
        storage.Write(batch);
        await storage.SyncAsync();
    }

    internal static void PutIdentity(
        WriteBatch batch, NodeIdentity identity, CodecWriter buffer, ClusterVersion version = ClusterVersions.Minimum)
    {
        buffer.Clear();
        buffer.WriteByte((byte)version);
        buffer.WriteString(identity.ClusterId);
        buffer.WriteInt32(identity.Node.Value);
        buffer.WriteString(identity.Name);
        buffer.WriteBytes(identity.TokenSecret.Span);
        batch.Put(LocalKeys.Identity, buffer.Written);
    }

    /// <summary>Reads the format of an initialised store.</summary>
    internal static ClusterVersion ReadFormat(IStorageEngine storage)
    {
        var isInitialised = storage.TryGet(LocalKeys.Identity, out var bytes);
        Invariant.Holds(isInitialised);
        return (ClusterVersion)bytes![0];
    }

    /// <summary>Reads the identity of the node that the store belongs to. The name is that of the node or of its silo.</summary>
    /// <exception cref="StorageUnavailableException">The store was never initialised, or has another name or a newer format.</exception>
    public static NodeIdentity ReadIdentity(IStorageEngine storage, string name)
    {
        if (!storage.TryGet(LocalKeys.Identity, out var bytes))
        {
            throw new StorageUnavailableException($"The data of node {name} was never initialised; run init or join first.");
        }

        if (bytes.Length == 0 || bytes[0] is 0 or > FormatVersion)
        {
            throw new StorageUnavailableException(
                $"The data of node {name} has format {(bytes.Length == 0 ? 0 : bytes[0])}, "
                + $"and this build reads up to {FormatVersion}; use a newer build.");
        }

        var reader = new CodecReader(bytes);
        reader.ReadByte();
        var identity = new NodeIdentity(reader.ReadString(), new(reader.ReadInt32()), reader.ReadString(), reader.ReadBytes().ToArray());
        if (!NodeNames.HaveSameSilo(identity.Name, name))
        {
            throw new StorageUnavailableException(
                $"The data belongs to node {identity.Name}, not to {name}; give each node its own directory.");
        }

        return identity;
    }

    internal static async Task<Incarnation> RaiseIncarnationAsync(IStorageEngine storage)
    {
        var last = storage.TryGet(LocalKeys.Incarnation, out var bytes) ? new CodecReader(bytes).ReadInt64() : 0;
        var buffer = new CodecWriter();
        buffer.WriteInt64(last + 1);
        var batch = new WriteBatch();
        batch.Put(LocalKeys.Incarnation, buffer.Written);
        storage.Write(batch);
        await storage.SyncAsync();
        return new(last + 1);
    }

    internal static HlcTimestamp ReadLimit(IStorageEngine storage) =>
        storage.TryGet(LocalKeys.ClockLimit, out var bytes) ? new CodecReader(bytes).ReadTimestamp() : HlcTimestamp.Zero;

    internal static SystemRecoveryRecord? ReadSystemRecovery(IStorageEngine storage) =>
        storage.TryGet(LocalKeys.SystemRecovery, out var bytes) ? SystemRecoveryRecord.Decode(bytes) : null;

    internal static ulong? ReadDisk(IStorageEngine storage, ReadOnlySpan<byte> key) =>
        storage.TryGet(key, out var bytes) ? new CodecReader(bytes).ReadUInt64() : null;

    internal static void PutDisk(WriteBatch batch, ReadOnlySpan<byte> key, ulong disk)
    {
        var buffer = new CodecWriter();
        buffer.WriteUInt64(disk);
        batch.Put(key, buffer.Written);
    }

    internal static void PutLimit(WriteBatch batch, HlcTimestamp limit, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteTimestamp(limit);
        batch.Put(LocalKeys.ClockLimit, buffer.Written);
    }

    internal static void PutSupport(WriteBatch batch, SupportRecord record, CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteInt32(record.To.Value);
        buffer.WriteInt64(record.Incarnation.Value);
        buffer.WriteInt64(record.Epoch.Value);
        batch.Put(LocalKeys.Support(record.To), buffer.Written);
    }

    internal static List<SupportRecord> ReadSupport(IStorageEngine storage)
    {
        var records = new List<SupportRecord>();
        using var cursor = storage.OpenCursor(LocalKeys.SupportStart, LocalKeys.SupportEnd);
        for (cursor.SeekAtOrAfter(LocalKeys.SupportStart); cursor.IsValid; cursor.MoveNext())
        {
            var reader = new CodecReader(cursor.Value);
            records.Add(new(new(reader.ReadInt32()), new(reader.ReadInt64()), new(reader.ReadInt64())));
        }

        return records;
    }

    /// <summary>
    /// Writes the first replica of a new range. All members that hold data write the same bytes, and so do all witnesses.
    /// </summary>
    internal static StoredReplica PutNewReplica(
        WriteBatch batch, RangeDescriptor descriptor, Term term, HardState hardState, CodecWriter buffer, bool isLogOnly = false)
    {
        var created = new StoredReplica(descriptor.Id)
        {
            HardState = hardState,
            State = new(descriptor, RangeReplica.InitialIndex, term, descriptor.Configuration) { IsLogOnly = isLogOnly },
            Applied = RangeReplica.InitialIndex,
        };
        ReplicaStore.PutHardState(batch, descriptor.Id, hardState, buffer);
        ReplicaStore.PutState(batch, descriptor.Id, created.State, buffer);
        ReplicaStore.PutApplied(batch, LocalKeys.Replica(descriptor.Id, LocalKeys.AppliedKind), created.Applied, buffer);
        batch.Delete(LocalKeys.Replica(descriptor.Id, LocalKeys.RemovedKind));
        return created;
    }

    private static void Check(NodeIdentity stored, NodeIdentity wanted)
    {
        if (stored.ClusterId != wanted.ClusterId || stored.Node != wanted.Node)
        {
            throw new StorageUnavailableException(
                $"The data belongs to {stored.Node} of cluster {stored.ClusterId}, not to {wanted.Node} of {wanted.ClusterId}.");
        }
    }
}
