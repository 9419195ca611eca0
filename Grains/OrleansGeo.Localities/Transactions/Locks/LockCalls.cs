using System.Runtime.CompilerServices;

namespace OrleansGeo.Localities;

/// <summary>The reaction to a row that another transaction has locked.</summary>
internal enum LockWaiting
{
    Wait,
    Fail,
    Skip,
}

/// <summary>The way in which keys are locked.</summary>
internal readonly record struct LockRequest(LockStrength Strength, LockWaiting Waiting = LockWaiting.Wait)
{
    /// <summary>If set, the newest versions of the keys are read too, with this lowest timestamp.</summary>
    public HlcTimestamp? ReadAt { get; init; }

    /// <summary>True if the commit does not check the locks, because they only put transactions into an order.</summary>
    public bool OnlyOrders { get; init; }

    /// <inheritdoc cref="RangeOperation.LockRows.MayFollow"/>
    public bool MayFollow { get; init; }
}

/// <summary>The result of a request for row locks.</summary>
/// <param name="Answers">The rows that were locked and read, by range.</param>
/// <param name="Skipped">The keys that other transactions have locked; null for none.</param>
/// <param name="Error">The reason why the other keys are not all locked.</param>
internal readonly record struct LockResult(List<RangeOutcome.TransactionalRows> Answers, HashSet<Key>? Skipped, GeoError? Error)
{
    /// <summary>The version that takes the place of an answer, if the only key was locked while its last holder is committing.</summary>
    public PendingVersion? Followed { get; init; }
}

