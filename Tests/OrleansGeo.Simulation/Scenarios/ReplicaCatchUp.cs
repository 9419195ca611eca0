using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// A region is down until its replicas of many tables need snapshots. It returns over a slow link, during steady writes and further short
/// failures. After the last failure every replica must catch up within a time that depends on the bytes to send.
/// </summary>
internal sealed class ReplicaCatchUp : ISimulation
{
    /// <summary>Counts snapshots that were installed.</summary>
    public const string Installed = "snapshots installed";

    private const string Away = "europe-west1";
    private const int Rows = 24;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private readonly ScenarioHost _host;
    private readonly SimWatch _watch;
    private readonly Prng _chance;
    private readonly List<TableRef> _tables = [];
    private readonly long _linkBytesPerSecond;
    private readonly int _rowBytes;
    private bool _stop;

    /// <summary>Starts the cluster and creates its tables.</summary>
    public ReplicaCatchUp(SimWorld world)
    {
        _chance = world.Prng.Fork(9);
        _linkBytesPerSecond = (256L << 10) << _chance.Below(5);
        _rowBytes = 1024 << _chance.Below(4);
        var (keepBytes, chunkBytes) = (8192L << _chance.Below(3), 2048 << _chance.Below(5));
        _host = new(
            world,
            options => options with
            {
                LogKeepBytes = keepBytes,
                SnapshotChunkBytes = chunkBytes,
                SnapshotMemoryBytes = 64 << 10,
                RangeChangesMax = 0,
            },
            syncMicros: 200,
            WanTopology.Demo with { RegionBytesPerSecond = _linkBytesPerSecond });
        _watch = new(_host.Cluster);
        for (var i = _chance.Between(1, 20); i > 0; i--)
        {
            _tables.Add(new("geo", $"t{i}"));
            _host.CreateTable(_tables[^1], _chance.Below(2) == 0 ? SurvivalGoal.Zone : SurvivalGoal.Region);
        }
    }

    /// <inheritdoc />
    public string? Execute()
    {
        _host.RunFor(2_000);
        var away = ScenarioHost.NodesOf(Away);
        _host.Crash(away);
        _host.RunFor(2_000);
        Fill();
        _tables.ForEach(table => _host.Begin(() => WriteAsync(table)));
        _host.Restart(away);
        for (var i = _chance.Below(4); i > 0; i--)
        {
            _host.RunFor(_chance.Below(4_000));
            FailBriefly(away[_chance.Below(away.Count)]);
        }

        _host.AwaitReady();

        // A quarter of the bandwidth is reserved for the writes.
        var bytes = (long)_tables.Count * away.Count * Rows * _rowBytes;
        var timeoutMs = 20_000 + (2_000 * bytes / (_linkBytesPerSecond * 3 / 4));
        _host.RunUntil(() => FirstBehind() is null, timeoutMs, $"{FirstBehind()} has not caught up after {timeoutMs} ms");
        _host.World.Count(Installed, away.Sum(node => _host.NodeOf(node).Counters.SnapshotsApplied));
        _stop = true;
        _host.RunFor(4_000);
        return _watch.CompareReplicas();
    }

    private void Fill()
    {
        var left = _tables.Count;
        foreach (var table in _tables)
        {
            _host.Begin(async () =>
            {
                for (var i = 0; i < Rows; i++)
                {
                    await WriteAsync(table, $"k{i}", _rowBytes);
                }

                left--;
            });
        }

        _host.RunUntil(() => left == 0, 300_000, "the tables were not filled");
    }

    private void FailBriefly(NodeId node)
    {
        if (_chance.Below(2) == 0)
        {
            _host.Crash([node]);
            _host.RunFor(_chance.Below(3_000));
            _host.Restart([node]);
        }
        else
        {
            var rule = _host.Cluster.Network.Partition(WanSide.Regions(Away), CutDirection.Both);
            _host.RunFor(_chance.Below(3_000));
            _host.Cluster.Network.Heal(rule);
        }
    }

    // The first replica that lacks entries which its range had committed two seconds ago.
    private string? FirstBehind()
    {
        var ends = _host.Nodes.SelectMany(node => _host.NodeOf(node).Replicas.Values).Where(static replica => replica.Leads)
            .ToDictionary(static replica => replica.Id, static replica => replica.Core.CommitIndex);
        _host.RunFor(2_000);
        foreach (var node in _host.Nodes)
        {
            foreach (var (range, end) in ends)
            {
                if (_host.NodeOf(node).Replicas.GetValueOrDefault(range) is { } replica && replica.Applied < end)
                {
                    return $"{range} on {node}";
                }
            }
        }

        return null;
    }

    private async Task WriteAsync(TableRef table)
    {
        const int Bytes = 500;
        var pause = TimeSpan.FromSeconds(4.0 * Bytes * 3 * _tables.Count / _linkBytesPerSecond);
        for (var i = 0; !_stop; i++)
        {
            await WriteAsync(table, $"w{i % 10}", Bytes);
            await Task.Delay(pause, _host.Time);
        }
    }

    private async Task WriteAsync(TableRef table, string key, int bytes)
    {
        var put = ScenarioHost.Put(key, new('x', bytes));
        var written = await _host.StoreOf(new(1))!.WriteRowAsync(table, put, s_patient, CancellationToken.None);
        if (!written.IsOk)
        {
            throw new SimFailureException($"a write failed: {written.Error}");
        }
    }
}
