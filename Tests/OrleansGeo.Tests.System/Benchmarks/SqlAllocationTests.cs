using System.Globalization;
using Npgsql;
using OrleansGeo.Benchmarks;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>Counts the bytes that the process of a node allocates for a statement, from its socket to its storage and back.</summary>
public sealed class SqlAllocationTests
{
    private const int PointSelectBytesMax = 8_000;
    private const int Rows = 1_000;
    private const int RoundsMax = 20;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_prepared_select_by_key_allocates_at_most_8_kB()
    {
        using var folder = new BenchFolder(null);
        using var node = await PeerServers.StartAsync(new GeoDevServer(), Directory.CreateDirectory(folder.Path).FullName, Cancellation);
        await using var connection = new NpgsqlConnection($"{node.SqlConnection};Pooling=false");
        await connection.OpenAsync(Cancellation);
        await using var fill = new NpgsqlCommand($"""
            CREATE TABLE accounts (id int PRIMARY KEY, branch int, balance int, filler char(84));
            INSERT INTO accounts SELECT i, 1, i, '' FROM generate_series(1, {Rows}) i
            """, connection);
        await fill.ExecuteNonQueryAsync(Cancellation);
        await using var select = new NpgsqlCommand("SELECT balance FROM accounts WHERE id = $1", connection);
        select.Parameters.Add(new() { Value = 1 });
        await select.PrepareAsync(Cancellation);

        // The runtime optimises code after some use, and the node has work of its own. Both only add bytes, so the least round counts.
        var least = long.MaxValue;
        for (var round = 0; round < RoundsMax && least > PointSelectBytesMax; round++)
        {
            var (first, before) = (await ReadAllocatedAsync(node), await ReadAllocatedAsync(node));
            for (var i = 0; i < 4 * Rows; i++)
            {
                select.Parameters[0].Value = 1 + (i % Rows);
                Assert.Equal(select.Parameters[0].Value, await select.ExecuteScalarAsync(Cancellation));
            }

            var ofMetrics = before - first;
            least = Math.Min(least, (await ReadAllocatedAsync(node) - before - ofMetrics) / (4 * Rows));
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{least} bytes");
        Assert.InRange(least, 1_000, PointSelectBytesMax);
    }

    private static async Task<long> ReadAllocatedAsync(PeerServers node)
    {
        using var http = new HttpClient();
        var line = (await http.GetStringAsync($"{node.Silos[0]}/metrics", Cancellation)).Split('\n')
            .Single(static one => one.StartsWith("dotnet_gc_heap_total_allocated", StringComparison.Ordinal));
        return (long)double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture);
    }
}
