using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

// New tables, options, public data, and the REST endpoints with a real server and engine.
public sealed partial class ImportTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ambiguous_file_names_the_flag_and_a_dry_run_shows_the_result()
    {
        await CreateAsync("dry");
        var file = _geo.File("t.csv", "Id;Day\na;01/02/2024\n");
        Assert.Contains(
            "line 2, column Day: \"01/02/2024\" can be 2024-02-01 or 2024-01-02; choose with --date-order dmy or --date-order mdy",
            await _geo.FailAsync(ExitCodes.Usage, "import", "dry.t", file, "--create"), StringComparison.Ordinal);
        Assert.Matches(
            "delimiter semicolon(.|\n)*Day +date +Day(.|\n)*a +2024-01-02",
            await _geo.OkAsync("import", "dry.t", file, "--dry-run", "--date-order", "mdy"));
        await _geo.FailAsync(ExitCodes.Failed, "table", "show", "dry.t");
        await _geo.OkAsync("import", "dry.t", file, "--dry-run", "--create", "--date-order", "mdy");
        Assert.Equal("Id\tDay\n", await _geo.OkAsync("export", "dry.t", "--format", "tsv"));
        Assert.Empty(await _geo.OkAsync("export", "dry.t", "--format", "ndjson"));
        var members = _geo.File("t.json", """{"a": {"n": 1}, "b": {"n": 2}, "c": {"n": 3}}""");
        Assert.Contains(
            "--rows '*'", await _geo.FailAsync(ExitCodes.Usage, "import", "dry.u", members, "--create"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Repeated_keys_get_a_generated_key_or_are_reported()
    {
        await CreateAsync("twice", ["t", "id:string", "n:int64"]);
        var file = _geo.File("t.csv", "id,n\na,1\na,1\n");
        await _geo.OkAsync("import", "twice.new", file, "--create");
        Assert.Equal("2", (await _geo.OkAsync("count", "twice.new")).Trim());
        Assert.Contains("line 3 repeats line 2", (await _geo.RunAsync(["import", "twice.t", file])).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endpoint_takes_a_file_above_the_limit_of_other_bodies()
    {
        await CreateAsync("large", ["t", "id:string", "n:int64"]);
        var padding = string.Concat(Enumerable.Repeat(new string(' ', 100_000) + "\n", 320));
        Assert.Equal(2, await PostAsync("large/tables/t/rows:import", $"{{\"id\":\"a\"}}\n{padding}{{\"id\":\"b\"}}\n"));
    }

    [Theory]
    [Long]
    [InlineData("csv", '"')]
    [InlineData("ndjson", '\u0001')]
    public async Task The_largest_row_is_imported_again_from_its_export(string format, char escaped)
    {
        await CreateAsync(format, ["t", "id:string", "s:string"], ["u", "id:string", "s:string"]);
        var (other, text) = (new string('a', 500_000), new string(escaped, GeoLimits.LargeRowBytesMax - 100));
        var rows = $"{JsonSerializer.Serialize(new { id = "a", s = other })}\n{JsonSerializer.Serialize(new { id = "b", s = text })}\n";
        Assert.Equal(2, await PostAsync($"{format}/tables/t/rows:import", rows));

        var exported = await _geo.OkAsync("export", $"{format}.t", "--format", format);
        await _geo.OkAsync("import", $"{format}.u", _geo.File($"t.{format}", exported));

        Assert.True(exported.Length > 2 * text.Length && exported == await _geo.OkAsync("export", $"{format}.u", "--format", format));
    }

    [Fact]
    public async Task Repeated_import_generates_each_key_once_in_the_region_of_its_row()
    {
        await _geo.OkAsync("db", "create", "homes", "us-east1", "us-west1");
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = nodes.Url };
        using var created = await client.PostAsJsonAsync("/v1/databases/homes/tables", JsonElement.Parse("""
            {"name":"t","primaryKey":["id"],"locality":{"type":"regional-by-row","column":"region"},"columns":[
              {"name":"id","type":"uuid","default":"gen_random_uuid()"},{"name":"region","type":"string","nullable":false},
              {"name":"n","type":"int64"}]}
            """), Cancellation);
        Assert.True(created.IsSuccessStatusCode, await created.Content.ReadAsStringAsync(Cancellation));
        const string Text = "region,n\nus-west1,1\n,2\nmars,3\n";
        Assert.Equal(2, await PostAsync("homes/tables/t/rows:import?mode=insert", Text));
        Assert.Equal(2, await PostAsync("homes/tables/t/rows:import?mode=insert", Text));
        var exported = await client.GetStringAsync("/v1/databases/homes/tables/t/rows:export?format=csv&columns=n,region", Cancellation);
        Assert.Equal(["", "1,us-west1", "2,us-east1", "n,region"], exported.Split('\n').Order(StringComparer.Ordinal));
    }

    // Returns the number of written rows.
    private async Task<int> PostAsync(string path, string text)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = nodes.Url };
        client.DefaultRequestHeaders.Add("Idempotency-Key", "file");
        client.DefaultRequestHeaders.Add("Geo-Region", "us-east1");
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(text));
        using var response = await client.PostAsync($"/v1/databases/{path}", content, Cancellation);
        var report = await response.Content.ReadAsStringAsync(Cancellation);
        Assert.True(response.IsSuccessStatusCode, report);
        return JsonElement.Parse(report).GetProperty("written").GetInt32();
    }
}
