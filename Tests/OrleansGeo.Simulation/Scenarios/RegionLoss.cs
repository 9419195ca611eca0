using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// Drops a home region by force at a random moment, while it is dead or cut off, clients write everywhere, and ranges split. Later the
/// region returns. Every acknowledged write must be in the table or in the list of unrecovered writes. No write may be missing that is
/// older than the timestamp up to which the ranges are complete.
/// </summary>
internal sealed class RegionLoss : ISimulation
{
    /// <summary>Counts ranges that were rebuilt after they lost their quorum.</summary>
    public const string Rebuilt = "ranges rebuilt";

    /// <summary>Counts acknowledged writes that only the old replicas had.</summary>
    public const string Unrecovered = "unrecovered writes";

    private static readonly string s_filling = new('x', 300);
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private readonly List<(string Key, HlcTimestamp Version)> _acknowledged = [];
    private readonly ScenarioHost _host;
    private readonly SimWatch _watch;
    private readonly Prng _chance;
    private bool _isDropped;
    private bool _stop;

    /// <summary>Starts the cluster and creates its table.</summary>
    public RegionLoss(SimWorld world, bool merges = false)
    {
        _chance = world.Prng.Fork(7);
        var keepBytes = 2048L << _chance.Below(6);
        _host = new(world, options =>
            (merges ? MergeChurn.Tune(options) : options with { SplitBytes = 24 << 10 }) with { LogKeepBytes = keepBytes });
        _watch = new(_host.Cluster);
        Ask(store => store.PurgeTableAsync(ScenarioHost.Regional, s_patient, CancellationToken.None));
        if (merges)
        {
            _host.Begin(() => MergeChurn.SplitAsync(
                _host.Cluster, _host.Time, [.. "bcdefg".Select(static key => (ScenarioHost.Zonal, $"{key}"))], () => _isDropped));
        }
    }

    /// <inheritdoc />
    public string? Execute()
    {
        foreach (var node in new[] { 1, 2, 3, 4, 7 })
        {
            _host.Begin(() => WriteAsync(new(node)));
        }

        _host.RunFor(2_000 + _chance.Below(6_000));
        if (_chance.Below(3) == 0)
        {
            CutOffOther();
        }

        var dropped = LoseHome();
        _isDropped = true;
        for (var i = 0; i < 90 && !IsOver(Get(dropped)); i++)
        {
            _host.RunFor(1_000);
        }

        if (!IsOver(Get(dropped)))
        {
            var waits = Get(dropped).Waits ?? "a returned replica has not reported its unrecovered writes";
            var replicas = _host.Nodes.SelectMany(node => _host.NodeOf(node).DescribeReplicas())
                .Where(replica => waits.Split(' ').Contains(replica.Split(' ')[1]));
            return $"the operation has not ended: {waits}\n{string.Join('\n', replicas)}";
        }

        _host.RunFor(2_000);
        _stop = true;
        _host.RunFor(6_000);
        return FirstLostWrite(Get(dropped)) ?? _watch.CompareReplicas();
    }

    private void CutOffOther()
    {
        var region = _chance.Below(2) == 0 ? "us-west1" : "europe-west1";
        var rule = _host.Cluster.Network.Partition(WanSide.Regions(region), CutDirection.Both);
        _host.World.After(1_000 * (500 + _chance.Below(4_000)), "heal", () => _host.Cluster.Network.Heal(rule));
        _host.RunFor(_chance.Below(4_000));
    }

    private OperationInfo LoseHome()
    {
        var home = ScenarioHost.NodesOf(ScenarioHost.Home);
        var dies = _chance.Below(2) == 0;
        if (dies)
        {
            _host.Crash(home);
        }
        else
        {
            _host.Cluster.Network.Partition(WanSide.Regions(ScenarioHost.Home), CutDirection.Both);
        }

        _host.RunFor(2_500);
        var other = new DatabaseChange.Set(PrimaryRegion: "us-west1");
        _host.RunUntil(
            () => _host.Ask(4, store => store.ChangeDatabaseAsync("geo", other, s_patient, CancellationToken.None)).IsOk, 30_000,
            "the others have no quorum");
        var dropped = Ask(store => store.ChangeDatabaseAsync(
            "geo", new DatabaseChange.DropRegion(ScenarioHost.Home, Force: true), s_patient, CancellationToken.None));
        _host.RunFor(_chance.Below(8_000));
        _host.Cluster.Network.HealAll();
        if (dies)
        {
            _host.Restart(home);
        }

        return dropped;
    }

    private static bool IsOver(OperationInfo dropped) =>
        dropped.Ended is not null && dropped.StartedAnew.All(static range => range.LeftBehind.Length >= 3);

    // The first acknowledged write that is neither in the table nor in the list of unrecovered writes, or that is missing although the
    // ranges are complete up to a later timestamp.
    private string? FirstLostWrite(OperationInfo dropped)
    {
        var kept = new HashSet<(string, HlcTimestamp)>();
        string? next = null;
        do
        {
            var page = next;
            var rows = Ask(store => store.ListLeftBehindAsync(dropped.Id, page, 500, s_patient, CancellationToken.None));
            kept.UnionWith(rows.Rows.Select(static row => (row.Key[0].AsString(), row.Version)));
            next = rows.Next;
        }
        while (next is not null);

        _host.World.Count(Rebuilt, dropped.StartedAnew.Length);
        var complete = dropped.StartedAnew.Select(static range => range.CompleteUpTo ?? HlcTimestamp.Zero).Order().FirstOrDefault();
        foreach (var (key, version) in _acknowledged)
        {
            var there = _host.Read(4, ScenarioHost.Zonal, key);
            if (there.Value?.Version == version)
            {
                continue;
            }

            if (!kept.Contains((key, version)) || version <= complete)
            {
                return $"{key} was acknowledged at {version}; the table has {there.Value?.Version} ({there.Error}), the ranges are "
                    + $"complete up to {complete}, listed as unrecovered: {kept.Contains((key, version))}";
            }

            _host.World.Count(Unrecovered);
        }

        return null;
    }

    private async Task WriteAsync(NodeId node)
    {
        for (var i = 0; !_stop; i++)
        {
            var key = $"{(char)('a' + (i % 7))} {node} {i}";
            if (_host.StoreOf(node) is { } store)
            {
                var written = await store.WriteRowAsync(
                    ScenarioHost.Zonal, ScenarioHost.Put(key, s_filling), new(TimeSpan.FromSeconds(2)), CancellationToken.None);
                if (written.IsOk)
                {
                    _acknowledged.Add((key, written.Value.Version));
                }
            }

            await Task.Delay(TimeSpan.FromMilliseconds(40), _host.Time);
        }
    }

    private OperationInfo Get(OperationInfo operation) =>
        Ask(store => store.GetOperationAsync(operation.Id, s_patient, CancellationToken.None));

    private T Ask<T>(Func<IGeoStore, Task<GeoResult<T>>> ask)
        where T : class
    {
        var result = _host.Ask(4, ask);
        return result.IsOk ? result.Value : throw new SimFailureException($"a request was rejected: {result.Error}");
    }
}
