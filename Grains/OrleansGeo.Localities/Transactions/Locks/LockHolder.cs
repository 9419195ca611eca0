namespace OrleansGeo.Localities;

/// <summary>
/// A transaction with row locks, on the node that executes it. <see cref="LockCalls"/> takes them. Its owner must call
/// <see cref="ReleaseAll"/>.
/// </summary>
/// <param name="core">The services of the gateway.</param>
/// <param name="began">The age of the transaction, by which the victim of a deadlock is chosen.</param>
internal sealed class LockHolder(GatewayServices core, HlcTimestamp began)
{
    /// <summary>Test builds only: a statement keeps its locks in a deadlock that their release would end.</summary>
    public const string BugNeverYields = "locks.statement-never-yields";

    /// <summary>Test builds only: the search for deadlocks ends at a transaction whose index build waits for a row lock.</summary>
    public const string BugHidesWork = "locks.hides-awaited-work";

    /// <summary>Test builds only: a transaction that waits for the users of a table seems not to wait, unless one of them does.</summary>
    public const string BugHidesTableWait = "locks.hides-table-wait";

    private static readonly TimeSpan s_unlockTimeout = TimeSpan.FromSeconds(2);

    private readonly SortedSet<NodeId> _nodes = [];
    private RowLock? _waitsFor;
    private LockStrength _wants;
    private long _serial;
    private bool _keepsName;
    private bool _waitsForTable;

    /// <summary>Its name in the ranges; null while it has no locks.</summary>
    public LockOwner? Owner { get; private set; }

    /// <inheritdoc cref="LockOwnerState.IsRepeatable"/>
    public bool IsRepeatable { get; set; }

    /// <summary>True if it is one request, which can run again without its row locks even if it is not repeatable.</summary>
    public bool IsOneRequest { get; init; }

    /// <summary>The locks of its running statement, which can run again without them; null for none.</summary>
    public StatementLockSet? Statement { get; set; }

    /// <summary>How long it may wait for one lock; null for as long as its request lasts.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>The most index entries that its transaction has written. Their locks outlast a restart of their statement.</summary>
    public int MostEntries { get; set; }

    /// <summary>The tables that its transaction uses, if a change of the schema waits for it; else null.</summary>
    public RequestSchemaVersions? Tables { get; init; }

    /// <summary>The changes of the schema by its transaction; null for none.</summary>
    public ICatalogDraft? Draft { get; set; }

    /// <summary>The request that has last used it, for the list of sessions.</summary>
    public Requests.WorkOrigin Origin { get; set; }

    /// <summary>The monotonic time at which it began to ask for its latest locks.</summary>
    public long AskedAt { get; set; }

    /// <summary>Its name if it waits for a lock or a table; else null.</summary>
    public LockOwner? Waiter => Owner is not null && (_waitsForTable || State.WaitsFor is not null) ? Owner : null;

    /// <summary>True from an <see cref="Offer"/> until <see cref="ReleaseAll"/>. Others may have the offered lock too.</summary>
    public bool HasOffered { get; private set; }

    public HeldLocks Locks { get; } = new();

    public int Count => Locks.Count;

    /// <summary>The locks that keep it waiting, the oldest first.</summary>
    public ImmutableArray<RowLock> Obstacles { get; private set; } = [];

    /// <summary>A request with locks of its own for which it waits, such as a step of an index build; null for none.</summary>
    public RequestState? AwaitedWork { get; set; }

    /// <summary>Its state in the search for deadlocks. Behind <see cref="AwaitedWork"/> it does not search, so it is no victim.</summary>
    public LockOwnerState State => _waitsFor is null && AwaitedWork?.Whole.Turns?.Find(static one => one.IsWaiting) is { } turn
        && !PlantedBug.Is(BugHidesWork)
        ? turn.State with { Id = Owner!.Id, Began = HlcTimestamp.Zero, IsRepeatable = false }
        : new(Owner!.Id, began, IsRepeatable, _waitsFor) { Wants = _wants };

    /// <summary>True if the last deadlock that it has found ends when its statement releases its locks.</summary>
    public bool MayYield { get; set; }

    /// <summary>True if it can give a lock up by running its statement again.</summary>
    public bool CanYield(KeyLock one) =>
        Locks.Contains(one) && (IsOneRequest || Statement?.Contains(one) == true) && !PlantedBug.Is(BugNeverYields);

    /// <summary>True if a key is a <see cref="TableObstacle.KeyOf"/> for a table that its transaction uses or holds.</summary>
    public bool NeedsTable(Key key) =>
        TableObstacle.TableIn(key) is { } id && (Draft?.Has(id) == true || Tables?.Find(id) is not null);

    /// <summary>Returns a name that it keeps until <see cref="ReleaseAll"/>, also while it has no locks.</summary>
    public LockOwner KeepName()
    {
        _keepsName = true;
        return Owner ??= core.Locks.Add(this);
    }

    /// <summary>Records a wait for a table, and the transaction in its way if that one waits too.</summary>
    public void NoteWaitingForTable(RowLock? awaited)
    {
        // Two transactions may wait for each other's use of a table. Neither names the other before one of them counts as a waiter.
        Owner ??= core.Locks.Add(this);
        NoteWaiting(awaited is null ? [] : [awaited], LockStrength.Update);
        _waitsForTable = !PlantedBug.Is(BugHidesTableWait);
    }

    /// <summary>Records the end of any wait.</summary>
    public void EndWaiting()
    {
        NoteWaiting([], LockStrength.Update);
        _waitsForTable = false;
    }

