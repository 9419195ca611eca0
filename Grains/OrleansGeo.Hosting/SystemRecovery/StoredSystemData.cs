using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Hosting;

/// <summary>
/// The system range in the storage of a stopped node, as if its whole log were applied. Entries that are not known to be committed count
/// too, because they may have been acknowledged.
/// </summary>
internal sealed class StoredSystemData
{
    /// <summary>Reads the storage of a node.</summary>
    /// <exception cref="RecoveryRefusedException">The node has no replica of the system range.</exception>
    public StoredSystemData(IStorageEngine storage, string name)
    {
        var identity = NodeStore.ReadIdentity(storage, name);
        var replicas = ReplicaStore.LoadAll(storage);
        if (replicas.Find(static replica => replica.Range == SystemKeys.RangeId) is not { State: { Descriptor: not null } state } system)
        {
            throw new RecoveryRefusedException($"Node {name} has no system data and cannot take part in a recovery: treat it as lost.");
        }

        var changes = ChangesOf(storage, system);
        View = new SystemViewBuilder().Apply(changes, system.Applied);
        NextId = SystemRecords.DecodeNextId(changes.FindLast(static change => change.Key == SystemKeys.NextId).Value);
        var lastNode = changes.FindLast(static change => change.Key == SystemKeys.LastNode).Value;
        var configuration = state.Base!;
        foreach (var entry in system.Log.Where(static entry => entry.Kind == EntryKind.Configuration))
        {
            var reader = new CodecReader(entry.Payload.Span);
            configuration = Configuration.Read(ref reader);
        }

        Report = new(
            identity.ClusterId, identity.Node, identity.Name,
            system.Log is [.., var last] ? (last.Term, last.Index) : (state.TruncatedTerm, state.Truncated),
            configuration, [.. View.Nodes.Values],
            lastNode is null ? View.Nodes.Keys.Max() : new((int)SystemRecords.DecodeNextId(lastNode)),
            HlcTimestamp.Later(NodeStore.ReadLimit(storage), changes.Max(static change => change.Version)),
            [.. replicas.SelectMany(FencesOf).Distinct()
                .Where(fence => fence.SchemaVersion > (View.TableOf(fence.Partition)?.Info.SchemaVersion ?? 0))],
            SystemRecoveryRecord.Later(NodeStore.ReadSystemRecovery(storage), View.Recovery));
    }

    public SystemView View { get; }

    /// <summary>The counter for ids of databases, tables, indexes and ranges.</summary>
    public long NextId { get; }

    public SurvivorReport Report { get; }

    private static List<SystemChange> ChangesOf(IStorageEngine storage, StoredReplica system)
    {
        var rows = new MvccReader().ReadAll(storage, SystemKeys.Span, HlcTimestamp.Max);
        return
        [
            .. rows.Select(static row => new SystemChange(row.Key, row.Value, row.Timestamp)),
            .. Unapplied(system, CommandKind.Write).Select(static entry => RangeCommand.ReadWrite(entry.Payload.Span))
                .SelectMany(static write => write.Operations.Select(put => new SystemChange(put.Key, put.Value, write.Timestamp))),
        ];
    }

    private static IEnumerable<(long Partition, int SchemaVersion)> FencesOf(StoredReplica replica) =>
        replica.State?.Descriptor is not { } range ? []
        : Unapplied(replica, CommandKind.Fence).Select(static entry => RangeCommand.ReadFence(entry.Payload.Span))
            .Append(range.MinSchemaVersion).Select(version => (range.PartitionId, version));

    private static IEnumerable<LogEntry> Unapplied(StoredReplica replica, CommandKind kind) => replica.Log.Where(
        entry => entry.Index > replica.Applied && entry.Kind == EntryKind.Command && RangeCommand.KindOf(entry.Payload.Span) == kind);
}
