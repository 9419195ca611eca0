using System.Globalization;
using Npgsql;
using OrleansGeo.Benchmarks;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>Counts the bytes that the process of a node allocates for a statement, from its socket to its storage and back.</summary>
public sealed class SqlAllocationTests
{
    private const int PointSelectBytesMax = 8_000;
    private const int PooledSelectBytesMax = 12_000;
    private const int TransferBytesMax = 120_000;
    private const int JoinBytesMax = 700_000;
    private const int Rows = 1_000;
    private const int RoundsMax = 20;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_prepared_select_by_key_allocates_at_most_8_kB_and_12_with_a_reset()
    {
        using var folder = new BenchFolder(null);
        using var node = await PeerServers.StartAsync(new GeoDevServer(), Directory.CreateDirectory(folder.Path).FullName, Cancellation);
        await using var source = NpgsqlDataSource.Create(node.SqlConnection);
        await using var connection = source.CreateConnection();
        await connection.OpenAsync(Cancellation);
        await using var fill = new NpgsqlCommand($"""
            CREATE TABLE accounts (id int PRIMARY KEY, branch int, balance int, filler char(84));
            INSERT INTO accounts SELECT i, 1, i, '' FROM generate_series(1, {Rows}) i
            """, connection);
        await fill.ExecuteNonQueryAsync(Cancellation);
        await using var select = new NpgsqlCommand("SELECT balance FROM accounts WHERE id = $1", connection);
        select.Parameters.Add(new() { Value = 1 });
        await select.PrepareAsync(Cancellation);

        await AssertAllocatesAsync(node, PointSelectBytesMax, 4 * Rows, clients: 1, (_, i) => SelectAsync(i));
        await AssertAllocatesAsync(node, PooledSelectBytesMax, Rows, clients: 1, async (_, i) =>
        {
            await connection.CloseAsync();
            await connection.OpenAsync(Cancellation);
            await SelectAsync(i);
        });

        async Task SelectAsync(int i)
        {
            select.Parameters[0].Value = 1 + (i % Rows);
            Assert.Equal(select.Parameters[0].Value, await select.ExecuteScalarAsync(Cancellation));
        }
    }

    [Fact]
    public Task A_prepared_transaction_of_TPC_B_allocates_at_most_120_kB() => AssertTransfersAllocateAsync(clients: 1, Rows / 4);

    [Theory]
    [Long]
    [InlineData(8)]
    [InlineData(64)]
    public Task TPC_B_allocates_at_most_120_kB_when_clients_wait_for_locks(int clients) => AssertTransfersAllocateAsync(clients, 640);

    [Fact]
    [Long]
    public async Task A_row_that_a_query_reads_allocates_little()
    {
        const int ScannedRows = 60_000;
        (string Text, int RowBytesMax)[] queries =
        [
            ("SELECT count(*) FROM lines WHERE state <> 'lost' AND price >= 0 AND day > '2000-01-01'", 10),
            ("SELECT count(n + id) FROM (SELECT id, n FROM lines OFFSET 0) every", 240),
        ];
        using var folder = new BenchFolder(null);
        using var node = await PeerServers.StartAsync(new GeoDevServer(), Directory.CreateDirectory(folder.Path).FullName, Cancellation);
        await using var source = NpgsqlDataSource.Create($"{node.SqlConnection};Command Timeout=0");
        await SendAsync($"""
            CREATE TABLE lines (id int PRIMARY KEY, n int, price numeric(9, 2), day date, state text, note text);
            INSERT INTO lines SELECT i, i % 9, i * 0.01, date '2020-01-01' + i % 99, 's' || i % 3, md5(i::text)
            FROM generate_series(1, {ScannedRows}) i
            """);

        foreach (var (text, rowBytesMax) in queries)
        {
            await AssertAllocatesAsync(node, rowBytesMax * ScannedRows, timesInRound: 1, clients: 1, (_, _) => SendAsync(text));
        }

        async Task SendAsync(string text)
        {
            await using var command = source.CreateCommand(text);
            await command.ExecuteNonQueryAsync(Cancellation);
        }
    }

