namespace OrleansGeo.Localities;

/// <summary>The stored keys of parents, which must have a value when a transaction commits. Any version will do.</summary>
internal sealed class RequiredParents
{
    /// <summary>Test builds only: the commit assumes that parents still exist.</summary>
    public const string BugTrustsParents = "foreign-keys.trusts-parents";

    /// <summary>Test builds only: the commit requires that parents are unchanged.</summary>
    public const string BugNeedsVersions = "foreign-keys.needs-versions";

    private readonly SortedSet<Key> _keys = [];
    private readonly List<Key> _added = [];

    public int Count => _keys.Count;

    public IEnumerable<Key> Keys => _keys;

    /// <summary>The estimated memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The timestamp of the newest version that was seen. Below it, a parent may not have existed yet.</summary>
    public HlcTimestamp SeenFrom { get; private set; }

    /// <summary>No version that was seen is replaced at or below this timestamp.</summary>
    public HlcTimestamp SeenUntil { get; private set; } = HlcTimestamp.Max;

    public bool Contains(Key key) => _keys.Contains(key);

    /// <summary>Adds a key that had a version when it was read at a timestamp.</summary>
    public void Add(Key key, HlcTimestamp version, HlcTimestamp readAt)
    {
        if (_keys.Add(key))
        {
            _added.Add(key);
            Bytes += HeapSize.EntryBytes + HeapSize.Of(key);
        }

        (SeenFrom, SeenUntil) = (HlcTimestamp.Later(SeenFrom, version), HlcTimestamp.Earlier(SeenUntil, readAt));
    }

    /// <summary>Removes the keys that were added after the first so many, because the writes of their children are undone.</summary>
    public void KeepFirst(int count)
    {
        for (; _added.Count > count; _added.RemoveAt(_added.Count - 1))
        {
            _keys.Remove(_added[^1]);
            Bytes -= HeapSize.EntryBytes + HeapSize.Of(_added[^1]);
        }
    }

    /// <summary>Removes some of the keys that were added after the first so many.</summary>
    public void ForgetAfter(int count, Func<Key, bool> isForgotten)
    {
        Key[] kept = [.. _added.Skip(count).Where(key => !isForgotten(key))];
        KeepFirst(count);
        Array.ForEach(kept, key => Add(key, SeenFrom, SeenUntil));
    }

    /// <summary>Returns the parents for one commit; null for none. The transaction itself decides about those that it writes.</summary>
    public RequiredParents? Besides(IEnumerable<Key> written, RequiredParents? further)
    {
        if (_keys.Count == 0 && further is not { Count: > 0 })
        {
            return null;
        }

        further ??= this;
        var rest = new RequiredParents
        {
            SeenFrom = HlcTimestamp.Later(SeenFrom, further.SeenFrom),
            SeenUntil = HlcTimestamp.Earlier(SeenUntil, further.SeenUntil),
        };
        rest._keys.UnionWith(_keys.Concat(further._keys).Except(written));
        return rest.Count == 0 ? null : rest;
    }

    /// <summary>Checks that all parents exist at a timestamp. If so, none can be deleted at or below it any more.</summary>
    public async Task<Refreshed> ConfirmAsync(GatewayServices core, RequestState scope, HlcTimestamp at)
    {
        var result = new Refreshed(Holds: true, MayHoldLater: true, Error: null);
        if ((at >= SeenFrom && at <= SeenUntil) || PlantedBug.Is(BugTrustsParents))
        {
            return result;
        }

        // A range checks the keys of one call without a pause.
        foreach (var (step, keys) in _keys.Chunk(GeoLimits.TransactionStepsMax).Index())
        {
            if (step > 0)
            {
                await Task.Yield();
            }

            var ends = new List<CallEnd>();
            var error = await KeysByRange.AskAsync(core, scope, keys, part => Ask(part.Of(keys)), (_, end) => ends.Add(end));
            if ((result = TransactionReads.Summed(ends, error)) is not { Holds: true, Error: null })
            {
                return result;
            }
        }

        return result;

        RangeOperation Ask(ImmutableArray<Key> keys) =>
            new RangeOperation.Refresh(keys, [], HlcTimestamp.Earlier(SeenUntil, at), at, IsNewest: false, By: null)
            {
                IsOfExistence = !PlantedBug.Is(BugNeedsVersions),
            };
    }
}
