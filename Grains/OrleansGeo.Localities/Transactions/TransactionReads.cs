using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Reads the rows of a transaction, in any ranges, at one timestamp. Every range is asked at the transaction's timestamp. A range whose log
/// has a newer version of a requested key answers at a later one, and the earlier reads are then refreshed to it. So the log decides what a
/// transaction must see, and no clock does. Versions that enter a log after that are above this node's clock and need not be seen. If a
/// refresh fails, everything is read again at the time of that clock, so no writer can keep the reader from finishing.
/// </summary>
internal sealed class TransactionReads(GatewayServices core)
{
    /// <summary>Test builds only: a strict transaction does not check whether what it has read is still the newest state.</summary>
    public const string BugNotStrict = "transactions.not-strict";

    /// <summary>Test builds only: a read moves up to the newest versions again and again, for as long as there are newer ones.</summary>
    public const string BugReadsChase = "transactions.reads-chase";

    private const int RoundsMax = 16;
    private const int StrictRoundsMax = 3;

    /// <summary>
    /// Reads keys at one timestamp. With <paramref name="isStrict"/> all of it was the newest state at one moment of the read. If others
    /// change the rows each time, the result has neither rows nor an error, and the caller has to lock them.
    /// </summary>
    public async Task<(Dictionary<Key, FoundValue>? Found, HlcTimestamp At, GeoError? Error)> ReadAsync(
        RequestState scope, IReadOnlyList<Key> keys, HlcTimestamp at, bool isStrict)
    {
        var upTo = HlcTimestamp.Max;
        for (var round = 0; round < (isStrict ? StrictRoundsMax : RoundsMax) && !scope.IsOver; round++)
        {
            scope.Whole.Answers.NoteDropped();
            var read = await ReadRangesAsync(scope, keys, at, _ => upTo);
            if (read.Error is { } failed)
            {
                return (null, at, failed);
            }

            at = read.ReadAt.Max();
            core.Host.TryObserve(at);
            scope.AddTimestamp(at);
            var isNewest = isStrict && read.Ranges.Count > 1 && !PlantedBug.Is(BugNotStrict);
            int[] behind = [.. Enumerable.Range(0, keys.Count).Where(i => isNewest || read.ReadAt[i] < at)];
            var refresh = await RefreshKeysAsync(
                scope, [.. behind.Select(i => keys[i])], [.. behind.Select(i => read.ReadAt[i])], at, isNewest, null);
            if (refresh.Error is not null || refresh.Holds)
            {
                return (refresh.Error is null ? read.Found : null, at, refresh.Error);
            }

            if (!PlantedBug.Is(BugReadsChase))
            {
                at = upTo = HlcTimestamp.Later(at, core.Host.Clock);
            }
        }

        return isStrict && !scope.IsOver
            ? (null, at, null)
            : (null, at, GatewayServices.Deadline("the rows that the transaction reads kept changing until its deadline"));
    }

    /// <summary>Reads every range once, at a timestamp or as far above it as needed to see everything in the range's log.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="keys">The keys.</param>
    /// <param name="at">The timestamp.</param>
    /// <param name="upTo">
    /// For a key, the timestamp above which versions can be ignored, because they were written after its range was first read.
    /// </param>
    /// <param name="isRepeated">The keys were just read, so rows that have expired since can be ignored.</param>
    public async Task<RangeReads> ReadRangesAsync(
        RequestState scope, IReadOnlyList<Key> keys, HlcTimestamp at, Func<Key, HlcTimestamp> upTo, bool isRepeated = false)
    {
        var (found, readAt, clocks) = (new Dictionary<Key, FoundValue>(), new HlcTimestamp[keys.Count], new HlcTimestamp[keys.Count]);
        var ranges = new List<(KeySpan Held, HlcTimestamp Clock)>();
        CallEnd? unexpected = null;
        var missed = HlcTimestamp.Zero;
        var error = await KeysByRange.AskAsync(core, scope, keys, Ask, Take, readsRows: true) ?? ErrorOf(unexpected);
        if (error is null && missed > HlcTimestamp.Zero && !isRepeated)
        {
            return await ReadRangesAsync(scope, keys, missed, upTo, isRepeated: true);
        }

        return new(found, readAt, clocks, ranges, error);

        HlcTimestamp UpTo(KeyPart part) => part.Positions.Max(position => upTo(keys[position]));

        RangeOperation Ask(KeyPart part) => new RangeOperation.TransactionalGet(part.Of(keys), at, UpTo(part));

        void Take(KeyPart part, CallEnd end)
        {
            if (end.Outcome is not RangeOutcome.TransactionalRows read)
            {
                unexpected ??= end;
                return;
            }

            if (scope.Schema.Tables is { HasExpiry: true })
            {
                missed = HlcTimestamp.Later(missed, ExpiredRows.FindMissedExpiry(scope, read, UpTo(part)));
            }

            ranges.Add((read.Held, read.Clock));
            foreach (var value in read.Rows)
            {
                found[value.Key] = value;
            }

            part.Positions.ForEach(position => (readAt[position], clocks[position]) = (read.ReadAt, read.Clock));
        }
    }

