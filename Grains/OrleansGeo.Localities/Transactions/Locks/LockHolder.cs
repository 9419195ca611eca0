using System.Runtime.CompilerServices;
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
/// <param name="Skipped">The keys that other transactions have locked; null for none.</param>
/// <param name="Error">The reason why the other keys are not all locked.</param>
internal readonly record struct LockResult(List<RangeOutcome.TransactionalRows> Answers, HashSet<Key>? Skipped, GeoError? Error);

/// <summary>
/// The row locks of one transaction, on the node that executes it. It asks one range after the other, in the order of the keys. So it
/// waits for one lock at a time, and two statements that need the same rows do not deadlock. Its owner must call <see cref="ReleaseAll"/>.
/// </summary>
/// <param name="core">The services of the gateway.</param>
/// <param name="began">The age of the transaction, by which the victim of a deadlock is chosen.</param>
internal sealed class LockHolder(GatewayServices core, HlcTimestamp began)
{
    /// <summary>The maximum number of keys in one call to a range.</summary>
    public const int KeysPerCall = 1_000;

    // A search for a deadlock follows each answer. Both times are shorter than the time after which a call counts as lost.
    private const int FirstWaitMs = 100;
    private const int LaterWaitMs = 250;

    private static readonly TimeSpan s_unlockTimeout = TimeSpan.FromSeconds(2);

    // A key that is not granted was asked for, and may or may not be locked.
    private readonly Dictionary<Key, (bool IsGranted, LockGrant? Grant)> _locks = [];
    private readonly SortedSet<NodeId> _nodes = [];
    private RowLock? _waitsFor;
    private long _serial;
    private bool _keepsName;

    /// <summary>Its name in the ranges; null while it has no locks.</summary>
    public LockOwner? Owner { get; private set; }

    /// <inheritdoc cref="LockOwnerState.IsRepeatable"/>
    public bool IsRepeatable { get; set; }

    /// <summary>How long it may wait for one lock; null for as long as its request lasts.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>The most index entries that its transaction has written. Their locks outlast a restart of their statement.</summary>
    public int MostEntries { get; set; }

    /// <summary>The tables that its transaction uses, if a change of the schema waits for it; else null.</summary>
    public RequestSchemaVersions? Tables { get; init; }

    /// <summary>The changes of the schema by its transaction; null for none.</summary>
    public ICatalogDraft? Draft { get; set; }

    /// <summary>Its name if it waits for a lock; else null.</summary>
    public LockOwner? Waiter => _waitsFor is null ? null : Owner;

    public int Count => _locks.Count;

    public IEnumerable<Key> Keys => _locks.Keys;

    /// <summary>True if its transaction relies on some lock, and so must not commit after a release.</summary>
    public bool HasGrants => _locks.Values.Any(static one => one.Grant is not null);

    public LockOwnerState State => new(Owner!.Id, began, IsRepeatable, _waitsFor);

    /// <summary>True if it has locked a key, or has asked for it.</summary>
    public bool Needs(Key key) => _locks.ContainsKey(key);

    /// <summary>True if a key is a <see cref="TableObstacle.KeyOf"/> for a table that its transaction uses or holds.</summary>
    public bool NeedsTable(Key key) =>
        TableObstacle.TableIn(key) is { } id && (Draft?.Has(id) == true || Tables?.Find(id) is not null);

    /// <summary>Returns a name that it keeps until <see cref="ReleaseAll"/>, also while it has no locks.</summary>
    public LockOwner KeepName()
    {
        _keepsName = true;
        return Owner ??= core.Locks.Add(this);
    }

    /// <summary>Records the transaction for which it waits on a table, or with null the end of that wait.</summary>
    public void NoteWaiting(RowLock? awaited)
    {
        Owner ??= awaited is null ? null : core.Locks.Add(this);
        _waitsFor = awaited;
    }

    public bool Has(Key key) => _locks.GetValueOrDefault(key).IsGranted;

    /// <summary>Returns the grant of a lock that was taken for a read, which the commit must check; else null.</summary>
    public LockGrant? GrantOf(Key key) => _locks.GetValueOrDefault(key).Grant;

