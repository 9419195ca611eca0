using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Finishes transactions after their clients have an answer: commits the record, resolves the intents, and removes the record. No guarantee
/// depends on this work: any request that finds an intent does the same. If too many transactions are unfinished, clients wait for theirs.
/// <para>
/// Each step of a transaction waits for the answer to the previous one. Work for one range is sent together, whatever transactions it
/// belongs to. Work that frees keys is sent at once, unless two requests to the range are in flight.
/// </para>
/// <para>
/// The commit of a small transaction is announced to its leaseholders, which frees its keys. Its steps then go with the next intents that
/// this node writes to each range, and cost no call and no log entry. Without such a write, they are sent after a delay. So is the removal
/// of every record. See docs/adr/0049.
/// </para>
/// </summary>
internal sealed class IntentResolver(GatewayServices core, TransactionRecovery recovery)
{
    /// <summary>Test builds only: intents become visible before the record says that they may.</summary>
    public const string BugResolvesEarly = "transactions.resolves-early";

    /// <summary>Test builds only: no commit is announced.</summary>
    public const string BugNeverAnnounces = "transactions.never-announces";

    /// <summary>
    /// Test builds only: work that a write carries is sent again only when the transaction of that write has all answers.
    /// </summary>
    public const string BugWaitsForCarrier = "transactions.waits-for-carrier";

    private const int RunningMax = 1_024;
    private const int BackgroundMax = 4 * RunningMax;
    private const int BatchMax = 128;

    // The answer to a write is read only after those of its transaction's earlier parts, which may wait for the work that it carries.
    private const int CarriedTicksMax = 10;

    // With one request in flight, new work would wait for its whole round trip, and the keys of that work would stay locked as long. With
    // many, nothing would ever be sent together.
    private const int InFlightMax = 2;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_waitMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(20);

    // Sorted by range, so that requests are always sent in the same order.
    private readonly SortedDictionary<RangeId, IntentResolverQueue> _queues = [];
    private readonly List<IntentResolverQueue> _touched = [];
    private readonly Queue<(FinishBatch Batch, long DueTick)> _carried = new();
    private long _ticks;
    private int _running;
    private bool _isSending;
    private bool _isTicking;

    public TransactionRecovery Recovery => recovery;

    /// <summary>
    /// Commits the record of an attempt whose intents are all at or below the staged timestamp, then resolves the intents.
    /// </summary>
    public Task CommitAsync(TransactionAttempt attempt, HlcTimestamp at, RequestName request)
    {
        var due = Begin(attempt, at, request);
        due.Listed = attempt.Listed;
        if (PlantedBug.Is(BugResolvesEarly))
        {
            return ResolveEarlyAsync(due);
        }

        due.Ended = _running > RunningMax ? new() : null;
        due.IsAnnounced = TryAnnounce(attempt, at) && due.Ended is null;
        QueueOf(due.Tag.Anchor).Commit(due);
        Send();
        return due.Ended?.Task ?? Task.CompletedTask;
    }

    /// <summary>
    /// Resolves the intents of an attempt whose record is committed. If it has spans, that takes seconds, and the client's next request
    /// could run out of time behind the intents. So the task then ends with the resolution, or after half of the request's remaining time.
    /// Returns false if the commit must not be acknowledged, because its writes with the region goal still depend on one region.
    /// </summary>
    public async Task<bool> ResolveAsync(RequestState scope, TransactionAttempt attempt, HlcTimestamp at)
    {
        var isSafe = attempt.Goals is not { } goals || goals.HasRegionGoal(attempt.Tag.Anchor)
            || PlantedBug.Is(MixedGoals.BugTrustsZoneRecord) || await ResolveRegionGoalAsync(scope, attempt, goals, at);
        if (_running >= BackgroundMax)
        {
            return isSafe;
        }

        var due = Begin(attempt, at, RequestName.None);
        due.Ended = due.Spans is null ? null : new();
        due.IsAnnounced = TryAnnounce(attempt, at) && _running <= RunningMax;
        ResolveAll(due);
        if (due.Ended is { } ended && Math.Min(scope.Remaining.Ticks / 2, s_waitMax.Ticks) is > 0 and var ticks)
        {
            await Task.WhenAny(ended.Task, Task.Delay(TimeSpan.FromTicks(ticks), core.Host.Time));
        }

        return isSafe;
    }

    /// <summary>Aborts an attempt unless it is already committed, and removes its intents.</summary>
    public void Abandon(TransactionAttempt attempt)
    {
        if (_running < BackgroundMax)
        {
            _ = AbandonAsync(Begin(attempt, null, RequestName.None), attempt.IsIntentMissing ? attempt.StagedAt : null);
        }
    }

