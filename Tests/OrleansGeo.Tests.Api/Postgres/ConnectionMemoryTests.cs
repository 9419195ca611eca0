using Microsoft.Extensions.DependencyInjection;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>The messages and state of a connection are charged to the memory of its node. A refusal does not end it.</summary>
public sealed class ConnectionMemoryTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    private readonly NodeMemory _memory = new(1 << 20);

    [Fact]
    public async Task Message_that_does_not_fit_is_skipped()
    {
        var large = new string('x', 400_000);
        await using var host = await StartAsync();
        await using var client = await host.ConnectAsync();
        Assert.Equal("ERROR 53200, ready I", await client.Query($"SELECT '{large}'").ReadAsync());
        Assert.Equal("BEGIN, ready T", await client.Query("BEGIN").ReadAsync());
        Assert.Equal("parsed, ERROR 53200, ready E", await client.Run("SELECT $1::text", large).Sync().ReadAsync());
        Assert.Equal("ROLLBACK, ready I", await client.Query("ROLLBACK").ReadAsync());

        Assert.Equal("copy in", await client.Query($"COPY {await shop.NewTableAsync()} FROM STDIN").ReadAsync());
        Assert.Equal("ERROR 53200, ready I", await client.Message('d', large).Message('d', large).Message('c').ReadAsync());
        Assert.Equal("empty, ready I", await client.Query("").ReadAsync());
    }

    [Fact]
    public async Task Announced_message_counts_until_its_connection_ends()
    {
        await using var host = await StartAsync();
        await using var other = await host.ConnectAsync();
        await using (var slow = await host.ConnectAsync())
        {
            await slow.Bytes('Q', 270_000).SendAsync();
            await Eventually.HoldsAsync("the message counts", () => _memory.UsedBytes > 0);
            Assert.Equal("ERROR 53200, ready I", await other.Query(new string(' ', 100_000)).ReadAsync());
            Assert.Equal("empty, ready I", await other.Query("").ReadAsync());
        }

        await Eventually.HoldsAsync("the memory is free", () => _memory.UsedBytes == 0);
    }

    [Theory]
    [InlineData(null, "DEALLOCATE ALL")]
    [InlineData("PREPARE {0} AS {1}", "DEALLOCATE ALL")]
    [InlineData("DECLARE {0} CURSOR WITH HOLD FOR {1}", "CLOSE ALL")]
    public async Task Prepared_statements_and_cursors_count_until_they_are_closed(string? form, string closing)
    {
        var query = $"SELECT '{new string('x', 20_000)}'";
        await using var host = await StartAsync();
        await using var client = await host.ConnectAsync();
        var answers = "";
        for (var i = 0; i < 30 && !answers.Contains("ERROR", StringComparison.Ordinal); i++)
        {
            var sent = form is null ? client.Parse(query, $"s{i}").Sync() : client.Query(string.Format(null, form, $"s{i}", query));
            answers = await sent.ReadAsync();
        }

        Assert.Equal("ERROR 53200, ready I", answers);
        Assert.EndsWith("SELECT 1, ready I", await client.Run("SELECT 1").Sync().ReadAsync(), StringComparison.Ordinal);
        await client.Query(closing).ReadAsync();
        await Eventually.HoldsAsync("the memory is free", () => _memory.UsedBytes == 0);
    }

    [Fact]
    public async Task Descriptions_of_prepared_statements_count()
    {
        var query = $"SELECT {string.Join(',', Enumerable.Repeat(1, 1_000))}";
        await using var host = await StartAsync();
        await using var client = await host.ConnectAsync();
        var answers = "";
        for (var i = 0; i < 20 && !answers.Contains("ERROR", StringComparison.Ordinal); i++)
        {
            answers = await client.Parse(query, $"s{i}").Describe('S', $"s{i}").Sync().ReadAsync();
        }

        Assert.Equal("ERROR 53200, ready I", answers);
    }

    [Fact]
    public async Task Settings_that_savepoints_keep_count_until_the_transaction_ends()
    {
        await using var host = await StartAsync();
        await using var client = await host.ConnectAsync();
        var answers = await client.Query("BEGIN").ReadAsync();
        for (var i = 0; i < 40 && !answers.Contains("ERROR", StringComparison.Ordinal); i++)
        {
            var settings = Enumerable.Range(0, 20).Select(name => $"SET LOCAL app.v{name} = '{i,900}';");
            answers = await client.Query($"{string.Concat(settings)} SAVEPOINT s").ReadAsync();
        }

        Assert.EndsWith("ERROR 53200, ready E", answers, StringComparison.Ordinal);
        Assert.Equal("ROLLBACK, ready I", await client.Query("ROLLBACK").ReadAsync());
        await Eventually.HoldsAsync("the memory is free", () => _memory.UsedBytes == 0);
    }

    [Fact]
    public async Task Write_that_changes_settings_is_not_refused_after_its_commit()
    {
        var table = await shop.NewTableAsync();
        await using var host = await StartAsync();
        await using var client = await host.ConnectAsync();
        using var others = _memory.OpenBrief("others");
        others.Record(_memory.BytesMax);

        var answers = await client.Query($"""
            DELETE FROM {table}; SELECT count(set_config('app.v' || g, repeat('x', 900), false)) FROM generate_series(1, 20) g
            """).ReadAsync();

        Assert.EndsWith("SELECT 1, ready I", answers, StringComparison.Ordinal);
        Assert.Equal("BEGIN, ERROR 53200, ready E", await client.Query("BEGIN; SAVEPOINT s").ReadAsync());
    }

    private Task<PostgresHost> StartAsync() => PostgresHost.StartAsync(shop, services => services.AddSingleton(_memory));
}
