using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>Nearly every transaction counts as large: it is written and resolved in parts of a row or two.</summary>
internal sealed class DividedTransactions : SwarmFeature
{
    private long _partBytes;

    public override SimRunOptions Configure(SimRunOptions options)
    {
        _partBytes = Prng.Chance(0.5) ? 1 : Prng.Between(2, 60);
        return options;
    }

    public override NodeOptions Tune(NodeOptions options) =>
        options with { WorkLimits = options.WorkLimits with { TransactionPartBytes = _partBytes } };
}

/// <summary>Records list spans instead of more than a few keys, and each request resolves only so many intents.</summary>
internal sealed class RecordsWithSpans : SwarmFeature
{
    private int _keys;

    public override double Chance => 0.15;

    public override SimRunOptions Configure(SimRunOptions options)
    {
        _keys = (int)Prng.Between(1, 3);
        return options;
    }

    public override NodeOptions Tune(NodeOptions options) =>
        options with { WorkLimits = options.WorkLimits with { ListedKeysMax = _keys } };
}

/// <summary>Ranges find nearly all stored rows too large, and send writes of several keys back to be divided.</summary>
internal sealed class HeavyRows : SwarmFeature
{
    private long _storedBytes;

    public override SimRunOptions Configure(SimRunOptions options)
    {
        _storedBytes = Prng.Between(0, 40);
        return options;
    }

    public override NodeOptions Tune(NodeOptions options) =>
        options with { WorkLimits = options.WorkLimits with { StoredBytes = _storedBytes } };
}

/// <summary>The logs of a node are above their common limit, so each is halved from time to time.</summary>
internal sealed class HalvedLogs : SwarmFeature
{
    public override NodeOptions Tune(NodeOptions options) => options with { AllLogsBytes = 1 };
}

/// <summary>
/// One caller sends several transactions of many rows at once, again and again, while the storage of some nodes is behind. Each of them
/// gives all rows the same value, so a scan must find one value.
/// </summary>
internal sealed class Floods : BulkFeature
{
    private const string Checked = "scans beside a flood";
    private const int Rows = 110;
    private int _values;

    public override double Chance => 0.1;

    public override IEnumerable<string> Events => [Checked];

    // The rows would change the sizes on which these features rely.
    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Features.Any(static feature => feature is DiskFullOfRows or DiskFullOfOtherFiles or LostLargeMessages) ? null : options;

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(8_000, () => Task.WhenAll(Enumerable.Range(0, 3).Select(_ => WriteAsync()))), RepeatAsync(3_000, ScanAsync),
        RepeatAsync(4_000, HoldStorageAsync));

    public override Task CheckAsync() => ScanAsync();

    private Task<GeoResult<TransactionResult>> WriteAsync()
    {
        var value = Datum.FromString($"{++_values}");
        var writes = Enumerable.Range(0, Rows).Select(key =>
            new TransactionWrite(Table.Table, new(WriteKind.Put, [Datum.FromString($"{key}")], [new("v", value)], Precondition.None)));
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [.. writes]);
        return AskAsync((store, options) => store.TransactAsync(Table.Database, request, options, default));
    }

    private async Task ScanAsync()
    {
        if ((await AskAsync((store, options) => store.ScanAsync(Table, Scan(), ReadBound.Strong, options, default))).Value
            is { Next: null, Rows: [_, ..] rows })
        {
            var values = rows.Select(static row => row.Row["v"].AsString()).Distinct().ToList();
            if (rows.Length != Rows || values.Count != 1)
            {
                Fail($"a scan found {rows.Length} rows with the values {string.Join(", ", values)}");
            }

            Run.World.Count(Checked);
        }
    }

    private async Task HoldStorageAsync()
    {
        var disk = Cluster.DiskOf(PickNode());
        disk.IsBehind = true;
        await DelayAsync(10, 1_500);
        disk.IsBehind = false;
    }
}
