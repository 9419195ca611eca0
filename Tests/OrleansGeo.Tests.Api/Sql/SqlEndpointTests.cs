using System.Text.Json;
using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>The forms of parameters, values and errors of SQL over REST, on the real engine.</summary>
public sealed class SqlEndpointTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Path = "/v1/databases/d/sql";

    [Fact]
    public async Task Each_statement_has_its_columns_and_rows()
    {
        var reply = (await SendAsync("SELECT 1 AS a, 'x' AS a; SELECT true WHERE false")).Is(200);
        Assert.Equal(
            """{"results":[{"command":"SELECT","rowCount":1,"columns":[{"name":"a","type":"integer"},{"name":"a","type":"text"}]"""
            + ""","rows":[[1,"x"]]},{"command":"SELECT","rowCount":0,"columns":[{"name":"?column?","type":"boolean"}],"rows":[]}]}""",
            reply.Text);
    }

    [Fact]
    public async Task Write_with_an_idempotency_key_repeats_its_answer()
    {
        const string Body = """{"sql":"INSERT INTO t (k) VALUES ('a'), ('b')"}""";
        for (var i = 0; i < 2; i++)
        {
            var reply = await engine.Api.SendAsync("POST", Path, Body, ("Idempotency-Key", "k"), ("Geo-Consistency", "strong"));
            Assert.Equal("""{"results":[{"command":"INSERT","rowCount":2,"columns":[],"rows":[]}]}""", reply.Is(200).Text);
        }
    }

    [Fact]
    public async Task Stale_query_may_have_an_idempotency_key() => (await engine.Api.SendAsync(
        "POST", Path, """{"sql":"SELECT 'update'"}""", ("Idempotency-Key", "q"), ("Geo-Consistency", "bounded;max-ms=9000"))).Is(200);

    [Fact]
    public async Task Page_of_another_site_cannot_send_statements() =>
        (await engine.Api.SendAsync("POST", Path, """{"sql":"DELETE FROM t"}""", ("Sec-Fetch-Site", "cross-site")))
            .IsProblem(403, "foreign-page", "Sec-Fetch-Site");

    [Theory]
    [InlineData("1.50", "\"1.50\"")]
    [InlineData("10::numeric ^ 40 / 3 > 0, 1e40", "true,\"10000000000000000000000000000000000000000\"")]
    [InlineData("0.1::float8, 0.1::real, 'NaN'::float8", "0.1,0.1,\"NaN\"")]
    [InlineData("timestamptz '2024-01-02 03:04:05.5+01', date 'infinity'", "\"2024-01-02T02:04:05.5Z\",\"infinity\"")]
    [InlineData("interval '36 hours', time '10:00'", "\"36:00:00\",\"10:00:00\"")]
    [InlineData("ARRAY[1, NULL], '{\"b\": [1], \"a\": null}'::jsonb", "[1,null],{\"a\":null,\"b\":[1]}")]
    [InlineData(@"'\x00ff'::bytea, NULL", "\"AP8=\",null")]
    public async Task Values_have_the_forms_of_rows(string list, string expected) =>
        Assert.Equal($"[[{expected}]]", RowsOf(await SendAsync($"SELECT {list}")));

    [Theory]
    [InlineData("$1 + 1, $2 / 2, NOT $3, $4::int IS NULL", "[1, 2.5, true, null]", "2,\"1.25000000000000000000\",false,true")]
    [InlineData("$1 < now(), $2 || '!'", """["2020-01-01T00:00:00Z", "'; --"]""", "true,\"'; --!\"")]
    [InlineData("2 = ANY($1), $2::text[]", """[[1, 2], ["a\"\\,", null, "NULL"]]""", """true,["a\"\\,",null,"NULL"]""")]
    [InlineData("$1 ->> 'a'", """[{"a": "b"}]""", "\"b\"")]
    public async Task Parameters_get_their_types_from_json_or_from_their_place(string list, string parameters, string expected) =>
        Assert.True(JsonElement.DeepEquals(
            JsonElement.Parse($"[[{expected}]]"), JsonElement.Parse(RowsOf(await SendAsync($"SELECT {list}", parameters)))));

    [Theory]
    [InlineData("SELECT '😀' FROM WHERE", "42601", "17")]
    [InlineData("SELECT 1; SELECT * FROM missing", "42P01", "25")]
    [InlineData("SELECT $1", "42P02", "8")]
    [InlineData("LISTEN news", "0A000", "1")]
    public async Task Error_has_its_sqlstate_and_position(string sql, string state, string position)
    {
        var reply = await SendAsync(sql);
        reply.IsProblem(422, "sql-error", "sql");
        var facts = reply.Problem.GetProperty("facts");
        Assert.Equal((state, position), (facts.GetProperty("sqlstate").GetString(), facts.GetProperty("position").GetString()));
    }

    [Theory]
    [InlineData("SELECT 'a'::text NOT IN ($1)")]
    [InlineData("SELECT 'a' = ANY($1), $1::jsonb, now()")]
    [InlineData("EXPLAIN SELECT length($1)")]
    [InlineData("SELECT 'a'::text NOT IN ($1), pg_get_serial_sequence(($1::text[])[1], 'id')")]
    public async Task Array_is_refused_where_one_value_is_expected(string sql) =>
        Assert.Equal("42804", (await SendAsync(sql, "[[]]")).Is(422).Problem.GetProperty("facts").GetProperty("sqlstate").GetString());

    [Fact]
    public async Task Wrong_requests_are_refused()
    {
        (await engine.Api.SendAsync("POST", Path, """{"query":"SELECT 1"}""")).Is(422);
        (await SendAsync("SELECT $1", "[1e400]")).IsProblem(422, "wrong-type", "parameters[0]");
        (await SendAsync($"SELECT '{new string('x', 1 << 20)}'")).IsProblem(413, "sql-error", "sql");
        (await engine.Api.SendAsync("POST", "/v1/databases/none/sql", """{"sql":"SELECT 1"}"""))
            .IsProblem(404, "database-not-found", "database");
    }

    [Fact]
    public async Task Request_is_listed_under_the_name_of_its_application()
    {
        const string Own = "SELECT application_name FROM pg_stat_activity WHERE pid = pg_backend_pid()";
        var reply = await engine.Api.SendAsync("POST", Path, $$"""{"sql":"{{Own}}","application":"report 7"}""");
        Assert.Equal("""[["report 7"]]""", RowsOf(reply));
        foreach (var wrong in (string[])[new('x', 64), @"a\nb"])
        {
            (await engine.Api.SendAsync("POST", Path, $$"""{"sql":"{{Own}}","application":"{{wrong}}"}"""))
                .IsProblem(422, "bad-name", "application");
        }
    }

    [Fact]
    public async Task Plan_in_json_has_its_facts_in_fields()
    {
        const string Query = "SELECT count(*) FROM t WHERE length(k) > (SELECT 99 FROM t LIMIT 1)";
        var rows = RowsOf(await SendAsync($"EXPLAIN (ANALYZE, FORMAT JSON) {Query}"));
        var plan = Assert.Single(Assert.Single(JsonElement.Parse(rows).EnumerateArray())[0].EnumerateArray());
        var (root, scan) = (plan.GetProperty("Plan"), plan.GetProperty("Plan").GetProperty("Plans")[0]);
        Assert.Equal(("Aggregate", 1), (root.GetProperty("Node Type").GetString(), root.GetProperty("Actual Rows").GetInt32()));
        Assert.Equal(("t", true), (scan.GetProperty("Relation Name").GetString(), scan.GetProperty("Full Scan").GetBoolean()));
        Assert.Contains("length(", scan.GetProperty("Details").GetProperty("Filter").GetString(), StringComparison.Ordinal);
        Assert.Equal(plan.GetProperty("Executed In").GetString(), Assert.Single(scan.GetProperty("Regions").EnumerateArray()).GetString());
        Assert.Equal((0, 1), (plan.GetProperty("Round Trips").GetInt32(), plan.GetProperty("Subqueries").GetArrayLength()));
    }

    private static string RowsOf(Reply reply) => reply.Is(200).Json.GetProperty("results")[0].GetProperty("rows").GetRawText();

    private Task<Reply> SendAsync(string sql, string parameters = "[]") =>
        engine.Api.SendAsync("POST", Path, $$"""{"sql":{{JsonSerializer.Serialize(sql)}},"parameters":{{parameters}}}""");
}
