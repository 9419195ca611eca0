using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Ends drafts whose transaction has ended or was lost. Any node can do that from the records. Each node ends its own, and the leader of
/// the system range those of lost nodes. A wrong suspicion only makes the transaction fail.
/// </summary>
internal sealed class DraftRecovery(GatewayServices core, CatalogCommit commit) : IPeriodicTask
{
    /// <summary>Test builds only: an announced draft is rolled back without a look at its rows.</summary>
    public const string BugIgnoresRows = "drafts.recovery-ignores-rows";

    /// <summary>Test builds only: an announced draft is rolled back although its rows can still commit.</summary>
    public const string BugOnlyAsks = "drafts.recovery-only-asks";

    /// <summary>Test builds only: the publication of a draft with rows leaves no receipt.</summary>
    public const string BugOmitsReceipt = "drafts.recovery-omits-receipt";

    /// <summary>Test builds only: the publication of a draft with rows leaves out its settings of databases.</summary>
    public const string BugOmitsSettings = "drafts.recovery-omits-settings";

    private const int CommitsRemovedMax = 100;

    // The clocks of two nodes may be minutes apart.
    private const long ClockMarginMs = 3_600_000;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);

    private readonly TransactionRecovery _transactions = new(core);
    private readonly DraftReceipts _receipts = new(core, commit);

    public bool RunsOnEveryNode => true;

    private bool LeadsCatalog => core.Host.LocalReplica(SystemKeys.RangeId) is { HasLease: true };

    /// <summary>Returns the key beside which the outcome of the rows of an announced draft is recorded. No row has it.</summary>
    public static Key AnchorOf(DraftRecord draft) =>
        TableKeys.Row(draft.AnchorTable, SequenceCounter.Index, Datum.FromUuid(new(draft.Request.Id.AsSpan())));

    public Task StartStep() => core.View is { Drafts.IsEmpty: true, DraftCommits.IsEmpty: true } ? Task.CompletedTask
        : Task.WhenAll(core.View.Drafts.Values.Where(NeedsEnd).Select(draft => EndAsync(draft.Id)).Append(RemoveOldCommitsAsync()));

    /// <summary>
    /// Publishes a draft if its rows have committed, and otherwise rolls it back. If that fails, a later step repeats it.
    /// </summary>
    public Task EndAsync(string id) => EndAsync(core.Host.NewRequest(s_timeout), id, committedAt: null);

    /// <summary>Publishes a draft whose rows have committed.</summary>
    public async Task PublishAsync(RequestState caller, string id, HlcTimestamp rowsAt)
    {
        var scope = core.Host.NewRequest(caller.Remaining / 2 < s_timeout ? caller.Remaining / 2 : s_timeout);
        await EndAsync(scope, id, rowsAt);
        caller.Cost.AddHops(scope.Cost.Path);
    }

    private async Task EndAsync(RequestState scope, string id, HlcTimestamp? committedAt)
    {
        for (var round = 0; !scope.IsOver && core.View.Drafts.GetValueOrDefault(id) is { } draft; round++)
        {
            var (isKnown, rowsAt) = (true, committedAt);
            if (committedAt is null && draft.IsAnnounced && !PlantedBug.Is(BugIgnoresRows))
            {
                (isKnown, rowsAt) = await DecideAsync(scope.Fork(), draft);
            }

            if (!isKnown || !await TryWriteAsync(scope, draft, rowsAt))
            {
                await core.BackOffAsync(scope, round);
                await core.RefreshSystemAsync(scope);
            }
        }
    }

    private bool NeedsEnd(DraftRecord draft) => (draft.Owner.Node == core.Host.Self.Id && !core.Locks.Contains(draft.Owner.Id))
        || (LeadsCatalog && (draft.IsAbandoned || core.Availability.IsLongLost(draft.Owner.Node)));

    // The refusal is recorded unless the rows have committed. So they never commit afterwards.
    private async Task<(bool IsKnown, HlcTimestamp? RowsAt)> DecideAsync(RequestState scope, DraftRecord draft)
    {
        var (table, anchor) = (core.View.TableOf(draft.AnchorTable)!.Info, AnchorOf(draft));
        scope.Schema.RelyOn(new());
        scope.AddTable(table with { Hold = null, SchemaVersion = Math.Max(table.SchemaVersion, table.Hold!.Fence) });
        var end = await core.AskAsync(
            scope, anchor,
            PlantedBug.Is(BugOnlyAsks) ? IdempotencyLookup.FindRecord(anchor, draft.Request)
            : new RangeOperation.RefuseRequest(anchor, draft.Request, OpenBody.Changed));
        if (end.Outcome is RangeOutcome.Claimed claimed)
        {
            await _transactions.DecideAsync(scope, claimed.By, mustEnd: true);
        }

        var isLost = draft.IsAbandoned && end.Error?.Kind is GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable;
        return (isLost || end.Outcome is RangeOutcome.Written or RangeOutcome.Refused, (end.Outcome as RangeOutcome.Written)?.Version);
    }

    private async Task<bool> TryWriteAsync(RequestState scope, DraftRecord draft, HlcTimestamp? rowsAt)
    {
        if (rowsAt is not null && draft.Receipt is not null && !PlantedBug.Is(BugOmitsReceipt))
        {
            return await _receipts.PublishAsync(scope, draft, () => Task.FromResult(Plan(draft, rowsAt))) is null;
        }

        if (Plan(draft, rowsAt).Plan is not { } plan
            || (await commit.WriteOnceAsync(scope, plan.Writes)).Outcome is not RangeOutcome.Written written)
        {
            return false;
        }

        var announcing = scope.Fork(s_announceTimeout);
        await commit.AwaitEverywhereAsync(announcing, written.Index);
        scope.Cost.AddHops(announcing.Cost.Path);
        return await core.AwaitViewAsync(scope, written.Index) is null;
    }

    private (CatalogPlan? Plan, GeoError? Error) Plan(DraftRecord draft, HlcTimestamp? rowsAt)
    {
        var view = core.View;
        if (view.Drafts.GetValueOrDefault(draft.Id)?.Version != draft.Version)
        {
            return (null, OpenTransactionErrors.Conflict("another node has changed the draft"));
        }

        var result = HeldTables.Of(view, draft.Id).Select(static record => record.Info.Hold!.Next).OfType<TableDescriptor>()
            .Where(_ => rowsAt is not null).ToDictionary(static table => table.Id);
        core.Host.TryObserve(rowsAt ?? HlcTimestamp.Zero);
        var databases = rowsAt is null ? DatabaseEdits.None : draft.DatabaseEdits;
        databases = PlantedBug.Is(BugOmitsSettings) ? databases with { Settings = [] } : databases;
        var writes = new DraftPublication(view, draft.Id, result) { RowsAt = rowsAt, Databases = databases }.Writes(
            HlcTimestamp.Later(core.Host.Clock, rowsAt ?? HlcTimestamp.Zero), static _ => [],
            () => OperationRecords.NewId(core, draft.Database, null));
        writes = rowsAt is not { } at || (result.Count == 0 && databases.IsEmpty) ? writes
            : writes.Add(new(WriteKind.Put, SystemKeys.DraftCommit(draft.Id), new DraftCommit(at).Encode(), Precondition.None));
        return (new(writes), null);
    }

    private Task RemoveOldCommitsAsync()
    {
        var keptMs = VersionRetention.OfCatalog(core.View, core.Host.VersionRetentionMs) + ClockMarginMs;
        var old = !LeadsCatalog ? [] : core.View.DraftCommits.Where(one => one.Value.PublishedAt.AddMillis(keptMs) < core.Host.Clock)
            .Take(CommitsRemovedMax).Select(static one => KeyWrite.Nothing(SystemKeys.DraftCommit(one.Key))).ToImmutableArray();
        return old.IsEmpty ? Task.CompletedTask : commit.WriteOnceAsync(core.Host.NewRequest(s_timeout), old);
    }
}
