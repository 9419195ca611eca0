using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>States that need several rows, and the regions of the rows of a grain.</summary>
public sealed class LargeStateTests(TwoRegionsFixture cluster) : IClassFixture<TwoRegionsFixture>, IDisposable
{
    private static readonly TableLocality s_byRow = new TableLocality.RegionalByRow("region");

    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _services.Dispose();

    [Fact]
    public async Task State_grows_and_shrinks_without_leaving_rows()
    {
        var (grain, state) = (GrainId.Create("large", "a"), new GrainState<byte[]>([]));
        foreach (var (bytes, rows) in new[] { (2 << 20, 4), (StoredState.BytesMax, 17), (1 << 20, 3), (10, 1), (1 << 20, 3) })
        {
            var outdated = new GrainState<byte[]>(new byte[1 << 20], state.ETag!);
            new Random(bytes).NextBytes(state.State = new byte[bytes]);
            await Storage().WriteStateAsync("state", grain, state, Cancellation);
            await Assert.ThrowsAsync<InconsistentStateException>(() => Storage().WriteStateAsync("state", grain, outdated, Cancellation));
            await Assert.ThrowsAsync<InconsistentStateException>(() => Storage().ClearStateAsync("state", grain, outdated, Cancellation));
            var read = await ReadAsync(grain);
            Assert.Equal((true, state.ETag, rows), (read.State.SequenceEqual(state.State), read.ETag, await CountAsync(grain)));
        }

        state.State = new byte[StoredState.BytesMax + 1];
        var refused = await Assert.ThrowsAsync<GeoRequestException>(() => Storage().WriteStateAsync("state", grain, state, Cancellation));
        Assert.Equal("row-too-large", refused.Error.Code);
        await Storage().ClearStateAsync("state", grain, new GrainState<int>(0, state.ETag!), Cancellation);
        Assert.Equal(0, await CountAsync(grain));
    }

    [Fact]
    public async Task Small_state_that_looks_like_the_mark_of_parts_is_kept()
    {
        var (grain, data) = (GrainId.Create("mark", "a"), "\0OrleansGeo: a state in parts\0\u0002"u8.ToArray());
        await Storage().WriteStateAsync("state", grain, new GrainState<byte[]>(data), Cancellation);
        Assert.Equal(data, (await ReadAsync(grain)).State);
    }

    [Fact]
    public async Task Home_is_the_region_of_the_first_writer_until_the_rows_move()
    {
        var (grain, state) = (GrainId.Create("moved", "a"), new GrainState<byte[]>(new byte[1 << 20]));
        await Storage(EmbeddedFixture.Home).WriteStateAsync("state", grain, state, Cancellation);
        await Storage(EmbeddedFixture.Away).WriteStateAsync("state", grain, state, Cancellation);
        await Storage(EmbeddedFixture.Away).WriteStateAsync("small", grain, new GrainState<byte[]>([1]), Cancellation);
        await Storage().Homes.MoveAsync(grain, EmbeddedFixture.Home, Cancellation);
        await Storage(EmbeddedFixture.Away).WriteStateAsync("small", grain, await ReadAsync(grain, "small"), Cancellation);
        await cluster.PauseAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(EmbeddedFixture.Home, (await Storage().Homes.FindAsync(grain)).Region);

        await Storage().Homes.MoveAsync(grain, EmbeddedFixture.Away, Cancellation);
        await cluster.PauseAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(EmbeddedFixture.Away, (await Storage().Homes.FindAsync(grain)).Region);
        Assert.Equal(4, await cluster.Database(cluster.HomeStore).Table<Placed>("grain_state")
            .Where(row => row.GrainType == "moved" && row.Region == EmbeddedFixture.Away).CountAsync(Cancellation));
        Assert.Equal(state.State, (await ReadAsync(grain)).State);
        Assert.Null((await Storage().Homes.FindAsync(GrainId.Create("moved", "b"))).Region);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Move_without_an_answer_does_not_disturb_the_next_activation(bool arrivesFirst)
    {
        var (grain, store) = (GrainId.Create("delayed", $"{arrivesFirst}"), new DelayingStore(cluster.HomeStore));
        await Storage().WriteStateAsync("state", grain, new GrainState<byte[]>([1]), Cancellation);
        await Assert.ThrowsAsync<GeoOutcomeUnknownException>(
            () => Storage(store: store).Homes.MoveAsync(grain, EmbeddedFixture.Away, Cancellation));
        await (arrivesFirst ? store.DeliverAsync() : Task.CompletedTask);
        var state = await ReadAsync(grain);
        await Storage().WriteStateAsync("state", grain, state, Cancellation);
        await store.DeliverAsync();
        await Storage().WriteStateAsync("state", grain, state, Cancellation);
        Assert.Equal([1], (await ReadAsync(grain)).State);
    }

    private async Task<GrainState<byte[]>> ReadAsync(GrainId grain, string name = "state")
    {
        var state = new GrainState<byte[]>([]);
        await Storage().ReadStateAsync(name, grain, state, Cancellation);
        return state;
    }

    private async Task<int> CountAsync(GrainId grain) => (int)await cluster.Database(cluster.HomeStore).Table<GrainStateRow>("grain_state")
        .CountAsync(new() { Prefix = GrainKeyText.RowKeyOf("service", grain) }, cancellation: Cancellation);

    private GeoGrainStorage Storage(string region = EmbeddedFixture.Home, IGeoStore? store = null) => new(
        new(store ?? cluster.HomeStore, cluster.Options with { Region = region }),
        new() { Database = "geo", CreateTable = true, Locality = s_byRow, GrainStorageSerializer = new Raw() },
        "service", _services.GetRequiredService<IActivatorProvider>());

    private sealed record Placed(string Service, string GrainType, string GrainKey, string State, string Region);

    /// <summary>Keeps the latest write until the test delivers it.</summary>
    private sealed class DelayingStore(IGeoStore inner) : RemoteGeoStore
    {
        private byte[] _write = [];

        public Task<byte[]> DeliverAsync() => StoreWire.AnswerAsync(inner, StoreArea.Write, _write, Cancellation);

        protected override Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation)
        {
            _write = area == StoreArea.Write ? request : _write;
            return area == StoreArea.Write ? throw new IOException("delayed") : StoreWire.AnswerAsync(inner, area, request, cancellation);
        }
    }

    private sealed class Raw : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => new((byte[])(object)input!);

        public T Deserialize<T>(BinaryData input) => (T)(object)input.ToArray();
    }
}
