using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Observability;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Requests;
using OrleansGeo.Security;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Api.Access;
using OrleansGeo.Tests.Api.Conformance;
using OrleansGeo.Tests.Deployment.Certificates;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>The start of a connection: negotiation, TLS, passwords, rights and limits.</summary>
public sealed class StartupTests(ShopCluster shop) : IClassFixture<ShopCluster>, IDisposable
{
    private readonly KeyFile _keys = new();
    private readonly TestAuthority _authority = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _keys.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task Server_without_a_node_refuses_connections()
    {
        var remote = new Loopback(shop.Cluster.StoreOf(1));
        await using var host = await PostgresHost.StartAsync(shop, services => services.AddSingleton<IGeoStore>(remote));
        await using var client = await RawClient.OpenAsync(host.Port);
        Assert.Contains("FATAL 0A000", await client.Startup("user", "ann", "database", "shop").ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Startup_negotiates_encryption_the_version_and_settings()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await RawClient.OpenAsync(host.Port);
        Assert.Equal(('N', 'N'), (await client.AskAsync(RawClient.GssCode), await client.AskAsync(RawClient.TlsCode)));
        client.Packet(
            (3 << 16) + 2, "user", "shop", "_pq_.new", "1", "DateStyle", "ISO",
            "options", @"-c application_name=a\ b --statement-timeout=5s", "");
        Assert.Equal("version 30000 1 _pq_.new, ok, ready I", await client.ReadAsync());
        Assert.Equal(("a b", "UTF8"), (client.Settings["application_name"], client.Settings["client_encoding"]));
        Assert.Contains("row 5s", await client.Query("SHOW statement_timeout").ReadAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ok, FATAL 3D000", "user", "ann")]
    [InlineData("ok, FATAL 42704", "user", "shop", "nothing", "1")]
    [InlineData("FATAL 28000", "database", "shop")]
    [InlineData("FATAL 42601", "user", "shop", "options", "-x")]
    [InlineData("FATAL 0A000", "user", "shop", "replication", "database")]
    [InlineData("FATAL 0A000", "user", "shop", "replication", "on")]
    [InlineData("FATAL 22023", "user", "shop", "replication", "o")]
    public async Task Wrong_startup_message_is_refused(string answers, params string[] parameters)
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await RawClient.OpenAsync(host.Port);
        Assert.Equal($"{answers}, closed", await client.Startup(parameters).ReadAsync());
    }

    [Theory]
    [InlineData("false")]
    [InlineData("OFF")]
    [InlineData("n")]
    [InlineData("0")]
    public async Task Client_may_say_that_it_wants_no_replication(string value)
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await RawClient.OpenAsync(host.Port);
        Assert.Equal("ok, ready I", await client.Startup("user", "shop", "replication", value).ReadAsync());
    }

    [Fact]
    public async Task Other_protocols_are_refused_and_silent_clients_are_closed()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var http = await RawClient.OpenAsync(host.Port);
        await using var old = await RawClient.OpenAsync(host.Port);
        Assert.Equal("FATAL 08P01, closed", await http.Bytes("GET / HTTP/1.1").ReadAsync());
        Assert.Equal("FATAL 0A000, closed", await old.Packet(2 << 16).ReadAsync());
        await using var impatient = await PostgresHost.StartAsync(
            shop, static services => services.AddSingleton(new PostgresLimits { StartupTimeout = TimeSpan.FromMilliseconds(1) }));
        await using var silent = await RawClient.OpenAsync(impatient.Port);
        Assert.Equal("closed", await silent.ReadAsync());
    }

