using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Gets the tables of a draft. A table is first held, which excludes other changes of it. It is closed before the transaction relies on its
/// rows or commits: other transactions stop beginning to use it, those that use it end, and its ranges refuse all versions but those of
/// the draft. So every write under the earlier definition is in the logs by then. A temporary table is exclusive from the start. Each
/// method returns null, or the error that ends it.
/// </summary>
internal sealed class DraftHolds(GatewayServices core, DraftServices services, CatalogDraft draft)
{
    /// <summary>Test builds only: the ranges of a closed table still accept the earlier definition.</summary>
    public const string BugSkipsFence = "drafts.closes-without-fence";

    /// <summary>Test builds only: a transaction takes a table that was changed since it has used it.</summary>
    public const string BugHoldsChangedTable = "drafts.holds-changed-table";

    private const int IdsMax = 1_024;

    private static readonly TimeSpan s_writeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_fenceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The error if a table is no longer as a statement has found it. The statement can be planned again.</summary>
    public static GeoError Outdated { get; } = OpenTransactionErrors.Conflict("a table was changed while the statement waited for it");

    /// <summary>False while a job changes a table. No draft can hold it then, because the job would write over its definition.</summary>
    public static bool IsSettled(TableDescriptor table, DatabaseSpec? database) => table is { Becomes: null, IsBeingValidated: false }
        && table.IndexStates.All(static index => index.Phase == IndexPhase.Ready)
        && table.Spec.ForeignKeys.All(static key => key.Validation is null)
        && (database is null || TableLocalityChanges.Opened(table, database) is null);

    /// <summary>Returns the write that replaces the record of a held table.</summary>
    public static KeyWrite Rewrite(SystemView view, TableRecord record, TableDescriptor next) => new(
        WriteKind.Put, HeldTables.KeyOf(view, record.Info), SystemRecords.Encode(next), Precondition.VersionIs(record.Version));

    /// <summary>Returns the first of some consecutive ids. The draft takes more and more at once.</summary>
    public async Task<(long First, GeoError? Error)> TakeIdsAsync(RequestState scope, int count)
    {
        var (next, end, taken) = draft.Ids;
        if (next + count > end)
        {
            var (wanted, part) = (count + Math.Min(2 * taken, IdsMax), core.Host.NewRequest(s_writeTimeout));
            (next, var error) = await CatalogChanges.AllocateIdsAsync(part, services.Commit, wanted);
            scope.Cost.AddHops(part.Cost.Path);
            if (error is not null)
            {
                return (0, error.Kind == GeoErrorKind.OutcomeUnknown ? GatewayServices.Deadline("no ids were assigned in time") : error);
            }

            (end, taken) = (next + wanted, taken + wanted);
        }

        draft.Ids = (next + count, end, taken);
        return (next, null);
    }

    /// <summary>Holds some tables that existed in the snapshot of a statement. The error may be <see cref="Outdated"/>.</summary>
    public async Task<GeoError?> HoldAsync(RequestState scope, SystemView planned, IEnumerable<long> tables)
    {
        TableDescriptor[] wanted =
            [.. tables.Distinct().Where(id => !draft.Has(id)).Select(id => planned.TableOf(id)?.Info).OfType<TableDescriptor>()];
        foreach (var temporary in wanted.Where(static table => TemporaryTables.HasId(table.Id)))
        {
            draft.NoteHeld(temporary.Id, new(temporary) { IsExclusive = true });
        }

        wanted = Array.FindAll(wanted, table => !draft.Has(table.Id));
        if (wanted.Length == 0)
        {
            return null;
        }

        var error = await new TableWait(core, draft.Holder).RunAsync(scope, () => FindObstacleAsync(scope, wanted))
            ?? await WriteAsync(scope, view => Task.FromResult(PlanHolds(view, wanted)));
        foreach (var table in error is null ? wanted : [])
        {
            draft.NoteHeld(table.Id, new(table) { VersionMin = table.SchemaVersion });
        }

        return error;
    }

    /// <summary>Makes those of some tables exclusive that the draft has. New ones get their ranges, and others are closed.</summary>
    public async Task<GeoError?> MakeExclusiveAsync(RequestState scope, IEnumerable<long> tables)
    {
        long[] open = [.. tables.Distinct().Where(id => draft.Has(id) && !draft.HoldsExclusively(id))];
        TableDescriptor[] created = [.. open.Where(draft.IsNew).Select(id => draft.Transaction.Definitions[id])];
        long[] closing = [.. open.Where(id => !draft.IsNew(id))];
        long[] marked = [.. closing.Where(id => core.View.TableOf(id)?.Info.Hold is { IsClosed: false })];
        var (firstId, error) = await TakeIdsAsync(scope, created.Sum(static table => table.Partitions.Length));
        if (open.Length == 0 || error is not null)
        {
            return error;
        }

        if (await WriteAsync(scope, view => PlanExclusiveAsync(scope, view, closing, created, firstId)) is { } unwritten)
        {
            return unwritten;
        }

        Array.ForEach(created, table => draft.NoteHeld(table.Id, new(Before: null) { IsExclusive = true }));
        error = draft.FindLoss();
        if (closing.Length > 0)
        {
            error ??= await CloseAsync(scope, closing, marked);
        }

        foreach (var id in error is null ? closing : [])
        {
            draft.NoteHeld(id, draft.HoldOf(id)! with { IsExclusive = true });
        }

        return error;
    }

