using System.Text.Json;
using OrleansGeo.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Postgres;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary><c>geo sessions</c>, and so its endpoints, with a connection to another node.</summary>
public sealed class SessionCommandTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    [Fact]
    [Long]
    public async Task Idle_transaction_shows_in_the_status_and_is_terminated()
    {
        var table = await shop.NewTableAsync();
        await using var node = await LoopbackNode.StartAsync(shop.Cluster.StoreOf(1));
        await using var host = await PostgresHost.StartAsync(shop, node: 2);
        await using var holder = await host.ConnectAsync();
        using var geo = new Geo(node.Address);
        var pid = $"{holder.Key.ProcessId}";
        await holder.Query($"SET application_name = forgotten; BEGIN; INSERT INTO {table} VALUES (1, 'secret')").ReadAsync();
        await shop.Cluster.PauseAsync(TimeSpan.FromSeconds(61));

        var status = await geo.RunAsync(["status"]);
        Assert.Equal(ExitCodes.Warning, status.Code);
        Assert.Contains("an open transaction has been idle for", status.Output, StringComparison.Ordinal);
        Assert.Matches($"\n{pid} +n2 +shop +forgotten +idle in transaction ", await geo.OkAsync("sessions", "list"));
        Assert.Matches($"\n{pid} +shop +{table} +table +RowExclusiveLock +granted", await geo.OkAsync("sessions", "locks"));
        var json = await geo.OkAsync("sessions", "list", "--database", "shop", "-o", "json");
        var query = JsonElement.Parse(json).GetProperty("sessions")[0].GetProperty("query").GetString();
        Assert.EndsWith("VALUES ($2, $3)", query, StringComparison.Ordinal);

        // The administrator of another database reaches only its sessions.
        Assert.DoesNotContain(pid, await geo.OkAsync("sessions", "list", "--database", "other"), StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Failed, (await geo.RunAsync(["sessions", "terminate", pid, "--database", "other"])).Code);
        Assert.Equal(ExitCodes.Failed, (await geo.RunAsync(["sessions", "terminate", "one"])).Code);
        await geo.OkAsync("sessions", "cancel", pid);
        Assert.Equal("empty, ready T", await holder.Query("").ReadAsync());
        await geo.OkAsync("sessions", "terminate", pid, "--database", "shop");
        Assert.Equal("FATAL 57P01, closed", await holder.ReadAsync());
        await geo.OkAsync("status");
    }

    [Fact]
    [Long]
    public async Task Advisory_locks_are_listed_with_their_numbers()
    {
        await using var node = await LoopbackNode.StartAsync(shop.Cluster.StoreOf(1));
        await using var host = await PostgresHost.StartAsync(shop, node: 2);
        await using var holder = await host.ConnectAsync();
        using var geo = new Geo(node.Address);
        await holder.Query("SELECT pg_advisory_lock(-5), pg_advisory_lock_shared(1, -2)").ReadAsync();

        var locks = await geo.OkAsync("sessions", "locks");
        Assert.Matches($"\n{holder.Key.ProcessId} +shop +-5 +advisory +ExclusiveLock +granted", locks);
        Assert.Matches($"\n{holder.Key.ProcessId} +shop +1, -2 +advisory +ShareLock +granted", locks);
    }
}