/// <summary>The calls with which a transaction takes row locks. It waits for one lock at a time, and searches for a deadlock.</summary>
internal readonly struct LockCalls(GatewayServices core, LockHolder holder, LockRequest request)
{
    /// <summary>The maximum number of keys in one call.</summary>
    public const int KeysPerCall = 1_000;

    private static readonly TimeSpan s_nodeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Asks one range after the other, in the order of the keys. So two calls for the same rows never deadlock.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<LockResult> LockAsync(RequestState scope, IEnumerable<Key> keys)
    {
        var (left, result, passes, started) = (keys.ToList(), new LockResult(new(1), null, null), 0, core.Host.Time.GetTimestamp());
        var keysMax = KeysPerCall;
        left.Sort();
        while (left.Count > 0)
        {
            var (range, asked, missing) = await NextPartAsync(scope, left, keysMax);
            if (missing is not null)
            {
                return result with { Error = missing };
            }

            var end = await AskAsync(scope, new(range, NodeId.None), asked, request.Waiting == LockWaiting.Wait);
            switch (end.Outcome)
            {
                case RangeOutcome.Moved when !scope.IsOver:
                    break;
                case RangeOutcome.TooHeavy heavy:
                    keysMax = heavy.Keys;
                    break;
                case RangeOutcome.RowsLocked locked when request.Waiting == LockWaiting.Skip:
                    result = result with { Skipped = Skip(locked, result.Skipped ?? []) };
                    left.RemoveAll(result.Skipped.Contains);
                    break;
                case RangeOutcome.TransactionalRows or RangeOutcome.ConditionChecked:
                    NoteGranted(asked, end.Outcome, result);
                    left.RemoveAll(asked.Length == left.Count ? static _ => true : asked.ToHashSet().Contains);
                    break;
                case RangeOutcome.LockPassed passed when request.MayFollow && core.Pipelines.LastOf(asked[0]) is { } followed:
                    holder.Locks.NoteGranted(new(asked[0], request.Strength), passed.Grant);
                    return result with { Followed = followed };
                case RangeOutcome.LockPassed when core.Host.Time.GetElapsedTime(started) >= holder.Timeout:
                    return result with { Error = LockErrors.TimedOut(core.View, asked[0]) };
                case RangeOutcome.LockPassed when !scope.IsOver:
                    // The release of an earlier holder is on its way, or will follow its commit.
                    if (passes++ > 0)
                    {
                        await core.BackOffAsync(scope, passes);
                    }

                    break;
                default:
                    return result with { Error = ErrorOf(end) };
            }
        }

        return result;
    }

    /// <summary>
    /// Asks all ranges at once, and then waits for those that have refused. It is for shares, which seldom conflict. No range may have more
    /// than <see cref="KeysPerCall"/> of the keys.
    /// </summary>
    public async Task<LockResult> LockAtOnceAsync(RequestState scope, Key[] keys)
    {
        var (parts, _) = await KeysByRange.ByRangeAsync(core, scope, keys, Enumerable.Range(0, keys.Length));
        if (parts is not { Count: > 1 })
        {
            return await LockAsync(scope, keys);
        }

        var (self, left, first) = (this, new List<Key>(), new LockResult([], null, null));
        var ends = await scope.InParallelAsync(
            parts, (fork, part) => self.AskAsync(fork, new(part.Range.Id, NodeId.None), part.Of(keys), waits: false).AsTask());
        foreach (var (part, end) in parts.Zip(ends))
        {
            switch (end.Outcome)
            {
                case RangeOutcome.TransactionalRows or RangeOutcome.ConditionChecked:
                    NoteGranted(part.Of(keys), end.Outcome, first);
                    break;
                case RangeOutcome.Moved or RangeOutcome.TooHeavy or RangeOutcome.RowsLocked or RangeOutcome.LockPassed:
                    left.AddRange(part.Of(keys));
                    break;
                default:
                    return first with { Error = ErrorOf(end) };
            }
        }

        var rest = await LockAsync(scope, left);
        rest.Answers.AddRange(first.Answers);
        return rest;
    }

    /// <summary>Locks keys in the memory of some nodes, whichever leads their range. A node that does not answer is left out.</summary>
    public async Task<LockResult> LockOnNodesAsync(RequestState scope, IEnumerable<Key> keys, NodeId[] nodes)
    {
        var (self, skipped) = (this, new HashSet<Key>());
        foreach (var some in keys.Order().Chunk(KeysPerCall).Select(static some => some.ToImmutableArray()))
        {
            var ends = await scope.InParallelAsync(
                nodes, (fork, node) => self.AskAsync(fork, new(default, node), some, waits: false).AsTask());
            foreach (var (node, _) in nodes.Zip(ends).Where(static one => one.Second.Outcome is RangeOutcome.RowsLocked))
            {
                if (await LockOnNodeAsync(scope, node, some, skipped) is { } error)
                {
                    return new([], null, error);
                }
            }

            foreach (var key in some.Except(skipped))
            {
                holder.Locks.NoteOnNodes(new(key, request.Strength));
            }
        }

        return new([], skipped, null);
    }

    private async Task<GeoError?> LockOnNodeAsync(RequestState scope, NodeId node, ImmutableArray<Key> keys, HashSet<Key> skipped)
    {
        while ((keys = keys.RemoveAll(skipped.Contains)) is [_, ..])
        {
            var end = await AskAsync(scope, new(default, node), keys, request.Waiting == LockWaiting.Wait);
            if (end.Outcome is not RangeOutcome.RowsLocked locked)
            {
                return end.Error;
            }

            if (request.Waiting != LockWaiting.Skip)
            {
                return ErrorOf(end);
            }

            skipped.UnionWith(locked.Locks.Select(static one => one.Key));
        }

        return null;
    }

    // Returns the range of the first key, and its keys for one call.
    private async ValueTask<(RangeId Range, ImmutableArray<Key> Keys, GeoError? Error)> NextPartAsync(
        RequestState scope, List<Key> keys, int keysMax)
    {
        if (keys is [var only] && core.Router.Find(core.View, only) is { } range)
        {
            return (range.Id, [only], null);
        }

        var (parts, error) = await KeysByRange.ByRangeAsync(core, scope, keys, Enumerable.Range(0, Math.Min(keys.Count, keysMax)));
        return parts is null ? (default, [], error) : (parts[0].Range.Id, parts[0].Of(keys), null);
    }

    private GeoError ErrorOf(CallEnd end) => end.Outcome switch
    {
        RangeOutcome.RowsLocked locked => LockErrors.NotFree(core.View, locked.Locks[0].Key),
        RangeOutcome.LockPassed => GatewayServices.Deadline("an earlier writer of a row has not committed in time; nothing was written"),
        _ => end.Error ?? CatalogReader.Unexpected(end.Outcome),
    };

    private HashSet<Key> Skip(RangeOutcome.RowsLocked locked, HashSet<Key> skipped)
    {
        foreach (var (key, _) in locked.Locks)
        {
            skipped.Add(key);
            holder.Locks.Remove(new(key, request.Strength));
        }

        return skipped;
    }

    private void NoteGranted(ImmutableArray<Key> keys, RangeOutcome outcome, LockResult result)
    {
        var rows = outcome as RangeOutcome.TransactionalRows;
        if (rows is not null)
        {
            result.Answers.Add(rows);
        }

        foreach (var key in keys)
        {
            holder.Locks.NoteGranted(new(key, request.Strength), request.OnlyOrders ? null : rows?.Grant);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<CallEnd> AskAsync(RequestState scope, Grantor grantor, ImmutableArray<Key> keys, bool waits)
    {
        var started = core.Host.Time.GetTimestamp();
        (holder.Origin, holder.AskedAt) = (scope.Whole.Origin, started);
        Task<bool>? isVictim = null;
        RowLock? met = null;
        try
        {
            while (true)
            {
                var waitMs = waits ? LockWaits.NextMs(isFirst: met is null, holder.Timeout - core.Host.Time.GetElapsedTime(started)) : 0;
                var call = holder.NextCall(keys, request, waitMs);
                CallEnd end;
                if (grantor.Node.IsSome)
                {
                    end = await SendToNodeAsync(scope, grantor.Node, call);
                }
                else
                {
                    end = await new RangeRequestSender(core, scope, keys[0], before: false, call).RunAsync();
                }

                var node = grantor.Node.IsSome ? grantor.Node
                    : end.Outcome is null ? core.LeaseholderHint(grantor.Range) : scope.Cost.ServedBy;
                holder.NoteGrantor(node);
                if (!waits || end.Outcome is not RangeOutcome.RowsLocked { Locks: [var blocking, ..] } locked)
                {
                    return end.Outcome is null && met is { } && scope.IsOver ? new(null, LockErrors.Deadline(core.View, met.Key)) : end;
                }

                // The search runs during the next wait, so that a lock that is granted meanwhile is used at once.
                var isSameLock = blocking.Key == met?.Key && blocking.Owner == met.Owner;
                isVictim = isSameLock && isVictim is not ({ IsCompleted: true, Result: false }) ? isVictim : null;
                holder.NoteWaiting(locked.Locks, request.Strength);
                met = blocking;
                isVictim ??= core.Locks.IsVictimAsync(holder, blocking, node);
                if (isVictim is { IsCompleted: true, Result: true })
                {
                    return new(null, LockErrors.Deadlock(core.View, blocking.Key));
                }

                if (core.Host.Time.GetElapsedTime(started) >= holder.Timeout)
                {
                    return new(null, LockErrors.TimedOut(core.View, blocking.Key));
                }
            }
        }
        finally
        {
            holder.EndWaiting();
        }
    }

    private async Task<CallEnd> SendToNodeAsync(RequestState scope, NodeId node, RangeOperation.LockRows call)
    {
        if (scope.IsOver)
        {
            return new(null, LockErrors.Deadline(core.View, call.Keys[0]));
        }

        var result = await core.Host.CallAsync(node, SystemKeys.RangeId, call with { IsForNode = true }, s_nodeTimeout, scope.Cancellation);
        scope.Cost.AddHops(result.Path);
        return new(
            result.Outcome is RangeOutcome.RowsLocked locked
                ? new RangeOutcome.RowsLocked([.. locked.Locks.Select(one => one with { OnNode = node })])
                : result.Outcome,
            null);
    }

    // The leaseholder of a range, or else a node.
    private readonly record struct Grantor(RangeId Range, NodeId Node);
}