    [Fact]
    [Long]
    public async Task A_join_of_1000_rows_by_an_index_allocates_at_most_700_kB()
    {
        using var folder = new BenchFolder(null);
        using var node = await PeerServers.StartAsync(new GeoDevServer(), Directory.CreateDirectory(folder.Path).FullName, Cancellation);
        await using var source = NpgsqlDataSource.Create($"{node.SqlConnection};Command Timeout=0;Max Auto Prepare=10");
        await using var fill = source.CreateCommand($"""
            CREATE TABLE customers (id bigint PRIMARY KEY, name text);
            CREATE TABLE payments (id bigint PRIMARY KEY, customer bigint, amount numeric);
            CREATE INDEX ON payments (customer);
            INSERT INTO customers SELECT i, 'Customer ' || i FROM generate_series(0, {2 * Rows} - 1) i;
            INSERT INTO payments SELECT i, i % {2 * Rows}, i * 0.01 FROM generate_series(0, {20 * Rows} - 1) i
            """);
        await fill.ExecuteNonQueryAsync(Cancellation);

        await AssertAllocatesAsync(node, JoinBytesMax, timesInRound: 200, clients: 1, async (_, i) =>
        {
            await using var join = source.CreateCommand("""
                SELECT count(*), sum(p.amount), max(c.name) FROM customers c JOIN payments p ON p.customer = c.id
                WHERE c.id >= $1 AND c.id < $1 + 100
                """);
            join.Parameters.Add(new() { Value = (long)i });
            Assert.Equal(1_000L, await join.ExecuteScalarAsync(Cancellation));
        });
    }

    private static async Task AssertTransfersAllocateAsync(int clients, int timesInRound)
    {
        using var folder = new BenchFolder(null);
        using var node = await PeerServers.StartAsync(new GeoDevServer(), Directory.CreateDirectory(folder.Path).FullName, Cancellation);
        await using var source = NpgsqlDataSource.Create($"{node.SqlConnection};Max Auto Prepare=10");
        var connections = await Task.WhenAll(Enumerable.Range(0, clients).Select(_ => source.OpenConnectionAsync(Cancellation).AsTask()));
        await SendAsync(0, $"""
            CREATE TABLE accounts (id int PRIMARY KEY, branch int, balance int, filler char(84));
            CREATE TABLE tellers (id int PRIMARY KEY, branch int, balance int, filler char(84));
            CREATE TABLE branches (id int PRIMARY KEY, balance int, filler char(88));
            CREATE TABLE history (teller int, branch int, account int, delta int, at timestamp, filler char(22));
            INSERT INTO accounts SELECT i, 1, 0, '' FROM generate_series(1, {Rows}) i;
            INSERT INTO tellers SELECT i, 1, 0 FROM generate_series(1, 10) i;
            INSERT INTO branches VALUES (1, 0)
            """);

        await AssertAllocatesAsync(node, TransferBytesMax, timesInRound, clients, async (client, i) =>
        {
            var (account, teller) = (1 + (i % Rows), 1 + (i % 10));
            await SendAsync(client, "BEGIN");
            await SendAsync(client, "UPDATE accounts SET balance = balance + $1 WHERE id = $2", i, account);
            await SendAsync(client, "SELECT balance FROM accounts WHERE id = $1", account);
            await SendAsync(client, "UPDATE tellers SET balance = balance + $1 WHERE id = $2", i, teller);
            await SendAsync(client, "UPDATE branches SET balance = balance + $1 WHERE id = $2", i, 1);
            await SendAsync(client, "INSERT INTO history VALUES ($1, $2, $3, $4, CURRENT_TIMESTAMP)", teller, 1, account, i);
            await SendAsync(client, "END");
        });
        Assert.Equal(true, await SendAsync(0, "SELECT balance > 0 AND balance = (SELECT sum(delta) FROM history) FROM branches"));
        Array.ForEach(connections, static connection => connection.Dispose());

        async Task<object?> SendAsync(int client, string text, params int[] values)
        {
            await using var command = new NpgsqlCommand(text, connections[client]);
            Array.ForEach(values, value => command.Parameters.Add(new() { Value = value }));
            return await command.ExecuteScalarAsync(Cancellation);
        }
    }

    // The runtime optimises code after some use, and the node has work of its own. Both only add bytes, so the least round counts.
    private static async Task AssertAllocatesAsync(PeerServers node, int bytesMax, int timesInRound, int clients, Func<int, int, Task> work)
    {
        var least = long.MaxValue;
        for (var round = 0; round < RoundsMax && least > bytesMax; round++)
        {
            var (first, before) = (await ReadAllocatedAsync(node), await ReadAllocatedAsync(node));
            await Task.WhenAll(Enumerable.Range(0, clients).Select(WorkAsync));
            var ofMetrics = before - first;
            least = Math.Min(least, (await ReadAllocatedAsync(node) - before - ofMetrics) / timesInRound);
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{least} bytes");
        Assert.InRange(least, 1_000, bytesMax);

        async Task WorkAsync(int client)
        {
            for (var i = client; i < timesInRound; i += clients)
            {
                await work(client, i);
            }
        }
    }

    private static async Task<long> ReadAllocatedAsync(PeerServers node)
    {
        using var http = new HttpClient();
        var line = (await http.GetStringAsync($"{node.Silos[0]}/metrics", Cancellation)).Split('\n')
            .Single(static one => one.StartsWith("dotnet_gc_heap_total_allocated", StringComparison.Ordinal));
        return (long)double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture);
    }
}
