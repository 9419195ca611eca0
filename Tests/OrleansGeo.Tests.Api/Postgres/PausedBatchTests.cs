using System.Text.RegularExpressions;
using OrleansGeo.Requests;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Large results that other statements or a commit follow in their message or pipeline.</summary>
[Long]
public sealed partial class PausedBatchTests(ShopCluster shop) : IClassFixture<ShopCluster>, IAsyncLifetime
{
    private const string Large = "SELECT repeat('x', 100000) FROM generate_series(1, 180)";
    private const string Medium = "SELECT repeat('x', 100000) FROM generate_series(1, 100)";
    private const string LargeRows = "columns repeat:25, rows, SELECT 180";
    private const string MediumRows = "columns repeat:25, rows, SELECT 100";

    private PostgresHost _host = null!;
    private RawClient _client = null!;
    private string _table = null!;

    public async ValueTask InitializeAsync()
    {
        _table = await shop.NewTableAsync();
        _host = await PostgresHost.StartAsync(shop);
        _client = await _host.ConnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _host.DisposeAsync();
    }

    [Theory]
    [InlineData($"{Large}; @1; {Large}; @2", $"{LargeRows}, INSERT 0 1, {LargeRows}, INSERT 0 1", 2)]
    [InlineData($"@1; {Large}", $"INSERT 0 1, {LargeRows}", 1)]
    [InlineData($"@1; {Large}; @1", $"INSERT 0 1, {LargeRows}, ERROR 23505", 0)]
    [InlineData($"BEGIN; @1; {Large}; COMMIT; @1", $"BEGIN, INSERT 0 1, {LargeRows}, COMMIT, ERROR 23505", 1)]
    [InlineData($"BEGIN; {Large}; COMMIT; @1", $"BEGIN, {LargeRows}, COMMIT, INSERT 0 1", 1)]
    [InlineData($"{Large}; SET application_name = 'a'; @1", $"{LargeRows}, SET, INSERT 0 1", 1)]
    [InlineData($"{Medium}; {Medium}; @1", $"{MediumRows}, {MediumRows}, INSERT 0 1", 1)]
    [InlineData($"{Medium}; {Medium}; RESET ALL; @1", $"{MediumRows}, {MediumRows}, RESET, INSERT 0 1", 1)]
    public async Task Simple_query_continues_after_its_large_results(string text, string answers, int rows)
    {
        _client.Query(text.Replace("@1", Insert(1), StringComparison.Ordinal).Replace("@2", Insert(2), StringComparison.Ordinal));

        await ExpectAsync($"{answers}, ready I", rows);
    }

    [Fact]
    public async Task Pipeline_continues_after_its_large_results()
    {
        const string Inserted = "parsed, bound, no data, INSERT 0 1";
        _client.Run(Insert(1)).Run(Large).Run("").Run(Insert(2)).Run(Large).Sync();

        await ExpectAsync(
            $"{Inserted}, parsed, bound, {LargeRows}, parsed, bound, no data, empty, {Inserted}, parsed, bound, {LargeRows}, ready I", 2);
    }

    [Fact]
    public async Task Pipeline_continues_after_a_suspended_large_result()
    {
        _client.Parse(Large).Bind(portal: "p").Execute("p", 1).Run(Insert(1)).Execute("p").Sync();

        await ExpectAsync("parsed, bound, rows, suspended, parsed, bound, no data, INSERT 0 1, rows, SELECT 179, ready I", 1);
    }

    [Fact]
    public async Task Query_that_locks_rows_needs_no_transaction_for_a_large_result()
    {
        await _client.Query($"INSERT INTO {_table} SELECT generate_series(1, 180)").ReadAsync();
        var text = $"SELECT repeat('x', 100000) FROM {_table} FOR UPDATE";

        _client.Query(text);
        await ExpectAsync($"{LargeRows}, ready I", 180);
        _client.Run(text).Sync();
        await ExpectAsync($"parsed, bound, {LargeRows}, ready I", 180);
        Assert.Equal("DELETE 180, ready I", await _client.Query($"DELETE FROM {_table}").ReadAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Interrupted_large_result_commits_no_statement_of_its_batch(bool isSimple)
    {
        _host.Intercept = static (request, _) =>
            Task.FromResult<GeoError?>(request is FetchSqlRows { Ends: false } ? new(GeoErrorKind.Overloaded, "overloaded", "full") : null);

        _ = isSimple ? _client.Query($"{Insert(1)}; {Large}; {Insert(2)}") : _client.Run(Insert(1)).Run(Large).Run(Insert(2)).Sync();

        Assert.EndsWith("rows, ERROR 53000, ready I", await ReadShortAsync(), StringComparison.Ordinal);
        await ExpectRowsAsync(0);
    }

    [GeneratedRegex("(?:row x+, )+", RegexOptions.CultureInvariant)]
    private static partial Regex Rows();

    private string Insert(int id) => $"INSERT INTO {_table} VALUES ({id})";

    private async Task<string> ReadShortAsync() => Rows().Replace(await _client.ReadAsync(), "rows, ");

    private async Task ExpectAsync(string answers, int rows)
    {
        Assert.Equal(answers, await ReadShortAsync());
        await ExpectRowsAsync(rows);
    }

    private async Task ExpectRowsAsync(int rows) => Assert.Equal(
        $"columns count:20, row {rows}, SELECT 1, ready I", await _client.Query($"SELECT count(*) FROM {_table}").ReadAsync());
}
