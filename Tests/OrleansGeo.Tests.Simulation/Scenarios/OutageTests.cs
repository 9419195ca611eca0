using System.Globalization;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The outages with two seeds each.</summary>
public sealed class FirstOutageTests(ITestOutputHelper output) : OutageStories(output, seedsMax: 2);

/// <summary>The outages with all their seeds.</summary>
[Long]
public sealed class OutageTests(ITestOutputHelper output) : OutageStories(output, int.MaxValue);

/// <summary>Measures how long writes and reads fail after the loss of a zone or a region: the worst result of many seeds.</summary>
public abstract class OutageStories(ITestOutputHelper output, int seedsMax)
{
    private const int Seeds = 50;
    private const int GlobalSeeds = 20;
    private const int PairSeeds = 20;
    private static readonly string[] s_surviving = ["us-west1", "europe-west1"];

    [Fact]
    public void Requests_resume_within_two_seconds_when_the_leaseholders_zone_is_lost()
    {
        var worst = new SortedDictionary<string, (double Ms, ulong Seed)>(StringComparer.Ordinal);
        Run(Seeds, seed => LoseZone(seed, worst));
        Report(worst);
        Assert.All(worst, figure => Assert.True(figure.Value.Ms <= (IsStale(figure.Key) ? 200 : 2_000), $"{figure}"));
    }

    [Fact]
    public void Requests_resume_within_three_seconds_when_the_home_region_is_lost()
    {
        var worst = new SortedDictionary<string, (double Ms, ulong Seed)>(StringComparer.Ordinal);
        Run(Seeds, seed => LoseRegion(seed, worst));
        Report(worst);
        Assert.All(worst, figure => Assert.True(figure.Value.Ms <= (IsStale(figure.Key) ? 200 : 3_000), $"{figure}"));
    }

    [Fact]
    public void Global_tables_resume_within_two_seconds_when_their_leaseholder_is_lost()
    {
        var worst = new SortedDictionary<string, (double Ms, ulong Seed)>(StringComparer.Ordinal);
        Run(GlobalSeeds, seed => LoseLeaseholderOfGlobal(seed, worst));
        Report(worst);
        Assert.All(worst, figure => Assert.True(figure.Value.Ms <= (IsStale(figure.Key) ? 200 : 2_000), $"{figure}"));
    }

    [Theory]
    [InlineData("us-east1")]
    [InlineData("europe-west1")]
    [InlineData("us-west1")]
    public void Two_regions_and_a_witness_resume_within_three_seconds_after_any_loss(string lost)
    {
        TableRef table = new("pair", "t");
        var worst = new SortedDictionary<string, (double Ms, ulong Seed)>(StringComparer.Ordinal);
        Run(PairSeeds, seed =>
        {
            var host = new ScenarioHost(seed);
            host.CreatePair(table, "europe-west1", "us-west1");
            NodeId[] left = [.. host.Nodes.Where(node => ScenarioHost.RegionOf(node) != lost && ScenarioHost.RegionOf(node) != "us-west1")];
            Measure(host, left, [table], ScenarioHost.NodesOf(lost), worst);
        });
        Report(worst);
        Assert.All(worst, figure => Assert.True(figure.Value.Ms <= (IsStale(figure.Key) ? 200 : 3_000), $"{figure}"));
    }

    private void Run(int seeds, Action<ulong> story) =>
        SeedThreads.Run(TestSeeds.First, Math.Min(seeds, seedsMax) * TestSeeds.Factor, story);

    private static void LoseLeaseholderOfGlobal(ulong seed, SortedDictionary<string, (double Ms, ulong Seed)> worst)
    {
        TableRef table = new("geo", "rates");
        var host = new ScenarioHost(seed);
        host.CreateTable(table, SurvivalGoal.Zone, new TableLocality.Global());
        host.RunFor(2_000);
        var lost = host.LeaseholderOf(table);
        Measure(host, [.. host.Nodes.Where(node => node != lost)], [table], [lost], worst);
    }

    private static bool IsStale(string figure) => figure.StartsWith(nameof(OutageRequest.StaleRead), StringComparison.Ordinal);

    private static void LoseZone(ulong seed, SortedDictionary<string, (double Ms, ulong Seed)> worst)
    {
        var host = new ScenarioHost(seed);
        foreach (var table in new[] { ScenarioHost.Zonal, ScenarioHost.Regional })
        {
            // Each zone has one node, so the zone of the leaseholder is the leaseholder.
            var lost = host.LeaseholderOf(table);
            Assert.Equal(ScenarioHost.Home, ScenarioHost.RegionOf(lost));
            var surviving = host.Nodes.Where(node => node != lost).ToArray();
            Measure(host, surviving, [table], [lost], worst);
            host.Restart([lost]);
            host.AwaitReady();
            host.RunFor(3_000);
        }
    }

    private static void LoseRegion(ulong seed, SortedDictionary<string, (double Ms, ulong Seed)> worst)
    {
        var host = new ScenarioHost(seed);
        var surviving = s_surviving.SelectMany(ScenarioHost.NodesOf).ToArray();
        Measure(host, surviving, [ScenarioHost.Regional], ScenarioHost.NodesOf(ScenarioHost.Home), worst);

        // A table with the zone goal does not survive the loss of its region. Its other replicas report that and continue to serve stale
        // reads.
        var refused = host.Write(4, ScenarioHost.Zonal, "k", "v").Error;
        Assert.Equal(GeoErrorKind.QuorumUnavailable, refused?.Kind);
        Assert.Equal("us-east1", refused!.Facts!["regions"]);
    }

    private static void Measure(
        ScenarioHost host, NodeId[] nodes, TableRef[] tables, IReadOnlyList<NodeId> lost,
        SortedDictionary<string, (double Ms, ulong Seed)> worst)
    {
        var clients = new List<OutageClient>();
        foreach (var table in tables)
        {
            foreach (var node in nodes)
            {
                clients.AddRange(
                    Enum.GetValues<OutageRequest>().Select(kind => new OutageClient(host, node, table, kind, TimeSpan.FromSeconds(5))));
            }
        }

        foreach (var client in clients)
        {
            host.Begin(client.RunAsync);
        }

        host.RunFor(1_000 + (long)(host.World.Seed * 37 % 1_000));
        clients.ForEach(client => client.Mark());
        host.Crash(lost);
        host.RunFor(7_000);
        foreach (var client in clients)
        {
            var place = ScenarioHost.RegionOf(client.Node);
            var key = string.Create(CultureInfo.InvariantCulture, $"{client.Request} {client.Table.Table} {place}");
            lock (worst)
            {
                if (!worst.TryGetValue(key, out var known) || client.WorstMs > known.Ms)
                {
                    worst[key] = (client.WorstMs, host.World.Seed);
                }
            }

            client.Stop();
        }
    }

    private void Report(SortedDictionary<string, (double Ms, ulong Seed)> worst)
    {
        foreach (var (what, (ms, seed)) in worst)
        {
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what}: {ms:F0} ms (seed {seed})"));
        }
    }
}
