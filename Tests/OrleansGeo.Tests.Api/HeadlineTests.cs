using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Tests.Engine;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Tests.Api;

/// <summary>
/// The console of n4 in each kind of state that the demo can reach. Its tables are at home in us-east1 and survive a zone. Nodes that
/// are crashed, paused or cut off all look silent to n4.
/// </summary>
public sealed class HeadlineTests
{
    [Theory]
    [InlineData("none", "", "All 9 nodes are up. Any one zone can be lost.")]
    [InlineData("clock", "", "The clock of n1 is wrong. Nothing else changed.")]
    [InlineData("unnoticed", "", "n1 just stopped.")]
    [InlineData("crash", "1", "n1 is down. The others took over.")]
    [InlineData("pause", "1", "n1 is paused. The others took over.")]
    [InlineData("crash", "789", "europe-west1 is down. The others took over.")]
    [InlineData("cut", "789", "europe-west1 is cut off. The others continue.")]
    [InlineData("crash", "12", "n1 and n2 are down. 2 ranges have stopped.")]
    [InlineData("crash", "123", "us-east1 is down. 2 ranges have stopped.")]
    [InlineData("pause", "123", "us-east1 is down. 2 ranges have stopped.")]
    [InlineData("cut", "123789", "us-east1 and europe-west1 are down. 3 ranges have stopped.")]
    public async Task Headline_agrees_with_what_requests_get(string fault, string silent, string title)
    {
        using var cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        await using var api = await ApiFixture.StartAsync(
            map: static app => app.MapGeoConsole(),
            services: services => services.AddGeoConsole().AddSingleton(cluster.StoreOf(4)).AddSingleton<IDemo>(new Demo(fault, silent)));
        NodeId[] nodes = [.. silent.Select(static digit => new NodeId(digit - '0'))];
        await cluster.ChangeNetworkAsync(network => network.Partition(WanSide.Nodes(nodes), CutDirection.Both));
        await cluster.PauseAsync(TimeSpan.FromSeconds(8));

        var map = (await api.SendAsync("GET", "/console/map")).Is(200).Text;
        Assert.Equal(title, map.Split("</h1>")[0].Split('>')[^1]);
        var works = (await api.SendAsync("PUT", $"{ApiFixture.Rows}/Oslo", "{}")).Status == 201;
        foreach (var page in new[] { map, (await api.SendAsync("GET", "/console/survival")).Is(200).Text })
        {
            Assert.Equal(!works, page.Contains("<b>geo.city</b>", StringComparison.Ordinal));
            Assert.Equal(!works, page.Contains("Bring these nodes back", StringComparison.Ordinal));
            Assert.Equal(silent is "12" or "123", page.Contains(" db rebuild geo<", StringComparison.Ordinal));
            Assert.DoesNotContain("elect", page.Split("<p>")[1].Split("</p>")[0], StringComparison.Ordinal);
        }

        var rows = (await api.SendAsync("GET", "/console/tables/geo/city/rows")).Is(200).Text;
        Assert.Equal(!works, rows.Contains("data-retry", StringComparison.Ordinal));

        var other = (await api.SendAsync("GET", "/console/operations")).Is(200).Text;
        Assert.Equal(!works, other.Contains("ranges have stopped", StringComparison.Ordinal));
    }

    private sealed class Demo(string fault, string silent) : IDemo
    {
        public Faults Faults => fault switch
        {
            "clock" => Faults.None with { Clocks = ["n1"] },
            "unnoticed" => Faults.None with { Crashed = ["n1"] },
            "crash" => Faults.None with { Crashed = Names },
            "pause" => Faults.None with { Paused = Names },
            "cut" => Faults.None with { CutOff = [silent == "789" ? "europe-west1" : "us-west1"] },
            _ => Faults.None,
        };

        private ImmutableArray<string> Names => [.. silent.Select(static digit => $"n{digit}")];

        public PulseState ReadPulse() => new(DateTimeOffset.UnixEpoch, [], [], 0, 0);
    }
}
