using OrleansGeo.Transactions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Commits the transaction of a draft. All that can fail comes first: its tables are made exclusive, and its names are checked. Without
/// rows, one write of the catalog is then the commit. With rows, the draft is announced, and the record of their transaction decides it.
/// </summary>
internal sealed class DraftCommitter(GatewayServices core, DraftServices services, CatalogDraft draft)
{
    /// <summary>Test builds only: a table that the transaction has changed but not used is published without being closed.</summary>
    public const string BugPublishesOpenTables = "drafts.publishes-open-tables";

    /// <summary>Test builds only: the transaction commits at the timestamp of its reads, which may be older than the fences.</summary>
    public const string BugKeepsTimestamp = "drafts.commits-at-old-timestamp";

    /// <summary>Test builds only: a draft does not name a session that takes its first advisory lock after the last change.</summary>
    public const string BugOmitsLateSession = "advisory.draft-omits-late-session";

    private readonly DraftHolds _holds = new(core, services, draft);
    private readonly FormerTables _formers = new(core);
    private readonly HashSet<long> _closed = [];

    /// <summary>
    /// Commits rows under a name, which is recorded beside a key. The reads must be valid up to a timestamp, unless it is null.
    /// </summary>
    public delegate Task<(HlcTimestamp At, GeoError? Error)> RowCommit(RequestName name, Key? anchor, HlcTimestamp? notBefore);

    // The definitions take effect now, so the transaction must come after all that have used the earlier ones.
    private HlcTimestamp? NotBefore =>
        !draft.HasChanges || PlantedBug.Is(BugKeepsTimestamp) ? null : HlcTimestamp.Later(draft.SettledAt, core.Host.Clock);

    /// <summary>
    /// Returns the timestamp of the rows, or the error. After an error, the end of the draft finds out whether they committed.
    /// </summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="commitRows">Commits the rows.</param>
    public async Task<(HlcTimestamp At, GeoError? Error)> CommitAsync(RequestState scope, RowCommit commitRows)
    {
        var (result, hasChanges) = (draft.Result, draft.HasChanges || draft.Record.Receipt is not null);
        draft.UpdateTransaction();
        var preparing = !hasChanges ? ConfirmAsync(scope) : result.IsEmpty ? PrepareWithoutTablesAsync(scope) : PrepareAsync(scope, result);
        var error = await preparing;
        if (hasChanges)
        {
            error ??= await StoreSessionAsync(scope);
        }

        if (error is not null)
        {
            return (default, error);
        }

        // Rows that rely on a lock of a table must not commit after its loss either.
        var isAnnounced = (!result.IsEmpty || draft.SharedTables.Any()) && draft.Transaction.Writes.Count > 0;
        HlcTimestamp at;
        if (isAnnounced)
        {
            (at, error) = await CommitWithRowsAsync(scope, commitRows, result);
        }
        else
        {
            (at, error) = await commitRows(RequestName.None, anchor: null, NotBefore);
            if (hasChanges)
            {
                error ??= await PublishAsync(scope, result);
            }
        }

        // The next statement of the client must find the tables free that were only locked.
        if (!hasChanges && error is null)
        {
            await services.Recovery.EndAsync(draft.Record.Id);
        }

        return (at, error);
    }

    /// <summary>Ends a stored draft without any of its changes, but leaves its receipt.</summary>
    public Task<GeoError?> RecordRollbackAsync(RequestState scope)
    {
        draft.Transaction.Databases = DatabaseEdits.None;
        return PublishAsync(scope, ImmutableSortedDictionary<long, TableDescriptor>.Empty);
    }

    // Without a change, no write of the catalog would show that the locked tables were lost.
    private async Task<GeoError?> ConfirmAsync(RequestState scope)
    {
        if (!draft.IsStored)
        {
            return null;
        }

        return await core.RefreshSystemAsync(scope) ?? draft.FindLoss();
    }

    // The record must name the session before the commit checks its locks. A node that removes these locks then finds the draft.
    private async Task<GeoError?> StoreSessionAsync(RequestState scope)
    {
        if (draft.Record.AdvisorySession == (core.View.Drafts.GetValueOrDefault(draft.Record.Id)?.AdvisorySession ?? 0)
            || PlantedBug.Is(BugOmitsLateSession))
        {
            return null;
        }

        return await _holds.StoreAsync(scope);
    }

    // The draft changes no table. It needs its record, and with rows also a held table that records their outcome.
    private async Task<GeoError?> PrepareWithoutTablesAsync(RequestState scope)
    {
        var (view, writes) = (core.View, draft.Transaction.Writes);
        var anchor = draft.SharedTables.Any() ? null : draft.Transaction.Tables.All
            .Where(table => !draft.Has(table.Id) && table.Partitions.Any(one => writes.CountIn(TableKeys.Span(one.Id)) > 0))
            .MinBy(static table => table.Spec.Locality is TableLocality.Global);
        if (anchor is not null)
        {
            if (view.Dropped.ContainsKey(anchor.Id) || view.TableOf(anchor.Id) is null)
            {
                return OpenTransactionErrors.TableChanged;
            }

            return await _holds.HoldAsync(scope, view, [anchor.Id]);
        }

        if (draft.IsStored)
        {
            return null;
        }

        return await _holds.StoreAsync(scope);
    }

