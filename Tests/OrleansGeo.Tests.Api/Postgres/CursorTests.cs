using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Files;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>The sizes, times and limits of cursors.</summary>
public sealed class CursorTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    private const string Large = "SELECT n, repeat('x', 100000) FROM generate_series(1, 200) n";

    [Fact]
    public async Task A_cursor_returns_its_rows_in_parts_and_ends_with_its_transaction()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();

        client.Run("BEGIN").Run("DECLARE c CURSOR FOR SELECT generate_series(1, $1::int) n", "3").Describe('P', "c").Sync();
        Assert.EndsWith("DECLARE CURSOR, columns n:23, ready T", await client.ReadAsync(), StringComparison.Ordinal);
        Assert.Equal(
            "columns n:23, row 1, row 2, FETCH 2, MOVE 1, COMMIT, ERROR 34000, ready I",
            await client.Query("FETCH 2 c; MOVE ALL c; COMMIT; FETCH c").ReadAsync());
    }

    [Theory]
    [Long]
    [InlineData("", "")]
    [InlineData("BEGIN; ", "; COMMIT")]
    public async Task A_large_cursor_needs_little_memory_and_outlasts_a_long_pause(string begin, string end)
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();
        var declared = await client.Query($"{begin}DECLARE c CURSOR WITH HOLD FOR {Large}{end}").ReadAsync();
        Assert.DoesNotContain("ERROR", declared, StringComparison.Ordinal);
        Assert.InRange(host.Requests.First().Options.Link!.Cursors!.Bytes, 1, 300_000);

        await shop.Cluster.PauseAsync(TimeSpan.FromSeconds(70));

        Assert.Equal(Enumerable.Range(1, 200).Append(200), await NumbersAsync(client.Query("FETCH ALL c; FETCH PRIOR c")));
        Assert.Equal(Enumerable.Range(1, 199).Reverse(), await NumbersAsync(client.Run("FETCH BACKWARD ALL c").Sync()));
    }

    [Fact]
    [Long]
    public async Task A_cursor_skips_no_rows_after_a_FETCH_that_was_not_read_to_its_end()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();
        await client.Query($"DECLARE c CURSOR WITH HOLD FOR {Large}").ReadAsync();

        await client.Parse("FETCH 190 c").Bind().Execute(rows: 1).Sync().ReadAsync();

        Assert.Equal("ERROR 55000, ready I", await client.Query("FETCH c").ReadAsync());
    }

    [Fact]
    [Long]
    public async Task A_transaction_is_not_idle_while_its_client_fetches()
    {
        var table = await shop.NewTableAsync();
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();
        await client.Query("SET idle_in_transaction_session_timeout = '5s'").ReadAsync();
        await client.Query($"BEGIN; INSERT INTO {table} VALUES (1); DECLARE c CURSOR FOR TABLE {table}").ReadAsync();

        for (var round = 0; round < 5; round++)
        {
            await shop.Cluster.PauseAsync(TimeSpan.FromSeconds(3));
            Assert.Equal("MOVE 1, ready T", await client.Query("MOVE FIRST c").ReadAsync());
        }

        Assert.Equal("COMMIT, ready I", await client.Query("COMMIT").ReadAsync());
    }

    [Fact]
    [Long]
    public async Task A_cursor_that_cannot_keep_its_rows_fails_before_the_commit()
    {
        var (table, missing) = (await shop.NewTableAsync(), Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()));
        await using var host = await PostgresHost.StartAsync(shop, services => services.AddSingleton(new ImportFolder(missing)));
        await using var client = await host.ConnectAsync();

        client.Query($"INSERT INTO {table} VALUES (1); DECLARE c CURSOR WITH HOLD FOR SELECT repeat('x', 1000000)");

        Assert.Equal("INSERT 0 1, ERROR 58030, ready I", await client.ReadAsync());
        Assert.Equal("columns id:23 name:25, SELECT 0, ERROR 34000, ready I", await client.Query($"TABLE {table}; FETCH c").ReadAsync());
    }

    [Fact]
    [Long]
    public async Task The_cursors_of_a_connection_are_limited()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();
        await client.Query("BEGIN").ReadAsync();
        for (var number = 0; number < 1_000; number++)
        {
            Assert.Equal("DECLARE CURSOR, ready T", await client.Query($"DECLARE c{number} CURSOR FOR SELECT 1").ReadAsync());
        }

        Assert.Equal("ERROR 54000, ready E", await client.Query("DECLARE c CURSOR FOR SELECT 1").ReadAsync());
    }

    [Theory]
    [Long]
    [InlineData("nextval('fetched')")]
    [InlineData("pg_advisory_lock(1)")]
    [InlineData("set_config('a.b', 'c', false)")]
    public async Task A_function_whose_effects_belong_to_each_FETCH_is_refused(string call)
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();
        await client.Query("CREATE SEQUENCE IF NOT EXISTS fetched").ReadAsync();

        Assert.Equal("BEGIN, ERROR 0A000, ready E", await client.Query($"BEGIN; DECLARE c CURSOR FOR SELECT {call}").ReadAsync());
    }

    [Theory]
    [Long]
    [InlineData("SELECT 1 FROM t FOR UPDATE SKIP LOCKED")]
    [InlineData("SELECT * FROM (SELECT 1 FROM t FOR UPDATE SKIP LOCKED) free")]
    [InlineData("WITH free AS (SELECT 1 FROM t FOR UPDATE SKIP LOCKED) TABLE free")]
    [InlineData("SELECT 1 WHERE 1 IN (SELECT 1 FROM t FOR SHARE SKIP LOCKED)")]
    public async Task A_query_whose_effects_belong_to_each_FETCH_is_refused(string query)
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();

        Assert.Equal("ERROR 0A000, ready I", await client.Query($"BEGIN; DECLARE c CURSOR FOR {query}").ReadAsync());
    }

    [Theory]
    [Long]
    [InlineData("CURSOR WITH HOLD", "0A000")]
    [InlineData("SCROLL CURSOR", "0A000")]
    [InlineData("INSENSITIVE CURSOR", "42P11")]
    [InlineData("CURSOR", "55000")]
    public async Task A_lock_in_a_subquery_restricts_a_cursor(string kind, string state)
    {
        var table = await shop.NewTableAsync();
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();

        client.Query($"BEGIN; DECLARE c {kind} FOR SELECT * FROM (SELECT id FROM {table} FOR UPDATE) locked; FETCH PRIOR c");

        Assert.Contains($"ERROR {state}", await client.ReadAsync(), StringComparison.Ordinal);
    }

    private static async Task<int[]> NumbersAsync(RawClient client) =>
    [
        .. (await client.ReadAsync()).Split(", ").Where(static one => one.StartsWith("row ", StringComparison.Ordinal))
            .Select(static row => int.Parse(row.Split(' ')[1], provider: null)),
    ];
}