    /// <summary>Keeps a lock, but makes <see cref="Has"/> false until the range has granted it again.</summary>
    public void Doubt(Key key)
    {
        if (Has(key))
        {
            _locks[key] = default;
        }
    }

    /// <summary>Locks keys, and reads their newest versions if a lowest timestamp is given.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<LockResult> LockAsync(RequestState scope, IEnumerable<Key> keys, HlcTimestamp? readAt, LockWaiting waiting)
    {
        var (left, result) = (keys.ToList(), new LockResult(new(1), null, null));
        left.Sort();
        while (left.Count > 0)
        {
            var (range, asked, missing) = await NextPartAsync(scope, left);
            if (missing is not null)
            {
                return result with { Error = missing };
            }

            var end = await AskAsync(scope, range, asked, readAt, waiting == LockWaiting.Wait);
            switch (end.Outcome)
            {
                case RangeOutcome.Moved when !scope.IsOver:
                    break;
                case RangeOutcome.RowsLocked locked when waiting == LockWaiting.Skip:
                    result = result with { Skipped = Skip(locked, result.Skipped ?? []) };
                    left.RemoveAll(result.Skipped.Contains);
                    break;
                case RangeOutcome.RowsLocked locked:
                    return result with { Error = LockErrors.NotFree(core.View, locked.Locks[0].Key) };
                case RangeOutcome.TransactionalRows or RangeOutcome.ConditionChecked:
                    var rows = end.Outcome as RangeOutcome.TransactionalRows;
                    if (rows is not null)
                    {
                        result.Answers.Add(rows);
                    }

                    left.RemoveAll(asked.Length == left.Count ? static _ => true : asked.ToHashSet().Contains);
                    NoteGranted(asked, rows?.Grant);
                    break;
                default:
                    return result with { Error = end.Error ?? CatalogReader.Unexpected(end.Outcome) };
            }
        }

        return result;
    }

    /// <summary>Checks that no other transaction has taken the locks of some keys, each of which has a grant.</summary>
    public async Task<Refreshed> CheckAsync(RequestState scope, ImmutableArray<Key> keys)
    {
        var result = new Refreshed(Holds: true, MayHoldLater: true, Error: null);
        for (var first = 0; first < keys.Length && result is { Holds: true, Error: null }; first += KeysPerCall)
        {
            var (some, ends) = (keys.Slice(first, Math.Min(KeysPerCall, keys.Length - first)), new List<CallEnd>());
            var error = await KeysByRange.AskAsync(core, scope, some, part => Ask(part.Of(some)), (_, end) => ends.Add(end));
            result = TransactionReads.Summed(ends, error);
        }

        return result;

        RangeOperation Ask(ImmutableArray<Key> asked) =>
            new RangeOperation.CheckLocks(Owner!.Id, asked, [.. asked.Select(key => GrantOf(key)!)]);
    }

    /// <summary>Returns a write with the name of this transaction, and with its locks on the keys that the write checks.</summary>
    public RangeOperation Wrap(RangeOperation write, ImmutableArray<KeyCheck> checks)
    {
        if (Owner is null)
        {
            return write;
        }

        var locks = ImmutableArray.CreateBuilder<HeldLock>(Math.Min(checks.Length, _locks.Count));
        for (var i = 0; i < checks.Length; i++)
        {
            if (GrantOf(checks[i].Key) is { } grant)
            {
                locks.Add(new(i, grant));
            }
        }

        return new RangeOperation.Holding(Owner.Id, write) { Locks = locks.DrainToImmutable() };
    }

    public void Release(ImmutableArray<Key> keys)
    {
        ImmutableArray<Key> released = keys.IsEmpty ? [] : [.. keys.Where(_locks.Remove)];
        if (_locks.Count == 0 && !_keepsName)
        {
            ReleaseAll();
        }
        else if (!released.IsEmpty)
        {
            _ = UnlockInStepsAsync(new(Owner!.Id, released) { Serial = _serial }, [.. _nodes]);
        }
    }

