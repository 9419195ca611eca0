using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Tests of a region that cannot reach the others.</summary>
public sealed class CutOffTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Cut_off_region_serves_stale_reads_of_new_tables_but_no_writes()
    {
        var stale = ReadBound.BoundedStaleness(TimeSpan.FromHours(1), localOnly: true);
        var home = await cluster.Database(cluster.HomeStore).EnsureTableAsync<City>("cut", cancellation: Cancellation);
        await home.PutAsync(new("a", 1), cancellation: Cancellation);
        var away = cluster.Database(cluster.AwayStore);
        await cluster.UntilAsync("the other region has the row", async () =>
        {
            var seen = await cluster.AwayStore.ReadRowAsync(
                new("geo", "cut"), RowKey.Of("a").Values, stale, RequestOptions.Default, Cancellation);
            return seen.IsOk;
        });

        await cluster.PartAsync();
        Assert.Equal(1, (await away.Table<City>("cut").GetAsync("a", stale, Cancellation)).Value!.Population);
        var impatient = cluster.Client(cluster.AwayStore, timeoutSeconds: 1).Database("geo").Table<City>("cut");

        // Before the node has detected the loss, it sends the write, and the outcome is unknown. After that, the write certainly has no
        // effect.
        var refused = await Assert.ThrowsAnyAsync<GeoException>(() => impatient.PutAsync(new("a", 2), cancellation: Cancellation));
        Assert.True(refused is GeoOutcomeUnknownException or GeoUnavailableException, refused.ToString());
        Assert.Equal(1, (await home.GetAsync("a", cancellation: Cancellation)).Value!.Population);
    }
}
