namespace OrleansGeo.Simulation.Changes;

/// <summary>
/// A client that reads a change feed, each page from any node, and often continues after a change in the middle of a page. It fails the run
/// if a change is out of order, follows its resolved timestamp, or does not begin with the row that the previous change has left.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="time">The clock of clients.</param>
/// <param name="first">The first request. The tables must be empty at its start, unless it begins with their rows.</param>
/// <param name="id">Distinguishes the random choices of several readers.</param>
internal sealed class FeedReader(SimCluster cluster, TimeProvider time, ChangeRequest first, ulong id)
{
    /// <summary>Counts the changes that readers received.</summary>
    public const string Received = "changes received";

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(3));
    private readonly Prng _prng = cluster.World.Prng.Fork(7_000 + id);
    private ChangeRequest _request = first with { WithBefore = true };
    private NodeId _node;

    /// <summary>The versions that were received for each key, as <c>table/key</c>, and the value after the last one.</summary>
    public SortedDictionary<string, (List<HlcTimestamp> Versions, string? Value)> Keys { get; } = new(StringComparer.Ordinal);

    /// <summary>The newest resolved timestamp.</summary>
    public HlcTimestamp Resolved { get; private set; }

    /// <summary>The reader has the changes above this timestamp one by one, and earlier ones as initial rows.</summary>
    public HlcTimestamp Start { get; private set; }

    /// <summary>The last error of a request.</summary>
    public GeoError? LastError { get; private set; }

    /// <summary>Whether changes may be collected before they are read. The reader then begins again with all rows.</summary>
    public bool MayFallBehind { get; init; }

    /// <summary>The tables whose changes are checked and kept; null for all.</summary>
    public IReadOnlyCollection<string>? Tables { get; init; }

    /// <summary>The probability that a page is read only in part.</summary>
    public double StopsEarly { get; init; } = 0.3;

    /// <summary>Reads pages until a condition holds.</summary>
    public async Task RunAsync(Func<bool> isDone)
    {
        while (!isDone())
        {
            if (!_node.IsSome || LastError is not null || _prng.Chance(0.1))
            {
                _node = cluster.Cluster.Nodes.Keys.ElementAt((int)_prng.Below(cluster.Cluster.Nodes.Count));
            }

            var result = cluster.Cluster.Nodes[_node].Store is { } store
                ? await store.ReadChangesAsync(_request, s_options, CancellationToken.None) : null;
            LastError = result is null ? new(GeoErrorKind.RegionUnavailable, "no-answer", $"{_node} is down") : result.Error;
            if (result?.Value is { } page)
            {
                Take(page);
            }
            else
            {
                Handle(LastError!);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(LastError is not null ? 50 : _prng.Chance(0.01) ? 2_000 : 1), time);
        }
    }

    /// <summary>Returns the first difference between the rows that the changes have left and the given rows, or null.</summary>
    public string? Compare(IEnumerable<(string Table, VersionedRow Row)> rows)
    {
        var fed = Keys.Where(static key => key.Value.Value is not null)
            .Select(static key => $"{key.Key} {key.Value.Versions[^1]} {key.Value.Value}").ToList();
        var stored = rows.Select(static one => $"{NameOf(one.Table, one.Row.Key)} {one.Row.Version} {ValueOf(one.Row.Row)}").ToList();
        return stored.Except(fed).FirstOrDefault() is { } missing ? $"the feed has not delivered {missing}"
            : fed.Except(stored).FirstOrDefault() is { } extra ? $"the feed has left {extra}, which is not stored"
            : null;
    }

    /// <summary>Returns whether a write was received, or is from before the start.</summary>
    public bool Has(string key, HlcTimestamp version) =>
        version <= Start || (Keys.TryGetValue(key, out var known) && known.Versions.BinarySearch(version) >= 0);

    private static string NameOf(string table, ImmutableArray<Datum> key) => $"{table}/{key[0].AsString()}";

    private static string? ValueOf(Row? row) => row is null ? null : row["v"].IsNull ? string.Empty : row["v"].AsString();

    private void Handle(GeoError error)
    {
        if (error.Kind == GeoErrorKind.TooOld && MayFallBehind)
        {
            (_request, Resolved, Start) = (_request with { Start = ChangeStart.Rows }, HlcTimestamp.Zero, HlcTimestamp.Zero);
            Keys.Clear();
        }
        else if (error.Kind is (< GeoErrorKind.Overloaded and not GeoErrorKind.Conflict) or GeoErrorKind.TooOld)
        {
            cluster.World.Fail($"{_node} refused a change feed: {error}");
        }
    }

    private void Take(ChangePage page)
    {
        var count = page.Changes.Length > 0 && _prng.Chance(StopsEarly) ? (int)_prng.Between(1, page.Changes.Length) : (int?)null;
        foreach (var change in page.Changes.Take(count ?? int.MaxValue).Where(change => Tables?.Contains(change.Table) != false))
        {
            Take(change);
        }

        _request = _request with { Start = new ChangeStart.After(count is { } taken ? page.Changes[taken - 1].Cursor : page.Cursor) };
        if (count is null)
        {
            if (page.Resolved < Resolved)
            {
                cluster.World.Fail($"the resolved timestamp of a feed went back from {Resolved} to {page.Resolved}");
            }

            (Resolved, Start) = (page.Resolved, Start == HlcTimestamp.Zero ? page.Resolved : Start);
        }
    }

    private void Take(CommittedChange change)
    {
        var name = NameOf(change.Table, change.Key);
        var (versions, value) = Keys.TryGetValue(name, out var known) ? known : ([], null);
        var kind = Resolved == HlcTimestamp.Zero ? ChangeKind.Initial
            : change.Row is null ? ChangeKind.Delete : value is null ? ChangeKind.Insert : ChangeKind.Update;
        var wrong = change.Version <= Resolved ? $"follows the resolved timestamp {Resolved}"
            : versions is [.., var last] && change.Version <= last ? $"follows the version {last}"
            : ValueOf(change.Before) != value ? $"begins with '{ValueOf(change.Before)}', but the previous change has left '{value}'"
            : change.Kind != kind ? $"is not reported as {kind}"
            : null;
        if (wrong is not null)
        {
            cluster.World.Fail($"the change {change.Kind} of {name} at {change.Version} {wrong}");
        }

        versions.Add(change.Version);
        Keys[name] = (versions, ValueOf(change.Row));
        cluster.World.Count(Received);
    }
}
