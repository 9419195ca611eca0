namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Tests that a connection is active while it sends a large result or receives a COPY.</summary>
[Long]
public sealed class TransferTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    [Fact]
    public async Task A_COPY_that_waits_for_data_is_active_and_can_be_cancelled()
    {
        var table = await shop.NewTableAsync();
        await using var host = await PostgresHost.StartAsync(shop);
        await using var loader = await host.ConnectAsync();
        await using var admin = await host.ConnectAsync();
        await loader.Query($"COPY {table} FROM STDIN").ReadAsync(1);

        await admin.Query($"SELECT pg_cancel_backend({loader.Key.ProcessId})").ReadAsync();
        var state = await StateAsync(admin, loader);
        Assert.Equal("ERROR 57014, ready I", await loader.Message('d', "1\ta\n"u8.ToArray()).Message('c').ReadAsync());
        Assert.Equal("active true", state);
        Assert.Equal("INSERT 0 1, ready I", await loader.Query($"INSERT INTO {table} VALUES (1)").ReadAsync());
    }

    [Fact]
    public async Task The_idle_time_of_a_transaction_begins_after_its_large_result()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var export = await host.ConnectAsync();
        await using var admin = await host.ConnectAsync();
        await export.Query("SET idle_in_transaction_session_timeout = '5s'; BEGIN; SELECT pg_advisory_xact_lock(1)").ReadAsync();
        await export.Query("SELECT repeat('x', 10000) FROM generate_series(1, 1500)").ReadAsync(3);
        await shop.Cluster.PauseAsync(TimeSpan.FromSeconds(10));
        Assert.Equal("active false", await StateAsync(admin, export));

        Assert.EndsWith("SELECT 1500, ready T", await export.ReadAsync(), StringComparison.Ordinal);
        await shop.Cluster.PauseAsync(TimeSpan.FromSeconds(2.5));
        Assert.Equal("idle in transaction true", await StateAsync(admin, export));
        await shop.Cluster.PauseAsync(TimeSpan.FromSeconds(6));
        Assert.Equal("FATAL 25P03, closed", await export.ReadAsync());
    }

    // Returns the state, and whether it is new.
    private static async Task<string> StateAsync(RawClient admin, RawClient session) => (await admin.Query($"""
        SELECT state || ' ' || (state_change > now() - interval '5 seconds')::text FROM pg_stat_activity WHERE pid = {session.Key.ProcessId}
        """).ReadAsync()).Split(", ")[1]["row ".Length..];
}
