using OrleansGeo.Client;
using OrleansGeo.Requests;
using OrleansGeo.Sql;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Cli;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>How clients send SQL: its idempotency keys and timeouts, and its results over HTTP.</summary>
public sealed class SqlClientTests(VirtualNodes nodes) : IClassFixture<VirtualNodes>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("SELECT created, updated_at, last_update, drop2 FROM inserts", false)]
    [InlineData("WITH a AS(dElEtE FROM t RETURNING 1)TABLE a", true)]
    [InlineData("SELECT pg_catalog.\"nextval\"('s')", true)]
    [InlineData("SELECT 1;/**/TRUNCATE", true)]
    [InlineData("SELECT 'drop'", true)]
    public void Unanswered_text_has_an_unknown_outcome_only_if_it_may_write(string text, bool mayWrite)
    {
        var request = new ExecuteSql("d", new(text, []), ReadBound.Strong);
        Assert.Equal((mayWrite, !mayWrite), (RetryPolicy.IsUnknown(request.Unanswered("lost").Error), request.IsRepeatable));
    }

    [Fact]
    public async Task Write_is_repeated_with_its_key_and_schemas_get_more_time()
    {
        var store = new FirstAnswerLost();
        var database = new GeoClient(store, new() { Time = new FastTime(), Timeout = TimeSpan.FromHours(1) }).Database("d");
        await database.ExecuteAsync($"DELETE FROM t", cancellation: Cancellation);
        await database.ExecuteAsync($"SELECT 1", cancellation: Cancellation);
        await database.ExecuteScriptAsync("DROP TABLE t", new() { RequestId = "mine" }, Cancellation);
        await database.ExecuteAsync($"SELECT 1", new() { Timeout = TimeSpan.FromSeconds(30) }, Cancellation);
        var key = Assert.IsType<string>(store.Received[0].IdempotencyKey);
        Assert.Equal(
            [(key, 5), (key, 5), (null, 5), ("mine", 60), (null, 30)],
            store.Received.Select(static options => (options.IdempotencyKey, options.Timeout.TotalSeconds)));
    }

    [Fact]
    public async Task Geo_and_the_http_client_write_through_a_node()
    {
        using var geo = new Geo(nodes.Url.AbsoluteUri);
        await geo.OkAsync("sql", "notes", "CREATE DATABASE notes");
        Assert.Equal("CREATE TABLE\n", await geo.OkAsync("sql", "notes", "CREATE TABLE t (id int PRIMARY KEY)"));
        var shown = await geo.RunAsync(["sql", "notes"], "\\d t\n\\dt\n\\l");
        Assert.Matches(@"(?s)^CREATE TABLE [^\n]*t \(\n.*\bt\b.*\nnotes ", shown.Output);
        var outcome = await geo.RunAsync(["sql", "notes"], """
            INSERT INTO t VALUES (1), (2);
            BEGIN; DELETE FROM t; ROLLBACK;
            BEGIN;
            INSERT INTO t VALUES (3);
            INSERT INTO t VALUES (1);
            COMMIT;
            """);
        Assert.Equal("INSERT 0 2\nBEGIN\nDELETE 2\nROLLBACK\n", outcome.Output);
        Assert.Contains("(SQLSTATE 23505)\nline ", outcome.Errors, StringComparison.Ordinal);

        using var client = GeoClient.Connect(nodes.Url.AbsoluteUri);
        var notes = client.Database("notes");
        Assert.Equal(2, (await notes.ExecuteAsync($"DELETE FROM t WHERE id > {0}", cancellation: Cancellation)).RowsChanged);
    }

    private sealed class FirstAnswerLost : IForwardingStore
    {
        public List<RequestOptions> Received { get; } = [];

        public Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
            where T : class
        {
            Received.Add(options);
            return Task.FromResult(
                Received.Count == 1 ? request.Unanswered("lost") : new(new SqlResults([]) as T, null, ResponseMeta.Local()));
        }
    }
}
