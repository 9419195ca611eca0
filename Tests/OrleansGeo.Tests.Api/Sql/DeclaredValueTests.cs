using System.Globalization;
using System.Text.Json;
using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>Long decimals and infinities over REST: columns with a declared type hold them, and other columns refuse them.</summary>
public sealed class DeclaredValueTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";
    private const string Long = "1234567890123456789012345678901234.50";
    private const string Largest = "79228162514264337593543950335";

    private static readonly (string, string) s_csv = ("Content-Type", "text/csv");

    [Fact]
    public async Task Rows_conditions_files_and_feeds_have_the_values()
    {
        const string Columns = "(day date PRIMARY KEY, at timestamptz, n numeric)";
        (await SqlAsync($"CREATE TABLE spans {Columns}; CREATE TABLE copies {Columns}")).Is(200);
        (await SendAsync("PUT", "spans/rows/-infinity", $$"""{"at":"infinity","n":"{{Long}}"}""")).Is(201);
        (await SendAsync("PUT", "spans/rows/0001-01-01", """{"at":"9999-12-31T23:59:59.999999Z","n":"1"}""")).Is(201);

        const string Row = $$"""{"day":"-infinity","at":"infinity","n":"{{Long}}"}""";
        const string Csv = $"day,at,n\n-infinity,infinity,{Long}\n";
        Assert.Contains(Row, (await SendAsync("GET", "spans/rows/-infinity")).Is(200).Text, StringComparison.Ordinal);
        var feed = await SendAsync("GET", "spans/changes?start=rows&until=now", null, ("Accept", "application/x-ndjson"));
        Assert.Contains(Row, feed.Is(200).Text, StringComparison.Ordinal);
        foreach (var condition in (string[])["at=infinity", "at%3E9999-12-31T23:59:59.999999999Z", "day%3C0001-01-01", "n%3E1e33"])
        {
            Assert.Equal(Csv, await ExportAsync("spans", $"&where={condition}"));
        }

        (await SendAsync("POST", "copies/rows:import", await ExportAsync("spans"), s_csv)).Is(200);
        Assert.Equal(await ExportAsync("spans"), await ExportAsync("copies"));
    }

    [Fact]
    public async Task A_float_in_a_condition_equals_the_same_real_in_a_column()
    {
        (await SqlAsync("CREATE TABLE stars (k real PRIMARY KEY, r real, INDEX by_r (r)); INSERT INTO stars VALUES (4.1, 4.1)")).Is(200);
        var single = ((double)4.1f).ToString(CultureInfo.InvariantCulture);
        foreach (var query in (string[])["where=r=4.1", $"where=r={single}", $"index=by_r&prefix={single}", $"prefix={single}"])
        {
            Assert.Equal("k,r\n4.1,4.1\n", await ExportAsync("stars", $"&{query}"));
        }

        Assert.Equal("k,r\n", await ExportAsync("stars", $"&where=r%3E{single}"));
    }

    [Fact]
    public async Task An_increment_passes_28_digits_up_to_the_declared_precision()
    {
        (await SqlAsync("CREATE TABLE sums (k int PRIMARY KEY, free numeric, wide numeric(31,1), small numeric(8,2)); "
            + $"INSERT INTO sums VALUES (1, {Largest}, {Largest}, 1)")).Is(200);
        foreach (var csv in (string[])["k,free\n1,1\n", "k,wide\n1,0.25\n", "k,small\n1,1e-40\n"])
        {
            Assert.Equal(1, (await IncrementAsync("sums", csv)).Is(200).Json.GetProperty("written").GetInt32());
        }

        Assert.Equal($"k,free,wide,small\n1,79228162514264337593543950336,{Largest}.3,1.00\n", await ExportAsync("sums"));
        Assert.Contains("value-does-not-fit", (await IncrementAsync("sums", "k,wide\n1,1e30\n")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_column_refuses_the_values_until_its_type_is_declared()
    {
        const string Spec = """
            {"name":"plain","primaryKey":["k"],"columns":[{"name":"k","type":"date"},{"name":"n","type":"decimal"}]}
            """;
        (await engine.Api.SendAsync("POST", Tables, Spec)).Is(201);
        (await SendAsync("PUT", "plain/rows/2024-01-01", $$"""{"n":"{{Largest}}"}""")).Is(201);
        (await SendAsync("GET", "plain/rows/infinity")).IsProblem(422, "wrong-type", "k");
        (await SendAsync("PUT", "plain/rows/2024-01-02", $$"""{"n":"{{Long}}"}""")).IsProblem(422, "wrong-type", "n");
        (await SendAsync("GET", "plain/rows?where=n%3E1e33")).IsProblem(422, "wrong-type", "n");
        (await SendAsync("PATCH", "plain/columns/n", """{"default":"1e33"}""")).IsProblem(422, "wrong-type", "n");
        var import = await SendAsync("POST", "plain/rows:import", "k\ninfinity\n", s_csv);
        Assert.Contains("unreadable-row", import.Text, StringComparison.Ordinal);
        Assert.Contains("out-of-range", (await IncrementAsync("plain", "k,n\n2024-01-01,1\n")).Text, StringComparison.Ordinal);
        Assert.Contains("22003", (await SqlAsync("UPDATE plain SET n = n + 1")).Is(422).Text, StringComparison.Ordinal);
        Assert.Contains("22008", (await SqlAsync("INSERT INTO plain VALUES ('infinity')")).Is(422).Text, StringComparison.Ordinal);
        Assert.Equal($"k,n\n2024-01-01,{Largest}\n", await ExportAsync("plain"));

        (await SqlAsync("ALTER TABLE plain ALTER k TYPE date, ALTER n TYPE numeric; UPDATE plain SET k = 'infinity', n = n + 1")).Is(200);
        Assert.Equal("k,n\ninfinity,79228162514264337593543950336\n", await ExportAsync("plain"));
    }

    private Task<Reply> SendAsync(string method, string path, string? body = null, params (string, string)[] headers) =>
        engine.Api.SendAsync(method, $"{Tables}/{path}", body, headers);

    private Task<Reply> IncrementAsync(string table, string csv) => SendAsync("POST", $"{table}/rows:import?mode=increment", csv, s_csv);

    private async Task<string> ExportAsync(string table, string query = "") =>
        (await SendAsync("GET", $"{table}/rows:export?format=csv{query}")).Is(200).Text.ReplaceLineEndings("\n");

    private Task<Reply> SqlAsync(string sql) => engine.Api.SendAsync("POST", "/v1/databases/d/sql", JsonSerializer.Serialize(new { sql }));
}
