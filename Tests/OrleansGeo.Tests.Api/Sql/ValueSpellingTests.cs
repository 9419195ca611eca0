using System.Text.Json;
using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>Tests how REST writes and reads json, jsonb, NaN and minus zero, in columns with and without a declared type.</summary>
public sealed class ValueSpellingTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";

    [Fact]
    public async Task Json_keeps_its_text_and_jsonb_its_scales_also_in_a_patch()
    {
        await SqlAsync("CREATE TABLE docs (id int PRIMARY KEY, plain json, facts jsonb)");
        const string Plain = """{"z": [1.0,  2], "a":1, "a":2}""";
        (await SendAsync("PUT", "docs/rows/1", $$$"""{"plain":{{{Plain}}},"facts":{"z":19.90, "a":1e1}}""")).Is(201);
        await AssertHasAsync("docs/rows/1", $$$"""{"id":1,"plain":{{{Plain}}},"facts":{"a":10,"z":19.90}}""");
        await AssertHasAsync("docs/rows?where=plain.a=2,facts.z=19.9,plain.z.0=1", "\"id\":1");

        (await SendAsync("PATCH", "docs/rows/1", """{"plain":{"b":0.50},"facts":{"b":0.50}}""")).Is(200);
        await AssertHasAsync("docs/rows/1", """{"id":1,"plain":{"z":[1.0,  2],"a":2,"b":0.50},"facts":{"a":10,"b":0.50,"z":19.90}}""");
    }

    [Fact]
    public async Task An_object_parameter_keeps_its_text_in_a_json_column()
    {
        await SqlAsync("CREATE TABLE shapes (plain json, facts jsonb)");
        const string Request = """
            {"sql":"INSERT INTO shapes VALUES ($1, $1) RETURNING plain, facts ->> 'R'","parameters":[{"$type": "circle", "R": 2.0}]}
            """;
        var answer = await engine.Api.SendAsync("POST", "/v1/databases/d/sql", Request);
        Assert.Contains("""[[{"$type": "circle", "R": 2.0},"2.0"]]""", answer.Is(200).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_feed_has_json_with_line_breaks_on_one_line()
    {
        await SqlAsync("CREATE TABLE pretty (id int PRIMARY KEY, plain json); INSERT INTO pretty VALUES (1, E'[1,\\r\\n2]')");
        var feed = await SendAsync("GET", "pretty/changes?start=rows&until=now", null, ("Accept", "application/x-ndjson"));
        Assert.Contains("\"plain\":[1,  2]", feed.Is(200).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_feed_tells_the_null_of_json_from_that_of_SQL()
    {
        await SqlAsync("CREATE TABLE nulls (id int PRIMARY KEY, a jsonb, b jsonb); INSERT INTO nulls VALUES (1, 'null', NULL)");
        var start = (await SendAsync("GET", "nulls/rows")).Is(200).Json.GetProperty("rows")[0].GetProperty("version").GetString();
        await SqlAsync("UPDATE nulls SET a = b, b = a");
        var feed = await SendAsync("GET", $"nulls/changes?start={start}&before=true&until=now", null, ("Accept", "application/x-ndjson"));
        Assert.Contains("\"jsonTexts\":{\"b\":\"null\"}", feed.Is(200).Text, StringComparison.Ordinal);
        Assert.Contains("\"beforeJsonTexts\":{\"a\":\"null\"}", feed.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_operators_of_jsonb_work_on_json()
    {
        var rows = await SqlAsync("""
            SELECT j @> '{"a":1}', j ? 'b', j || '{"c":3}'::json, j - 'a', jsonb_typeof(j), (j -> 'a')::int, j['b'], j = '{"b":2,"a":1.0}',
                '{"a":1}' -> 'a', (SELECT count(DISTINCT x) FROM (VALUES (j), ('{"b":2, "a":1}')) v (x))
            FROM (VALUES ('{"a":1,"b":2}'::json)) t (j)
            """);
        Assert.Equal("""[[true,true,{"a":1,"b":2,"c":3},{"b":2},"object",1,2,true,1,1]]""", rows);
    }

    [Fact]
    public async Task Numbers_that_are_not_finite_are_strings_in_rows_keys_and_conditions()
    {
        await SqlAsync("CREATE TABLE gauges (k float8 PRIMARY KEY, n numeric(6,2), r real, a float8[])");
        (await SendAsync("PUT", "gauges/rows/NaN", """{"n":"NaN","r":"-Infinity","a":["Infinity",-0]}""")).Is(201);
        (await SendAsync("PUT", "gauges/rows/1", """{"n":1,"r":-0}""")).Is(201);
        (await SendAsync("PUT", "gauges/rows/2", """{"n":"Infinity"}""")).IsProblem(422, "value-does-not-fit", "n");
        (await SendAsync("PUT", "gauges/rows/2", """{"r":1e999}""")).IsProblem(422, "wrong-type", "r");

        const string Row = """{"k":"NaN","n":"NaN","r":"-Infinity","a":["Infinity",-0]}""";
        foreach (var path in (string[])["/NaN", "?where=n=NaN", "?where=k%3EInfinity", "?where=r%3C-1e30", "?from=Infinity"])
        {
            await AssertHasAsync($"gauges/rows{path}", Row);
        }

        await AssertHasAsync("gauges/rows?where=r=0", """{"k":1,"n":"1.00","r":-0,"a":null}""");
    }

    [Fact]
    public async Task Columns_without_a_declared_type_stay_canonical_and_returning_shows_it()
    {
        const string Spec = """
            {"name":"loose","primaryKey":["k"],
             "columns":[{"name":"k","type":"decimal"},{"name":"f","type":"float64"},{"name":"j","type":"json"}]}
            """;
        (await engine.Api.SendAsync("POST", Tables, Spec)).Is(201);
        (await SendAsync("PUT", "loose/rows/1.0", """{"f":-0,"j":[1.50]}""")).Is(201);
        (await SendAsync("PUT", "loose/rows/1", """{"f":"NaN"}""")).IsProblem(422, "wrong-type", "f");
        await AssertHasAsync("loose/rows/1", """{"k":"1","f":0,"j":[1.5]}""");

        const string Stored = """[["2",0,[1.5]]]""";
        Assert.Equal(Stored, await SqlAsync("INSERT INTO loose VALUES (2.0, '-0', '[1.50]') RETURNING *"));
        Assert.Equal(Stored, await SqlAsync("UPDATE loose SET f = -f, j = '[1.500]' WHERE k = 2 RETURNING *"));
        Assert.Equal(Stored, await SqlAsync("SELECT * FROM loose WHERE k = 2"));
    }

    [Fact]
    public async Task Jsonb_refuses_the_character_zero_but_a_stored_one_breaks_no_statement()
    {
        const string Spec = """
            {"name":"zeros","primaryKey":["id"],"columns":[{"name":"id","type":"int64"},{"name":"n","type":"int64"},
             {"name":"j","type":"json"},{"name":"a","type":"json","sqlType":"text[]"}]}
            """;
        (await engine.Api.SendAsync("POST", Tables, Spec)).Is(201);
        (await SendAsync("PUT", "zeros/rows/1", """{"j":["a\u0000b"]}""")).Is(201);
        await SqlAsync("ALTER TABLE zeros ALTER j TYPE jsonb; UPDATE zeros SET n = 1");
        Assert.Equal("""[[1,1,["a\u0000b"],null]]""", await SqlAsync("SELECT * FROM zeros"));

        (await SendAsync("PUT", "zeros/rows/2", """{"j":{"\u0000":1}}""")).IsProblem(422, "value-does-not-fit", "j");
        (await SendAsync("PATCH", "zeros/rows/1", """{"j":{"a":"\\\u0000"}}""")).IsProblem(422, "value-does-not-fit", "j");
        (await SendAsync("PUT", "zeros/rows/2", """{"a":["\u0000"]}""")).IsProblem(422, "value-does-not-fit", "a");
        (await SendAsync("PUT", "zeros/rows/2", """{"j":"\\u0000"}""")).Is(201);
    }

    private Task<Reply> SendAsync(string method, string path, string? body = null, params (string, string)[] headers) =>
        engine.Api.SendAsync(method, $"{Tables}/{path}", body, headers);

    private async Task AssertHasAsync(string path, string part) =>
        Assert.Contains(part, (await SendAsync("GET", path)).Is(200).Text, StringComparison.Ordinal);

    // Returns the rows of the last statement.
    private async Task<string> SqlAsync(string sql)
    {
        var answer = await engine.Api.SendAsync("POST", "/v1/databases/d/sql", JsonSerializer.Serialize(new { sql }));
        return answer.Is(200).Json.GetProperty("results").EnumerateArray().Last().TryGetProperty("rows", out var rows) ? $"{rows}" : "";
    }
}
