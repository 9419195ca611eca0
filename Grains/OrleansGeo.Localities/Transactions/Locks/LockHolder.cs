using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>The reaction to a row that another transaction has locked.</summary>
internal enum LockWaiting
{
    Wait,
    Fail,
    Skip,
}

/// <summary>The result of a request for row locks.</summary>
/// <param name="Answers">The rows that were locked and read, by range.</param>
/// <param name="Skipped">The keys that other transactions have locked.</param>
/// <param name="Error">The reason why the other keys are not all locked.</param>
internal readonly record struct LockResult(List<RangeOutcome.TransactionalRows> Answers, HashSet<Key> Skipped, GeoError? Error);

/// <summary>
/// The row locks of one transaction, on the node that executes it. It asks one range after the other, in the order of the keys. So it
/// waits for one lock at a time, and two statements that need the same rows do not deadlock. Its owner must call <see cref="ReleaseAll"/>.
/// </summary>
/// <param name="core">The services of the gateway.</param>
/// <param name="began">The age of the transaction, by which the victim of a deadlock is chosen.</param>
internal sealed class LockHolder(GatewayServices core, HlcTimestamp began)
{
    /// <summary>The maximum number of keys that one statement or write locks.</summary>
    public const int KeysAtOnceMax = 1_000;

    private const int KeysPerCall = 128;

    // A search for a deadlock follows each answer. Both times are shorter than the time after which a call counts as lost.
    private const int FirstWaitMs = 100;
    private const int LaterWaitMs = 250;

    private static readonly TimeSpan s_unlockTimeout = TimeSpan.FromSeconds(2);

    // False for a key that was asked for, and may or may not be locked.
    private readonly Dictionary<Key, bool> _isGranted = [];
    private readonly SortedSet<NodeId> _nodes = [];
    private RowLock? _waitsFor;

    /// <summary>Its name in the ranges; null while it has no locks.</summary>
    public LockOwner? Owner { get; private set; }

    /// <inheritdoc cref="LockOwnerState.IsRepeatable"/>
    public bool IsRepeatable { get; set; }

    /// <summary>How long it may wait for one lock; null for as long as its request lasts.</summary>
    public TimeSpan? Timeout { get; set; }

    public int Count => _isGranted.Count;

    public IEnumerable<Key> Keys => _isGranted.Keys;

    public LockOwnerState State => new(Owner!.Id, began, IsRepeatable, _waitsFor);

    /// <summary>True if it has locked a key, or has asked for it.</summary>
    public bool Needs(Key key) => _isGranted.ContainsKey(key);

    public bool Has(Key key) => _isGranted.GetValueOrDefault(key);

    /// <summary>Keeps a lock, but makes <see cref="Has"/> false until the range has granted it again.</summary>
    public void Doubt(Key key)
    {
        if (Has(key))
        {
            _isGranted[key] = false;
        }
    }

    /// <summary>Locks keys, and reads their newest versions if a lowest timestamp is given.</summary>
    public async Task<LockResult> LockAsync(RequestState scope, IEnumerable<Key> keys, HlcTimestamp? readAt, LockWaiting waiting)
    {
        var (left, result) = (keys.Order().ToList(), new LockResult([], [], null));
        while (left.Count > 0)
        {
            var first = Enumerable.Range(0, Math.Min(left.Count, KeysPerCall));
            var (parts, missing) = await KeysByRange.ByRangeAsync(core, scope, left, first);
            if (parts is null)
            {
                return result with { Error = missing };
            }

            var asked = parts[0].Of(left);
            var end = await AskAsync(scope, parts[0].Range.Id, asked, readAt, waiting == LockWaiting.Wait);
            switch (end.Outcome)
            {
                case RangeOutcome.Moved when !scope.IsOver:
                    break;
                case RangeOutcome.RowsLocked locked when waiting == LockWaiting.Skip:
                    result.Skipped.UnionWith(locked.Locks.Select(static one => one.Key));
                    Array.ForEach([.. locked.Locks], one => _isGranted.Remove(one.Key));
                    left.RemoveAll(result.Skipped.Contains);
                    break;
                case RangeOutcome.RowsLocked locked:
                    return result with { Error = LockErrors.NotFree(core.View, locked.Locks[0].Key) };
                case RangeOutcome.TransactionalRows or RangeOutcome.ConditionChecked:
                    result.Answers.AddRange(end.Outcome is RangeOutcome.TransactionalRows rows ? [rows] : []);
                    left.RemoveAll(asked.ToHashSet().Contains);
                    Note(asked, isGranted: true);
                    break;
                default:
                    return result with { Error = end.Error ?? CatalogReader.Unexpected(end.Outcome) };
            }
        }

        return result;
    }

