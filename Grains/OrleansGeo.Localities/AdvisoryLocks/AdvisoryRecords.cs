namespace OrleansGeo.Localities;

/// <summary>
/// Changes the stored records of advisory locks. Each change is a conditional write, so any node may make it. Nodes ask the gateway of the
/// leaseholder first: there a far node does not lose every race, the changes of one record share a write, and a release wakes the waiters.
/// </summary>
internal sealed class AdvisoryRecords(GatewayServices core)
{
    private const int EntriesPerCall = 256;

    private static readonly TimeSpan s_peerTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_changeTimeout = TimeSpan.FromSeconds(6);

    private readonly Dictionary<Key, BusyRecord> _busy = [];

    /// <summary>Requests a lock. After an error, the entry may have been added, or may still be.</summary>
    public Task<RangeOutcome.AdvisoryAnswer> TakeAsync(RequestState scope, RangeOperation.TakeAdvisoryLock take) =>
        AskAsync(scope, take.Lock, take);

    /// <summary>Removes entries. Returns false if some may be left.</summary>
    public async Task<bool> ReleaseAsync(RequestState scope, IEnumerable<RowLock> entries)
    {
        foreach (var some in entries.Chunk(EntriesPerCall))
        {
            if (!(await AskAsync(scope, some[0].Key, new RangeOperation.ReleaseAdvisoryLocks([.. some]))).IsDone)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Executes a request for a lock or a release on this node.</summary>
    public async Task<RangeOutcome.AdvisoryAnswer> AnswerAsync(RangeOperation operation)
    {
        if (operation is RangeOperation.TakeAdvisoryLock take)
        {
            return await TakeHereAsync(take);
        }

        var ends = await Task.WhenAll(((RangeOperation.ReleaseAdvisoryLocks)operation).Entries.Select(RemoveHereAsync));
        return new(Array.TrueForAll(ends, static end => end.Queue is not null)) { Path = ends.FirstOrDefault().Path };
    }

    private static RangeOutcome.AdvisoryAnswer AnswerOf(AdvisoryQueue queue, LockOwner owner) => queue.Find(owner) switch
    {
        { IsGranted: true } => new(IsDone: true),
        { } waiter => new(IsDone: false) { Blockers = queue.BlockersOf(waiter) },
        null when queue.Entries.Length >= AdvisoryQueue.EntriesMax =>
            new(IsDone: false, AdvisoryErrors.TooMany("too many sessions hold or await this advisory lock", AdvisoryQueue.EntriesMax)),
        null => new(IsDone: false),
    };

    private async Task<RangeOutcome.AdvisoryAnswer> AskAsync(RequestState scope, Key key, RangeOperation operation)
    {
        var node = core.Router.Find(core.View, key) is { } range ? core.LeaseholderHint(range.Id) : NodeId.None;
        CallResult call = default;
        if (node.IsSome && node != core.Host.Self.Id && core.Host.IsLive(node))
        {
            call = await core.Host.CallAsync(node, SystemKeys.RangeId, operation, s_peerTimeout, CancellationToken.None);
        }

        var answer = call.Outcome as RangeOutcome.AdvisoryAnswer ?? await AnswerAsync(operation);
        scope.Cost.AddHops(call.Path);
        scope.Cost.AddHops(answer.Path);
        return answer;
    }

    private async Task<RangeOutcome.AdvisoryAnswer> TakeHereAsync(RangeOperation.TakeAdvisoryLock take)
    {
        var record = Enter(take.Lock);
        try
        {
            var (queue, error, path) = await ChangeAsync(record, one => one.Request(take.Entry, take.Wait));
            if (queue is null)
            {
                return new(IsDone: false, error);
            }

            if (queue.Find(take.Entry.Owner) is { IsGranted: false })
            {
                queue = await AwaitGrantAsync(record, take) ?? queue;
            }

            return AnswerOf(queue, take.Entry.Owner) with { Path = path };
        }
        finally
        {
            Leave(record);
        }
    }

    // Returns null if this node has not seen the grant in time. Another node may have written it.
    private async Task<AdvisoryQueue?> AwaitGrantAsync(BusyRecord record, RangeOperation.TakeAdvisoryLock take)
    {
        var waiter = (take.Entry.Owner, Granted: new TaskCompletionSource<AdvisoryQueue>());
        record.Waiters.Add(waiter);
        await Task.WhenAny(waiter.Granted.Task, Task.Delay(TimeSpan.FromMilliseconds(take.WaitMs), core.Host.Time));
        record.Waiters.Remove(waiter);
        if (!waiter.Granted.Task.IsCompleted)
        {
            return null;
        }

        return await waiter.Granted.Task;
    }

    private async Task<ChangeEnd> RemoveHereAsync(RowLock entry)
    {
        var record = Enter(entry.Key);
        try
        {
            return await ChangeAsync(record, queue => queue.Without(entry.Owner));
        }
        finally
        {
            Leave(record);
        }
    }

    private BusyRecord Enter(Key key)
    {
        var record = _busy.GetValueOrDefault(key) ?? (_busy[key] = new(key));
        record.Users++;
        return record;
    }

    private void Leave(BusyRecord record) => _ = --record.Users == 0 && _busy.Remove(record.Key);

    private Task<ChangeEnd> ChangeAsync(BusyRecord record, Func<AdvisoryQueue, AdvisoryQueue> change)
    {
        var done = new TaskCompletionSource<ChangeEnd>();
        record.Changes.Add((change, done));
        if (!record.IsWriting)
        {
            record.IsWriting = true;
            core.Host.StartShared(record, WriteAllAsync);
        }

        return done.Task;
    }

    private async Task WriteAllAsync(BusyRecord record)
    {
        while (record.Changes.ToArray() is [_, ..] changes)
        {
            record.Changes.Clear();
            var end = await WriteAsync(record.Key, queue => changes.Aggregate(queue, static (before, one) => one.Apply(before)));
            foreach (var (_, granted) in record.Waiters.FindAll(waiter => end.Queue?.Find(waiter.Owner) is { IsGranted: true }))
            {
                granted.TrySetResult(end.Queue!);
            }

            Array.ForEach(changes, one => one.Done.SetResult(end));
        }

        record.IsWriting = false;
    }

    private async Task<ChangeEnd> WriteAsync(Key key, Func<AdvisoryQueue, AdvisoryQueue> change)
    {
        var scope = core.Host.NewRequest(s_changeTimeout);
        for (var round = 0; ; round++)
        {
            var end = await core.AskAsync(scope, key, new RangeOperation.Get([key], null));
            if (end.Outcome is RangeOutcome.Found { Values: [var found] })
            {
                var before = AdvisoryQueue.Decode(found.Value);
                var after = change(before);
                if (after.Entries.SequenceEqual(before.Entries))
                {
                    return new(after, null, scope.Cost.Path);
                }

                var unchanged = KeyCheck.AsFound(key, found.Version).Precondition;
                end = await RowWrites.WriteUnnamedAsync(core, scope, after.Entries.IsEmpty
                    ? new(WriteKind.Delete, key, default, unchanged)
                    : new(WriteKind.Put, key, after.Encode(), unchanged));
                if (end.Outcome is RangeOutcome.Written)
                {
                    return new(after, null, scope.Cost.Path);
                }
            }

            if (end.Outcome is not RangeOutcome.Refused)
            {
                return new(null, end.Error ?? CatalogReader.Unexpected(end.Outcome), scope.Cost.Path);
            }

            await core.BackOffAsync(scope, round);
        }
    }

    private readonly record struct ChangeEnd(AdvisoryQueue? Queue, GeoError? Error, WanPath? Path);

    private sealed class BusyRecord(Key key)
    {
        public Key Key => key;

        public List<(Func<AdvisoryQueue, AdvisoryQueue> Apply, TaskCompletionSource<ChangeEnd> Done)> Changes { get; } = [];

        public List<(LockOwner Owner, TaskCompletionSource<AdvisoryQueue> Granted)> Waiters { get; } = [];

        public bool IsWriting { get; set; }

        public int Users { get; set; }
    }
}
