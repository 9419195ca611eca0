using OrleansGeo.Ranges;
using OrleansGeo.Transactions;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Other files fill the disk of a node, and it stays full after all other faults. If the survival check then says that any node may fail,
/// one does, and all rows must stay readable.
/// </summary>
internal sealed class DiskFullOfOtherFiles : SwarmFeature
{
    private const string Survived = "failures survived as predicted";

    // Less than a quarter of the free space that a node wants, and more than a run writes.
    private const long SpareBytes = 64L << 20;
    private const long OutageMicrosMax = 30_000_000;
    private NodeId _full;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Survived];

    public override SimRunOptions Configure(SimRunOptions options) => options.Without(FaultKind.FillDisk) with { ChurnVotersMin = 3 };

    public override async Task RunAsync()
    {
        await DelayAsync(1, 15_000);
        _full = Pick(Pick([.. Cluster.View.RangesByStart.Values]).Configuration.Voters);
        Cluster.DiskOf(_full).CapacityBytes = Cluster.DiskOf(_full).UsedBytes + SpareBytes;
        Run.Note($"the disk of {_full} is full");
    }

    public override async Task AfterFaultsAsync()
    {
        await DelayAsync(1_000, 3_000);
        await FailNodeIfAllowedAsync();
        Cluster.DiskOf(_full).CapacityBytes = long.MaxValue;
        Run.Note($"the disk of {_full} has space");

        // The node may still be catching up.
        await DelayAsync(1, 3_000);
        await FailNodeIfAllowedAsync();
    }

    private async Task FailNodeIfAllowedAsync()
    {
        if (!(await MustAsync((store, options) => store.GetSurvivalAsync(options, default))).Cluster.AnyNode)
        {
            return;
        }

        var partners = Cluster.View.RangesByStart.Values.Select(static range => range.Configuration.Voters)
            .Where(voters => voters.Contains(_full)).SelectMany(voters => voters.Remove(_full)).ToList();
        var node = partners.Count > 0 ? Pick(partners) : Pick(Running).Id;
        Run.Note($"the survival check allows any node to fail, and {node} crashes");
        Cluster.Crash(node);
        var until = Run.World.NowMicros + OutageMicrosMax;
        foreach (var table in Run.Tables)
        {
            while (await ScanAsync(table) is { } error)
            {
                if (Run.World.NowMicros > until)
                {
                    Fail($"the survival check allowed any node to fail, but {table.Table} cannot be read without {node}: {error}");
                }

                await DelayAsync(200, 400);
            }
        }

        Cluster.Restart(node);
        Run.World.Count(Survived);
    }

    private async Task<GeoError?> ScanAsync(TableRef table) =>
        (await Cluster.Cluster.Nodes[Pick(Running).Id].Store!.ScanAsync(
            table, Scan(), ReadBound.Strong, RequestOptions.Default, default)).Error;
}

/// <summary>Rows fill the disk of a node, and are deleted. The node must get their space back, although its disk never grows.</summary>
internal sealed class DiskFullOfRows : BulkFeature
{
    private const long FreeBytesMin = 4 << 20;
    private const int RowBytes = 1_000_000;
    private static readonly string[] s_keys = ["a", "b", "c", "d", "e", "f"];
    private NodeId _full;

    public override double Chance => 0.08;

    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Features.Any(static feature => feature is DiskFullOfOtherFiles or LargeTransactions or MissedSplits) ? null
        : options.Without(FaultKind.FillDisk) with
        {
            VersionRetentionMs = options.VersionRetentionMs ?? 5_000,
            LogKeepBytes = Math.Min(options.LogKeepBytes, 8 << 10),
            ChurnVotersMin = 3,
        };

    public override NodeOptions Tune(NodeOptions options) => options with { FreeDiskBytesMin = FreeBytesMin, SplitBytes = 64 << 20 };

    public override async Task SetUpAsync()
    {
        await base.SetUpAsync();
        foreach (var key in s_keys)
        {
            await PutAsync(key, RowBytes);
        }
    }

    public override async Task RunAsync()
    {
        await DelayAsync(1, 6_000);
        _full = PickNode();
        var disk = Cluster.DiskOf(_full);
        var rows = MvccKey.SpanBounds(TableKeys.All);
        var applied = Cluster.Cluster.Nodes[_full].Node?.Storage is { Failure: null } storage
            ? storage.EstimateBytes(rows.Start, rows.End)
            : long.MaxValue;
        if (Math.Min(disk.UsedBytes, applied) < s_keys.Length * RowBytes)
        {
            // Without the rows, their deletion would free nothing. And a row that is still to be applied needs more than the space that is
            // left, before the node can measure it.
            return;
        }

        disk.CapacityBytes = disk.UsedBytes + (FreeBytesMin / 8);
        Run.Note($"the disk of {_full} is full");
        await DelayAsync(1_000, 6_000);
        foreach (var key in s_keys)
        {
            var delete = new RowWrite(WriteKind.Delete, [Datum.FromString(key)], [], Precondition.None);
            await MustAsync((store, options) => store.WriteRowAsync(Table, delete, options, default));
        }

        Run.Note("the large rows are deleted");
    }

    // A node that was decommissioned and removed learns nothing more from the cluster.
    public override string? FirstUnsettled() => Cluster.DiskOf(_full) is var disk && disk.CapacityBytes - disk.UsedBytes < FreeBytesMin
        && !Run.Lost.Contains(_full) && Cluster.View.Nodes.ContainsKey(_full)
            ? $"the large rows are deleted, but {_full} still uses {disk.UsedBytes} bytes"
            : null;
}
