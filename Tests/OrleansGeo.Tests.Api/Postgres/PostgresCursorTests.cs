namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Compares cursors with those of PostgreSQL, message by message.</summary>
[Long]
public sealed class PostgresCursorTests(ShopCluster shop, ReferenceServer server)
    : IClassFixture<ShopCluster>, IClassFixture<ReferenceServer>, IAsyncLifetime
{
    private const string Five = "SELECT generate_series FROM generate_series(1, 5)";

    private const string Values = """
        SELECT n, 1.50::numeric(6,2), 'é'::char(3), NULL::text, '2024-03-01 12:00+00'::timestamptz, '1 day'::interval, ARRAY[n, NULL],
            '{"b": 1,  "a": 2}'::json, '{"b": 1.0}'::jsonb, '\x00ff'::bytea, 0.1::real, 'a', 'pg_class'::regclass, 'int4'::regtype,
            ROW(n, ROW('x'::text, NULL::date), ARRAY['2024-03-01'::date]), ARRAY[ROW(1, true), NULL], '1 2'::int2vector, 'n'::name,
            '-0'::float8, 'NaN'::numeric, '12:00'::time, 'a'::"char", 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid
        FROM generate_series(1, 9) n
        """;

    private static readonly string[] s_directions =
    [
        "", "NEXT", "PRIOR", "FIRST", "LAST", "ALL", "FORWARD", "BACKWARD", "FORWARD ALL", "BACKWARD ALL",
        "#", "#", "FORWARD #", "BACKWARD #", "ABSOLUTE #", "ABSOLUTE #", "RELATIVE #",
    ];

    private ComparedConnections _both = null!;

    public async ValueTask InitializeAsync() => _both = await ComparedConnections.OpenAsync(shop, server);

    public ValueTask DisposeAsync() => _both.DisposeAsync();

    // The wide rows fill several pages, most of which are in a file.
    [Theory]
    [InlineData("SCROLL", 0, 1)]
    [InlineData("SCROLL", 5, 1)]
    [InlineData("SCROLL", 20, 12_000)]
    [InlineData("NO SCROLL", 0, 1)]
    [InlineData("NO SCROLL", 9, 1)]
    public async Task Generated_moves_give_the_same_rows_and_errors(string scroll, int rows, int width)
    {
        var random = new Random(rows);
        var declare = $"DECLARE c {scroll} CURSOR WITH HOLD FOR SELECT n, repeat('x', {width}) FROM generate_series(1, {rows}) n";
        for (var round = 0; round < (scroll == "SCROLL" ? 4 : 80); round++)
        {
            await _both.QueryAsync("CLOSE ALL", declare);
            await _both.QueryAsync(Enumerable.Range(0, scroll == "SCROLL" ? 80 : 5).Select(_ =>
            {
                var count = random.Next(3) == 0 ? random.Next(-rows - 2, rows + 3) : random.Next(-1, 3);
                var direction = s_directions[random.Next(s_directions.Length)].Replace("#", $"{count}", StringComparison.Ordinal);
                return $"{(random.Next(3) == 0 ? "MOVE" : "FETCH")} {direction} {(random.Next(2) == 0 ? "FROM" : "")} c";
            }));
        }
    }

    [Theory]
    [InlineData($"DECLARE c CURSOR FOR {Five}|DECLARE c CURSOR FOR {Five}; FETCH 2 c; MOVE c; FETCH ALL IN c; CLOSE c; FETCH c")]
    [InlineData($"BEGIN|DECLARE c CURSOR FOR {Five}|DECLARE c CURSOR FOR {Five}|FETCH c|CLOSE c|ROLLBACK|CLOSE c")]
    [InlineData($"BEGIN; DECLARE a CURSOR FOR {Five}; DECLARE b CURSOR WITH HOLD FOR {Five}; FETCH b; COMMIT|FETCH a|FETCH b|?")]
    [InlineData($"DECLARE a CURSOR WITH HOLD FOR {Five}|BEGIN; DECLARE b CURSOR WITH HOLD FOR {Five}; FETCH a; ROLLBACK|FETCH a|?")]
    [InlineData($"DECLARE a CURSOR WITH HOLD FOR {Five}; SELECT 1 / 0|?|DECLARE b CURSOR WITH HOLD FOR {Five}; SELECT 1|?|DISCARD ALL|?")]
    [InlineData($"BEGIN; DECLARE a CURSOR WITH HOLD FOR {Five}; COMMIT; SELECT 1 / 0|?|BEGIN; CLOSE a; ROLLBACK|?")]
    [InlineData($"BEGIN; DECLARE a CURSOR WITH HOLD FOR {Five}; SELECT 1 / 0|COMMIT|?")]
    [InlineData($"BEGIN; DECLARE a CURSOR FOR {Five}; SAVEPOINT s; DECLARE b CURSOR FOR {Five}; FETCH a; ROLLBACK TO s; FETCH a|?")]
    [InlineData($"BEGIN; SAVEPOINT r; SAVEPOINT s; DECLARE a CURSOR FOR {Five}; RELEASE s; SAVEPOINT t; ROLLBACK TO t|?|ROLLBACK TO r|?")]
    [InlineData($"BEGIN; DECLARE a NO SCROLL CURSOR WITH HOLD FOR {Five}; SAVEPOINT s; FETCH PRIOR a|ROLLBACK TO s|?|COMMIT|?")]
    [InlineData($"DECLARE next BINARY INSENSITIVE NO SCROLL CURSOR WITH HOLD FOR {Five}|FETCH next|FETCH NEXT next|FETCH +2 next|?")]
    [InlineData("DECLARE \"A b\" ASENSITIVE SCROLL CURSOR WITH HOLD FOR VALUES (1), (2)|FETCH LAST \"A b\"|?")]
    [InlineData("DECLARE c CURSOR WITH HOLD FOR SELECT FROM generate_series(1, 3)|FETCH 2 c|FETCH 3000000000 c|FETCH 1.5 c|FETCH")]
    [InlineData($"DECLARE c SCROLL NO SCROLL CURSOR WITH HOLD FOR {Five}|DECLARE c INSENSITIVE ASENSITIVE CURSOR WITH HOLD FOR {Five}")]
    [InlineData("DECLARE c CURSOR WITH HOLD FOR SELECT missing|DECLARE c CURSOR WITH HOLD FOR SELECT 1 INTO other|?")]
    public Task Cursors_follow_transactions_and_savepoints(string queries) => _both.QueryAsync(queries.Split('|').Select(static text =>
        text == "?" ? "SELECT name, statement, is_holdable, is_binary, is_scrollable FROM pg_cursors ORDER BY 1" : text));

    [Fact]
    public async Task A_cursor_has_the_rows_of_its_DECLARE()
    {
        await _both.QueryAsync(
            "CREATE TABLE seen (id int PRIMARY KEY)", "BEGIN; INSERT INTO seen VALUES (1), (2); DECLARE c CURSOR FOR TABLE seen ORDER BY 1",
            "DELETE FROM seen; INSERT INTO seen VALUES (3); FETCH ALL c", "DECLARE d CURSOR FOR SELECT id FROM seen FOR UPDATE",
            "FETCH d; FETCH PRIOR d", "ROLLBACK", "DECLARE c CURSOR WITH HOLD FOR SELECT id FROM seen FOR UPDATE",
            "DECLARE c CURSOR WITH HOLD FOR WITH gone AS (DELETE FROM seen RETURNING id) TABLE gone",
            "DECLARE c CURSOR WITH HOLD FOR DELETE FROM seen", "BEGIN", "DECLARE c INSENSITIVE CURSOR FOR SELECT id FROM seen FOR SHARE");
    }

    [Fact]
    public async Task Each_FETCH_chooses_the_format_and_the_settings_of_its_values()
    {
        await _both.QueryAsync($"DECLARE c CURSOR WITH HOLD FOR {Values}", $"DECLARE b BINARY CURSOR WITH HOLD FOR {Values}", "FETCH c");
        await _both.QueryAsync("SET TimeZone = 'Asia/Tokyo'; SET DateStyle = German; SET IntervalStyle = iso_8601; FETCH c; FETCH b");
        await _both.SendAsync(static client => client.RunBinary("FETCH c").Run("FETCH b").Sync());
    }

    [Theory]
    [InlineData("now()::date", "SET LOCAL TimeZone = 'Asia/Tokyo'")]
    [InlineData("(SELECT date '2024-03-01'::text)", "SET DateStyle = German; COMMIT; RESET DateStyle")]
    [InlineData("concat(interval '1 day')", "SELECT set_config('IntervalStyle', 'iso_8601', true)")]
    [InlineData("current_setting('shop.user', true)", "SET shop.user = 7")]
    public async Task A_FETCH_is_refused_after_a_change_of_a_setting_of_its_query(string value, string change)
    {
        await _both.Own.Query($"BEGIN; DECLARE c CURSOR WITH HOLD FOR SELECT {value}; {change}").ReadAsync();

        Assert.StartsWith("ERROR 0A000", await _both.Own.Query("FETCH c").ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public Task Other_changes_of_settings_leave_a_cursor_usable() => _both.QueryAsync(
        "BEGIN; DECLARE c CURSOR WITH HOLD FOR SELECT n, timestamptz '2024-03-01 20:00+00'::date FROM generate_series(1, 3) n",
        "SET DateStyle = German; FETCH c", "SAVEPOINT s; SET TimeZone = 'Asia/Tokyo'; ROLLBACK TO s; FETCH c",
        "COMMIT; SET TimeZone = 'Asia/Tokyo'; FETCH c");

    [Fact]
    public async Task A_prepared_FETCH_has_the_columns_of_the_present_cursor()
    {
        await _both.SendAsync(static client => client.Parse("FETCH c", "early").Sync());
        await _both.QueryAsync($"DECLARE c CURSOR WITH HOLD FOR {Five}");
        await _both.SendAsync(static client => client.Parse("FETCH c", "f").Describe('S', "f").Bind("f").Execute().Sync());
        await _both.QueryAsync("CLOSE c", "DECLARE c CURSOR WITH HOLD FOR SELECT 'a' || n AS a, n FROM generate_series(1, 9) n");
        await _both.SendAsync(static client => client.Bind("f").Describe('P').Execute().Bind("f").Execute().Sync());
        await _both.SendAsync(static client => client.Bind("f").Describe('P').Bind("early").Describe('P').Sync());
    }

    [Fact]
    public async Task A_FETCH_with_wrong_formats_does_not_move_its_cursor()
    {
        await _both.QueryAsync($"DECLARE c CURSOR WITH HOLD FOR {Five}");
        foreach (var client in new[] { _both.Reference, _both.Own })
        {
            client.Parse("FETCH c").Message('B', "", "", (short)0, (short)0, (short)2, (short)0, (short)0).Execute().Sync();
            Assert.Contains("ERROR 08P01", await client.ReadAsync(), StringComparison.Ordinal);
        }

        await _both.QueryAsync("FETCH c");
    }

    [Fact]
    public async Task The_extended_protocol_has_parameters_descriptions_and_the_portal_of_a_cursor()
    {
        const string Declare = "DECLARE c CURSOR FOR SELECT n FROM generate_series(1, 20) n WHERE n > $1";
        await _both.SendAsync(static client => client.Parse(Declare).Bind("", "", "1").Execute().Sync());
        await _both.SendAsync(static client => client.Parse(Declare).Describe('S').Parse("FETCH c").Describe('S').Sync());
        await _both.SendAsync(static client => client.Run("BEGIN").Run(Declare, "2").Describe('P', "c").Run("FETCH 2 c").Sync());
        await _both.SendAsync(static client => client.Parse("FETCH 3 c", "f").Describe('S', "f").Parse("MOVE c").Describe('S').Sync());
        await _both.SendAsync(static client => client.Bind("f", "p").Execute("p", 2).Execute("p", 2).Bind("f").Execute().Sync());
        await _both.SendAsync(static client => client.Execute("c", 2).Execute("c").Execute("c", 1).Sync());
        await _both.SendAsync(static client => client.Message('C', 'P', "c").Run(Declare, "18").Run("FETCH ALL c").Sync());
        await _both.SendAsync(static client => client.Run("SAVEPOINT s").Bind("f", "c").Sync());
        await _both.SendAsync(static client => client.Describe('P', "c").Sync());
        await _both.QueryAsync("ROLLBACK TO s", $"DECLARE p CURSOR FOR {Five}", "ROLLBACK");
        await _both.SendAsync(static client => client.Run($"DECLARE h CURSOR WITH HOLD FOR {Five}").Sync());
        await _both.SendAsync(static client => client.Describe('P', "h").Run("FETCH h").Run("CLOSE h").Describe('P', "h").Sync());
    }
}
