using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Removes the ranges of dropped tables from the range directory. The leader of the system range runs it. The records determine the next
/// step.
/// <para>
/// A dropped table is first kept for as long as old versions of rows, and a predecessor also while retries look for their outcomes in it.
/// Meanwhile its ranges only reject nodes that do not know of the drop. Its removal begins with a change of its record, after which it
/// cannot be brought back.
/// </para>
/// <para>
/// The outcome of a transaction is recorded next to the first row that it writes. Rows of other tables may stay locked until a node has
/// read that record. So the ranges are removed in three steps. First, every range rejects new requests, so that no more transaction records
/// are created. Then the leader of each range finishes the transactions that are recorded there. Only then are the ranges removed. If a row
/// is still locked afterwards by a transaction that began there, that transaction has not committed.
/// </para>
/// <para>
/// The cleanup waits without limit for ranges that do not answer. If the database is removed too, no row is left that could be locked.
/// Then the ranges need only reject nodes that do not know of the drop: without the record, a new table could get the name before that.
/// </para>
/// </summary>
internal sealed class DroppedTableCleanup(GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences)
    : IPeriodicTask
{
    private const int TracesRemovedMax = 100;
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(5);
    private long _last;

    public Task StartStep()
    {
        if (core.View.Dropped.IsEmpty)
        {
            return Task.CompletedTask;
        }

        // Take turns, so that a table whose cleanup is blocked does not delay the others.
        var due = core.View.Dropped.Values.Where(table => table.Info.Hold is null && (!IsKept(table) || !fences.AreRaised(table.Info)));
        var next = due.FirstOrDefault(table => table.Info.Id > _last) ?? due.FirstOrDefault();
        return next is null ? Task.CompletedTask : StepAsync(next);
    }

    // No feed has the rows of a table that was being restored, or of a temporary one.
    private bool HasFeed(TableDescriptor table) =>
        HasDatabase(table.Database) && table.Spec.Kind == RecordKind.Table && !UnfinishedTables.IsUnlisted(table.Spec.Name);

    private bool HasDatabase(string name) => core.View.DatabaseOrDropped(name) is not null;

    private bool IsKept(TableRecord table) => DroppedTables.MayBeKept(core.View, table.Info)
        && (DroppedDatabases.WasInUse(table.Info) || core.Host.Clock < KeptUntil(table));

    private HlcTimestamp KeptUntil(TableRecord table) => TableHistory.KeptUntil(core.View, table, core.Host.VersionRetentionMs);

    private async Task StepAsync(TableRecord table)
    {
        _last = table.Info.Id;
        var scope = core.Host.NewRequest(s_stepTimeout);
        if (IsKept(table))
        {
            await fences.RaiseAsync(scope, table.Info);
            return;
        }

        if (DroppedTables.IsKeptName(table.Info.Spec.Name) && HasFeed(table.Info))
        {
            await commit.WriteOnceAsync(scope, DroppedTableRequests.Purge(table));
            return;
        }

        for (var round = 0; !scope.IsOver; round++)
        {
            var check = HasDatabase(table.Info.Database) ? IsFinishedAsync(scope, table.Info) : IsClosedAsync(scope, table.Info);
            if (await check)
            {
                await RemoveAsync(scope, table);
                return;
            }

            await core.BackOffAsync(scope, round);
        }
    }

    private async Task<bool> IsClosedAsync(RequestState scope, TableDescriptor table) =>
        PlantedBug.Is(FormerTables.BugForgetsPurged) || await new FormerTables(core).CloseAsync(scope, [table]) is null;

    // The first answer proves that a range admits no new requests. Only the second covers the requests that it had admitted before.
    private async Task<bool> IsFinishedAsync(RequestState scope, TableDescriptor table) =>
        await fences.EnforceAsync(scope, table, RangeDescriptor.DroppedSchema) is null
        && await fences.EnforceAsync(scope, table, RangeDescriptor.DroppedSchema) is null;

    private async Task RemoveAsync(RequestState scope, TableRecord table)
    {
        var trace = RemovedTable.Of(core.View, table);
        if (HasFeed(table.Info) && DroppedTables.HasHome(core.View, table.Info)
            && core.Host.Clock < trace.DroppedAt.AddMillis(RemovedTable.GraceMs))
        {
            return;
        }

        var (entries, unread) = await catalog.ScanAsync(scope, SystemKeys.Ranges);
        if (unread is not null)
        {
            return;
        }

        // The writes require that no split has changed an entry: a new range that is published in the meantime must be removed too.
        var writes = ImmutableArray.CreateBuilder<KeyWrite>();
        writes.Add(new(WriteKind.Delete, SystemKeys.Dropped(table.Info.Id), default, Precondition.VersionIs(table.Version)));
        writes.AddRange(entries.Where(entry => table.Info.HomeOf(RangeDescriptor.Decode(entry.Value).PartitionId) is not null)
            .Select(static entry => new KeyWrite(WriteKind.Delete, entry.Key, default, Precondition.VersionIs(entry.Version))));
        writes.Add(HasFeed(table.Info)
            ? DroppedTableRequests.WriteTrace(table.Info.Id, trace) : KeyWrite.Nothing(SystemKeys.Removed(table.Info.Id)));
        if (table.Info is { Lineage: { } line, Successor: 0 } && HasFeed(table.Info))
        {
            // The feed of one table knows only the first id of its line.
            writes.Add(DroppedTableRequests.WriteTrace(line.Identity, trace));
        }

        writes.AddRange(core.View.Removed
            .Where(other => !core.View.Dropped.ContainsKey(other.Key) && other.Key != table.Info.Identity && IsObsolete(other.Value))
            .Take(TracesRemovedMax).Select(static other => KeyWrite.Nothing(SystemKeys.Removed(other.Key))));
        await commit.WriteOnceAsync(scope, writes.ToImmutable());

        bool IsObsolete(RemovedTable other) => !HasDatabase(other.Database)
            || (HasFeed(table.Info) && other.Database == trace.Database && other.DroppedAt <= trace.DroppedAt
                && other.DroppedAt.AddMillis(core.Host.VersionRetentionMs) < core.Host.Clock);
    }
}