    /// <summary>Checks whether reads at one timestamp are still valid at a later one, or also now.</summary>
    public async Task<Refreshed> RefreshAsync(
        RequestState scope, ReadSet reads, HlcTimestamp from, HlcTimestamp to, bool isNewest)
    {
        RequestState[] parts = [scope.Fork(), scope.Fork()];
        var ofKeys = parts[0].FinishAsync(RefreshInStepsAsync(parts[0], reads, from, to, isNewest));
        var ofSpans = parts[1].FinishAsync(RefreshSpansAsync(parts[1], reads, from, to, isNewest));
        var (first, second) = (await ofKeys, await ofSpans);
        scope.Join(parts);
        return first.And(second);
    }

    private async Task<Refreshed> RefreshKeysAsync(
        RequestState scope, IReadOnlyList<Key> keys, IReadOnlyList<HlcTimestamp> from, HlcTimestamp to, bool isNewest, TransactionId? by)
    {
        var ends = new List<CallEnd>();
        var error = await KeysByRange.AskAsync(
            core,
            scope,
            keys,
            part => new RangeOperation.Refresh(part.Of(keys), [], part.Of(from).Min(), to, isNewest, by),
            (_, end) => ends.Add(end));
        return Summed(ends, error);
    }

    // A range checks the keys of one call without a pause.
    private async Task<Refreshed> RefreshInStepsAsync(RequestState scope, ReadSet reads, HlcTimestamp from, HlcTimestamp to, bool isNewest)
    {
        var last = new Refreshed(Holds: true, MayHoldLater: true, Error: null);
        foreach (var (step, keys) in reads.Keys.Chunk(GeoLimits.TransactionReadsMax).Index())
        {
            if (step > 0)
            {
                await Task.Yield();
            }

            last = await RefreshKeysAsync(scope, keys, Array.ConvertAll(keys, _ => from), to, isNewest, reads.By);
            if (last is not { Holds: true, Error: null })
            {
                break;
            }
        }

        return last;
    }

    private async Task<Refreshed> RefreshSpansAsync(
        RequestState scope, ReadSet reads, HlcTimestamp from, HlcTimestamp to, bool isNewest)
    {
        var ends = new List<CallEnd>();
        var error = await SpansByRange.AskAsync(
            core,
            scope,
            reads.Spans,
            span => new RangeOperation.Refresh([], [span], from, to, isNewest, reads.By),
            ends.Add);
        return Summed(ends, error);
    }

    /// <summary>Combines the answers of ranges to a refresh.</summary>
    public static Refreshed Summed(List<CallEnd> ends, GeoError? error)
    {
        var (holds, mayHoldLater) = (true, true);
        RangeOutcome.ConditionChecked? cause = null;
        foreach (var end in ends)
        {
            if (end.Outcome is not RangeOutcome.ConditionChecked check)
            {
                return new(false, false, error ?? ErrorOf(end));
            }

            holds &= check.Holds;
            mayHoldLater &= check.Holds || check.MayHoldLater;
            cause = check.Changed is null ? cause : check.MayHoldLater ? cause ?? check : check;
        }

        return new(holds, mayHoldLater, error, cause?.Changed, cause is null ? default : new(cause.ChangedAt, cause.ChangedBy));
    }

