using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A scan asks only the regions to which the rule of its table can send its rows.</summary>
public sealed class ComputedRegionScanTests
{
    private const int InEurope = 7;

    private static readonly TableRef s_rides = new("geo", "rides");
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(5));
    private static readonly ScanRequest s_all = new([], null, null, [], false, 100, null);
    private static readonly string[] s_cities = ["paris", "Paris", "boston", "seattle"];
    private static readonly string[] s_kinds = ["bike", "ferry"];

    private readonly ScenarioHost _host = new(72);

    public ComputedRegionScanTests()
    {
        RegionRule rule = new(
        [
            new("us-west1", [Among("city", "seattle", "boston"), Among("kind", "ferry")]),
            new("europe-west1", [Among("city", "paris")]),
            new(ScenarioHost.Home, []),
        ]);
        var spec = new TableSpec(
            s_rides.Table, [new("city", DatumType.String), new("kind", DatumType.String)], ["city", "kind"],
            new TableLocality.RegionalByRow("region", rule))
        {
            Indexes = [new("byKind", ["kind", "city"]), new("anyCase", [IndexSpec.Lower("city")])],
        };
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_options, default)));
        _host.RunFor(5_000);
        foreach (var key in s_cities.SelectMany(static city => s_kinds.Select(kind => Values(city, kind))))
        {
            Ok(_host.Ask(1, store => store.WriteRowAsync(s_rides, new(WriteKind.Put, key, [], Precondition.None), s_options, default)));
        }

        _host.RunFor(3_000);
    }

    [Fact]
    public void A_scan_of_one_region_needs_no_other_region()
    {
        ScanRequest[] scans =
        [
            s_all with { Prefix = Values("paris") },
            s_all with { Where = [new("city", ScanOperator.Equal, Datum.FromString("paris"))] },
        ];
        Assert.All(scans, scan => Assert.Equal(0, Scan(scan).Meta.RoundTrips));
        _host.Crash(ScenarioHost.NodesOf("us-west1"));
        _host.RunFor(5_000);
        Assert.All(scans, scan => Assert.Equal(2, Ok(Scan(scan)).Rows.Length));
        Assert.Single(Ok(Scan(s_all with { Index = "byKind", Prefix = Values("bike", "boston") })).Rows);
        Assert.False(Scan(s_all with { Prefix = Values("boston") }).IsOk);
    }

    [Fact]
    public void Scans_find_all_rows_whatever_their_values_leave_open()
    {
        Assert.All(s_cities, city => Assert.Equal(2, Ok(Scan(s_all with { Prefix = Values(city) })).Rows.Length));
        Assert.All(s_kinds, kind => Assert.Equal(4, Ok(Scan(s_all with { Index = "byKind", Prefix = Values(kind) })).Rows.Length));
        Assert.Equal(4, Ok(Scan(s_all with { Index = "anyCase", Prefix = Values("paris") })).Rows.Length);
        Assert.Equal(6, Ok(Scan(s_all with { Where = [new("city", ScanOperator.NotEqual, Datum.FromString("paris"))] })).Rows.Length);
    }

    private static ImmutableArray<Datum> Values(params string[] texts) => [.. texts.Select(Datum.FromString)];

    private static RegionTest Among(string column, params string[] texts) => new(column, Values(texts));

    private GeoResult<ScanPage> Scan(ScanRequest scan) =>
        _host.Ask(InEurope, store => store.ScanAsync(s_rides, scan, ReadBound.Strong, s_options, default));
}