    /// <summary>Waits for the transactions that use older versions of a held table, and then makes its ranges refuse these.</summary>
    public async Task<GeoError?> FenceAsync(RequestState scope, long table)
    {
        if (TemporaryTables.HasId(table))
        {
            return null;
        }

        ImmutableArray<TableFence> fences = [new(table, RecordOf(table).MinSchemaVersion)];
        return await AwaitUnusedAsync(scope, fences) ?? await EnforceAsync(scope, fences);
    }

    /// <summary>Changes the records of held tables, which other requests use.</summary>
    public Task<GeoError?> ChangeAsync(
        RequestState scope, long[] tables, Func<TableDescriptor, TableDescriptor> change) => WriteAsync(scope, view =>
    {
        var writes = tables.Select(id => view.TableOf(id)!).Select(record => Rewrite(view, record, change(record.Info)));
        return Task.FromResult<(CatalogPlan?, GeoError?)>((new([.. writes]), null));
    });

    /// <summary>Writes only the record of the draft.</summary>
    public Task<GeoError?> StoreAsync(RequestState scope) =>
        WriteAsync(scope, static _ => Task.FromResult<(CatalogPlan?, GeoError?)>((new([]), null)));

    /// <summary>Writes the catalog together with the record of the draft, on condition that no other node has ended it.</summary>
    /// <param name="scope">The state of the request. It does not interrupt a write, whose outcome would then be unknown.</param>
    /// <param name="decide">Returns conditional writes for a view. It is called again if a condition fails.</param>
    /// <param name="record">The next record of the draft; null if it stays.</param>
    public async Task<GeoError?> WriteAsync(
        RequestState scope, Func<SystemView, Task<(CatalogPlan? Plan, GeoError? Error)>> decide, DraftRecord? record = null)
    {
        while (!scope.IsOver)
        {
            var view = core.View;
            if (draft.FindLoss() is { } loss)
            {
                return loss;
            }

            var (plan, error) = await decide(view);
            if (plan is null)
            {
                return error;
            }

            var known = view.Drafts.GetValueOrDefault(draft.Record.Id);
            var unchanged = known is null ? Precondition.Absent : Precondition.VersionIs(known.Version);
            var part = core.Host.NewRequest(s_writeTimeout);
            KeyWrite own = new(WriteKind.Put, SystemKeys.Draft(draft.Record.Id), (record ?? draft.Record).Encode(), unchanged);
            var end = await services.Commit.WriteOnceAsync(part, [own, .. plan.Writes]);
            scope.Cost.AddHops(part.Cost.Path);
            if (end.Outcome is not RangeOutcome.Refused refused)
            {
                return await EndWriteAsync(part, end);
            }

            if (refused.Reason is RefusalReason.TooLarge or RefusalReason.EntryTooLarge)
            {
                return DraftPublication.TooLarge;
            }

            if (await core.RefreshSystemAsync(scope) is { } late)
            {
                return late;
            }
        }

        return GatewayServices.Deadline("the catalog kept changing; nothing was changed");
    }

    private TableDescriptor RecordOf(long table) => core.View.TableOf(table)!.Info;

    // The marked tables were open before this statement. If it gives up, others must not wait for the rest of the block.
    private async Task<GeoError?> CloseAsync(RequestState scope, long[] tables, long[] marked)
    {
        ImmutableArray<TableFence> fences = [.. tables.Select(id => new TableFence(id, RecordOf(id).Hold!.Fence))];
        if (await AwaitUnusedAsync(scope, fences) is { } used)
        {
            var own = core.Host.NewRequest(s_writeTimeout);
            await ChangeAsync(own, marked, static table => table with { Hold = table.Hold! with { Fence = 0 } });
            return used;
        }

        return await EnforceAsync(scope, fences) ?? await SettleAsync(scope, tables);
    }

    private async Task<GeoError?> AwaitUnusedAsync(RequestState scope, ImmutableArray<TableFence> fences)
    {
        foreach (var (id, fence) in fences)
        {
            var held = draft.HoldOf(id)!;
            draft.NoteHeld(id, held with { VersionMin = Math.Max(held.VersionMin, fence) });
        }

        return await core.TableUsers.AwaitNoneAsync(scope, fences, draft.Holder) ?? draft.FindLoss();
    }

