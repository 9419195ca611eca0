using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using OrleansGeo.Client;
using OrleansGeo.Demo;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Orleans.Applications;

/// <summary>
/// The application of <c>samples/walks</c> on the demo, with a round trip of 70 ms between its silos. Then the nodes and the silo of the
/// primary region stop answering. The test prints how long that stops the grains.
/// </summary>
[Long]
public sealed class SilentRegionTests : IAsyncLifetime
{
    private const int WalkersPerRegion = 3;

    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    private readonly ConcurrentDictionary<string, long> _acknowledged = new(StringComparer.Ordinal);
    private readonly List<WalksSilo> _silos = [];
    private readonly DemoFixture _demo = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _demo.InitializeAsync();

    public ValueTask DisposeAsync()
    {
        _silos.ForEach(static silo => silo.Dispose());
        return _demo.DisposeAsync();
    }

    [Fact]
    public async Task Grains_streams_and_reminders_continue_without_a_loss()
    {
        await StartAsync();
        var (east, europe) = (_silos[0], _silos[2]);
        var names = s_regions.SelectMany(static region => Enumerable.Range(0, WalkersPerRegion).Select(i => $"{region}-{i}")).ToList();
        await Task.WhenAll(names.Select((name, i) => WalkAsync(_silos[i / WalkersPerRegion], name)));
        await UntilDaysAsync(names, 1);
        Assert.Equal(s_regions[0], (await WalkAsync(europe, names[0])).RunsIn);
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(names.Select(async name =>
        {
            while (!stop.IsCancellationRequested)
            {
                await WalkAsync(europe, name);
                await Task.Delay(TimeSpan.FromMilliseconds(500), Cancellation);
            }
        }));
        await UntilDaysAsync(names, 2);

        Posix.Signal(east.Id, "STOP");
        var silent = Stopwatch.StartNew();
        const string Cut = """{"partition": {"regions": ["us-east1"], "direction": "both"}}""";
        (await _demo.FaultAsync(Cut, _demo.At("n7", FaultInjector.Path))).EnsureSuccessStatusCode();
        var times = await Task.WhenAll(
            SlowestAsync(Enumerable.Range(0, 9).Select(i => ActivateAsync(europe, $"new-{i}"))),
            SlowestAsync(Enumerable.Range(0, 9).Select(i => WalkAsync(europe, $"reminded-{i}"))),
            SlowestAsync(names[..WalkersPerRegion].Select(name => WalkAsync(europe, name))));
        TestContext.Current.SendDiagnosticMessage(
            $"new grains: {times[0]:F1} s; new ones that set a reminder: {times[1]:F1} s; those of the silent region: {times[2]:F1} s");

        var walkers = await UntilDaysAsync(names, (await UntilDaysAsync(names, 0)).Max(static one => one.Days[^1]) + 2);
        await stop.CancelAsync();
        await load;
        TestContext.Current.SendDiagnosticMessage(
            $"days: {string.Join(" | ", walkers.Select(static one => string.Join(' ', one.Days)))}");

        // A tick that the silent silo had just handled may come again.
        Assert.All(walkers[WalkersPerRegion..], static walker => Assert.Distinct(walker.Days));
        Assert.All(
            (await UntilDaysAsync(names, 0)).Zip(names), one => Assert.InRange(one.First.Steps, _acknowledged[one.Second], long.MaxValue));
        await Eventually.GetAsync(
            "the board has every acknowledged walk", () => europe.TryAsync<Board>(HttpMethod.Get, "/board"),
            board => board?.Walks >= _acknowledged.Values.Sum());

        async Task<double> SlowestAsync(IEnumerable<Task> calls)
        {
            await Task.WhenAll(calls);
            return silent.Elapsed.TotalSeconds;
        }
    }

    private static Task<Walker?> ActivateAsync(WalksSilo silo, string name) =>
        Eventually.GetAsync(
            $"{name} answers", () => silo.TryAsync<Walker>(HttpMethod.Get, $"/walkers/{name}"), static one => one is not null);

    private async Task StartAsync()
    {
        using var admin = GeoClient.Connect(
            new HttpGeoStoreOptions { Endpoints = { new($"{_demo.At("/")}") } }, new() { Timeout = Eventually.Limit });
        await admin.EnsureDatabaseAsync(new("walks", s_regions[0], [.. s_regions], SurvivalGoal.Region), Cancellation);
        foreach (var (i, region) in s_regions.Index())
        {
            var nodes = Enumerable.Range((3 * i) + 1, 3).Select(node => _demo.At($"n{node}", "/"));
            _silos.Add(WalksSilo.Start($"Endpoints={string.Join(',', nodes)};Region={region};Database=walks"));
            await _silos[i].UntilAsync(
                "the silo answers", async () => await _silos[i].TryAsync<Board>(HttpMethod.Get, "/board") is not null);
        }
    }

    private async Task<Walker> WalkAsync(WalksSilo silo, string name)
    {
        var walker = await Eventually.GetAsync(
            $"{name} walks", () => silo.TryAsync<Walker>(HttpMethod.Post, $"/walkers/{name}?steps=1"), static one => one is not null,
            _ => silo.Output);
        _acknowledged.AddOrUpdate(name, 1, static (_, count) => count + 1);
        return walker!;
    }

    // These calls come from another region than the load, so no walker follows either.
    private Task<Walker[]> UntilDaysAsync(List<string> names, long day) => Task.WhenAll(names.Select(async name =>
    {
        var walker = await Eventually.GetAsync(
            $"{name} has the day {day}",
            async () =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(500), Cancellation);
                return await _silos[1].TryAsync<Walker>(HttpMethod.Get, $"/walkers/{name}");
            },
            one => one?.Days is [.., var last] && last >= day);
        return walker!;
    }));

    private sealed record Walker(long Steps, long[] Days, string RunsIn);

    private sealed record Board(long Walks);

    private sealed class WalksSilo(ProcessStartInfo start, DelayedLink link, Uri address) : ProductProcess("silo", start, Eventually.Limit)
    {
        private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = address };

        public static WalksSilo Start(string geo)
        {
            var (output, port, http) =
                (new DirectoryInfo(AppContext.BaseDirectory), FreePorts.Next(), $"http://127.0.0.1:{FreePorts.Next()}");
            var link = new DelayedLink(port, TimeSpan.FromMilliseconds(35));
            string[] arguments =
            [
                "exec", SourceTree.PathOf($"samples/walks/bin/{output.Parent!.Name}/{output.Name}/OrleansGeo.Samples.Walks.dll"),
                $"--ConnectionStrings:geo={geo}", $"--urls={http}", "--Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1",
                $"--Orleans:Endpoints:SiloPort={link.Port}", $"--Orleans:Endpoints:SiloListeningEndpoint=127.0.0.1:{port}",
                "--Orleans:Endpoints:GatewayPort=0",
            ];
            return new(new("dotnet", arguments), link, new(http));
        }

        /// <summary>Returns the answer; null if the silo does not listen yet, or the call has failed.</summary>
        public async Task<T?> TryAsync<T>(HttpMethod method, string path)
            where T : class
        {
            try
            {
                using var request = new HttpRequestMessage(method, path);
                using var answer = await _http.SendAsync(request, Cancellation);
                return answer.IsSuccessStatusCode ? await answer.Content.ReadFromJsonAsync<T>(Cancellation) : null;
            }
            catch (HttpRequestException)
            {
                return null;
            }
        }

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            _http.Dispose();
            link.Dispose();
        }
    }
}
