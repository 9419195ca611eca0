namespace OrleansGeo.Localities;

/// <summary>
/// Lets a transaction delete the records of <see cref="LocalChildren"/> that its writes contradict. A child and its parent get into
/// different regions only if one of them is written. So it looks at the parent of each child that is new or has moved, and for children
/// that a parent has left behind. The commit checks both reads, so it fails if a concurrent transaction has changed them.
/// </summary>
internal sealed class LocalChildrenWatch(GatewayServices core, KeySteps steps, RequestState scope, TransactionState transaction)
{
    /// <summary>Test builds only: a child of a parent in another region leaves the grant of that region.</summary>
    public const string BugIgnoresChildren = "local-children.ignores-children";

    /// <summary>Test builds only: so does one whose key is deferred.</summary>
    public const string BugIgnoresDeferred = "local-children.ignores-deferred";

    /// <summary>Test builds only: a parent that leaves children behind does so too.</summary>
    public const string BugIgnoresParents = "local-children.ignores-parents";

    /// <summary>Test builds only: the children of a parent are sought only in its former region, also if that has no grant.</summary>
    public const string BugSearchesSource = "local-children.searches-source";

    private readonly LocalChildrenReads _records = new(steps.Reads, scope, transaction);

    /// <summary>Call it when the written rows, which are given by their tables, are in their final regions.</summary>
    public async Task<ForeignKeyFault?> RunAsync(List<TenantWrite[]> tables)
    {
        var (view, fault) = (scope.View, default(ForeignKeyFault));
        var isLarge = tables.Sum(static rows => rows.Length) > KeySteps.RowsOnThreadMax;
        var (children, searches) = await core.RunAsync(isLarge, () => (ChildrenIn(view, tables), SearchesFor(view, tables)));
        if (children.Count > 0 && !PlantedBug.Is(BugIgnoresChildren))
        {
            fault = await CheckChildrenAsync(children, isLarge);
        }

        foreach (var (key, search) in PlantedBug.Is(BugIgnoresParents) ? [] : searches)
        {
            fault ??= await CheckParentsAsync(key, search);
        }

        return fault;
    }

    /// <summary>Call it when the parents of deferred keys were found. They may not have existed when their children were written.</summary>
    public async Task<ForeignKeyFault?> CheckDeferredAsync(IEnumerable<WantedParent> found)
    {
        var searches =
            from same in found.GroupBy(static parent => parent.Key)
            where LocalChildren.AreWatched(same.Key) && !PlantedBug.Is(BugIgnoresDeferred)
            from partition in same.Key.Child.Partitions
            where transaction.Writes.CountIn(TableKeys.Span(partition.Id, TableKeys.PrimaryIndex)) > 0
            from parents in same.GroupBy(parent => ParentReads.RegionOf(transaction, parent) ?? partition.Region)
            where parents.Key != partition.Region
            select (same.Key, new FollowerSearch(
                partition.Region, parents.Key, [.. parents.Select(static one => new LostParent(one.Values, Next: null, one.Cause))]));
        ForeignKeyFault? fault = null;
        foreach (var (key, search) in searches.ToList())
        {
            fault ??= await CheckParentsAsync(key, search);
        }

        return fault;
    }

    /// <summary>Does the same for the rows that a switch moves. Returns null, or the error.</summary>
    /// <param name="keys">The watched keys of their tables, each with true if it may link one of these rows with another row.</param>
    /// <param name="from">Their former region.</param>
    /// <param name="to">Their new region.</param>
    public async Task<GeoError?> FollowSwitchAsync(List<(ForeignKey Key, bool IsCrossed)> keys, string from, string to)
    {
        // The transaction keeps these records, so they cost one round trip together.
        var near = keys.Select(one => (Place: LocalChildren.RecordOf(one.Key, from), one.Key.Child.Spec.Name))
            .Where(static one => one.Place is not null).DistinctBy(static one => one.Place)
            .ToDictionary(static one => one.Place!.Value, static one => (one.Name, ImmutableArray<Datum>.Empty));
        var (_, error) = await steps.Reads.ReadAsync(scope, transaction, near);
        foreach (var (key, isCrossed) in keys.TakeWhile(_ => error is null))
        {
            (var wereLocal, error) = await _records.HasGrantAsync(key, from, isForWrite: false);
            string[] regions = isCrossed ? [.. key.Child.Partitions.Select(static one => one.Region)] : wereLocal ? [] : [to];
            foreach (var region in regions.Where(static region => region.Length > 0).TakeWhile(_ => error is null))
            {
                (var exists, error) = await _records.HasRecordAsync(key, region);
                if (exists)
                {
                    Revoke(key, region);
                }
            }
        }

        return error;
    }

