using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Decides and finishes transactions, for their coordinator or for any request that finds their intents. <see cref="RecordRules"/> explains
/// why that is safe.
/// </summary>
internal sealed class TransactionRecovery(GatewayServices core) : ITransactionRecovery
{
    /// <summary>Test builds only: recovery does not look for the intents, and treats every staged transaction as complete.</summary>
    public const string BugTakesStagedForComplete = "transactions.staged-is-complete";

    /// <summary>Test builds only: a span counts as resolved after its first range, although that may have been split.</summary>
    public const string BugResolvesFirstRange = "transactions.resolves-first-range";

    /// <summary>Test builds only: one intent in a counted span stands for all of them.</summary>
    public const string BugTrustsAnyIntent = "transactions.trusts-any-intent";

    /// <summary>Test builds only: a transaction counts as pushed although it has committed during the search for its intents.</summary>
    public const string BugPushesResolved = "scans.push-resolved-transaction";

    /// <summary>
    /// Returns the record of a transaction. With <paramref name="mustEnd"/> the transaction is decided first, if all its ranges can be
    /// reached. It is aborted if it is not staged. If it is staged, it is committed when all its intents exist, and aborted otherwise. Null
    /// when the record cannot be reached, or the anchor does not know the outcome.
    /// </summary>
    /// <remarks>
    /// For callers that have found an intent. A record is removed only after all intents are resolved. So if the anchor no longer knows the
    /// outcome of a transaction, and will never accept a record for it again, a remaining intent belongs to a transaction that was not
    /// committed. The same holds if the table of the anchor was dropped: its ranges were kept until all their transactions had finished.
    /// </remarks>
    public async Task<TransactionRecord?> DecideAsync(TransactionTag tag, bool mustEnd, TimeSpan timeout)
    {
        var scope = core.Host.NewRequest(timeout);
        var end = await AskAsync(scope, tag, mustEnd);
        if (end.Outcome is RangeOutcome.TooOld || end.Error is { Code: RangeRequestSender.TableDropped })
        {
            return new(tag, TransactionStatus.Aborted, HlcTimestamp.Zero, [], RequestName.None);
        }

        return await DecideAsync(scope, tag, mustEnd, end);
    }

    /// <summary>
    /// Returns the same for callers that have found no intent. Then the result is null also when the anchor no longer knows the outcome.
    /// </summary>
    public async Task<TransactionRecord?> DecideAsync(RequestState scope, TransactionTag tag, bool mustEnd) =>
        await DecideAsync(scope, tag, mustEnd, await AskAsync(scope, tag, mustEnd));

    public async Task<(TransactionRecord? Record, HlcTimestamp? Above)> PushAsync(TransactionTag tag, TimeSpan timeout)
    {
        var scope = core.Host.NewRequest(timeout);
        if ((await AskAsync(scope, tag, mustEnd: false)).Outcome is not RangeOutcome.CurrentRecord { Record: var record } current)
        {
            return default;
        }

        // The search counts as a read, so an intent that is missing gets a later timestamp. The commit is at or above each intent.
        var at = HlcTimestamp.Later(core.Host.Clock, record?.Timestamp ?? HlcTimestamp.Zero);
        var keys = record?.Keys ?? (current.UnstagedKeys.IsEmpty ? [tag.Anchor] : current.UnstagedKeys);
        if (IsDecided(record) || await IsCompleteAsync(scope, tag, keys, at) is not false)
        {
            return (record, null);
        }

        if (PlantedBug.Is(BugPushesResolved))
        {
            return (record, at);
        }

        // An intent is also missing after it was resolved.
        var again = await AskAsync(scope, tag, mustEnd: false);
        return again.Outcome is RangeOutcome.CurrentRecord { Record: var now } ? (now, IsDecided(now) ? null : at) : default;

        static bool IsDecided(TransactionRecord? record) => record is not (null or { Status: TransactionStatus.Staging });
    }

    public async Task<bool> MayBeWritingAsync(TransactionTag tag, TimeSpan timeout) =>
        (await core.AskAsync(core.Host.NewRequest(timeout), tag.Anchor, new RangeOperation.AskProgress(tag))).Outcome
            is RangeOutcome.ConditionChecked { Holds: true };

