namespace OrleansGeo.Patterns;

/// <summary>A version of a row in an active-active pattern.</summary>
/// <param name="Origin">The server that wrote it.</param>
/// <param name="Ticks">The wall clock of that server.</param>
/// <param name="Seen">A version vector: for each server, how many of its writes of this row the version descends from.</param>
public sealed record RowVersion(string Key, ImmutableArray<string> Items, int Origin, long Ticks, ImmutableSortedDictionary<int, int> Seen)
{
    /// <summary>True if this version is the other one, or was written by a server that had it.</summary>
    public bool DescendsFrom(RowVersion other) => other.Seen.All(pair => Seen.GetValueOrDefault(pair.Key) >= pair.Value);
}

/// <summary>
/// The base of active-active patterns with asynchronous replication. Each server executes writes on its own copy of a row, acknowledges
/// them, and sends the changed rows to the others later. No fault stops it, but two servers can change the same row at once.
/// </summary>
internal abstract class ActiveServer : Server
{
    private static readonly TimeSpan s_shippingInterval = TimeSpan.FromMilliseconds(100);
    private readonly Journal<RowVersion> _journal;
    private readonly SortedDictionary<string, ImmutableArray<RowVersion>> _rows = new(StringComparer.Ordinal);
    private readonly SortedDictionary<NodeId, SortedSet<string>> _unshipped = [];

    protected ActiveServer(Machine machine)
        : base(machine)
    {
        _journal = new(machine);
        foreach (var version in _journal.Entries)
        {
            Accept(version);
        }

        foreach (var peer in Machines.Where(peer => peer != Id))
        {
            _unshipped[peer] = new(_rows.Keys, StringComparer.Ordinal);
        }
    }

    /// <summary>One server in each region.</summary>
    public static ImmutableArray<NodeId> Machines { get; } = [Places.EastA, Places.WestA, Places.EuropeA];

    public override Service Service => Service.ReadsAndWrites;

    public override async Task RunAsync()
    {
        while (true)
        {
            await DelayAsync(s_shippingInterval);
            foreach (var peer in _unshipped.Keys)
            {
                Machine.Begin(() => ShipAsync(peer));
            }
        }
    }

    public override async Task<Answer> HandleAsync(Request request)
    {
        var versions = _rows.GetValueOrDefault(request.Key, []);
        var row = versions.IsEmpty ? Rows.Empty : Merge(versions);
        if (!request.IsWrite || request.IsTakenIn(row))
        {
            return request.IsWrite ? Answer.Taken : Answer.Found(row);
        }

        var seen = versions.SelectMany(static version => version.Seen).GroupBy(static pair => pair.Key)
            .ToImmutableSortedDictionary(static group => group.Key, static group => group.Max(static pair => pair.Value));
        seen = seen.SetItem(Id.Value, seen.GetValueOrDefault(Id.Value) + 1);
        await StoreAsync([new(request.Key, [.. request.ApplyTo(row)], Id.Value, Machine.Time.GetUtcNow().Ticks, seen)]);
        History.Commit(request.Item);
        return Answer.Done;
    }

    /// <summary>Chooses which of several concurrent versions of a row to keep. They are given from the oldest to the newest.</summary>
    protected abstract ImmutableArray<RowVersion> Resolve(ImmutableArray<RowVersion> concurrent);

    /// <summary>Returns the row that the application sees in the versions that were kept.</summary>
    protected abstract ImmutableSortedSet<string> Merge(ImmutableArray<RowVersion> versions);

    /// <summary>Records the writes that are in versions of a row but not in the result of their conflict.</summary>
    protected void RecordDiscarded(IEnumerable<RowVersion> versions, IEnumerable<string> kept) =>
        History.Discarded.UnionWith(versions.SelectMany(static version => version.Items).Except(kept));

    private async Task ShipAsync(NodeId peer)
    {
        ImmutableArray<string> keys = [.. _unshipped[peer]];
        ImmutableArray<RowVersion> versions = [.. keys.SelectMany(key => _rows[key])];
        _unshipped[peer].Clear();
        if (!keys.IsEmpty && await Machine.CallAsync(peer, server => ((ActiveServer)server).StoreAsync(versions), CallTimeout) is null)
        {
            _unshipped[peer].UnionWith(keys);
        }
    }

    // A server also passes on the versions of others, because their origin may never return.
    private async Task<Answer> StoreAsync(ImmutableArray<RowVersion> versions)
    {
        ImmutableArray<RowVersion> accepted = [.. versions.Where(Accept)];
        await _journal.ReplaceFromAsync(_journal.Entries.Count, accepted);
        foreach (var keys in _unshipped.Values)
        {
            keys.UnionWith(accepted.Select(static version => version.Key));
        }

        return Answer.Done;
    }

    // Returns false if the version changes nothing.
    private bool Accept(RowVersion version)
    {
        var known = _rows.GetValueOrDefault(version.Key, []);
        if (known.Any(other => other.DescendsFrom(version)))
        {
            return false;
        }

        foreach (var item in version.Items)
        {
            History.Store(Id, item);
        }

        var concurrent = known.Where(other => !version.DescendsFrom(other)).Append(version);
        _rows[version.Key] = Resolve([.. concurrent.OrderBy(static other => (other.Ticks, other.Origin))]);
        return _rows[version.Key].Contains(version);
    }
}