    /// <summary>Reads the rows as a transaction that has committed at a timestamp found them. Returns null if that fails.</summary>
    public async Task<Dictionary<Key, FoundValue>?> ReadInputsAsync(RequestState scope, ITransactionBody body, HlcTimestamp committedAt)
    {
        var (read, _) = await ReadAtAsync(scope, body.ReadOnlyKeys, committedAt);
        var (replaced, _) = await ReadAtAsync(scope, body.Plan.Keys, committedAt.Previous);
        if (read is null || replaced is null)
        {
            return null;
        }

        foreach (var (key, found) in replaced)
        {
            read[key] = found;
        }

        return read;
    }

    /// <summary>
    /// Reads rows at a past timestamp. Later changes of their tables do not matter, because the result shows what was done then.
    /// </summary>
    public async Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadAtAsync(
        RequestState scope, IReadOnlyList<Key> keys, HlcTimestamp at)
    {
        var found = new Dictionary<Key, FoundValue>();
        CallEnd? unexpected = null;
        var past = scope.Fork();
        past.Schema.Tables = null;
        var error = await KeysByRange.AskAsync(core, past, keys, part => new RangeOperation.Get(part.Of(keys), at), Take, readsRows: true);
        past.Finish();
        scope.Join([past]);
        return (error ?? ErrorOf(unexpected)) is { } failed ? (null, failed) : (found, null);

        void Take(KeyPart part, CallEnd end)
        {
            if (end.Outcome is not RangeOutcome.Found read)
            {
                unexpected ??= end;
                return;
            }

            foreach (var value in read.Values)
            {
                found[value.Key] = value;
            }
        }
    }

    private static GeoError? ErrorOf(CallEnd? end) => end is { } given ? given.Error ?? CatalogReader.Unexpected(given.Outcome) : null;
}

/// <summary>The reads of a transaction.</summary>
/// <param name="Keys">Keys that were read, whether they had a row or not.</param>
/// <param name="Spans">Spans of which every row was read.</param>
/// <param name="By">The attempt whose own intents do not count; null when it has none.</param>
internal readonly record struct ReadSet(ImmutableArray<Key> Keys, ImmutableArray<KeySpan> Spans, TransactionId? By);

/// <summary>The answers of ranges, each at a timestamp of its own.</summary>
/// <param name="Found">The stored rows by key.</param>
/// <param name="ReadAt">For each key, the timestamp at which it was read.</param>
/// <param name="Clocks">For each key, the clock of the node that answered. Later writes to the key are above it.</param>
/// <param name="Ranges">
/// For each range that answered, its clock and the part of it in which no acknowledged write is above that clock.
/// </param>
/// <param name="Error">The reason why a range did not answer.</param>
internal readonly record struct RangeReads(
    Dictionary<Key, FoundValue> Found, HlcTimestamp[] ReadAt, HlcTimestamp[] Clocks, List<(KeySpan Held, HlcTimestamp Clock)> Ranges,
    GeoError? Error);

/// <summary>The transaction that has caused a conflict.</summary>
/// <param name="CommittedAt">The timestamp of its commit; zero if it is not known.</param>
/// <param name="Node">Its coordinator; none if it is not known.</param>
internal readonly record struct OtherWriter(HlcTimestamp CommittedAt, NodeId Node);

/// <summary>The result of a refresh.</summary>
/// <param name="Holds">All reads are valid at the later timestamp.</param>
/// <param name="MayHoldLater">They are valid, or may still be: only undecided transactions are in the way.</param>
/// <param name="Error">The reason why this is not known.</param>
/// <param name="Changed">A key that is in the way, if one is known.</param>
/// <param name="Writer">The transaction that has written that key.</param>
internal readonly record struct Refreshed(bool Holds, bool MayHoldLater, GeoError? Error, Key? Changed = null, OtherWriter Writer = default)
{
    /// <summary>Adds the result for other reads.</summary>
    public Refreshed And(Refreshed other) => new(
        Holds && other.Holds,
        (Holds || MayHoldLater) && (other.Holds || other.MayHoldLater),
        Error ?? other.Error,
        Changed ?? other.Changed,
        Changed is null ? other.Writer : Writer);
}
