using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The transactions of this node that have row locks. Ranges ask here whether a transaction is alive, and waiters ask what it waits for.
/// <para>
/// <b>Deadlocks.</b> Each transaction waits for one lock at most, so a waiter follows a chain of holders, node by node. If the chain
/// returns to it, it compares all members of the cycle, and gives up if it is the victim. Every member searches and finds the same victim:
/// one that the store can repeat if there is any, and among these the youngest. Clocks only choose the victim. If the lock for which the
/// cycle waits is one of a running statement, the store need repeat only that statement.
/// </para>
/// </summary>
internal sealed class LockHolders(GatewayServices core)
{
    /// <summary>Test builds only: no deadlock is found.</summary>
    public const string BugFindsNoDeadlock = "locks.finds-no-deadlock";

    /// <summary>Test builds only: every member of a deadlock gives up.</summary>
    public const string BugAllAreVictims = "locks.all-are-victims";

    private const int ChainMax = 1_000;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<TransactionId, LockHolder> _holders = [];

    /// <summary>The key for which a proxy waits if it stands for a lock of a session. No row has it.</summary>
    public static Key SessionKey { get; } = new([1]);

    /// <summary>The key for which a proxy waits if it stands for a session, whose transaction always needs it.</summary>
    public static Key TransactionKey { get; } = new([2]);

    /// <summary>Owners that stand for a transaction, each with the next step towards it. They are never the victim.</summary>
    public Dictionary<TransactionId, Func<RowLock?>> Proxies { get; } = [];

    public int Count => _holders.Count;

    public IEnumerable<LockHolder> All => _holders.Values;

    /// <summary>Adds a transaction under a new name.</summary>
    public LockOwner Add(LockHolder holder)
    {
        var owner = new LockOwner(TransactionId.Draw(core.Host.Prng), core.Host.Self.Id);
        _holders.Add(owner.Id, holder);
        return owner;
    }

    public void Remove(TransactionId id) => _holders.Remove(id);

    public bool Contains(TransactionId id) => _holders.ContainsKey(id);

    /// <inheritdoc cref="RangeOperation.FindLockOwners"/>
    public RangeOutcome.LockOwnersFound Find(RangeOperation.FindLockOwners find)
    {
        var found = ImmutableArray.CreateBuilder<LockOwnerState>(find.Owners.Length);
        foreach (var id in find.Owners)
        {
            if (_holders.TryGetValue(id, out var holder) && (find.Key is not { } key || Needs(holder, key, find.Strength)))
            {
                var canYield = find.Key is { } awaited && holder.CanYield(new(awaited, find.Strength));
                found.Add(canYield ? holder.State with { IsRepeatable = true } : holder.State);
            }
            else if (Proxies.TryGetValue(id, out var waitsFor))
            {
                found.Add(new(id, HlcTimestamp.Zero, IsRepeatable: false, waitsFor()));
            }
        }

        return new(found.DrainToImmutable());
    }

    /// <summary>True if a transaction must give up to end a deadlock. It also releases a lock that its holder no longer needs.</summary>
    /// <param name="waiter">The transaction.</param>
    /// <param name="awaited">The lock for which it waits.</param>
    /// <param name="grantor">The node that keeps this lock.</param>
    public async Task<bool> IsVictimAsync(LockHolder waiter, RowLock awaited, NodeId grantor)
    {
        if (waiter.Owner is null)
        {
            return false;
        }

        var (self, next, others) = (waiter.State, awaited, new Dictionary<TransactionId, LockOwnerState>());
        while (next.Owner.Id != self.Id)
        {
            if (others.Count == ChainMax || others.ContainsKey(next.Owner.Id) || await FindAsync(next) is not { } found)
            {
                return false;
            }

            if (found.Owners.IsEmpty && next == awaited)
            {
                await CallAsync(
                    grantor, new RangeOperation.UnlockRows(next.Owner.Id, [next.Key]) { Serial = next.Serial, Strength = next.Strength });
            }

            // A transaction that seems to wait for its own lock has just got it.
            if (found.Owners is not [{ WaitsFor: { } further } member] || IsAwaited(next, member))
            {
                return false;
            }

            (others[next.Owner.Id], next) = (member, further);
        }

        if (waiter.Owner?.Id != self.Id || !Needs(waiter, next.Key, next.Strength) || IsAwaited(next, self with { WaitsFor = awaited })
            || PlantedBug.Is(BugFindsNoDeadlock))
        {
            return false;
        }

        waiter.MayYield = waiter.CanYield(new(next.Key, next.Strength));
        var rank = RankOf(self with { IsRepeatable = self.IsRepeatable || waiter.MayYield });
        return others.Values.All(other => rank.CompareTo(RankOf(other)) > 0) || PlantedBug.Is(BugAllAreVictims);
    }

    private static bool Needs(LockHolder holder, Key key, LockStrength strength) =>
        key == TransactionKey || holder.Locks.Contains(new(key, strength)) || holder.NeedsTable(key);

    private static bool IsAwaited(RowLock one, LockOwnerState by) =>
        by.WaitsFor is { } awaited && awaited.Key == one.Key && awaited.OnNode == one.OnNode && by.Wants == one.Strength;

    private static (bool, HlcTimestamp, TransactionId) RankOf(LockOwnerState member) => (member.IsRepeatable, member.Began, member.Id);

    private async Task<RangeOutcome.LockOwnersFound?> FindAsync(RowLock one) =>
        (await CallAsync(one.Owner.Node, new RangeOperation.FindLockOwners([one.Owner.Id], one.Key) { Strength = one.Strength })).Outcome
            as RangeOutcome.LockOwnersFound;

    private Task<CallResult> CallAsync(NodeId node, RangeOperation operation) =>
        core.Host.CallAsync(node, SystemKeys.RangeId, operation, s_timeout, CancellationToken.None);
}
