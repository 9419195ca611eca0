using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Hosting;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk;

/// <summary>The clients of silos with a node, on a table that is regional by row.</summary>
public sealed class ClientRegionTests : IAsyncLifetime
{
    private const string Primary = "us-east1";
    private const string Other = "europe-west1";

    private static readonly Increment<Tally> s_one = new Increment<Tally>().By(static tally => tally.Count, 1);

    private VirtualCluster _cluster = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _cluster = await VirtualCluster.StartAsync(new WanTopology(
        [.. Enumerable.Range(1, 6).Select(static i => new WanNode(new(i), i <= 3 ? Primary : Other, $"zone-{i}"))], []));

    public ValueTask DisposeAsync()
    {
        _cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Write_of_a_row_in_the_region_of_the_node_needs_no_round_trip()
    {
        var other = await TableAsync(Other);
        await other.InsertAsync(new("a", 0), cancellation: Cancellation);
        await other.IncrementAsync("a", s_one, cancellation: Cancellation);
        Assert.Equal(0, (await other.IncrementAsync("a", s_one, cancellation: Cancellation)).RoundTrips);
    }

    [Fact]
    public async Task Write_that_a_client_in_another_region_repeats_takes_effect_once()
    {
        var (primary, other, named) = (await TableAsync(Primary), await TableAsync(Other), await TableAsync(Other, namesRegion: true));
        await other.InsertAsync(new("a", 0), cancellation: Cancellation);
        (string Id, GeoTable<Tally> First, GeoTable<Tally> Second)[] writes =
            [("own", other, primary), (RequestIds.NewWithRegion(Other), other, primary), (RequestIds.NewWithRegion(null), primary, named)];
        foreach (var (id, first, second) in writes)
        {
            var written = await first.IncrementAsync("a", s_one, new() { RequestId = id }, Cancellation);
            Assert.Equal(written.Version, (await second.IncrementAsync("a", s_one, new() { RequestId = id }, Cancellation)).Version);
        }
    }

    private async Task<GeoTable<Tally>> TableAsync(string region, bool namesRegion = false)
    {
        var services = new ServiceCollection().AddSingleton(_cluster.StoreOf(region == Primary ? 1 : 4));
        services.AddSingleton(new NodeOnSilo(region))
            .AddGeoClient(options => (options.Time, options.Region) = (new ClientTime(_cluster), namesRegion ? region : null));
        await using var silo = services.BuildServiceProvider();
        var database = await silo.GetRequiredService<GeoClient>().EnsureDatabaseAsync(new("geo", Primary, [Primary, Other]), Cancellation);
        return await database.EnsureTableAsync<Tally>("tallies", new TableLocality.RegionalByRow("home"), cancellation: Cancellation);
    }

    private sealed record Tally(string Id, long Count);
}
