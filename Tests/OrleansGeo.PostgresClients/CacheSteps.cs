using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace OrleansGeo.PostgresClients;

/// <summary>Microsoft's distributed cache creates its table, and keeps entries until they are removed or expire.</summary>
internal static class CacheSteps
{
    public static async Task RunAsync(Database database)
    {
        await using var services = new ServiceCollection().AddLogging().AddDistributedPostgresCache(options =>
        {
            options.ConnectionString = database.ConnectionString;
            options.SchemaName = "web";
            options.TableName = "entries";
            options.CreateIfNotExists = true;
        }).BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) };

        await cache.SetStringAsync("attic", "free", sliding);
        await cache.SetStringAsync("attic", "taken", sliding);
        await cache.SetStringAsync("cellar", "free", sliding);
        await cache.RefreshAsync("attic");
        Assert.Equal("taken", await cache.GetStringAsync("attic"));
        Assert.Null(await cache.GetStringAsync("Attic"));

        await cache.RemoveAsync("attic");
        Assert.Null(await cache.GetStringAsync("attic"));
        Assert.Equal("free", await cache.GetStringAsync("cellar"));

        await database.ExecuteAsync("UPDATE web.entries SET expiresattime = '2020-01-01'");
        Assert.Null(await cache.GetStringAsync("cellar"));
    }
}
