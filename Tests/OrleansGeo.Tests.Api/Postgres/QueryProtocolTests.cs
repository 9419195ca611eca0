using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Simple and extended queries, message by message.</summary>
public sealed class QueryProtocolTests(ShopCluster shop) : IClassFixture<ShopCluster>, IAsyncLifetime
{
    private const int LargeChars = 100_000;
    private const string Large = "SELECT n, repeat('x', 100000) FROM generate_series(1, 180) n";

    private static readonly byte[] s_threePieces = "11\ta\n12\tb\n13\tc\n14\td\n"u8.ToArray();

    private PostgresHost _host = null!;
    private RawClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        var limits = new PostgresLimits { StatementsMax = 3, PortalsMax = 2, PendingMessagesMax = 20, CopyPieceBytes = 8 };
        _host = await PostgresHost.StartAsync(shop, services => services.AddSingleton(limits));
        _client = await _host.ConnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _host.DisposeAsync();
    }

    [Fact]
    public async Task Simple_query_answers_each_statement_until_one_fails()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync("empty, ready I", _client.Query(" "));
        await ExpectAsync(
            "INSERT 0 2, columns id:23 name:25, row 1 a, row 2 null, SELECT 2, ready I",
            _client.Query($"INSERT INTO {t} VALUES (1, 'a'), (2, null); SELECT * FROM {t} ORDER BY id"));
        await ExpectAsync(
            "MERGE 1, ready I", _client.Query($"MERGE INTO {t} USING (SELECT 1) s (k) ON id = k WHEN MATCHED THEN UPDATE SET name = k"));
        await ExpectAsync("BEGIN, UPDATE 2, ready T", _client.Query($"BEGIN; UPDATE {t} SET name = 'b'"));
        await ExpectAsync("ERROR 23505, ready E", _client.Query($"INSERT INTO {t} VALUES (1, 'c'); SELECT 1"));
        Assert.Equal((t, $"{t}_pkey"), (_client.Error['t'], _client.Error['n']));
        await ExpectAsync("ROLLBACK, ready I", _client.Query("COMMIT"));
        await ExpectAsync("ERROR 42703, ready I", _client.Query("SELECT nothing"));
        Assert.Equal("8", _client.Error['P']);
        await ExpectAsync("NOTICE 00000, DROP TABLE, SET, ready I", _client.Query("DROP TABLE IF EXISTS none; SET application_name = 'x'"));
        Assert.Equal("x", _client.Settings["application_name"]);
    }

    [Fact]
    public async Task Portals_before_Sync_are_one_request_and_one_transaction()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync(
            "parsed, bound, no data, INSERT 0 1, parsed, bound, columns name:25, row a, SELECT 1, parsed, bound, no data, empty, ready I",
            _client.Run($"INSERT INTO {t} VALUES ($1, $2)", "1", "a").Run($"SELECT name FROM {t}").Run("").Sync());
        Assert.Single(_host.Requests);
        await ExpectAsync(
            "parsed, bound, no data, INSERT 0 1, parsed, bound, ERROR 22012, ready I",
            _client.Run($"INSERT INTO {t} VALUES (2, 'b')").Run("SELECT 1 / $1", "0").Run("SELECT 1").Sync());
        await ExpectRowsAsync(t, 1);
    }

    [Fact]
    public async Task Error_of_the_connection_rolls_back_the_statements_before_it()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync(
            "parsed, bound, no data, INSERT 0 1, ERROR 26000, ready I",
            _client.Run($"INSERT INTO {t} VALUES (1, 'a')").Bind("missing").Execute().Query("SELECT 1").Sync());
        await ExpectRowsAsync(t, 0);
        await ExpectAsync("BEGIN, ready T", _client.Query("BEGIN"));
        await ExpectAsync("ERROR 34000, ready E", _client.Execute("missing").Sync());
    }

    [Fact]
    public async Task Statement_is_described_after_the_table_that_precedes_it()
    {
        await ExpectAsync(
            "parsed, bound, no data, CREATE TABLE, parsed, parameters 20, columns v:1700, ready I",
            _client.Run("CREATE TABLE later (k bigint PRIMARY KEY, v numeric)").Parse("SELECT v FROM later WHERE k = $1", "s")
                .Describe('S', "s").Sync());
        await ExpectAsync("ERROR 08P01, ready I", _client.Bind("s").Sync());
        await ExpectAsync("ERROR 42601, ready I", _client.Parse("SELEC", "bad").Sync());
        await ExpectAsync("ERROR 26000, ready I", _client.Describe('S', "bad").Sync());
    }

    [Fact]
    public Task Binary_parameter_without_a_type_gets_the_inferred_one() => ExpectAsync(
        "parsed, bound, columns n:23, row 42, SELECT 1, ready I", _client.Run("SELECT $1 + 1 AS n", RawClient.Encode(41)).Sync());

    [Fact]
    public async Task Portal_returns_its_rows_in_parts_until_its_transaction_ends()
    {
        await ExpectAsync("BEGIN, ready T", _client.Query("BEGIN"));
        _client.Parse("SELECT * FROM generate_series(1, 5) n").Bind(portal: "p").Describe('P', "p").Message('H');
        Assert.Equal("parsed, bound, columns n:23", await _client.ReadAsync(3));
        await ExpectAsync("row 1, row 2, suspended, ready T", _client.Execute("p", 2).Sync());
        _host.Requests.Clear();
        await ExpectAsync(
            "row 3, row 4, suspended, row 5, SELECT 1, SELECT 0, ready T",
            _client.Execute("p", 2).Execute("p", 2).Execute("p").Sync());
        Assert.Empty(_host.Requests);
        await ExpectAsync("ROLLBACK, ready I", _client.Query("ROLLBACK"));
        await ExpectAsync("ERROR 34000, ready I", _client.Execute("p").Sync());
    }

    [Theory]
    [InlineData("SAVEPOINT a", "ROLLBACK TO a", false)]
    [InlineData("SAVEPOINT a; SAVEPOINT b", "RELEASE b; ROLLBACK TO a", false)]
    [InlineData("SAVEPOINT a", "ROLLBACK; BEGIN", false)]
    [InlineData("SAVEPOINT a", "SAVEPOINT b; ROLLBACK TO b", true)]
    [InlineData("SAVEPOINT a", "RELEASE a; SAVEPOINT b; ROLLBACK TO b", true)]
    [InlineData("SAVEPOINT a; COMMIT; BEGIN", "SAVEPOINT b; ROLLBACK TO b", true)]
    public async Task Rollback_closes_the_portals_that_were_opened_after_its_savepoint(string before, string after, bool staysOpen)
    {
        await _client.Query($"BEGIN; {before}").ReadAsync();
        _client.Parse("SELECT * FROM generate_series(1, 2)").Bind(portal: "p").Execute("p", 1).Sync();
        Assert.Equal("parsed, bound, row 1, suspended, ready T", await _client.ReadAsync());
        Assert.EndsWith("ready T", await _client.Query(after).ReadAsync(), StringComparison.Ordinal);

        await ExpectAsync(staysOpen ? "row 2, SELECT 1, ready T" : "ERROR 34000, ready E", _client.Execute("p").Sync());
    }

    [Theory]
    [InlineData("ROLLBACK TO a", "ROLLBACK", 'E')]
    [InlineData("COMMIT", "COMMIT", 'I')]
    public async Task Portal_does_not_run_after_a_statement_before_it_has_closed_it(string end, string tag, char status)
    {
        var t = await shop.NewTableAsync();
        await _client.Query("BEGIN; SAVEPOINT a").ReadAsync();
        await ExpectAsync("parsed, bound, ready T", _client.Parse($"INSERT INTO {t} VALUES (1, 'a')").Bind(portal: "p").Sync());

        _client.Run(end).Describe('P', "p").Execute("p").Sync();

        await ExpectAsync($"parsed, bound, no data, {tag}, ERROR 34000, ready {status}", _client);
        await _client.Query("ROLLBACK").ReadAsync();
        await ExpectRowsAsync(t, 0);
    }

    [Fact]
    [Long]
    public async Task Commit_does_not_run_after_a_portal_before_it_has_failed()
    {
        var t = await shop.NewTableAsync();
        await _client.Query($"BEGIN; INSERT INTO {t} VALUES (1, 'a')").ReadAsync();
        await _client.Parse(Large).Bind(portal: "p").Execute("p", 1).Sync().ReadAsync();
        _host.Intercept = static (request, _) =>
            Task.FromResult<GeoError?>(request is FetchSqlRows { Ends: false } ? new(GeoErrorKind.Overloaded, "overloaded", "full") : null);

        _client.Execute("p").Run("COMMIT").Sync();

        Assert.EndsWith("ERROR 53000, ready E", await ReadShortAsync(), StringComparison.Ordinal);
        await ExpectAsync("ROLLBACK, ready I", _client.Query("ROLLBACK"));
        await ExpectRowsAsync(t, 0);
    }

    [Fact]
    public async Task Portal_of_a_large_result_continues_without_the_later_writes()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync("BEGIN, INSERT 0 1, ready T", _client.Query($"BEGIN; INSERT INTO {t} VALUES (1, 'a')"));
        _client.Parse($"{Large} UNION ALL SELECT -id, name FROM {t}").Bind(portal: "p").Execute("p", 1).Sync();
        Assert.Equal("parsed, bound, row 1, suspended, ready T", await ReadShortAsync());
        await ExpectAsync("INSERT 0 1, ready T", _client.Query($"INSERT INTO {t} VALUES (2, 'b')"));

        _client.Execute("p", 100).Execute("p", 100).Execute("p").Sync();
        Assert.Equal($"{Rows(2)}, suspended, {Rows(102, 79)}, row -1 a, SELECT 80, SELECT 0, ready T", await ReadShortAsync());

        static string Rows(int first, int count = 100) => string.Join(", ", Enumerable.Range(first, count).Select(static n => $"row {n}"));
    }

    [Theory]
    [Long]
    [InlineData("close")]
    [InlineData("commit")]
    [InlineData("disconnect")]
    public async Task Dropped_portal_ends_the_query_of_its_large_result(string how)
    {
        await ExpectAsync("BEGIN, ready T", _client.Query("BEGIN"));
        await _client.Parse(Large).Bind(portal: "p").Execute("p", 1).Sync().ReadAsync();
        Assert.False(HasEnded());

        _ = how switch
        {
            "close" => _client.Message('C', 'P', "p").Sync(),
            "commit" => _client.Query("COMMIT"),
            _ => _client.Message('X'),
        };
        await _client.ReadAsync();
        await Eventually.HoldsAsync("the query has ended", () => Task.FromResult(HasEnded()));

        bool HasEnded() => _host.Requests.Any(static one => one.Request is FetchSqlRows { Ends: true });
    }

    [Fact]
    [Long]
    public async Task Interrupted_portal_does_not_seem_complete_after_a_savepoint()
    {
        await ExpectAsync("BEGIN, ready T", _client.Query("BEGIN"));
        await ExpectAsync("parsed, bound, SAVEPOINT, ready T", _client.Parse(Large).Bind(portal: "p").Query("SAVEPOINT s"));
        _host.Intercept = static (request, _) =>
            Task.FromResult<GeoError?>(request is FetchSqlRows { Ends: false } ? new(GeoErrorKind.Overloaded, "overloaded", "full") : null);
        _client.Execute("p").Sync();
        Assert.EndsWith("ERROR 53000, ready E", await ReadShortAsync(), StringComparison.Ordinal);
        await ExpectAsync("ROLLBACK, ready T", _client.Query("ROLLBACK TO s"));
        await ExpectAsync("ERROR 55000, ready E", _client.Execute("p").Sync());
    }

    [Theory]
    [InlineData("SELEC 1", "42601")]
    [InlineData("SELECT * FROM nowhere", "42P01")]
    [InlineData("SELECT nothing", "42703")]
    [InlineData("SELECT 1; SELECT 2", "42601")]
    public async Task Named_statement_with_a_mistake_is_not_kept_although_its_Execute_follows(string text, string state)
    {
        await ExpectAsync($"ERROR {state}, ready I", _client.Parse(text, "s").Bind("s").Execute().Sync());
        await ExpectAsync("parsed, bound, row 1, SELECT 1, ready I", _client.Parse("SELECT 1", "s").Bind("s").Execute().Sync());
    }

    [Fact]
    public async Task Named_statement_is_kept_if_only_its_execution_fails()
    {
        await ExpectAsync("parsed, bound, ERROR 22012, ready I", _client.Parse("SELECT 1 / $1", "s").Bind("s", "", "0").Execute().Sync());
        await ExpectAsync("bound, row 1, SELECT 1, ready I", _client.Bind("s", "", "1").Execute().Sync());
    }

    [Fact]
    public async Task Messages_after_an_error_neither_create_nor_close_statements()
    {
        await ExpectAsync("parsed, ready I", _client.Parse("SELECT 1", "kept").Sync());
        await ExpectAsync(
            "parsed, bound, ERROR 42703, ready I", _client.Run("SELECT nothing").Message('C', 'S', "kept").Parse("SELECT 2", "new").Sync());
        await ExpectAsync("bound, row 1, SELECT 1, ERROR 26000, ready I", _client.Bind("kept").Execute().Bind("new").Sync());
    }

    [Theory]
    [InlineData("DEALLOCATE s", "DEALLOCATE")]
    [InlineData("DEALLOCATE ALL", "DEALLOCATE ALL")]
    [InlineData("DISCARD ALL", "DISCARD ALL")]
    public async Task Name_is_free_again_after_a_statement_has_dropped_it(string drop, string tag)
    {
        await ExpectAsync("parsed, ERROR 42P05, ready I", _client.Parse("SELECT 1", "s").Parse("SELECT 2", "s").Sync());
        await ExpectAsync(
            $"parsed, bound, no data, {tag}, parsed, parsed, ready I",
            _client.Run(drop).Parse("SELECT 3", "t").Parse("SELECT 2", "s").Sync());
        await ExpectAsync(
            "bound, row 2, SELECT 1, bound, row 3, SELECT 1, ready I", _client.Bind("s").Execute().Bind("t").Execute().Sync());
    }

    [Fact]
    public async Task EXECUTE_runs_the_statements_of_Parse()
    {
        await _client.Parse("SELECT $1::int + 1", "s").Parse("SET app.user = ann", "u").Parse("EXECUTE again", "again").Sync().ReadAsync();

        await ExpectAsync("parsed, bound, no data, SET, ready I", _client.Run("EXECUTE u").Sync());
        Assert.Contains("row 3", await _client.Query("EXECUTE s(2)").ReadAsync(), StringComparison.Ordinal);
        Assert.Contains("row ann", await _client.Query("SHOW app.user").ReadAsync(), StringComparison.Ordinal);
        await ExpectAsync("ERROR 42P05, ready I", _client.Query("PREPARE s AS SELECT 1"));
        await ExpectAsync("ERROR 54001, ready I", _client.Query("EXECUTE again"));
        await ExpectAsync("DEALLOCATE, ERROR 26000, ready I", _client.Query("DEALLOCATE u; EXECUTE u"));
        await ExpectAsync("DEALLOCATE ALL, PREPARE, ready I", _client.Query("DEALLOCATE ALL; PREPARE s AS SELECT 1"));
    }

    [Fact]
    public async Task Prepared_write_is_refused_when_its_result_has_changed()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync("parsed, ready I", _client.Parse($"INSERT INTO {t} (id) VALUES (1) RETURNING *", "s").Sync());
        await ExpectAsync("ALTER TABLE, ready I", _client.Query($"ALTER TABLE {t} ADD COLUMN more int"));
        await ExpectAsync("bound, ERROR 0A000, ready I", _client.Bind("s").Execute().Sync());
        await ExpectRowsAsync(t, 0);
    }

    [Fact]
    public async Task Statements_portals_and_pending_messages_are_limited()
    {
        await ExpectAsync(
            "parsed, parsed, parsed, ERROR 54000, ready I", _client.Parse("", "a").Parse("", "b").Parse("", "c").Parse("", "d").Sync());
        await ExpectAsync("bound, bound, ERROR 54000, ready I", _client.Bind("a", "p").Bind("a", "q").Bind("a", "r").Sync());
        var t = await shop.NewTableAsync();
        for (var id = 0; id < 5; id++)
        {
            _client.Run($"INSERT INTO {t} VALUES ({id}, '')");
        }

        // They are answered without Sync, but commit only with it.
        Assert.EndsWith("INSERT 0 1", await _client.ReadAsync(20), StringComparison.Ordinal);
        await ExpectAsync("ERROR 34000, ready I", _client.Execute("missing").Sync());
        await ExpectRowsAsync(t, 0);
    }

    [Fact]
    public async Task Invalid_content_is_an_error_and_the_connection_continues()
    {
        await ExpectAsync("ERROR 22021, ready I", _client.Message('Q', new byte[] { 0xc3, 0x28, 0 }));
        await ExpectAsync("parsed, ERROR 22021, ready I", _client.Run("SELECT $1", "a\0").Sync());
        await ExpectAsync("ERROR 08P01, ready I", _client.Message('B', "", "", (short)-1).Sync());
        await ExpectAsync("ERROR 0A000, ready I", _client.Message('F', 1));
    }

    [Theory]
    [InlineData('Q', int.MaxValue, "54000")]
    [InlineData('E', 1 << 20, "54000")]
    [InlineData('Q', 3, "08P01")]
    [InlineData('?', 100, "08P01")]
    public Task Wrong_header_ends_the_connection_before_the_content_arrives(char type, int length, string state) =>
        ExpectAsync($"FATAL {state}, closed", _client.Bytes(type, length));

    [Fact]
    public async Task Copy_continues_its_simple_query_with_the_collected_data()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync(
            "INSERT 0 1, copy in", _client.Query($"INSERT INTO {t} VALUES (1, 'a'); COPY {t} FROM STDIN; COPY {t} TO STDOUT"));
        await ExpectAsync(
            "COPY 1, copy out, data 1\ta, data 2\tb, copy done, COPY 2, ready I",
            _client.Message('d', "2\t"u8.ToArray()).Message('d', "b\n"u8.ToArray()).Message('c'));
    }

    [Fact]
    public async Task Copy_of_a_portal_ignores_the_Sync_before_its_data()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync("parsed, bound, no data, copy in", _client.Run($"COPY {t} FROM STDIN").Sync());
        await ExpectAsync("COPY 1, ready I", _client.Message('d', "1\ta\n"u8.ToArray()).Message('c').Sync());
        await ExpectRowsAsync(t, 1);
    }

    [Fact]
    public async Task Copy_that_fails_undoes_its_query_and_its_earlier_pieces()
    {
        var t = await shop.NewTableAsync();
        var query = $"INSERT INTO {t} VALUES (1, 'a'); COPY {t} FROM STDIN";
        await ExpectAsync("INSERT 0 1, copy in", _client.Query(query));
        await ExpectAsync("ERROR 57014, ready I", _client.Message('f', "no file"));
        await ExpectAsync("INSERT 0 1, copy in", _client.Query(query));
        await ExpectAsync("ERROR 57014, ready I", _client.Message('d', s_threePieces).Message('f', "no file"));
        await ExpectAsync("INSERT 0 1, copy in", _client.Query(query));
        await ExpectAsync("ERROR 23505, ready I", _client.Message('d', s_threePieces).Message('d', s_threePieces).Message('c'));
        await ExpectRowsAsync(t, 0);
    }

    [Fact]
    public async Task Copy_in_pieces_has_one_tag_in_both_protocols()
    {
        var t = await shop.NewTableAsync();
        await ExpectAsync("copy in", _client.Query($"COPY {t} FROM STDIN; DELETE FROM {t}"));
        await ExpectAsync("COPY 4, DELETE 4, ready I", _client.Message('d', s_threePieces).Message('c'));
        await ExpectAsync("parsed, bound, no data, copy in", _client.Run($"COPY {t} FROM STDIN").Sync());
        await ExpectAsync("COPY 4, ready I", _client.Message('d', s_threePieces).Message('c').Sync());
        await ExpectAsync("parsed, bound, no data, copy in", _client.Run($"COPY {t} FROM STDIN").Sync());
        await ExpectAsync("ERROR 23505, ready I", _client.Message('d', s_threePieces).Message('c').Sync());
        await ExpectRowsAsync(t, 4);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refused_request_leaves_a_failed_block(bool isBeginRefused)
    {
        var t = await shop.NewTableAsync();
        if (!isBeginRefused)
        {
            await ExpectAsync("BEGIN, INSERT 0 1, ready T", _client.Query($"BEGIN; INSERT INTO {t} VALUES (1, 'a')"));
        }

        _host.Intercept = static (_, _) => Task.FromResult<GeoError?>(new(GeoErrorKind.Overloaded, "overloaded", "full"));
        await ExpectAsync("ERROR 53000, ready E", _client.Query(isBeginRefused ? "BEGIN" : "SELECT 1"));
        _host.Intercept = null;
        await ExpectAsync("ERROR 25P02, ready E", _client.Query($"INSERT INTO {t} VALUES (2, 'b')"));
        await ExpectAsync("ROLLBACK, ready I", _client.Query("COMMIT"));
        await ExpectRowsAsync(t, 0);
    }

    [Fact]
    public async Task Request_with_an_unknown_outcome_ends_the_connection_with_40003()
    {
        await ExpectAsync("BEGIN, ready T", _client.Query("BEGIN"));
        _host.Intercept = static (_, _) => Task.FromResult<GeoError?>(new(GeoErrorKind.OutcomeUnknown, "node-stopped", "stopped"));
        await ExpectAsync("FATAL 40003, closed", _client.Query("COMMIT"));
    }

    [Fact]
    public async Task Closed_connection_cancels_its_statement_and_rolls_back()
    {
        await ExpectAsync("BEGIN, ready T", _client.Query("BEGIN"));
        _host.Intercept = PostgresHost.HoldUntilCancelled("SELECT 'held'");
        await _client.Query("SELECT 'held'").SendAsync();
        await _host.UntilSentAsync("SELECT 'held'");
        await _client.DisposeAsync();
        await _host.UntilSentAsync("ROLLBACK");
    }

    [Fact]
    public async Task Cancel_request_needs_the_secret_and_names_the_node()
    {
        _host.Intercept = PostgresHost.HoldUntilCancelled("SELECT 'held'");
        await _client.Query("SELECT 'held'").SendAsync();
        await _host.UntilSentAsync("SELECT 'held'");
        await using var other = await PostgresHost.StartAsync(shop, node: 2);
        await CancelAsync(_host, _client.Key.Secret + 1);
        await CancelAsync(other, _client.Key.Secret);
        Assert.Equal(1, Assert.IsType<CancelSql>(Assert.Single(other.Requests).Request).Node);
        Assert.False(_host.LastCancellation.IsCancellationRequested);

        await CancelAsync(_host, _client.Key.Secret);
        await ExpectAsync("ERROR 57014, ready I", _client);
        await ExpectAsync("columns n:23, row 1, SELECT 1, ready I", _client.Query("SELECT 1 AS n"));
    }

    [Fact]
    [Long]
    public async Task Cancel_request_ends_an_endless_loop()
    {
        const string Loop = "DO 'BEGIN LOOP BEGIN NULL; EXCEPTION WHEN others THEN NULL; END; END LOOP; END'";
        var began = shop.Cluster.Now;
        var answer = _client.Query(Loop).ReadAsync();
        await _host.UntilSentAsync(Loop);

        // A request that arrives before the statement has no effect.
        await Eventually.HoldsAsync("the loop has ended", async () =>
        {
            await CancelAsync(_host, _client.Key.Secret);
            return answer.IsCompleted;
        });

        Assert.Equal("ERROR 57014, ready I", await answer);
        Assert.True(shop.Cluster.Now - began < TimeSpan.FromSeconds(20), "only its timeout has ended the loop");
    }

    [Fact]
    public async Task Stopping_host_ends_idle_connections_and_lets_transactions_commit()
    {
        await using var host = await PostgresHost.StartAsync(
            shop, static services => services.AddSingleton(new PostgresLimits { StopTimeout = Eventually.Limit }));
        await using var idle = await host.ConnectAsync();
        await using var busy = await host.ConnectAsync();
        await ExpectAsync("BEGIN, ready T", busy.Query("BEGIN"));
        var stop = host.App.StopAsync(TestContext.Current.CancellationToken);
        await ExpectAsync("FATAL 57P01, closed", idle);
        await ExpectAsync("COMMIT, ready I", busy.Query("COMMIT"));
        await ExpectAsync("FATAL 57P01, closed", busy);
        await stop;
    }

    private static async Task ExpectAsync(string answers, RawClient sent) => Assert.Equal(answers, await sent.ReadAsync());

    private Task ExpectRowsAsync(string table, int count) =>
        ExpectAsync($"columns count:20, row {count}, SELECT 1, ready I", _client.Query($"SELECT count(*) FROM {table}"));

    private async Task CancelAsync(PostgresHost at, int secret)
    {
        await using var canceller = await RawClient.OpenAsync(at.Port);
        await ExpectAsync("closed", canceller.Packet(RawClient.CancelCode, _client.Key.ProcessId, secret));
    }

    private async Task<string> ReadShortAsync() =>
        (await _client.ReadAsync()).Replace($" {new string('x', LargeChars)}", "", StringComparison.Ordinal);
}
