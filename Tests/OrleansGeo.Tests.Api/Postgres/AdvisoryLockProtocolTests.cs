namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Tests how advisory locks end with their connection, and how they end it.</summary>
public sealed class AdvisoryLockProtocolTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    [Fact]
    public async Task A_connection_that_closes_releases_its_locks()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var next = await host.ConnectAsync();
        await using (var holder = await host.ConnectAsync())
        {
            Assert.Equal("columns a:2278, row , SELECT 1, ready I", await holder.Query("SELECT pg_advisory_lock(1) a").ReadAsync());
            Assert.Contains("row f", await next.Query("SELECT pg_try_advisory_lock(1)").ReadAsync(), StringComparison.Ordinal);
        }

        await host.UntilSentAsync("ROLLBACK");
        Assert.EndsWith("SELECT 1, ready I", await next.Query("SELECT pg_advisory_lock(1)").ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task An_idle_connection_learns_that_it_has_lost_its_lock()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var holder = await host.ConnectAsync();
        await holder.Query("SET idle_in_transaction_session_timeout = '1s'; BEGIN; SELECT pg_advisory_xact_lock(2)").ReadAsync();
        await shop.Cluster.PauseAsync(TimeSpan.FromSeconds(4));
        Assert.Equal("FATAL 25P03, closed", await holder.ReadAsync());
    }
}