    // A transaction that wrote its intents before a fence may commit at a later timestamp.
    private async Task<GeoError?> SettleAsync(RequestState scope, long[] tables)
    {
        TableDescriptor[] closed = [.. tables.Select(id => draft.Usable(draft.HoldOf(id)!.Before!))];
        var part = scope.Fork(s_fenceTimeout);
        part.Schema.RelyOn(new());
        Array.ForEach(closed, part.AddTable);
        var latest = await services.Tests.LatestAsync(part, closed);
        scope.Cost.AddHops(part.Cost.Path);
        draft.SettledAt = HlcTimestamp.Later(draft.SettledAt, latest ?? HlcTimestamp.Zero);
        return latest is null ? DraftServices.Unfinished(part, "the earlier writes of a table did not end") : null;
    }

    private async Task<GeoError?> EndWriteAsync(RequestState scope, CallEnd end)
    {
        draft.IsStored |= end.Outcome is RangeOutcome.Written;
        if (end.Outcome is RangeOutcome.Written written && await core.AwaitViewAsync(scope, written.Index) is null)
        {
            return draft.FindLoss();
        }

        if (end.Outcome is RangeOutcome.Written || end.IsOpen)
        {
            draft.NoteLost();
        }

        return draft.FindLoss() ?? end.Error ?? CatalogReader.Unexpected(end.Outcome);
    }

    private async ValueTask<TableObstacle?> FindObstacleAsync(RequestState scope, TableDescriptor[] wanted)
    {
        foreach (var planned in wanted)
        {
            if (core.View.Dropped.ContainsKey(planned.Id) || core.View.TableOf(planned.Id)?.Info is not { } table)
            {
                continue;
            }

            if (table.Hold is not null)
            {
                return TableObstacle.OfHold(core.View, table);
            }

            if (!IsSettled(table, core.View.Databases.GetValueOrDefault(table.Database)?.Spec))
            {
                return await new JobWaits(core, draft.Holder).FindAsync(scope, table);
            }
        }

        return null;
    }

    private (CatalogPlan? Plan, GeoError? Error) PlanHolds(SystemView view, TableDescriptor[] wanted)
    {
        if (!Array.TrueForAll(wanted, table => ReferenceEquals(view.TableOf(table.Id)?.Info, table)))
        {
            return (null, Outdated);
        }

        // The transaction continues with the versions of the draft, so the ranges will no longer test the one that it has used.
        if (Array.Exists(wanted, table => draft.Transaction.Tables.Find(table.Id)?.SchemaVersion < table.MinSchemaVersion)
            && !PlantedBug.Is(BugHoldsChangedTable))
        {
            return (null, OpenTransactionErrors.TableChanged);
        }

        return (new([.. wanted.Select(table => Rewrite(view, view.TableOf(table.Id)!, table with { Hold = new(draft.Record.Id) }))]), null);
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanExclusiveAsync(
        RequestState scope, SystemView view, long[] closing, TableDescriptor[] created, long nextId)
    {
        var writes = ImmutableArray.CreateBuilder<KeyWrite>();
        foreach (var record in closing.Select(id => view.TableOf(id)!).Where(static record => !record.Info.Hold!.IsClosed))
        {
            var table = record.Info;
            writes.Add(Rewrite(view, record, table with { Hold = table.Hold! with { Fence = table.SchemaVersion + 1 } }));
        }

        foreach (var table in created)
        {
            var hidden = HeldTables.Hidden(table) with { Hold = new(draft.Record.Id) };
            writes.Add(new(WriteKind.Put, SystemKeys.Dropped(table.Id), SystemRecords.Encode(hidden), Precondition.Absent));
            foreach (var partition in table.Partitions)
            {
                var needs = TableNeeds.Of(draft.Database.Spec, table, partition.Region);
                var (placed, refusal) = await services.Placement.PlaceNewAsync(scope, needs, "survive");
                if (placed is null)
                {
                    return (null, refusal);
                }

                var range = CatalogChanges.NewRange(new(nextId++), table, partition, placed);
                writes.Add(new(WriteKind.Put, SystemKeys.Range(range.Id), range.Encode(), Precondition.Absent));
            }
        }

        return (new(writes.ToImmutable()), null);
    }

    private async Task<GeoError?> EnforceAsync(RequestState scope, ImmutableArray<TableFence> fences) =>
        Array.Find(await scope.Fork(s_fenceTimeout).InParallelAsync(fences, EnforceOneAsync), static error => error is not null);

    private async Task<GeoError?> EnforceOneAsync(RequestState scope, TableFence fence)
    {
        var table = draft.HoldOf(fence.Table)!.Before!;
        scope.Schema.ForgetTables();
        for (var round = 0; !PlantedBug.Is(BugSkipsFence); round++)
        {
            var error = await services.Fences.EnforceAsync(scope, table, fence.Fence);
            if (error is not { Kind: GeoErrorKind.DeadlineExceeded } || scope.IsOver)
            {
                return error;
            }

            await core.BackOffAsync(scope, round);
        }

        return null;
    }
}
