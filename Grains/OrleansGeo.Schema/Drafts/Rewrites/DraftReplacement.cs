using OrleansGeo.Expressions;
using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Fills the successor of a table. The rows are copied while the table is open. It is then closed, and only the last changes are copied
/// while others wait. See docs/adr/0053.
/// </summary>
internal sealed class DraftReplacement(
    GatewayServices core, DraftServices services, CatalogDraft draft, RowWork.Replace work, DraftEvaluator evaluate)
{
    /// <summary>Test builds only: the changes between the last look at a table and its closing are not copied.</summary>
    public const string BugSkipsLastChanges = "rewrites.skips-last-changes";

    /// <summary>Test builds only: the sequences of a successor begin again.</summary>
    public const string BugLosesCounters = "rewrites.loses-counters";

    // So few changes are copied in one step, while the table is closed.
    private const int FewChanges = VersionScans.ChangesMax;

    // Ranges find recent changes without a search, and no table keeps its versions for a shorter time.
    private static readonly TimeSpan s_lagMax = TimeSpan.FromSeconds(10);

    private readonly DraftHolds _holds = new(core, services, draft);

    private bool IsClosed => draft.IsNew(work.Former.Id) || draft.HoldOf(work.Former.Id)!.IsExclusive;

    /// <summary>Returns null when the successor is complete, or the reason why not.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="closedAlong">The tables that are closed together with the former one.</param>
    /// <param name="contextWith">Returns the context of expressions, with the same time for each row.</param>
    public async Task<GeoError?> RunAsync(RequestState scope, IEnumerable<long> closedAlong, Func<Prng, EvaluationContext> contextWith)
    {
        // A table without ranges has neither rows nor counters. If a savepoint can return to it, its counters must follow the new ones.
        if (draft.HoldOf(work.Former.Id) is null)
        {
            if (draft.Transaction.Savepoints.Count == 0 || work.Former.Spec.Columns.All(static column => column.Sequence is null))
            {
                return null;
            }

            return await _holds.MakeExclusiveAsync(scope, [work.Former.Id]);
        }

        long[] closing = [work.Former.Id, .. closedAlong];

        // A copy is as young as a new row. So a row whose age ends during the copy would come back, after others have seen it gone.
        var conversion = work.CopiesRows ? new RowConversion(work, core.RandomId(), contextWith) : null;
        var closesFirst = work.Former.Spec.Expiry is { Column: null } || conversion is { NeedsSql: true };
        var (numbered, error) = (0L, await _holds.MakeExclusiveAsync(scope, closesFirst ? [work.Table.Id, .. closing] : [work.Table.Id]));
        if (error is null && conversion is not null)
        {
            (numbered, error) = await CopyAsync(scope, closing, conversion);
        }
        else
        {
            error ??= await _holds.MakeExclusiveAsync(scope, closing);
        }

        error ??= await SetCountersAsync(scope, numbered);

        // The moment of the replacement belongs to the successor alone.
        draft.SettledAt = HlcTimestamp.Later(draft.SettledAt, core.Host.Clock).Next;
        core.Host.TryObserve(draft.SettledAt);
        return error;
    }

    private async Task<(long Numbered, GeoError? Error)> CopyAsync(RequestState scope, long[] closing, RowConversion conversion)
    {
        var (wasClosed, progress) = (IsClosed, new RewriteProgress(core, services, draft, work));
        var numberIndex = conversion.NeedsNumbers && !wasClosed ? work.NumberIndex : default(long?);
        var writer = new SuccessorWriter(core, services, conversion, numberIndex, evaluate);
        var copy = new RowCopy(core, services, draft, work.Former, writer);
        draft.NoteHeld(work.Table.Id, draft.HoldOf(work.Table.Id)! with { IsFilled = true });
        var error = await CopyStoredAsync(scope, copy, progress);
        if (!wasClosed)
        {
            error ??= await CloseAsync(scope, copy, closing, progress);
        }

        if (numberIndex is { } index && writer.Numbered > 0)
        {
            draft.NoteAdded(work.Table.Id, index);
        }

        error ??= await copy.AddOwnRowsAsync(scope);
        draft.SettledAt = HlcTimestamp.Later(draft.SettledAt, writer.Newest);
        await progress.EndAsync(copy, error);
        return (writer.Numbered, error);
    }

    private async Task<GeoError?> CopyStoredAsync(RequestState scope, RowCopy copy, RewriteProgress progress)
    {
        var (throttle, caughtUpAt) = (new JobThrottle(core), core.Host.Time.GetTimestamp());
        var error = await copy.CopyNextAsync(scope);
        while (error is null && !copy.IsAtEnd)
        {
            // Other requests wait for a closed table, so its copy takes no pause.
            if (!IsClosed)
            {
                await throttle.RestAsync();
            }

            if (core.Host.Time.GetElapsedTime(caughtUpAt) > s_lagMax)
            {
                caughtUpAt = core.Host.Time.GetTimestamp();
                (_, error) = await copy.CatchUpAsync(scope, core.Host.Clock);
            }

            error ??= await progress.ReportAsync(scope, copy, "copying the rows");
            if (error is null && progress.IsPaused && !IsClosed)
            {
                await TableWait.PauseAsync(core, scope);
                throttle = new(core);
                continue;
            }

            error ??= await copy.CopyNextAsync(scope);
        }

        return error;
    }

    // If the writers are faster than the copy, waiting does not shorten the time for which the table is closed.
    private async Task<GeoError?> CloseAsync(RequestState scope, RowCopy copy, long[] closing, RewriteProgress progress)
    {
        var (changed, error) = await copy.CatchUpAsync(scope, core.Host.Clock);
        for (var before = long.MaxValue; error is null && changed > FewChanges && changed < before;)
        {
            before = changed;
            error = await progress.ReportAsync(scope, copy, "copying the rows that have changed");
            if (error is null)
            {
                (changed, error) = await copy.CatchUpAsync(scope, core.Host.Clock);
            }
        }

        error ??= await progress.ReportStageAsync(scope, copy, "waiting for the transactions that use the table")
            ?? await _holds.MakeExclusiveAsync(scope, closing);
        if (error is not null || PlantedBug.Is(BugSkipsLastChanges))
        {
            return error;
        }

        return (await copy.CatchUpAsync(scope, HlcTimestamp.Later(draft.SettledAt, core.Host.Clock))).Error;
    }

    private async Task<GeoError?> SetCountersAsync(RequestState scope, long numbered)
    {
        var columns = work.Table.Spec.Columns;
        int[] positions = [.. Enumerable.Range(0, columns.Length).Where(position => columns[position].Sequence is not null)];
        var errors = await scope.InParallelAsync(positions, (part, position) => services.RepeatAsync(part, async step =>
            (true, await SetCounterAsync(step, position, numbered))));
        return errors.Select(static one => one.Error).FirstOrDefault(static error => error is not null);
    }

    private async Task<GeoError?> SetCounterAsync(RequestState scope, int position, long numbered)
    {
        var (origin, counter) = (work.Origins[position], new SequenceCounter(core, work.Table, position));
        (decimal? next, var isUncalled, GeoError? error) = (null, false, null);
        if (origin.Added?.Sequence is { } added && numbered > 0)
        {
            next = added.ValueAfter(numbered);
        }
        else if (origin.KeepsCounter && !PlantedBug.Is(BugLosesCounters))
        {
            (next, isUncalled, error) = await ReadCounterAsync(scope, origin.Position);
        }

        if (next is not { } value)
        {
            return error;
        }

        // An attempt that arrives late must not set the counter back.
        return await counter.SetAsync(scope, value, onlyIfUnused: true, isUncalled);
    }

    // Returns no value for a counter that was never used.
    private async Task<(decimal? Next, bool IsUncalled, GeoError? Error)> ReadCounterAsync(RequestState scope, int position)
    {
        var counter = new SequenceCounter(core, draft.Usable(work.Former), position);
        if (draft.Transaction.Writes.Find(counter.Key) is { Value: { } restarted })
        {
            return (SequenceCounter.Decode(restarted), SequenceCounter.IsUncalledIn(restarted), null);
        }

        scope.AddTable(counter.Table);
        var (stored, error) = await counter.ReadAsync(scope, at: null);
        if (error is not null || stored.Version == HlcTimestamp.Zero)
        {
            return (null, false, error);
        }

        return (await core.Reservations.TakeBackAsync(scope, counter.Key, stored), stored.IsUncalled, null);
    }
}
