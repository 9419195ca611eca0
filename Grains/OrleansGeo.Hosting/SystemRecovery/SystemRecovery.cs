using System.Security.Cryptography;
using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;

namespace OrleansGeo.Hosting;

/// <summary>The system data was not recovered, and nothing was changed. The message is one line for the user.</summary>
public sealed class RecoveryRefusedException(string message) : Exception(message);

/// <summary>
/// Recovers the system range after the permanent loss of its majority, in the storage of stopped nodes. Each survivor first makes a report,
/// and then gets the reports of all. The survivor with the most complete log becomes the only voter. See docs/adr/0018.
/// </summary>
internal static class SystemRecovery
{
    /// <summary>Returns the report of a node, as one line. Changes nothing.</summary>
    /// <exception cref="RecoveryRefusedException">The node has no system data.</exception>
    /// <exception cref="StorageUnavailableException">The storage is empty or belongs to another node.</exception>
    public static string Report(IStorageEngine storage, string name) => new StoredSystemData(storage, name).Report.ToLine();

    /// <summary>Makes a node part of the recovered cluster, in one write. Durable when completed. Repeating it changes nothing.</summary>
    /// <param name="storage">The storage of the node.</param>
    /// <param name="name">The name of the node.</param>
    /// <param name="reports">The reports of all survivors, one in each line.</param>
    /// <param name="lost">The names of all other nodes.</param>
    /// <returns>Lines for the user.</returns>
    /// <exception cref="RecoveryRefusedException">The input is wrong, or the system range has a majority.</exception>
    /// <exception cref="StorageUnavailableException">The storage is empty or belongs to another node.</exception>
    public static async Task<ImmutableArray<string>> RecoverAsync(
        IStorageEngine storage, string name, string reports, IReadOnlyCollection<string> lost)
    {
        var data = new StoredSystemData(storage, name);
        var plan = SystemRecoveryPlan.Of(reports, lost);
        if (data.Report.Recovery?.Term == plan.Record.Term)
        {
            // The earlier run may have ended before its sync.
            await storage.SyncAsync();
            return [$"Node {name} was already recovered with these reports. Nothing was changed."];
        }

        CheckOwnReport(data.Report, plan);
        var batch = new WriteBatch();
        batch.Put(LocalKeys.SystemRecovery, plan.Record.Encode());
        ReplicaStore.PutHardState(batch, SystemKeys.RangeId, HardState.Initial with { Term = plan.Record.Term }, new());
        var isSource = plan.Source.Node == data.Report.Node;
        if (isSource)
        {
            AppendEntries(batch, data, plan);
        }

        storage.Write(batch);
        if (!PlantedBug.Is("system-recovery.not-synced"))
        {
            await storage.SyncAsync();
        }

        return
        [
            $"Node {name} is recovered. The cluster continues with the system data of {plan.Source.Name}.",
            .. isSource ? OutdatedTables(data, plan).Select(static table => Warning(table.Info, table.Needed)) : [],
        ];
    }

    private static void CheckOwnReport(SurvivorReport now, SystemRecoveryPlan plan)
    {
        var reported = plan.Reports.FirstOrDefault(report => report.Node == now.Node && report.ClusterId == now.ClusterId)
            ?? throw new RecoveryRefusedException($"There is no report of node {now.Name} of cluster {now.ClusterId}.");
        if (reported.Recovery?.Term != now.Recovery?.Term && !PlantedBug.Is("system-recovery.runs-twice"))
        {
            throw new RecoveryRefusedException($"Node {now.Name} was already recovered with other reports: use those on all nodes.");
        }

        if (reported.LogEnd != now.LogEnd && !PlantedBug.Is("system-recovery.trusts-old-report"))
        {
            throw new RecoveryRefusedException(
                $"The system data of node {now.Name} has changed since its report. If no node is recovered yet, stop all nodes and make "
                + "new reports. Otherwise replace this node.");
        }
    }