    /// <summary>True if <see cref="RunAsync"/> leaves the new children of a key to <see cref="CheckDeferredAsync"/>.</summary>
    public bool IsDeferred(ForeignKey key) => transaction.Writes.Deferred.DefersChildren(key.Child, key.Spec);

    // A row that has got another key counts too, because the job may have passed that key.
    private List<(WantedParent Parent, string Region)> ChildrenIn(SystemView view, List<TenantWrite[]> tables) =>
    [
        .. from rows in tables
           from key in LocalChildren.KeysOf(view, rows[0].Table)
           let isDeferred = IsDeferred(key)
           from child in rows.Where(row => row.Effect.HasNew(key.Columns) ? !isDeferred : row.Effect.Before is null || row.HasMoved)
               .Select(row => (Values: key.ParentOf(row.Effect.After), Region: row.RegionIn(transaction.Writes), row.Effect.Cause))
               .Where(static one => one.Values is not null).DistinctBy(static one => (RowReferences.NameOf(one.Values), one.Region))
           select (new WantedParent(key, child.Values!, child.Cause), child.Region),
    ];

    private List<(ForeignKey Key, FollowerSearch Search)> SearchesFor(SystemView view, List<TenantWrite[]> tables) =>
    [
        .. from rows in tables
           where RowLayout.Of(rows[0].Table).References is { Following: not null, IsParent: true }
           from key in ForeignKey.To(view, rows[0].Table).Where(LocalChildren.AreWatched)
           from search in FollowerSearch.Of(key, rows, transaction.Writes)
           select (key, search),
    ];

    private async Task<ForeignKeyFault?> CheckChildrenAsync(List<(WantedParent Parent, string Region)> children, bool isLarge)
    {
        if (await steps.Parents.LocateAsync(scope, transaction, children.ConvertAll(static one => one.Parent)) is { } unread)
        {
            return unread;
        }

        var apart = await core.RunAsync(isLarge, () => children
            .Select(one => (one.Parent, Own: one.Region, Home: ParentReads.RegionOf(transaction, one.Parent) ?? one.Region))
            .Where(static one => one.Home != one.Own).DistinctBy(static one => (one.Parent.Key, one.Home)).ToList());
        foreach (var (parent, _, home) in apart)
        {
            var (exists, error) = await _records.HasRecordAsync(parent.Key, home);
            if (error is not null)
            {
                return ForeignKeyFault.Of(parent.Key, error, parent.Cause);
            }

            if (exists)
            {
                Revoke(parent.Key, home);
            }
        }

        return null;
    }

    private async Task<ForeignKeyFault?> CheckParentsAsync(ForeignKey key, FollowerSearch search)
    {
        var (exists, error) = await _records.HasRecordAsync(key, search.To);
        var mayBeApart = exists;

        // Without an index, the commit would conflict with every write to the children.
        if (exists && ChildScans.HasIndex(key))
        {
            if (await KeySteps.LockAsync(scope, transaction, key, search.Parents) is { } unlocked)
            {
                return unlocked;
            }

            (mayBeApart, error) = await FindLeftBehindAsync(key, search);
        }

        if (mayBeApart)
        {
            Revoke(key, search.To);
        }

        return error is null ? null : ForeignKeyFault.Of(key, error, search.Parents[0].Cause);
    }

    private async Task<(bool IsFound, GeoError? Error)> FindLeftBehindAsync(ForeignKey key, FollowerSearch search)
    {
        var (wereLocal, error) = await _records.HasGrantAsync(key, search.From, isForWrite: true);
        string[] regions = wereLocal || PlantedBug.Is(BugSearchesSource) ? [search.From]
            : [.. key.Child.Partitions.Select(static one => one.Region).Where(region => region.Length > 0 && region != search.To)];
        List<FoundChild> found = [];
        for (var i = 0; i < regions.Length && error is null && found.Count == 0; i++)
        {
            (found, error) = await steps.Children.FindAsync(
                scope, transaction, key, search.Parents, countMax: 1, needsWholeRows: false, regions[i]);
        }

        return (found.Count > 0, error);
    }

    private void Revoke(ForeignKey key, string region) => transaction.Writes = transaction.Writes.With(
        LocalChildren.RecordOf(key, region)!.Value, new(key.Child, [], Value: null, transaction.Writes.NextOrder) { IsEntry = true });
}