    private Task<CallEnd> AskAsync(RequestState scope, TransactionTag tag, bool mustEnd)
    {
        var verdict = mustEnd ? TransactionVerdict.AbortAbsent : TransactionVerdict.Ask;
        return core.AskAsync(
            scope, tag.Anchor, new RangeOperation.UpdateTransactionRecord(tag, verdict, HlcTimestamp.Zero, [], RequestName.None));
    }

    private async Task<TransactionRecord?> DecideAsync(RequestState scope, TransactionTag tag, bool mustEnd, CallEnd asked)
    {
        var record = (asked.Outcome as RangeOutcome.CurrentRecord)?.Record;
        if (!mustEnd || record is not { Status: TransactionStatus.Staging })
        {
            return record;
        }

        // Leave half of the time for updating the record, in case a range does not answer.
        var check = scope.Fork(scope.Remaining / 2);
        var found = await IsCompleteAsync(check, tag, record.Keys, record.Timestamp);
        check.Finish();
        scope.Join([check]);
        if (found is not { } isComplete)
        {
            return record;
        }

        var verdict = isComplete ? TransactionVerdict.ConfirmStaged : TransactionVerdict.RefuteStaged;
        return await UpdateRecordAsync(scope, new(tag, verdict, record.Timestamp, [], RequestName.None)) ?? record;
    }

    /// <summary>Decides a transaction, resolves its intents and removes its record.</summary>
    public async Task FinishAsync(TransactionTag tag, TimeSpan timeout)
    {
        var scope = core.Host.NewRequest(timeout);
        if (await DecideAsync(scope, tag, mustEnd: true) is not { Status: TransactionStatus.Committed or TransactionStatus.Aborted } record)
        {
            return;
        }

        var (keys, counted) = CountedSpan.Divide(record.Keys);
        ImmutableArray<KeySpan> spans = [.. record.Spans, .. counted.Select(static one => one.Span)];
        if (await ResolveAsync(scope, tag.Id, keys, record.CommittedAt))
        {
            await FinishSpansAsync(tag, spans, record.CommittedAt, timeout);
        }
    }

    /// <summary>
    /// Resolves the intents of a decided transaction in spans, and removes a committed record. Each call has the timeout.
    /// </summary>
    public async Task FinishSpansAsync(TransactionTag tag, ImmutableArray<KeySpan> spans, HlcTimestamp? commit, TimeSpan timeout)
    {
        if (await ResolveSpansAsync(tag.Id, spans, commit, timeout) && commit is not null)
        {
            await RemoveRecordAsync(core.Host.NewRequest(timeout), tag);
        }
    }

    /// <summary>Resolves the intents of a decided transaction in spans. Returns true when all are resolved.</summary>
    public async Task<bool> ResolveSpansAsync(TransactionId id, IEnumerable<KeySpan> spans, HlcTimestamp? commit, TimeSpan timeout) =>
        Array.TrueForAll(
            await Task.WhenAll(spans.Select(span => ResolveAsync(new(span.Start, id, commit), span.End, timeout))),
            static isResolved => isResolved);

    /// <summary>Resolves the intents of a decided transaction on some keys. Returns true when all are resolved.</summary>
    public async Task<bool> ResolveAsync(RequestState scope, TransactionId id, ImmutableArray<Key> all, HlcTimestamp? commit)
    {
        var keys = await WithoutDroppedAsync(scope, all);
        var isDone = true;
        var error = await KeysByRange.AskAsync(
            core,
            scope,
            keys,
            part => RangeOperation.Finish.Resolve(id, part.Of(keys), commit),
            (_, end) => isDone &= end.Outcome is RangeOutcome.Finished);
        return error is null && isDone;
    }

    /// <summary>Updates a transaction record and returns it; null when it cannot be reached or does not exist.</summary>
    public async Task<TransactionRecord?> UpdateRecordAsync(RequestState scope, RangeOperation.UpdateTransactionRecord update)
    {
        var end = await core.AskAsync(scope, update.Transaction.Anchor, update);
        return (end.Outcome as RangeOutcome.CurrentRecord)?.Record;
    }

