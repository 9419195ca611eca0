namespace OrleansGeo.Localities;

/// <summary>
/// Reads the stored keys that show whether the new keys and unique values of one step are free. It asks the other regions once, for all of
/// them together. The keys are read like any row, so the commit fails if others have written one since.
/// </summary>
internal sealed class NewKeySearch(GatewayServices core, OpenReads reads, RequestState scope, TransactionState transaction)
{
    private readonly Dictionary<Key, (string Table, ImmutableArray<Datum> Key)> _toRead = [];
    private Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>? _elsewhere;
    private List<Key>? _uuids;
    private bool _hasFollowers;

    // Its reservations take the same locks as ShownUuids, and keep them.
    private bool Reserves => transaction is { Locks: not null, Reads.Statement.ForgetsQueries: true };

    // A transaction that takes its keys as free commits at the timestamp of its reads, but no key of a follower is taken as free. Only SQL
    // knows the region of a new follower at once. Other writes would move it to a key that they have claimed.
    private bool WantsClaims => !transaction.IsStrict && (_hasFollowers ? transaction.NamesWriters : !transaction.MayAssume);

    /// <summary>Adds a stored key. One that the step has read already may still need a lock or a claim.</summary>
    public void Add(NeededEntry entry, bool isRead = false)
    {
        if (!isRead)
        {
            _toRead[entry.Key] = (entry.Table.Spec.Name, entry.Row);
        }

        if (entry.MayBeAssumed)
        {
            transaction.Reads.AssumeAbsent(entry.Key, entry.Table, entry.Row);
        }

        // A request with guards has searched before its transaction began.
        if (transaction.Reads.Rows.GetValueOrDefault(entry.Key) is { IsGuard: true })
        {
            return;
        }

        if (entry.IsElsewhere)
        {
            (_elsewhere ??= [])[entry.Key] = (entry.Table.Spec.Name, entry.Row);

            _hasFollowers |= RowLayout.Of(entry.Table).References.Following is not null;
        }

        if (entry.IsUuid && !Reserves)
        {
            (_uuids ??= []).Add(entry.Key);
        }
    }

    /// <summary>Returns the keys that had to be read, or the error.</summary>
    public async ValueTask<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> RunAsync()
    {
        if (_elsewhere is null)
        {
            return await reads.ReadAsync(scope, transaction, _toRead);
        }

        // An optimistic transaction asks other regions only when it commits.
        if (transaction.Nearby is { } nearby)
        {
            nearby.GivenUuids.UnionWith(_uuids ?? []);
            return await reads.ReadAsync(scope, transaction, _toRead);
        }

        var claimed = ChooseClaims([.. _elsewhere.Keys]);
        var holder = _uuids is null ? null : transaction.Locks?.Holder ?? WriteTurn.HolderOf(core, scope);
        RequestState[] parts = [scope.Fork(), scope.Fork(), scope.Fork()];
        var claiming = claimed.Length == 0 ? null
            : parts[0].FinishAsync(new KeyClaims(core, reads, transaction).TryAsync(parts[0], claimed));
        var awaiting = holder is null ? null : parts[1].FinishAsync(ShownUuids.AwaitAsync(core, parts[1], holder, _uuids!));
        var (found, error) = await parts[2].FinishAsync(ReserveAndReadAsync(parts[2]));
        if (claiming is not null && await claiming is { } until && found is not null)
        {
            Array.ForEach(claimed, key => transaction.Reads.NoteClaim(key, until));
        }

        if (awaiting is not null && await awaiting is var (taken, unlocked))
        {
            error ??= unlocked ?? ShownUuids.FindConflict(core, transaction, taken);
        }

        scope.Join(parts);
        return (error is null ? found : null, error);
    }

    // A claim saves a round trip only if it travels beside another call.
    private Key[] ChooseClaims(Key[] keys) => WantsClaims && keys.Length <= KeyClaims.KeysMax
        && (Reserves || _uuids is not null || !Array.TrueForAll(keys, transaction.Reads.Rows.ContainsKey)) ? [.. keys.Order()] : [];

    private async Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReserveAndReadAsync(RequestState part)
    {
        if (Reserves && await transaction.Locks!.Keys.ReserveAsync(part, _elsewhere!) is { } unreserved)
        {
            return (null, unreserved);
        }

        return await reads.ReadAsync(part, transaction, _toRead);
    }
}