    private async Task<GeoError?> PrepareAsync(RequestState scope, ImmutableSortedDictionary<long, TableDescriptor> result)
    {
        var tables = PlantedBug.Is(BugPublishesOpenTables) ? result.Keys.Where(draft.IsNew) : result.Keys;
        return await _holds.MakeExclusiveAsync(scope, tables) ?? await CloseFormerAsync(scope, result);
    }

    // Each decision repeats this, because another table may have had one of the names in the meantime.
    private async Task<GeoError?> CloseFormerAsync(RequestState scope, ImmutableSortedDictionary<long, TableDescriptor> result)
    {
        var names = result.Values.Where(table => draft.HoldOf(table.Id)!.Before?.Spec.Name != table.Spec.Name)
            .Select(static table => table.Spec.Name).ToHashSet(StringComparer.Ordinal);
        TableDescriptor[] former = [.. _formers.Find(draft.Record.Database, names).Where(table => !_closed.Contains(table.Id))];
        if (await _formers.CloseAsync(scope, former) is { } open)
        {
            return DraftServices.Unfinished(open, "the name could not be given");
        }

        _closed.UnionWith(former.Select(static table => table.Id));
        return null;
    }

    private async Task<(HlcTimestamp At, GeoError? Error)> CommitWithRowsAsync(
        RequestState scope, RowCommit commitRows, ImmutableSortedDictionary<long, TableDescriptor> result)
    {
        // No other request can remove a held table, so the outcome stays readable.
        var anchor = draft.Usable((result.IsEmpty ? draft.SharedTables : result.Values)
            .MinBy(static table => table.Spec.Locality is TableLocality.Global)!);
        var (schemas, settings) = draft.Transaction.Databases;
        var announced = draft.Record with { AnchorTable = anchor.Id, Schemas = schemas, Settings = settings };
        if (await _holds.WriteAsync(scope, view => PlanAnnouncementAsync(scope, view, result), announced) is { } unannounced)
        {
            return (default, unannounced);
        }

        draft.Transaction.Tables.Add(anchor);
        var (at, error) = await commitRows(announced.Request, DraftRecovery.AnchorOf(announced), NotBefore);
        if (error is null)
        {
            // The transaction has committed, also if this fails. Requests for its tables then wait until the draft is recovered.
            await services.Recovery.PublishAsync(scope, announced.Id, at);
        }

        return (at, error);
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> PlanAnnouncementAsync(
        RequestState scope, SystemView view, ImmutableSortedDictionary<long, TableDescriptor> result)
    {
        if (await FindConflictAsync(scope, view, result) is { } conflict)
        {
            return (null, conflict);
        }

        var records = HeldTables.Of(view, draft.Record.Id).Select(record => DraftHolds.Rewrite(view, record, record.Info with
        {
            Hold = record.Info.Hold! with
            {
                Next = result.GetValueOrDefault(record.Info.Id),
                Indexes = draft.IndexesAddedTo(record.Info.Id),
            },
        }));
        return (new([CatalogChanges.Touch(view.Databases[draft.Record.Database]), .. records]), null);
    }

    private DraftPublication PublicationOf(SystemView view, ImmutableSortedDictionary<long, TableDescriptor> result) =>
        new(view, draft.Record.Id, result) { Databases = draft.Transaction.Databases };

    // Another announced draft may have taken names. Its publication then changes the database, so the writes for this view are refused.
    private async Task<GeoError?> FindConflictAsync(
        RequestState scope, SystemView view, ImmutableSortedDictionary<long, TableDescriptor> result)
    {
        var conflict = PublicationOf(view, result).FindConflict(draft.Database.Spec) ?? await CloseFormerAsync(scope, result);
        if (conflict is not null || view.AnnouncedDraftIn(draft.Record.Database) is null)
        {
            return conflict;
        }

        return await TableWait.AwaitPublicationAsync(core, scope, draft.Record.Database);
    }

    private Task<GeoError?> PublishAsync(RequestState scope, ImmutableSortedDictionary<long, TableDescriptor> result) =>
        services.Receipts.PublishAsync(scope, draft.Record, async () =>
        {
            var view = core.View;
            if ((draft.FindLoss() ?? await FindConflictAsync(scope, view, result)) is { } error)
            {
                return (null, error);
            }

            var writes = PublicationOf(view, result)
                .Writes(core.Host.Clock, draft.IndexesAddedTo, () => OperationRecords.NewId(core, draft.Record.Database, null));
            return LogEntryLimit.IsExceeded(writes.AsSpan()) ? (null, DraftPublication.TooLarge) : (new(writes), null);
        });
}