    /// <summary>Releases all locks. It takes later ones under another name, so that no late message can release them.</summary>
    public void ReleaseAll()
    {
        if (Owner is { } owner)
        {
            NodeId[] nodes = [.. _nodes];
            core.Locks.Remove(owner.Id);
            (Owner, _waitsFor, _keepsName) = (null, null, false);
            _locks.Clear();
            _nodes.Clear();
            _ = UnlockAsync(new(owner.Id, []), nodes);
        }
    }

    private async Task UnlockInStepsAsync(RangeOperation.UnlockRows unlock, NodeId[] nodes)
    {
        foreach (var keys in unlock.Keys.Chunk(KeysPerCall))
        {
            await UnlockAsync(unlock with { Keys = [.. keys] }, nodes);
            await Task.Yield();
        }
    }

    // If the message is lost, the node asks for the transaction later.
    private Task<CallResult[]> UnlockAsync(RangeOperation.UnlockRows unlock, NodeId[] nodes) => Task.WhenAll(
        Array.ConvertAll(nodes, node => core.Host.CallAsync(node, SystemKeys.RangeId, unlock, s_unlockTimeout, CancellationToken.None)));

    // Returns the range of the first key, and its keys for one call.
    private async ValueTask<(RangeId Range, ImmutableArray<Key> Keys, GeoError? Error)> NextPartAsync(RequestState scope, List<Key> keys)
    {
        if (keys is [var only] && core.Router.Find(core.View, only) is { } range)
        {
            return (range.Id, [only], null);
        }

        var (parts, error) = await KeysByRange.ByRangeAsync(core, scope, keys, Enumerable.Range(0, Math.Min(keys.Count, KeysPerCall)));
        return parts is null ? (default, [], error) : (parts[0].Range.Id, parts[0].Of(keys), null);
    }

    private HashSet<Key> Skip(RangeOutcome.RowsLocked locked, HashSet<Key> skipped)
    {
        foreach (var (key, _) in locked.Locks)
        {
            skipped.Add(key);
            _locks.Remove(key);
        }

        return skipped;
    }

    private void NoteAsked(ImmutableArray<Key> keys)
    {
        foreach (var key in keys)
        {
            _locks.TryAdd(key, default);
        }
    }

    // The first grant stays, because the transaction relies on what it has read since.
    private void NoteGranted(ImmutableArray<Key> keys, LockGrant? grant)
    {
        foreach (var key in Owner is null ? [] : keys)
        {
            _locks[key] = (true, GrantOf(key) ?? grant);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<CallEnd> AskAsync(
        RequestState scope, RangeId range, ImmutableArray<Key> keys, HlcTimestamp? readAt, bool waits)
    {
        var started = core.Host.Time.GetTimestamp();
        Task<bool>? isVictim = null;
        RowLock? met = null;
        try
        {
            while (true)
            {
                Owner ??= core.Locks.Add(this);
                NoteAsked(keys);
                var leftMs = (Timeout - core.Host.Time.GetElapsedTime(started))?.TotalMilliseconds ?? int.MaxValue;
                var waitMs = waits ? (int)Math.Clamp(Math.Ceiling(leftMs), 1, met is null ? FirstWaitMs : LaterWaitMs) : 0;
                var request = new RangeOperation.LockRows(Owner, keys, waitMs, readAt) { Serial = ++_serial };
                var end = await new RangeRequestSender(core, scope, keys[0], before: false, request).RunAsync();
                if ((end.Outcome is null ? core.LeaseholderHint(range) : scope.ServedBy) is { IsSome: true } node)
                {
                    _nodes.Add(node);
                }

                if (!waits || end.Outcome is not RangeOutcome.RowsLocked { Locks: [var blocking] })
                {
                    return end.Outcome is null && met is { } && scope.IsOver ? new(null, LockErrors.Deadline(core.View, met.Key)) : end;
                }

                // The search runs during the next wait, so that a lock that is granted meanwhile is used at once.
                var isSameLock = blocking.Key == met?.Key && blocking.Owner == met.Owner;
                isVictim = isSameLock && isVictim is not ({ IsCompleted: true, Result: false }) ? isVictim : null;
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