    [Theory]
    [InlineData(1, 100)]
    [InlineData(100, 1)]
    public async Task Connections_are_limited_for_the_node_and_for_an_address(int ofNode, int ofAddress)
    {
        await using var host = await PostgresHost.StartAsync(shop, services => services
            .AddSingleton(new PostgresLimits { ConnectionsMax = ofNode }).AddSingleton(new CallerLimits { ConnectionsMax = ofAddress }));
        var metrics = host.App.Services.GetRequiredService<PrometheusEndpoint>();
        await using var first = await host.ConnectAsync();
        await using var second = await RawClient.OpenAsync(host.Port);
        Assert.EndsWith("FATAL 53300, closed", await second.Startup("user", "shop").ReadAsync(), StringComparison.Ordinal);
        Assert.Contains("\norleansgeo_sql_connections{} 1\n", metrics.Render(), StringComparison.Ordinal);
        Assert.Contains("\norleansgeo_sql_connection_errors_total{sqlstate=\"53300\"} 1\n", metrics.Render(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Password_is_asked_only_inside_TLS_and_must_allow_the_database()
    {
        var (reader, stranger) = (_keys.Add("reader", "read:shop"), _keys.Add("stranger", "admin:other"));
        await using var host = await StartWithKeysAsync();
        await using var plain = await RawClient.OpenAsync(host.Port);
        Assert.Equal("FATAL 28000, closed", await plain.Startup("user", "shop").ReadAsync());
        await using var unknown = await SignInAsync(host, reader + "x", "FATAL 28P01, closed");
        await using var empty = await SignInAsync(host, "", "FATAL 28P01, closed");
        await using var forbidden = await SignInAsync(host, stranger, "FATAL 42501, closed");
        Assert.Empty(host.Requests);

        await using var client = await SignInAsync(host, reader);
        Assert.Equal("ERROR 42501, ready I", await client.Query($"DELETE FROM {await shop.NewTableAsync()}").ReadAsync());
        Assert.Equal("reader", host.Requests.Last().Options.Source!.Key);
    }

    [Fact]
    public async Task Removed_key_fails_its_next_statement()
    {
        var key = _keys.Add("leaving", "read:shop");
        await using var host = await StartWithKeysAsync();
        await using var client = await SignInAsync(host, key);
        await File.WriteAllTextAsync(_keys.Path, "", Cancellation);
        _keys.Add("staying", "read:shop");
        host.App.Services.GetRequiredService<Reloaded<ApiKeyRing>>().Reload();
        Assert.Equal("FATAL 28P01, closed", await client.Query("SELECT 1").ReadAsync());
    }

    [Fact]
    public async Task Key_above_its_rate_can_still_end_its_transaction()
    {
        var key = _keys.Add("slow", ["read:shop"], ["requests-per-second=1"]);
        await using var host = await StartWithKeysAsync(new HandTime());
        await using var client = await SignInAsync(host, key);
        Assert.Equal("BEGIN, ready T", await client.Query("BEGIN").ReadAsync());
        Assert.Equal("ERROR 53000, ready E", await client.Query("SELECT 1").ReadAsync());
        Assert.Equal("ERROR 53000, ready E", await client.Query("ROLLBACK; SELECT 1").ReadAsync());
        Assert.Equal("ROLLBACK, ready I", await client.Query("ROLLBACK").ReadAsync());
    }

    [Theory]
    [InlineData("DISCARD ALL")]
    [InlineData("SET SESSION AUTHORIZATION DEFAULT;RESET ALL;CLOSE ALL")]
    public async Task Statement_behind_the_reset_of_a_pool_never_runs_after_its_refusal(string reset)
    {
        var key = _keys.Add("slow", ["read:shop"], ["requests-per-second=1"]);
        await using var host = await StartWithKeysAsync(new HandTime());
        await using var client = await SignInAsync(host, key);
        Assert.Equal("empty, ready I", await client.Query("").ReadAsync());
        Assert.DoesNotContain("ERROR", await client.Query(reset).ReadAsync(), StringComparison.Ordinal);
        Assert.Equal("ERROR 53000, ready I", await client.Query(string.Join(';', Enumerable.Repeat(reset, 100))).ReadAsync());
        host.Intercept = static (_, _) => Task.FromResult<GeoError?>(new(GeoErrorKind.Overloaded, "overloaded", "full"));
        Assert.Equal("FATAL 53000, closed", await client.Query(reset).ReadAsync());
    }

    [Fact]
    public async Task Options_choose_optimistic_transactions()
    {
        var t = await shop.NewTableAsync();
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await RawClient.OpenAsync(host.Port);
        await client.Startup("user", "ann", "database", "shop", "options", "-c geo.optimistic_transactions=on").ReadAsync();
        Assert.Equal("BEGIN, DELETE 0, ready T", await client.Query($"BEGIN; DELETE FROM {t}").ReadAsync());
        Assert.Equal("ERROR 0A000, ready E", await client.Query($"SELECT FROM {t} FOR UPDATE NOWAIT").ReadAsync());
    }

    [Fact]
    [Long]
    public async Task Large_result_counts_only_with_its_current_piece_and_can_be_cancelled()
    {
        await using var host = await PostgresHost.StartAsync(
            shop, static services => services.AddSingleton(new NodeMemory(8 << 20)));
        await using var reader = await host.ConnectAsync();
        await using var other = await host.ConnectAsync();
        var (pieces, answered) = (0, "");
        host.Intercept = async (request, _) =>
        {
            if (request is FetchSqlRows && ++pieces == 12)
            {
                answered = await other.Query(new string(' ', 100_000)).ReadAsync();
            }

            return null;
        };
        reader.Query("SELECT repeat('x', 10000) FROM generate_series(1, 2000)");
        Assert.EndsWith("SELECT 2000, ready I", await reader.ReadAsync(), StringComparison.Ordinal);
        Assert.Equal("empty, ready I", answered);

        // The client reads nothing yet, so the node is writing rows when the request arrives.
        await reader.Query("SELECT repeat('x', 10000) FROM generate_series(1, 20000)").ReadAsync(2);
        await using var canceller = await RawClient.OpenAsync(host.Port);
        await canceller.Packet(RawClient.CancelCode, reader.Key.ProcessId, reader.Key.Secret).ReadAsync();
        Assert.EndsWith("ERROR 57014, ready I", await reader.ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task Interrupted_large_result_makes_its_transaction_fail()
    {
        const string Large = "SELECT repeat('x', 10000) FROM generate_series(1, 2000)";
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();
        Assert.EndsWith("SELECT 2000, ready T", await client.Query($"BEGIN; {Large}").ReadAsync(), StringComparison.Ordinal);

        host.Intercept = static (request, _) =>
            Task.FromResult<GeoError?>(request is FetchSqlRows { Ends: false } ? new(GeoErrorKind.Overloaded, "overloaded", "full") : null);
        Assert.EndsWith("ERROR 53000, ready E", await client.Query(Large).ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_has_its_limit_of_open_transactions()
    {
        var (key, t) = (_keys.Add("one", ["write:shop"], ["open-transactions=1"]), await shop.NewTableAsync());
        await using var host = await StartWithKeysAsync();
        await using var first = await SignInAsync(host, key);
        await using var second = await SignInAsync(host, key);
        Assert.Equal("BEGIN, DELETE 0, ready T", await first.Query($"BEGIN; DELETE FROM {t}").ReadAsync());
        Assert.Equal("BEGIN, ERROR 53000, ready E", await second.Query($"BEGIN; DELETE FROM {t}").ReadAsync());
        Assert.Equal("COMMIT, ready I", await first.Query("COMMIT").ReadAsync());
        Assert.Equal("ROLLBACK, BEGIN, DELETE 0, ready T", await second.Query($"ROLLBACK; BEGIN; DELETE FROM {t}").ReadAsync());
    }

    [Fact]
    public async Task Client_encoding_converts_queries_and_results()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await RawClient.OpenAsync(host.Port);
        await client.Startup("user", "ann", "database", "shop", "client_encoding", "WIN1252").ReadAsync();

        client.Message('Q', "SELECT ascii('"u8.ToArray(), '\u0080', "') a, chr(233) b; SELECT chr(1078)");

        Assert.Equal("columns a:23 b:25, row 8364 0xe9, SELECT 1, ERROR 22P05, ready I", await client.ReadAsync());
    }

    [Fact]
    public async Task Token_is_a_password_until_it_expires()
    {
        var clock = new HandClock();
        await using var issuer = await LoopbackIssuer.StartAsync(clock);
        await using var host = await PostgresHost.StartAsync(
            shop,
            services => new SecuritySettings { Tokens = TokenHost.SettingsOf(issuer) }.AddTo(services.AddSingleton<TimeProvider>(clock)),
            _authority.Issue("sql"));
        var token = issuer.Token("""{"grants":["read:shop"]}""");
        await using var client = await SignInAsync(host, token);
        clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal("FATAL 57P01, closed", await client.Query("SELECT 1").ReadAsync());
        await using var late = await SignInAsync(host, token, "FATAL 28P01, closed");
    }

    [Fact]
    public async Task Pool_with_an_expired_token_continues_after_one_retry()
    {
        var clock = new HandClock();
        await using var issuer = await LoopbackIssuer.StartAsync(clock);
        await using var host = await PostgresHost.StartAsync(
            shop,
            services => new SecuritySettings { Tokens = TokenHost.SettingsOf(issuer) }.AddTo(services.AddSingleton<TimeProvider>(clock)),
            _authority.Issue("sql"));
        await using var source = new NpgsqlDataSourceBuilder(
                $"Host=localhost;Port={host.Port};Database=shop;Username=app;SSL Mode=VerifyFull;"
                + $"Root Certificate={_authority.Path};Timeout=120;Command Timeout=120")
            .UsePasswordProvider(_ => NewToken(), (_, _) => ValueTask.FromResult(NewToken())).Build();
        foreach (var idle in await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => source.OpenConnectionAsync(Cancellation).AsTask())))
        {
            await idle.DisposeAsync();
        }

        clock.Advance(TimeSpan.FromDays(1));
        await using var select = source.CreateCommand("SELECT 1");
        var ended = await Assert.ThrowsAsync<PostgresException>(() => select.ExecuteScalarAsync(Cancellation));

        Assert.True(ended.IsTransient, ended.Message);
        Assert.Contains("token expired", ended.Message, StringComparison.Ordinal);
        await using var retry = source.CreateCommand("SELECT 1");
        Assert.Equal(1, await retry.ExecuteScalarAsync(Cancellation));

        string NewToken() => issuer.Token("""{"grants":["read:shop"]}""");
    }

    [Fact]
    public async Task Expired_token_lets_a_transaction_continue_for_ten_minutes()
    {
        var clock = new HandClock();
        await using var issuer = await LoopbackIssuer.StartAsync(clock);
        await using var host = await PostgresHost.StartAsync(
            shop,
            services => new SecuritySettings { Tokens = TokenHost.SettingsOf(issuer) }.AddTo(services.AddSingleton<TimeProvider>(clock)),
            _authority.Issue("sql"));
        var token = issuer.Token($$"""{"grants":["read:shop"],"exp":{{clock.GetUtcNow().AddMinutes(1).ToUnixTimeSeconds()}}}""");
        await using var prompt = await SignInAsync(host, token);
        await using var slow = await SignInAsync(host, token);
        await prompt.Query("BEGIN").ReadAsync();
        await slow.Query("BEGIN").ReadAsync();

        clock.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal("parsed, parameters, columns a:23, ready T", await prompt.Parse("SELECT 1 a").Describe('S').Sync().ReadAsync());
        Assert.Equal("COMMIT, ready I", await prompt.Query("COMMIT").ReadAsync());
        Assert.Equal("FATAL 57P01, closed", await prompt.Query("BEGIN").ReadAsync());

        clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("FATAL 28P01, closed", await slow.Query("COMMIT").ReadAsync());
    }

    [Theory]
    [Long]
    [InlineData(true, "COMMIT; DROP TABLE #; BEGIN", "COMMIT, FATAL 28P01, closed")]
    [InlineData(true, "ROLLBACK; BEGIN", "ROLLBACK, FATAL 28P01, closed")]
    [InlineData(true, "INSERT INTO # VALUES (1); END; TABLE #", "INSERT 0 1, COMMIT, FATAL 28P01, closed")]
    [InlineData(false, "COMMIT; DROP TABLE #; BEGIN", "COMMIT, parsed, bound, FATAL 28P01, closed")]
    [InlineData(true, "COMMIT AND CHAIN", "ERROR 0A000, ready E")]
    [InlineData(true, "ALTER DATABASE shop SURVIVE ZONE FAILURE", "ERROR 28P01, ready E")]
    public async Task Expired_token_runs_nothing_after_its_transaction(bool isSimple, string text, string end)
    {
        var (clock, table) = (new HandClock(), await shop.NewTableAsync());
        await using var issuer = await LoopbackIssuer.StartAsync(clock);
        await using var host = await PostgresHost.StartAsync(
            shop,
            services => new SecuritySettings { Tokens = TokenHost.SettingsOf(issuer) }.AddTo(services.AddSingleton<TimeProvider>(clock)),
            _authority.Issue("sql"));
        var token = issuer.Token($$"""{"grants":["admin:shop"],"exp":{{clock.GetUtcNow().AddMinutes(1).ToUnixTimeSeconds()}}}""");
        await using var client = await SignInAsync(host, token);
        await client.Query("BEGIN").ReadAsync();
        clock.Advance(TimeSpan.FromMinutes(10));

        text = text.Replace("#", table, StringComparison.Ordinal);
        var sent = isSimple ? client.Query(text) : text.Split(';').Aggregate(client, static (all, one) => all.Run(one)).Sync();

        Assert.EndsWith(end, await sent.ReadAsync(), StringComparison.Ordinal);
        await using var other = await SignInAsync(host, issuer.Token("""{"grants":["read:shop"]}"""));
        Assert.DoesNotContain("ERROR", await other.Query($"TABLE {table}").ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Npgsql_runs_batches_and_prepared_statements_over_TLS()
    {
        var (key, t) = (_keys.Add("app", "write:shop"), await shop.NewTableAsync());
        await using var host = await StartWithKeysAsync();
        await using var source = NpgsqlDataSource.Create(
            $"Host=localhost;Port={host.Port};Database=shop;Username=app;Password={key};SSL Mode=VerifyFull;"
            + $"Root Certificate={_authority.Path};Timeout=120;Command Timeout=120");
        await using (var connection = await source.OpenConnectionAsync(Cancellation))
        {
            await using var transaction = await connection.BeginTransactionAsync(Cancellation);
            await using var insert = new NpgsqlCommand(
                $"INSERT INTO {t} VALUES (@id, @name); UPDATE {t} SET name = name || '!'", connection);
            insert.Parameters.AddWithValue("id", 7);
            insert.Parameters.AddWithValue("name", new string('é', 40_000));
            await insert.PrepareAsync(Cancellation);
            Assert.Equal(2, await insert.ExecuteNonQueryAsync(Cancellation));
            await transaction.CommitAsync(Cancellation);
            var duplicate = await Assert.ThrowsAsync<PostgresException>(() => insert.ExecuteNonQueryAsync(Cancellation));
            Assert.Equal(("23505", $"{t}_pkey"), (duplicate.SqlState, duplicate.ConstraintName));
        }

        await using var select = source.CreateCommand($"SELECT name FROM {t}");
        Assert.Equal(new string('é', 40_000) + "!", await select.ExecuteScalarAsync(Cancellation));
    }

    [Fact]
    public void Silo_with_keys_needs_a_certificate_for_its_SQL_port() => Assert.Contains(
        new SiloSettings { SqlPort = 7500, Security = new() { ApiKeys = "keys", Insecure = true } }.Wrong(),
        static wrong => wrong.StartsWith("--sql-port needs --https-certificate", StringComparison.Ordinal));

    private Task<PostgresHost> StartWithKeysAsync(TimeProvider? time = null) => PostgresHost.StartAsync(
        shop, services => services.AddSingleton(time ?? new HandTime()).AddGeoApiKeys(_keys.Path), _authority.Issue("sql"));

    private async Task<RawClient> SignInAsync(PostgresHost host, string password, string answers = "ok, ready I")
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(_authority.Path);
        var client = await RawClient.OpenAsync(host.Port);
        await client.EncryptAsync(new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = trust });
        Assert.Equal("password", await client.Startup("user", "shop").ReadAsync());
        Assert.Equal(answers, await client.Message('p', password).ReadAsync());
        return client;
    }
}
