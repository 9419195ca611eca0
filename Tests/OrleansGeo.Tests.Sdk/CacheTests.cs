using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using OrleansGeo.Client;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk;

public sealed class CacheTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(20);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Entry_is_replaced_and_removed_in_every_region()
    {
        var (home, away) = (await CacheAsync(cluster.HomeStore), await CacheAsync(cluster.AwayStore));
        await home.SetStringAsync("a", "1", Cancellation);
        await away.SetAsync("", [], new() { AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue }, Cancellation);
        away.SetString("a", "2");
        Assert.Equal(("2", ""), (home.GetString("a"), await home.GetStringAsync("", Cancellation)));
        await home.RemoveAsync("a", Cancellation);
        await home.RemoveAsync("a", Cancellation);
        await away.RefreshAsync("a", Cancellation);
        Assert.Null(await away.GetAsync("a", Cancellation));
    }

    [Fact]
    public async Task Use_keeps_a_sliding_entry_until_its_absolute_end()
    {
        var store = ScriptedStore.Over(cluster.HomeStore);
        var cache = await CacheAsync(store.Store);
        await cache.SetAsync("idle", [1], new() { SlidingExpiration = s_window }, Cancellation);
        await cache.SetAsync(
            "used", [1], new() { SlidingExpiration = s_window, AbsoluteExpirationRelativeToNow = s_window * 2 }, Cancellation);
        Assert.NotNull(await cache.GetAsync("used", Cancellation));
        Assert.Equal(2, store.Writes.Count);
        foreach (var isKept in new[] { true, true, false })
        {
            await cluster.PauseAsync(s_window * 0.75);
            Assert.Equal(isKept, await cache.GetAsync("used", Cancellation) is not null);
        }

        Assert.Null(await cache.GetAsync("idle", Cancellation));
    }

    [Theory]
    [InlineData("Endpoints=http://127.0.0.1:1;Database=shop", true)]
    [InlineData("Endpoints=http://127.0.0.1:1", false)]
    public void Cache_takes_its_database_from_the_connection_string(string connection, bool hasDatabase)
    {
        var services = new ServiceCollection().AddGeoDistributedCache();
        services.AddOrleansGeoClient(connection);
        using var host = services.BuildServiceProvider();
        Assert.Equal(hasDatabase ? "shop" : null, host.GetService<GeoDatabase>()?.Name);
        Assert.Equal(!hasDatabase, Record.Exception(host.GetRequiredService<IDistributedCache>) is OptionsValidationException);
    }

    private async Task<IDistributedCache> CacheAsync(IGeoStore store)
    {
        var table = await cluster.Database(cluster.HomeStore).EnsureTableAsync<City>("clock", cancellation: Cancellation);
        var now = (await table.PutAsync(new("any", 0), cancellation: Cancellation)).Version.WallMillis;
        var time = new WallTime(cluster.Options.Time, DateTimeOffset.FromUnixTimeMilliseconds(now));
        return new GeoDistributedCache(new GeoClient(store, cluster.Options with { Time = time }).Database("geo"), new());
    }

    // The virtual time of the cluster, with the date of its nodes.
    private sealed class WallTime(TimeProvider inner, DateTimeOffset now) : TimeProvider
    {
        private readonly long _began = inner.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => now + inner.GetElapsedTime(_began);

        public override long TimestampFrequency => inner.TimestampFrequency;

        public override long GetTimestamp() => inner.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            inner.CreateTimer(callback, state, dueTime, period);
    }
}
