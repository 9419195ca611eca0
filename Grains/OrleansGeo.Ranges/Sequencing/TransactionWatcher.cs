using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Resolves the intents that requests wait for, and ends the transactions that are abandoned or must give way.</summary>
internal sealed class TransactionWatcher(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a stale read waits for a transaction that cannot be decided without a lost quorum.</summary>
    public const string BugAwaitsLostRange = "reads.await-lost-range";

    public const long WatchTimeoutMs = 3_000;

    private const long WatchDelayMs = 20;
    private const long WatchDelayMsMax = 320;

    // A live coordinator finishes its transactions, however long it waits elsewhere. But it may be cut off from a range that others reach.
    // So requests wait no longer than this for it, unless it reports progress.
    private const long LongestLockMs = 10_000;
    private const long AbandonedMs = 1_000;

    private readonly HashSet<TransactionId> _watched = [];
    private readonly HashSet<TransactionId> _ending = [];
    private readonly HashSet<TransactionId> _checked = [];
    private readonly HashSet<TransactionId> _resolving = [];

    // The watched transactions that cannot be decided, each with a range that it needs and that has no quorum.
    private readonly Dictionary<TransactionId, RangeId> _undecidable = [];

    /// <inheritdoc cref="IRequestRunner.Watch"/>
    public void Watch(TransactionTag tag, bool mustEnd)
    {
        if (_watched.Add(tag.Id))
        {
            _ = node.Supervisor.WatchAsync(replica, WatchAsync(tag));
        }

        if (mustEnd)
        {
            _ = node.Supervisor.WatchAsync(replica, EndAsync(tag));
        }
    }

    /// <inheritdoc cref="IRequestRunner.Push"/>
    public void Push(TransactionTag tag) => _ = node.Supervisor.WatchAsync(replica, PushAsync(tag));

    /// <summary>Returns null if a read should wait for an intent. A read of the past does not wait for the end of an outage.</summary>
    public RangeOutcome.Expired? RefusalOf(PendingRead read, Intent intent) =>
        _undecidable.TryGetValue(intent.By.Id, out var lost) && !PlantedBug.Is(BugAwaitsLostRange)
        && read.Operation is RangeOperation.Get { At: not null } or RangeOperation.Scan { At: not null }
            ? new(Ambiguous: false) { LostRange = lost }
            : null;

    // Watches intents that hold back the timestamps that followers may serve, although no request waits for them.
    public void WatchAbandoned()
    {
        var longAgo = node.Clock.Peek().AddMillis(-LongestLockMs);
        foreach (var intent in replica.Data.Intents.LockedBefore(node.Clock.Peek().AddMillis(-AbandonedMs)))
        {
            replica.Announced.NoteOverdue(intent.By.Id);
            if (intent.Timestamp < longAgo || !node.IsLive(intent.By.Coordinator))
            {
                Watch(intent.By, mustEnd: false);
            }
        }
    }

    // Ends when the transaction holds nothing here any more, or another replica leads.
    private async Task WatchAsync(TransactionTag tag)
    {
        var began = node.Clock.Mono();
        var (delayMs, patienceMs) = (WatchDelayMs, LongestLockMs);
        try
        {
            while (true)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(delayMs + node.Prng.Below(delayMs)), node.Time);
                if (replica.WasStopped || node.IsStopped || !replica.HasLeadership || replica.Data.Intents.Of(tag.Id).Count == 0)
                {
                    return;
                }

                var waitedMs = node.Clock.Mono().MicrosSince(began) / 1_000;
                if (waitedMs > patienceMs && node.IsLive(tag.Coordinator)
                    && await node.Recovery.MayBeWritingAsync(tag, TimeSpan.FromMilliseconds(WatchTimeoutMs)))
                {
                    patienceMs = waitedMs + LongestLockMs;
                }

                var record = await ResolveTransactionAsync(
                    tag, !node.IsLive(tag.Coordinator) || waitedMs > patienceMs
                        || (waitedMs > WoundWait.AfterMs && replica.Sequencer.IsWounded(tag)));
                NoteLostRange(tag, record);
                delayMs = Math.Min(WatchDelayMsMax, delayMs * 2);
            }
        }
        finally
        {
            _watched.Remove(tag.Id);
            _undecidable.Remove(tag.Id);
        }
    }

    // A request that began earlier has met an old intent. Its transaction waits elsewhere, maybe for this request.
    private async Task EndAsync(TransactionTag tag)
    {
        if (_ending.Add(tag.Id))
        {
            try
            {
                await ResolveTransactionAsync(tag, mustEnd: true);
            }
            finally
            {
                _ending.Remove(tag.Id);
            }
        }
    }

    private async Task PushAsync(TransactionTag tag)
    {
        if (_checked.Add(tag.Id))
        {
            try
            {
                var (record, above) = await node.Recovery.PushAsync(tag, TimeSpan.FromMilliseconds(WatchTimeoutMs));
                ResolveHere(record);
                if (above is { } at && !replica.Stopped)
                {
                    node.Enter(replica, (tag.Id, at), static (replica, pushed) => replica.Sequencer.NotePushed(pushed.Id, pushed.at));
                }
            }
            finally
            {
                _checked.Remove(tag.Id);
            }
        }
    }

    private async Task<TransactionRecord?> ResolveTransactionAsync(TransactionTag tag, bool mustEnd)
    {
        var record = await node.Recovery.DecideAsync(tag, mustEnd, TimeSpan.FromMilliseconds(WatchTimeoutMs));
        ResolveHere(record);
        return record;
    }

    // A decision needs the range of the record, and for a staged record the ranges of all its intents.
    private void NoteLostRange(TransactionTag tag, TransactionRecord? record)
    {
        _undecidable.Remove(tag.Id);
        if (record is { Status: not TransactionStatus.Staging } || node.System.Version < ClusterVersion.Fourth
            || node.System.Nodes.Keys.All(node.IsLive))
        {
            return;
        }

        var (keys, counted) = CountedSpan.Divide(record?.Keys ?? [tag.Anchor]);
        var availability = new RangeAvailability(node);
        var lost = node.System.RangesByStart.Values.FirstOrDefault(range => availability.LossOf(range.Configuration) != RangeLoss.None
            && (keys.Any(range.Span.Contains) || counted.Any(one => !one.IsWritten && !one.Span.Intersect(range.Span).IsEmpty)));
        if (lost is not null)
        {
            _undecidable[tag.Id] = lost.Id;
        }
    }

    private void ResolveHere(TransactionRecord? record)
    {
        if (record is not { Status: TransactionStatus.Committed or TransactionStatus.Aborted } || replica.WasStopped
            || replica.Data.Intents.Of(record.Tag.Id) is not { Count: > 0 } keys)
        {
            return;
        }

        if (!replica.Evaluators.Records.IsResolvedInSteps(record))
        {
            _ = CallAsync(RangeOperation.Finish.Resolve(record.Tag.Id, [.. keys], record.CommittedAt));
        }
        else if (_resolving.Add(record.Tag.Id))
        {
            _ = node.Supervisor.WatchAsync(replica, ResolveInStepsAsync(new(keys.First(), record.Tag.Id, record.CommittedAt)));
        }
    }

    private async Task ResolveInStepsAsync(RangeOperation.ResolveIntents resolve)
    {
        try
        {
            for (var areAnyLeft = true; areAnyLeft && !node.IsStopped;)
            {
                areAnyLeft = (await CallAsync(resolve)).Outcome is RangeOutcome.IntentsResolved { AreAnyLeft: true };
            }
        }
        finally
        {
            _resolving.Remove(resolve.Id);
        }
    }

    private Task<CallResult> CallAsync(RangeOperation operation) =>
        node.CallAsync(node.Id, replica.Id, operation, TimeSpan.FromMilliseconds(WatchTimeoutMs), CancellationToken.None);
}