    private Task<CallEnd> RemoveRecordAsync(RequestState scope, TransactionTag tag) =>
        core.AskAsync(scope, tag.Anchor, new RangeOperation.Finish([], [], [new(tag.Anchor, tag.Id)]));

    // True when no intent is left before the end. A span was once within one range, so it is dropped as a whole.
    private async Task<bool> ResolveAsync(RangeOperation.ResolveIntents resolve, Key end, TimeSpan timeout)
    {
        while (resolve.Route < end)
        {
            var answer = await core.AskAsync(core.Host.NewRequest(timeout), resolve.Route, resolve);
            if (answer.Outcome is not RangeOutcome.IntentsResolved resolved)
            {
                return answer.Error is { Code: RangeRequestSender.TableDropped };
            }

            if (!resolved.AreAnyLeft)
            {
                resolve = resolve with { Route = PlantedBug.Is(BugResolvesFirstRange) ? end : resolved.Span.End };
            }
        }

        return true;
    }

    // Keys of dropped tables cannot be checked any more, and need not be: the other keys decide. Only an up-to-date directory shows whether
    // a table was dropped or is still missing there.
    private async Task<ImmutableArray<Key>> WithoutDroppedAsync(RequestState scope, ImmutableArray<Key> keys)
    {
        if (keys.All(key => core.Router.Find(core.View, key) is not null) || await core.RefreshSystemAsync(scope) is not null)
        {
            return keys;
        }

        return keys.RemoveAll(key => core.Router.IsDropped(core.View, key));
    }

    // Null when no intent is known to be missing, and not every range could be asked.
    private async Task<bool?> IsCompleteAsync(RequestState scope, TransactionTag tag, ImmutableArray<Key> listed, HlcTimestamp at)
    {
        if (PlantedBug.Is(BugTakesStagedForComplete))
        {
            return true;
        }

        var (keys, counted) = CountedSpan.Divide(listed);
        if (counted.IsEmpty)
        {
            return await HasIntentsAsync(scope, tag, keys, at);
        }

        ImmutableArray<CountedSpan?> questions = [null, .. counted.Cast<CountedSpan?>()];
        var answers = await scope.InParallelAsync(
            questions, (part, span) => span is { } one ? HasIntentsAsync(part, tag, one, at) : HasIntentsAsync(part, tag, keys, at));

        // The operator gives false if any answer is false, and else null if any is null.
        return answers.Aggregate(static (all, one) => all & one);
    }

    private async Task<bool?> HasIntentsAsync(RequestState scope, TransactionTag tag, CountedSpan counted, HlcTimestamp at)
    {
        if (counted.IsWritten || (await WithoutDroppedAsync(scope, [counted.Span.Start])).IsEmpty)
        {
            return true;
        }

        var (found, isKnown) = (0, true);
        var error = await SpansByRange.AskAsync(
            core,
            scope,
            [counted.Span],
            span => new RangeOperation.CountIntents(span, tag.Id, at),
            end =>
            {
                isKnown &= end.Outcome is RangeOutcome.IntentsCounted;
                found += (end.Outcome as RangeOutcome.IntentsCounted)?.Count ?? 0;
            });
        if (found == counted.Intents || (found > 0 && PlantedBug.Is(BugTrustsAnyIntent)))
        {
            return true;
        }

        return error is null && isKnown ? false : null;
    }

    private async Task<bool?> HasIntentsAsync(RequestState scope, TransactionTag tag, ImmutableArray<Key> all, HlcTimestamp at)
    {
        var (isMissing, isKnown) = (false, true);
        var keys = await WithoutDroppedAsync(scope, all);
        var error = await KeysByRange.AskAsync(
            core,
            scope,
            keys,
            part => new RangeOperation.FindIntents(part.Of(keys), tag.Id, at),
            (_, end) =>
            {
                isKnown &= end.Outcome is RangeOutcome.ConditionChecked;
                isMissing |= end.Outcome is RangeOutcome.ConditionChecked { Holds: false };
            });

        // A missing intent is permanently missing, whatever the other ranges would answer.
        return isMissing ? false : error is null && isKnown ? true : null;
    }
}
