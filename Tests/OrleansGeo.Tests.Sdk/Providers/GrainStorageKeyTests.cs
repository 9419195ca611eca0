using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Which row the grain storage uses, and with which condition.</summary>
public sealed class GrainStorageKeyTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>, IDisposable
{
    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private readonly List<GeoMismatch> _reported = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _services.Dispose();

    [Fact]
    public async Task Keys_that_are_not_UTF8_have_their_own_states()
    {
        var storage = Storage();
        byte[][] keys = [[0xFF], [0xFE], Encoding.UTF8.GetBytes("\uFFFD"), Encoding.UTF8.GetBytes("\uFFFDhex:FF"), "FF"u8.ToArray()];
        foreach (var (i, key) in keys.Index())
        {
            Assert.Equal(0, await ReadAsync(storage, Grain("binary", key)));
            await storage.WriteStateAsync("state", Grain("binary", key), new GrainState<int>(i + 1), Cancellation);
        }

        foreach (var (i, key) in keys.Index())
        {
            Assert.Equal(i + 1, await ReadAsync(storage, Grain("binary", key)));
        }
    }

    [Fact]
    public async Task State_of_a_binary_key_of_the_first_release_is_read_and_cleared()
    {
        var (storage, grain) = (Storage(), Grain("former", [0x41, 0xFF]));
        var table = await cluster.Database(cluster.HomeStore).EnsureTableAsync<GrainStateRow>("grain_state", cancellation: Cancellation);
        await table.PutAsync(new("service", "former", "A\uFFFD", "state", Serializer().Serialize(7).ToArray()), cancellation: Cancellation);
        var state = new GrainState<int>();
        await storage.ReadStateAsync("state", grain, state, Cancellation);
        Assert.Equal(7, state.State);
        await storage.ClearStateAsync("state", grain, state, Cancellation);
        Assert.Equal(0, await ReadAsync(storage, grain));
    }

    [Fact]
    public async Task Empty_ETag_means_that_there_is_no_state()
    {
        var (storage, grain) = (Storage(), GrainId.Create("empty", "a"));
        await storage.ClearStateAsync("state", grain, new GrainState<int>(0, ""), Cancellation);
        await storage.WriteStateAsync("state", grain, new GrainState<int>(1, ""), Cancellation);
        var refused = await Assert.ThrowsAsync<InconsistentStateException>(
            () => storage.WriteStateAsync("state", grain, new GrainState<int>(2, ""), Cancellation));
        Assert.Null(refused.InnerException);
        Assert.Equal(1, await ReadAsync(storage, grain));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Second_provider_of_a_table_reports_its_other_locality(bool creates)
    {
        await ReadAsync(Storage(), GrainId.Create("any", "a"));
        await ReadAsync(Storage(new TableLocality.Global(), creates), GrainId.Create("any", "a"));
        Assert.Equal([new("geo", "grain_state", "locality", "global", "regional in the primary region")], _reported);
    }

    [Fact]
    public async Task Preferred_locality_gives_way_to_a_region_with_too_few_zones()
    {
        var options = new GeoGrainStorageOptions { Database = "geo", Table = "preferred", CreateTable = true };
        options.PreferredLocality = new TableLocality.RegionalByRow("region");
        await new ProviderTable<GrainStateRow>(new(cluster.HomeStore, cluster.Options with { OnMismatch = _reported.Add }), options)
            .OpenAsync(Cancellation);
        Assert.Contains("needs 3 zones in europe-west1", Assert.Single(_reported).ToString(), StringComparison.Ordinal);
    }

    private static GrainId Grain(string type, byte[] key) => GrainId.Create(GrainType.Create(type), new IdSpan(key));

    private static async Task<int> ReadAsync(GeoGrainStorage storage, GrainId grain)
    {
        var state = new GrainState<int>();
        await storage.ReadStateAsync("state", grain, state, Cancellation);
        return state.State;
    }

    private OrleansGrainStorageSerializer Serializer() => new(_services.GetRequiredService<Serializer>());

    private GeoGrainStorage Storage(TableLocality? locality = null, bool creates = true) => new(
        new(cluster.HomeStore, cluster.Options with { OnMismatch = _reported.Add }),
        new() { Database = "geo", CreateTable = creates, Locality = locality, GrainStorageSerializer = Serializer() },
        "service", _services.GetRequiredService<IActivatorProvider>());
}