    /// <summary>Removes the work that waits for a write to a range; null if there is none. Pass it to <see cref="EndCarried"/>.</summary>
    public FinishBatch? TakeWaiting(RangeId range)
    {
        if (_queues.GetValueOrDefault(range) is not { IsEmpty: false, IsUrgent: false } queue)
        {
            return null;
        }

        var batch = queue.Take(BatchMax);
        _carried.Enqueue((batch, _ticks + CarriedTicksMax));
        return batch;
    }

    /// <summary>Handles the answer to work that a write has carried. Without an answer, the work is sent on its own.</summary>
    public void EndCarried(FinishBatch batch, RangeOutcome.Finished? answer)
    {
        if (batch.HasEnded)
        {
            return;
        }

        batch.HasEnded = true;
        if (answer is null)
        {
            Requeue(batch);
        }
        else
        {
            HandleAnswer(batch, answer);
        }

        Send();
    }

    private async Task<bool> ResolveRegionGoalAsync(RequestState scope, TransactionAttempt attempt, MixedGoals goals, HlcTimestamp at)
    {
        if (attempt.Spans is not { } spans)
        {
            return await recovery.ResolveAsync(scope, attempt.Tag.Id, [.. attempt.Keys.Where(goals.HasRegionGoal)], at);
        }

        var resolving = recovery.ResolveSpansAsync(attempt.Tag.Id, spans.Where(span => goals.HasRegionGoal(span.Start)), at, s_timeout);
        return await scope.TryWaitAsync(resolving) && await resolving;
    }

    private bool TryAnnounce(TransactionAttempt attempt, HlcTimestamp at)
    {
        if (!attempt.MayBeAnnounced || PlantedBug.Is(BugNeverAnnounces))
        {
            return false;
        }

        var nodes = attempt.Ranges.ConvertAll(core.LeaseholderHint);
        if (nodes.Contains(NodeId.None))
        {
            return false;
        }

        var announcement = new RangeOperation.AnnounceCommit(attempt.Tag.Id, at, [.. attempt.Ranges]);
        for (var i = 0; i < nodes.Count; i++)
        {
            if (nodes.IndexOf(nodes[i]) == i)
            {
                _ = core.Host.CallAsync(nodes[i], SystemKeys.RangeId, announcement, s_timeout, CancellationToken.None);
            }
        }

        return true;
    }

    private UnfinishedTransaction Begin(TransactionAttempt attempt, HlcTimestamp? at, RequestName request)
    {
        _running++;
        return new(attempt.Tag, attempt.Keys, request, core.Host.Time.GetTimestamp()) { Commit = at, Spans = attempt.Spans };
    }

    private void End(UnfinishedTransaction due)
    {
        _running--;
        due.Ended?.SetResult();
    }

    private async Task ResolveEarlyAsync(UnfinishedTransaction due)
    {
        foreach (var key in due.Keys)
        {
            await core.AskAsync(core.Host.NewRequest(s_timeout), key, RangeOperation.Finish.Resolve(due.Tag.Id, [key], due.Commit));
        }

        QueueOf(due.Tag.Anchor).Commit(due);
        Send();
    }

    // If an intent is known to be permanently missing, the record is aborted without looking for the intents.
    private async Task AbandonAsync(UnfinishedTransaction due, HlcTimestamp? refutedAt)
    {
        TransactionRecord? record = null;
        if (refutedAt is { } staged)
        {
            record = await recovery.UpdateRecordAsync(
                core.Host.NewRequest(s_timeout), new(due.Tag, TransactionVerdict.RefuteStaged, staged, [], RequestName.None));
        }

        if (record is not { Status: TransactionStatus.Aborted })
        {
            record = await recovery.DecideAsync(due.Tag, mustEnd: true, s_timeout);
        }

        if (record is { Status: TransactionStatus.Committed or TransactionStatus.Aborted } || IsDropped(due.Tag.Anchor))
        {
            due.Commit = record is null ? null : record.CommittedAt;
            ResolveAll(due);
        }
        else
        {
            End(due);
        }
    }

    private async Task ResolveSpansAsync(UnfinishedTransaction due, ImmutableArray<KeySpan> spans)
    {
        await recovery.FinishSpansAsync(due.Tag, spans, due.Commit, s_timeout);
        End(due);
    }

    private void ResolveAll(UnfinishedTransaction due)
    {
        if (due.Spans is { } spans)
        {
            _ = ResolveSpansAsync(due, spans);
            return;
        }

        due.Open = due.Keys.Length;
        foreach (var key in due.Keys)
        {
            QueueOf(key).Resolve(due, key);
        }

        Send();
    }

    private IntentResolverQueue QueueOf(Key key)
    {
        var range = core.Router.Find(core.View, key)?.Id ?? default;
        if (!_queues.TryGetValue(range, out var queue))
        {
            _queues.Add(range, queue = new(range));
        }

        if (!_isTicking)
        {
            _isTicking = true;
            core.Host.StartShared(this, static resolver => resolver.TickAsync());
        }

        _touched.Add(queue);
        return queue;
    }