    // The node commits these entries like any others when it has elected itself, and replicates them to the other survivors.
    private static void AppendEntries(WriteBatch batch, StoredSystemData data, SystemRecoveryPlan plan)
    {
        var (term, index, source) = (plan.Record.Term, plan.Source.LogEnd.Index.Next, plan.Source.Node);
        var at = plan.Reports.Append(data.Report).Max(static report => report.Clock).Next;
        var records = RecordsOf(data, plan).ToArray();
        ImmutableArray<byte> id = [.. SHA256.HashData(plan.Record.Encode()).AsSpan(0, 16)];
        var outcome = new RecordedOutcome.Made(at, new bool[records.Length]);
        var payload = new CodecWriter();
        RangeCommand.BeginWrite(payload, at, new(SystemKeys.Recovery, id, id, at, outcome.Encode()), records.Length);
        foreach (var (key, value) in records)
        {
            RangeCommand.AddOperation(payload, key, value);
        }

        ReplicaStore.PutEntry(batch, SystemKeys.RangeId, new(term, index, EntryKind.Command, payload.ToArray()), new());
        payload.Clear();
        Configuration.Of([source], plan.Record.Survivors.Remove(source)).Write(payload);
        ReplicaStore.PutEntry(batch, SystemKeys.RangeId, new(term, index.Next, EntryKind.Configuration, payload.ToArray()), new());
    }

    private static IEnumerable<(Key Key, byte[] Value)> RecordsOf(StoredSystemData data, SystemRecoveryPlan plan)
    {
        yield return (SystemKeys.Recovery, plan.Record.Encode());
        yield return (SystemKeys.NextId, SystemRecords.EncodeNextId(data.NextId + plan.SkippedIds));
        yield return (SystemKeys.LastNode, SystemRecords.EncodeNextId(plan.Record.FirstNewNode.Value - 1));
        var leave = SystemRecords.Encode(new NodeLifecycleRecord(NodeLifecycleAction.Leave, default));
        foreach (var node in data.View.Nodes.Keys.Where(plan.Record.Excludes))
        {
            yield return (SystemKeys.NodeLifecycle(node), leave);
        }

        // A lost entry may have dropped a foreign key, after which its rows were free to violate it.
        var changed = new SortedDictionary<long, TableDescriptor>();
        foreach (var table in data.View.Tables.Values.Select(static one => ForeignKeyStates.AfterLoss(one.Info, static _ => true)))
        {
            if (table is not null)
            {
                changed[table.Id] = table;
            }
        }

        foreach (var (table, needed) in OutdatedTables(data, plan))
        {
            if (needed != RangeDescriptor.DroppedSchema && !PlantedBug.Is("system-recovery.keeps-schema-version"))
            {
                changed[table.Id] = changed.GetValueOrDefault(table.Id, table) with { SchemaVersion = needed, MinSchemaVersion = needed };
            }
        }

        foreach (var table in changed.Values)
        {
            yield return (SystemKeys.Table(table.Database, table.Spec.Name), SystemRecords.Encode(table));
        }
    }

    // Tables that were changed in lost entries. Their ranges would reject every request with the surviving schema version.
    private static IEnumerable<(TableDescriptor Info, int Needed)> OutdatedTables(StoredSystemData data, SystemRecoveryPlan plan)
    {
        var fences = plan.Reports.SelectMany(static report => report.Fences)
            .ToLookup(static fence => fence.Partition, static fence => fence.SchemaVersion);
        return data.View.Tables.Values
            .Select(table => (table.Info, Needed: table.Info.Partitions.SelectMany(part => fences[part.Id]).DefaultIfEmpty().Max()))
            .Where(static table => table.Needed > table.Info.SchemaVersion);
    }

    private static string Warning(TableDescriptor table, int needed) => needed == RangeDescriptor.DroppedSchema
        ? $"The drop of table {table.Database}.{table.Spec.Name} was lost: drop it again."
        : $"A change of table {table.Database}.{table.Spec.Name} was lost: check its definition, and verify its indexes.";
}