    public void Release(ImmutableArray<Key> keys)
    {
        ImmutableArray<Key> released = [.. keys.Where(_isGranted.Remove)];
        if (_isGranted.Count == 0)
        {
            ReleaseAll();
        }
        else if (!released.IsEmpty)
        {
            Unlock(new(Owner!.Id, released), [.. _nodes]);
        }
    }

    /// <summary>Releases all locks. It takes later ones under another name, so that no late message can release them.</summary>
    public void ReleaseAll()
    {
        if (Owner is { } owner)
        {
            NodeId[] nodes = [.. _nodes];
            core.Locks.Remove(owner.Id);
            (Owner, _waitsFor) = (null, null);
            _isGranted.Clear();
            _nodes.Clear();
            Unlock(new(owner.Id, []), nodes);
        }
    }

    // If the message is lost, the node asks for the transaction later.
    private void Unlock(RangeOperation.UnlockRows unlock, NodeId[] nodes)
    {
        foreach (var node in nodes)
        {
            _ = core.Host.CallAsync(node, SystemKeys.RangeId, unlock, s_unlockTimeout, CancellationToken.None);
        }
    }

    private void Note(ImmutableArray<Key> keys, bool isGranted)
    {
        foreach (var key in Owner is null ? [] : keys)
        {
            _isGranted[key] = isGranted || Has(key);
        }
    }

    private async Task<CallEnd> AskAsync(RequestState scope, RangeId range, ImmutableArray<Key> keys, HlcTimestamp? readAt, bool waits)
    {
        var started = core.Host.Time.GetTimestamp();
        Task<bool>? isVictim = null;
        RowLock? met = null;
        try
        {
            while (true)
            {
                Owner ??= core.Locks.Add(this);
                Note(keys, isGranted: false);
                var leftMs = (Timeout - core.Host.Time.GetElapsedTime(started))?.TotalMilliseconds ?? int.MaxValue;
                var waitMs = waits ? (int)Math.Clamp(Math.Ceiling(leftMs), 1, met is null ? FirstWaitMs : LaterWaitMs) : 0;
                var end = await core.AskAsync(scope, keys[0], new RangeOperation.LockRows(Owner, keys, waitMs, readAt));
                if ((end.Outcome is null ? core.LeaseholderHint(range) : scope.ServedBy) is { IsSome: true } node)
                {
                    _nodes.Add(node);
                }

                if (!waits || end.Outcome is not RangeOutcome.RowsLocked { Locks: [var blocking] })
                {
                    return end.Outcome is null && met is { } && scope.IsOver ? new(null, LockErrors.Deadline(core.View, met.Key)) : end;
                }

                // The search runs during the next wait, so that a lock that is granted meanwhile is used at once.
                isVictim = blocking == met && isVictim is not ({ IsCompleted: true, Result: false }) ? isVictim : null;
                _waitsFor = met = blocking;
                isVictim ??= core.Locks.IsVictimAsync(this, blocking, scope.ServedBy);
                if (isVictim is { IsCompleted: true, Result: true })
                {
                    return new(null, LockErrors.Deadlock(core.View, blocking.Key));
                }

                if (core.Host.Time.GetElapsedTime(started) >= Timeout)
                {
                    return new(null, LockErrors.TimedOut(core.View, blocking.Key));
                }
            }
        }
        finally
        {
            _waitsFor = null;
        }
    }
}
