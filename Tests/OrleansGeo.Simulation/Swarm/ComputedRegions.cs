namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A table whose regions are computed from the first column of its key, until the rule is removed. A strong scan of one city must find each
/// acknowledged row of that city once, on any node.
/// </summary>
internal sealed class ComputedRegions : SwarmFeature
{
    private const string Compared = "scans of computed regions compared";

    private static readonly TableRef s_table = new("computed", "rides");
    private readonly List<(string City, long Id)> _acknowledged = [];
    private long _lastId;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Compared];

    public override SimRunOptions? Configure(SimRunOptions options) => options.ThreeRegions ? options : null;

    // Each region is also the name of the city whose rows it holds.
    public override async Task SetUpAsync()
    {
        ImmutableArray<string> regions = [.. Run.Regions];
        RegionRule rule = new(
            [.. regions[1..].Select(static region => new RegionCase(region, [new("city", [Datum.FromString(region)])])),
                new(regions[0], [])]);
        var spec = new TableSpec(
            s_table.Table, [new("city", DatumType.String), new("id", DatumType.Int64)], ["city", "id"],
            new TableLocality.RegionalByRow("region", rule));
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(s_table.Database, regions[0], regions), options, default));
        await MustAsync((store, options) => store.CreateTableAsync(s_table.Database, spec, options, default));
    }

    public override Task RunAsync() => Task.WhenAll(RemoveRuleAsync(), RepeatAsync(300, WriteAndScanAsync));

    public override async Task CheckAsync()
    {
        foreach (var city in Run.Regions)
        {
            await ScanAsync(city);
        }
    }

    private async Task RemoveRuleAsync()
    {
        await DelayAsync(1, 15_000);
        var locality = Pick<TableLocality>([new TableLocality.RegionalByRow("region"), new TableLocality.Regional()]);
        await TryAsync($"rides become {locality}", (store, options) => store.MoveTableAsync(s_table, new(locality), options, default));
    }

    private async Task WriteAndScanAsync()
    {
        var (city, id) = (Pick(Run.Regions), ++_lastId);
        var put = new RowWrite(WriteKind.Put, [Datum.FromString(city), Datum.FromInt64(id)], [], Precondition.None);
        if (TookEffect(await AskAsync((store, options) => store.WriteRowAsync(s_table, put, options, default))))
        {
            _acknowledged.Add((city, id));
        }

        await ScanAsync(city);
    }

    private async Task ScanAsync(string city)
    {
        var scan = Scan() with { Prefix = [Datum.FromString(city)] };
        if ((await AskAsync((store, options) => store.ScanAsync(s_table, scan, ReadBound.Strong, options, default))).Value is not
            { Next: null } page)
        {
            return;
        }

        var found = page.Rows.Select(static row => row.Row["id"].AsInt64()).ToList();
        var missing = _acknowledged.Where(row => row.City == city).Select(static row => row.Id).Except(found).ToList();
        if (missing.Count > 0 || found.Distinct().Count() < found.Count)
        {
            Fail($"a scan of {city} found the rows [{string.Join(", ", found)}] and misses [{string.Join(", ", missing)}]");
        }

        Run.World.Count(Compared);
    }
}