    /// <summary>Records its <see cref="Obstacles"/>. As in PostgreSQL, the search for deadlocks follows only the oldest.</summary>
    public void NoteWaiting(ImmutableArray<RowLock> obstacles, LockStrength wants)
    {
        Owner ??= obstacles.IsEmpty ? null : core.Locks.Add(this);
        (Obstacles, _waitsFor, _wants) = (obstacles, obstacles.IsEmpty ? null : obstacles[0], wants);
    }

    /// <summary>Returns the message that asks for some keys. From now on it needs them.</summary>
    public RangeOperation.LockRows NextCall(ImmutableArray<Key> keys, LockRequest request, int waitMs)
    {
        Owner ??= core.Locks.Add(this);
        foreach (var key in keys)
        {
            Locks.NoteAsked(new(key, request.Strength));
        }

        return new(Owner, keys, waitMs, request.ReadAt)
        {
            Serial = ++_serial,
            Strength = request.Strength,
            MayFollow = request.MayFollow,
            Began = began,
        };
    }

    /// <summary>Records a node that may have some of its locks.</summary>
    public void NoteGrantor(NodeId node)
    {
        if (node.IsSome)
        {
            _nodes.Add(node);
        }
    }

    /// <summary>Checks that no other transaction has taken the locks of some keys that have a grant.</summary>
    public async Task<Refreshed> CheckAsync(RequestState scope, ImmutableArray<Key> keys)
    {
        var result = new Refreshed(Holds: true, MayHoldLater: true, Error: null);
        for (var first = 0; first < keys.Length && result is { Holds: true, Error: null }; first += LockCalls.KeysPerCall)
        {
            var (some, ends) = (keys.Slice(first, Math.Min(LockCalls.KeysPerCall, keys.Length - first)), new List<CallEnd>());
            var error = await KeysByRange.AskAsync(core, scope, some, part => Ask(part.Of(some)), (_, end) => ends.Add(end));
            result = TransactionReads.Summed(ends, error);
        }

        return result;

        RangeOperation Ask(ImmutableArray<Key> asked)
        {
            var locks = ImmutableArray.CreateBuilder<HeldLock>(asked.Length);
            foreach (var (position, key) in asked.Index())
            {
                AddGrants(key, position, locks);
            }

            return new RangeOperation.CheckLocks(
                Owner!.Id, [.. locks.Select(one => asked[one.Position])], [.. locks.Select(static one => one.Grant)]);
        }
    }

    /// <summary>Returns a write with the name of this transaction, and with its locks on the keys that the write checks.</summary>
    public RangeOperation Wrap(RangeOperation write, ImmutableArray<KeyCheck> checks)
    {
        if (Owner is null)
        {
            return write;
        }

        var locks = ImmutableArray.CreateBuilder<HeldLock>(Math.Min(checks.Length, Locks.Count));
        for (var i = 0; i < checks.Length; i++)
        {
            AddGrants(checks[i].Key, i, locks);
        }

        return new RangeOperation.Holding(Owner.Id, write) { Locks = locks.DrainToImmutable() };
    }

    /// <inheritdoc cref="RangeOperation.OfferLock"/>
    public void Offer(Key key, NodeId leaseholder)
    {
        HasOffered = true;
        var offer = new RangeOperation.OfferLock(Owner!.Id, key);
        _ = core.Host.CallAsync(leaseholder, SystemKeys.RangeId, offer, s_unlockTimeout, CancellationToken.None);
    }

    public void Release(ImmutableArray<KeyLock> locks)
    {
        ImmutableArray<KeyLock> released = locks.IsEmpty ? [] : [.. locks.Where(one => Locks.Remove(one) && !IsTemporary(one))];
        if (Locks.Count == 0 && !_keepsName)
        {
            ReleaseAll();
        }
        else if (!released.IsEmpty)
        {
            _ = UnlockInStepsAsync(new(Owner!.Id, []) { Serial = _serial }, released, [.. _nodes]);
        }
    }

    /// <summary>Releases all locks. It takes later ones under another name, so that no late message can release them.</summary>
    public void ReleaseAll()
    {
        if (Owner is { } owner)
        {
            NodeId[] nodes = [.. _nodes];
            core.Locks.Remove(owner.Id);
            (Owner, _waitsFor, Obstacles, _keepsName, HasOffered) = (null, null, [], false, false);
            Locks.Clear();
            _nodes.Clear();
            _ = UnlockAsync(new(owner.Id, []), nodes);
        }
    }

    // No node has such a lock, and none may learn of its key.
    private static bool IsTemporary(KeyLock one) => TemporaryTables.HasKey(one.Key);

    private void AddGrants(Key key, int position, ImmutableArray<HeldLock>.Builder grants)
    {
        for (var strength = LockStrength.Update; strength <= LockStrength.KeyShare; strength++)
        {
            if (Locks.GrantOf(new(key, strength)) is { } grant)
            {
                grants.Add(new(position, grant));
            }
        }
    }

    private async Task UnlockInStepsAsync(RangeOperation.UnlockRows unlock, ImmutableArray<KeyLock> locks, NodeId[] nodes)
    {
        foreach (var step in locks.Chunk(LockCalls.KeysPerCall))
        {
            await Task.WhenAll(step.GroupBy(static one => one.Strength, static one => one.Key)
                .Select(keys => UnlockAsync(unlock with { Keys = [.. keys], Strength = keys.Key }, nodes)));
            await Task.Yield();
        }
    }

    // If the message is lost, the node asks for the transaction later.
    private Task<CallResult[]> UnlockAsync(RangeOperation.UnlockRows unlock, NodeId[] nodes) => Task.WhenAll(
        Array.ConvertAll(nodes, node => core.Host.CallAsync(node, SystemKeys.RangeId, unlock, s_unlockTimeout, CancellationToken.None)));
}
