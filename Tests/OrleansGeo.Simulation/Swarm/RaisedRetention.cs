namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// The nodes collect versions after seconds, and one table raises its own time meanwhile. From that change on, it must stay readable.
/// </summary>
internal sealed class RaisedRetention : SwarmFeature
{
    private const string Checked = "reads after a raised keepVersions";
    private (TableRef Table, HlcTimestamp At)? _raised;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Checked];

    // A disk that is full of rows gets space only from their collection.
    public override SimRunOptions? Configure(SimRunOptions options) => options.Features.Any(static one => one is DiskFullOfRows)
        ? null
        : options with { VersionRetentionMs = options.VersionRetentionMs ?? Prng.Between(1_000, 4_000) };

    public override async Task RunAsync()
    {
        await DelayAsync(1, 10_000);
        var (table, keep) = (Pick(Run.Tables), new TableAlteration.KeepVersions(TimeSpan.FromDays(30)));
        if (await TryAsync($"raise keepVersions of {table.Table}", (store, options) => store.AlterTableAsync(table, keep, options, default))
            is not null)
        {
            _raised = (table, Cluster.View.FindTable(table)!.Version);
        }
    }

    public override async Task CheckAsync()
    {
        if (_raised is var (table, at))
        {
            await MustAsync((store, options) => store.ScanAsync(table, Scan(), new ReadBound.At(at), options, default));
            Run.World.Count(Checked);
        }
    }
}