    // Call this once everything is queued that one event makes due, so that it is sent together.
    private void Send()
    {
        if (_isSending)
        {
            return;
        }

        _isSending = true;

        // Iterate by index: a call that is answered immediately adds to the list.
        for (var i = 0; i < _touched.Count; i++)
        {
            var queue = _touched[i];
            if (queue is { IsUrgent: true, InFlight: < InFlightMax })
            {
                core.Host.StartShared(queue, SendAsync);
            }
        }

        _touched.Clear();
        _isSending = false;
    }

    private async Task SendAsync(IntentResolverQueue queue)
    {
        queue.InFlight++;
        do
        {
            var batch = queue.Take(BatchMax);
            var end = await core.AskAsync(core.Host.NewRequest(s_timeout), batch.Route, batch.Operation());
            switch (end.Outcome)
            {
                case RangeOutcome.Finished finished:
                    HandleAnswer(batch, finished);
                    break;
                case RangeOutcome.Moved:
                    Requeue(batch);
                    break;
                default:
                    HandleFailure(batch);
                    break;
            }

            Send();
        }
        while (queue.IsUrgent);

        queue.InFlight--;
    }

    private void HandleAnswer(FinishBatch batch, RangeOutcome.Finished finished)
    {
        for (var i = 0; i < batch.Commits.Length; i++)
        {
            HandleCommit(batch.Commits[i], finished.CommittedAt[i], finished.Span);
        }

        foreach (var (of, _) in batch.Resolutions)
        {
            NoteResolved(of, true);
        }
    }

    // The range has resolved the intents beside the record. If there are no others, it has removed the record too.
    private void HandleCommit(UnfinishedTransaction due, HlcTimestamp? committedAt, KeySpan there)
    {
        due.Commit = committedAt;
        if (committedAt is not null)
        {
            foreach (var key in due.Keys)
            {
                if (!there.Contains(key) && !IsDropped(key))
                {
                    due.Open++;
                    QueueOf(key).Resolve(due, key);
                }
            }
        }

        if (due.Open == 0)
        {
            End(due);
        }
    }

    private void NoteResolved(UnfinishedTransaction due, bool isDone)
    {
        due.HasFailed |= !isDone;
        if (--due.Open > 0)
        {
            return;
        }

        End(due);
        if (due is { HasFailed: false, Commit: not null })
        {
            QueueOf(due.Tag.Anchor).RemoveRecord(new(due.Tag.Anchor, due.Tag.Id));
        }
    }

    // The keys may no longer be in one range: queue each for its current one. The work has waited already, and so is urgent now.
    private void Requeue(FinishBatch batch)
    {
        foreach (var record in batch.RemovableRecords)
        {
            QueueOf(record.Anchor).RemoveRecord(record);
        }

        foreach (var due in batch.Commits)
        {
            due.IsAnnounced = false;
            if (IsLate(due))
            {
                End(due);
            }
            else
            {
                QueueOf(due.Tag.Anchor).Commit(due);
            }
        }

        foreach (var (of, key) in batch.Resolutions)
        {
            of.IsAnnounced = false;
            if (IsLate(of))
            {
                NoteResolved(of, false);
            }
            else
            {
                QueueOf(key).Resolve(of, key);
            }
        }
    }

    private bool IsLate(UnfinishedTransaction due) => core.Host.Time.GetElapsedTime(due.Began) > s_timeout;

    // When a table is dropped, the records of transactions with an anchor in it are lost. Then only this coordinator knows their outcome.
    private bool IsDropped(Key key) => core.Router.IsDropped(core.View, key);

    private void HandleFailure(FinishBatch batch)
    {
        foreach (var due in batch.Commits)
        {
            if (IsDropped(due.Tag.Anchor))
            {
                HandleCommit(due, due.Commit, default);
            }
            else
            {
                End(due);
            }
        }

        foreach (var (of, key) in batch.Resolutions)
        {
            NoteResolved(of, IsDropped(key));
        }
    }

    // Runs only while there is work.
    private async Task TickAsync()
    {
        do
        {
            await Task.Delay(s_tick, core.Host.Time);
            _ticks++;
            while (_carried.TryPeek(out var oldest) && (oldest.Batch.HasEnded || oldest.DueTick <= _ticks))
            {
                if (!PlantedBug.Is(BugWaitsForCarrier))
                {
                    EndCarried(oldest.Batch, answer: null);
                }

                _carried.Dequeue();
            }

            foreach (var queue in _queues.Values.ToArray())
            {
                queue.Tick();
                _touched.Add(queue);
                if (queue is { IsEmpty: true, InFlight: 0 })
                {
                    _queues.Remove(queue.Range);
                }
            }

            Send();
        }
        while (_queues.Count + _carried.Count > 0);

        _isTicking = false;
    }
}
