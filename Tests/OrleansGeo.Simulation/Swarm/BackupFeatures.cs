using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>A feature that makes new tables from the rows of a moment. At the end they must have exactly those rows.</summary>
internal abstract class RestoringFeature : SwarmFeature
{
    /// <summary>The tables that were made.</summary>
    protected List<(TableRef Original, HlcTimestamp At, TableRef Restored)> Tables { get; } = [];

    public override double Chance => 0.2;

    public override IEnumerable<string> Events => [Compared];

    private string Compared => $"tables of {Name} compared";

    public override async Task CheckAsync()
    {
        foreach (var (original, at, restored) in Tables)
        {
            var page = await MustAsync((store, options) => store.ScanAsync(restored, Scan(), ReadBound.Strong, options, default));
            var rows = page.Rows.Select(static row => $"{row.Key[0].AsString()}={row.Row["v"].AsString()}").ToList();
            var expected = PastReads.RowsAt(Run.Versions.Of(original), at).Select(static row => $"{row.Key}={row.Value}").ToList();
            if (!rows.SequenceEqual(expected))
            {
                Fail($"{restored} has [{string.Join(", ", rows)}], but {original.Table} had [{string.Join(", ", expected)}] at {at}");
            }

            Run.World.Count(Compared);
        }
    }

    /// <summary>
    /// Runs an operation to its end. False if it was refused. It may fail only if the versions of its moment are collected, or if a change
    /// of the catalog has meanwhile bound its rows to a region.
    /// </summary>
    protected async Task<bool> CompleteAsync(string what, Func<IGeoStore, RequestOptions, Task<GeoResult<OperationInfo>>> begin)
    {
        var before = RecordVersions();
        var ended = await TryAsync(what, begin) is { } begun ? await EndOfAsync(begun) : null;
        var isBound = ended?.Failure?.Contains("must stay in", StringComparison.Ordinal) == true && !before.SequenceEqual(RecordVersions());
        if (ended is { State: not OperationState.Done } && !CollectsVersions && !isBound)
        {
            Fail($"{ended}");
        }

        return ended?.State == OperationState.Done;
    }

    private List<HlcTimestamp> RecordVersions() =>
        [Cluster.View.Databases[SimRun.Database].Version, .. Run.Tables.Select(table => Cluster.View.FindTable(table)!.Version)];
}

/// <summary>A full backup, often an incremental one, and a restore into another database, with a storage that sometimes fails.</summary>
internal sealed class Backups : RestoringFeature
{
    private const string Main = "main";
    private readonly SortedDictionary<string, SimBackupStorage> _locations = new(StringComparer.Ordinal);

    // Each region has a location of its own, under its name.
    public override NodeOptions Tune(NodeOptions options) => options with
    {
        BackupLocations = Run.Regions.Append(Main).ToImmutableSortedDictionary(
            static name => name, name => StorageOf(name).For(options.Name)),
    };

    public override async Task RunAsync()
    {
        await DelayAsync(1_000, 8_000);
        var name = await BackUpAsync("full", null);
        if (name is not null && Prng.Chance(0.6))
        {
            await DelayAsync(500, 4_000);
            name = await BackUpAsync("changes", name) ?? name;
        }

        var spec = new RestoreSpec(new(Main, name ?? string.Empty), "restored");
        if (name is not null
            && await CompleteAsync($"restore {name}", (store, options) => store.RestoreBackupAsync(spec, options, default)))
        {
            var backups = await MustAsync((store, options) => store.ListBackupsAsync(Main, options, default));
            var at = backups.Items.Single(backup => backup.Name == name).At;
            Tables.AddRange(Run.Tables.Select(table => (table, at, table with { Database = spec.Database })));
        }
    }

    private SimBackupStorage StorageOf(string name) => _locations.GetValueOrDefault(name)
        ?? (_locations[name] = new(Run.World, Prng.Fork(1)) { DelayMsMax = 100, FailureRate = 0.03 });

    private async Task<string?> BackUpAsync(string name, string? earlier)
    {
        var regions = Cluster.View.Databases[SimRun.Database].Spec.Regions;
        var source = new BackupSource(SimRun.Database)
        {
            Tables = [.. Run.Tables.Select(static table => table.Table)],
            RegionLocations = regions.ToImmutableSortedDictionary(static region => region, static region => region),
        };
        var spec = new BackupSpec(new(Main, name), source) { Base = earlier };
        return await CompleteAsync($"back up {name}", (store, options) => store.BackUpAsync(spec, options, default)) ? name : null;
    }
}

/// <summary>A table is copied as of an earlier moment.</summary>
internal sealed class TableCopies : RestoringFeature
{
    public override async Task RunAsync()
    {
        await DelayAsync(1_000, 8_000);
        var table = Pick(Run.Tables);
        var read = await AskAsync((store, options) => store.ScanAsync(table, Scan(), ReadBound.Strong, options, default));
        await DelayAsync(1, 8_000);
        if (read is { IsOk: true, Meta.ReadTimestamp: { } at }
            && await CompleteAsync(
                $"copy {table.Table} at {at}", (store, options) => store.CopyTableAsync(table, "copy", at, options, default)))
        {
            Tables.Add((table, at, table with { Table = "copy" }));
        }
    }
}
