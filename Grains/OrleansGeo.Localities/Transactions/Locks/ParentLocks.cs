namespace OrleansGeo.Localities;

/// <summary>
/// The locks by which a new child holds its parent. They only make one of a child and a deletion wait for the other, so that neither meets
/// a conflict. The commits keep the foreign key, also if these locks are lost.
/// <para>
/// A child shares the key of its parent at the leaseholder, in the call that reads it. It shares a global parent on its own node instead,
/// which costs no round trip. So a transaction that deletes such a parent, or selects it FOR UPDATE, locks it on all nodes.
/// </para>
/// </summary>
internal readonly struct ParentLocks(GatewayServices core, LockHolder holder)
{
    /// <summary>Test builds only: a child does not lock its parent.</summary>
    public const string BugSharesNothing = "foreign-keys.shares-no-parent";

    /// <summary>Test builds only: a global parent is locked only at its leaseholder.</summary>
    public const string BugSkipsNodes = "foreign-keys.skips-other-nodes";

    private static readonly LockRequest s_share = new(LockStrength.KeyShare) { OnlyOrders = true };

    /// <summary>True unless a test has planted <see cref="BugSharesNothing"/>.</summary>
    public static bool AreTaken => !PlantedBug.Is(BugSharesNothing);

    /// <summary>True if a key belongs to a global table to which a foreign key refers.</summary>
    public static bool IsGlobal(SystemView view, Key key) => IsGlobal(view.TableOf(TableKeys.TableOf(key.Span))?.Info);

    /// <summary>True for a global table to which a foreign key refers.</summary>
    public static bool IsGlobal(TableDescriptor? table) => table is { Spec.Locality: TableLocality.Global, Referrers.IsEmpty: false };

    /// <summary>True for the key of a row, or of an entry, in such a table. It leaves out indexes to which no child refers.</summary>
    public static bool IsReferenced(SystemView view, Key key) =>
        view.TableOf(TableKeys.TableOf(key.Span))?.Info is { } table && IsGlobal(table)
        && TableKeys.TryDecodeRow(key.Span, out _, out var index, out _)
        && table.Referrers.Any(one => (ReferencedKey.Find(table, one.ColumnIds)?.Index?.State.Id ?? TableKeys.PrimaryIndex) == index);

    /// <summary>True if a child need not lock a parent any more.</summary>
    public bool IsShared(Key key) =>
        holder.Locks.FindGranted(key, LockStrength.KeyShare) is not null || holder.Locks.IsOnNodes(new(key, LockStrength.KeyShare));

    /// <summary>Shares the keys of at most 1,000 parents. With a lowest timestamp, it reads those that are not global.</summary>
    public async Task<LockResult> ShareAsync(RequestState scope, Key[] keys, HlcTimestamp? readAt)
    {
        var view = core.View;
        var byPlace = keys.ToLookup(key => IsGlobal(view, key));
        var here = await new LockCalls(core, holder, s_share).LockOnNodesAsync(scope, byPlace[true], [core.Host.Self.Id]);
        if (here.Error is not null)
        {
            return here;
        }

        return await new LockCalls(core, holder, s_share with { ReadAt = readAt }).LockAtOnceAsync(scope, [.. byPlace[false]]);
    }

    /// <summary>Locks keys of global parents on all nodes, unless it has done so before.</summary>
    public Task<LockResult> ExcludeChildrenAsync(RequestState scope, IEnumerable<Key> keys, LockWaiting waiting)
    {
        var (locks, host) = (holder.Locks, core.Host);
        return new LockCalls(core, holder, new(LockStrength.Update, waiting)).LockOnNodesAsync(
            scope, keys.Where(key => !locks.IsOnNodes(new(key, LockStrength.Update))),
            PlantedBug.Is(BugSkipsNodes) ? [] : [.. core.View.Nodes.Keys.Where(node => node == host.Self.Id || host.IsLive(node))]);
    }
}
