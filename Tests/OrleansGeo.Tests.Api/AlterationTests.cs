using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api;

/// <summary>Changes of columns and names, and dropped tables, over REST with the real engine. Each test has its own table.</summary>
public sealed class AlterationTests(EngineApi engine) : IClassFixture<EngineApi>
{
    private const string Tables = "/v1/databases/d/tables";
    private static readonly (string, string) s_patient = ("Geo-Timeout-Ms", "60000");
    private readonly string _name = $"t{Guid.NewGuid():N}";

    [Fact]
    public async Task A_new_column_never_has_the_values_of_a_dropped_one()
    {
        await CreateAsync();
        var written = await OkAsync("PATCH", "/rows/a", """{"note":"secret"}""", "once");
        await OkAsync("DELETE", "/columns/note");
        await HasAsync("a", """{"k":"a","n":1}""");
        (await SendAsync("PATCH", "/rows/a", """{"note":"x"}""")).IsProblem(422, "unknown-column", "note");
        Assert.Equal(written.ETag, (await OkAsync("PATCH", "/rows/a", """{"note":"secret"}""", "once")).ETag);
        await OkAsync("PATCH", "", """{"addColumns":[{"name":"note","type":"int64"}]}""");
        await HasAsync("a", """{"k":"a","n":1,"note":null}""");
    }

    [Fact]
    public async Task A_renamed_column_has_both_names_until_the_former_is_dropped()
    {
        await CreateAsync();
        await engine.EndAsync(await OkAsync("POST", "/indexes", """{"name":"byN","columns":["n"],"unique":true}"""));
        var written = await OkAsync("PATCH", "/rows/a", """{"n":2}""", "once");
        await OkAsync("PATCH", "/columns/n", """{"name":"count"}""");
        await OkAsync("PATCH", "/columns/k", """{"name":"id"}""");
        Assert.Equal(written.ETag, (await OkAsync("PATCH", "/rows/a", """{"n":2}""", "once")).ETag);
        await HasAsync("a", """{"id":"a","count":2,"note":null,"n":2,"k":"a"}""");
        await OkAsync("PUT", "/rows/a", (await OkAsync("GET", "/rows/a")).Text);
        await OkAsync("POST", "/rows", """{"k":"b","n":3}""");
        (await SendAsync("POST", "/rows", """{"k":"c","n":3}""")).Is(409);
        (await SendAsync("POST", "/rows", """{"k":"c","id":"d"}""")).IsProblem(422, "key-mismatch", "id");
        (await SendAsync("PUT", "/rows/a", """{"count":2,"n":5}""")).IsProblem(422, "names-disagree", "n");
        var page = await OkAsync("GET", "/rows?index=byN&where=n>2&columns=n");
        Assert.Equal("""{"n":3}""", page.Json.GetProperty("rows").EnumerateArray().Single().GetProperty("row").GetRawText());
        (await SendAsync("PATCH", "", """{"addColumns":[{"name":"n","type":"bool"}]}""")).IsProblem(409, "former-name-in-use", "name");
        (await SendAsync("DELETE", "/columns/n")).IsProblem(404, "column-not-found", "column");
        (await SendAsync("DELETE", "/columns/count")).IsProblem(422, "column-in-use", "column");
        await OkAsync("DELETE", "/former-column-names/n");
        await HasAsync("b", """{"id":"b","count":3,"note":null,"k":"b"}""");
    }

    [Fact]
    public async Task An_insert_that_is_repeated_after_a_rename_generates_the_same_key()
    {
        (await engine.Api.SendAsync("POST", Tables, $$"""
            {"name":"{{_name}}","primaryKey":["k"],"columns":[{"name":"k","type":"uuid","default":"gen_random_uuid()"}]}
            """, s_patient)).Is(201);
        var first = await OkAsync("POST", "/rows", "{}", "once");
        await OkAsync("PATCH", "/columns/k", """{"name":"id"}""");
        Assert.Equal(first.Headers.Location, (await OkAsync("POST", "/rows", "{}", "once")).Headers.Location);
    }

    [Fact]
    public async Task A_column_of_the_key_gets_another_default()
    {
        await CreateAsync();
        await OkAsync("PATCH", "/columns/k", """{"default":"z"}""");
        await OkAsync("POST", "/rows", """{"n":2}""");
        await HasAsync("z", """{"k":"z","n":2,"note":null}""");
    }

    [Fact]
    public async Task Existing_rows_keep_their_values_when_defaults_and_nullability_change()
    {
        await CreateAsync();
        await OkAsync("PATCH", "", """{"addColumns":[{"name":"tier","type":"int64","nullable":false,"default":1}]}""");
        await OkAsync("PATCH", "/columns/tier", """{"default":2}""");
        await OkAsync("PATCH", "/columns/note", """{"default":"none"}""");
        await OkAsync("PUT", "/rows/b", "{}");
        await OkAsync("PATCH", "/columns/tier", """{"nullable":true}""");
        await OkAsync("PATCH", "/columns/tier", """{"default":null}""");
        await OkAsync("PUT", "/rows/c", "{}");
        await HasAsync("a", """{"k":"a","n":1,"note":null,"tier":1}""");
        await HasAsync("b", """{"k":"b","n":null,"note":"none","tier":2}""");
        await HasAsync("c", """{"k":"c","n":null,"note":"none","tier":null}""");
    }

    [Fact]
    public async Task A_column_becomes_not_nullable_only_if_every_row_has_a_value()
    {
        await CreateAsync();
        await OkAsync("PATCH", "/columns/note", """{"default":"none"}""");
        var failed = await engine.EndAsync(await OkAsync("PATCH", "/columns/note", """{"nullable":false}"""));
        Assert.Contains("the row a has no value in note", failed.Json.GetProperty("failure").GetString(), StringComparison.Ordinal);
        var before = await OkAsync("PATCH", "/rows/a", """{"note":null}""");
        await OkAsync("PATCH", "/rows/a", """{"note":"x"}""");
        var done = await engine.EndAsync(await OkAsync("PATCH", "/columns/note", """{"nullable":false}"""));
        Assert.Equal("done", done.Json.GetProperty("state").GetString());
        (await SendAsync("PATCH", "/rows/a", """{"note":null}""")).IsProblem(422, "null-not-allowed", "note");
        var then = await engine.Api.SendAsync(
            "GET", $"{Tables}/{_name}/rows/a", body: (string?)null, ("Geo-Consistency", $"at;ts={before.ETag.Trim('"')}"), s_patient);
        Assert.Equal(before.Text, then.Text);
    }

    [Fact]
    public async Task A_widened_column_adds_to_and_compares_values_of_both_types()
    {
        await CreateAsync();
        var written = await OkAsync("PUT", "/rows/b", """{"n":7}""", "once");
        await OkAsync("PATCH", "/columns/n", """{"type":"decimal"}""");
        Assert.Equal(written.ETag, (await OkAsync("PUT", "/rows/b", """{"n":7}""", "once")).ETag);
        (await engine.Api.SendAsync("POST", "/v1/databases/d/transactions", $$"""
            {"conditions":[{"table":"{{_name}}","key":["b"],"field":"n","op":">","value":"6.5"}],
             "writes":[{"table":"{{_name}}","op":"increment","key":["a"],"field":"n","by":"0.5"}]}
            """, s_patient)).Is(200);
        await HasAsync("a", """{"k":"a","n":"1.5","note":null}""");
        await HasAsync("b", """{"k":"b","n":7,"note":null}""");
        Assert.Equal(1, (await OkAsync("GET", "/rows?where=n<6.5")).Json.GetProperty("rows").GetArrayLength());
        await OkAsync("DELETE", "/columns/n/former-type");
        await HasAsync("b", """{"k":"b","n":"7","note":null}""");
    }

    [Fact]
    public async Task A_renamed_table_is_used_under_both_names()
    {
        await CreateAsync();
        await OkAsync("PUT", "/rows/b", "{}");
        var next = (await OkAsync("GET", "/rows?limit=1")).Json.GetProperty("next").GetString()!;
        var renamed = await OkAsync("POST", "/rename", $$"""{"name":"{{_name}}x"}""", "once");
        Assert.Equal(renamed.Text, (await OkAsync("POST", "/rename", $$"""{"name":"{{_name}}x"}""", "once")).Text);
        await OkAsync("GET", $"/rows?limit=1&page={Uri.EscapeDataString(next)}");
        var written = await OkAsync("PATCH", "/rows/a", """{"n":2}""");
        Assert.Equal(written.Text, (await OkAsync("GET", "x/rows/a")).Text);
        (await SendAsync("DELETE", "")).Is(404);
        (await engine.Api.SendAsync("POST", Tables, Definition, s_patient)).IsProblem(409, "former-name-in-use", "name");
        (await SendAsync("POST", "x/rename", """{"name":"t"}""")).IsProblem(409, "table-exists", "name");
        await OkAsync("DELETE", $"x/former-names/{_name}");
        (await SendAsync("GET", "/rows/a")).IsProblem(404, "table-not-found", "table");
        await CreateAsync();
    }

    [Fact]
    public async Task A_dropped_table_is_read_brought_back_and_purged()
    {
        var id = (await CreateAsync()).Json.GetProperty("id").GetInt64();
        await OkAsync("DELETE", "");
        var listed = await engine.Api.SendAsync("GET", "/v1/databases/d/dropped-tables");
        Assert.Contains($"\"readAs\":\"{_name}@{id}\"", listed.Text, StringComparison.Ordinal);
        var owners = (await engine.Api.SendAsync("GET", "/v1/ranges")).Is(200).Json.GetProperty("ranges").EnumerateArray()
            .Select(static range => (range.GetProperty("table").GetString(), range.GetProperty("owner").GetRawText())).ToArray();
        Assert.Contains(("system", """{"kind":"system","database":null,"table":null}"""), owners);
        Assert.Contains(("d.t", """{"kind":"table","database":"d","table":"t"}"""), owners);
        Assert.Contains(
            ($"dropped table {_name}@{id} of d", $$"""{"kind":"dropped-table","database":"d","table":"{{_name}}@{{id}}"}"""), owners);
        await CreateAsync();
        await OkAsync("PATCH", "/rows/a", """{"n":2}""");
        Assert.Equal("""{"k":"a","n":1,"note":null}""", (await OkAsync("GET", $"@{id}/rows/a")).Text);
        Assert.Equal(1, (await OkAsync("GET", $"@{id}/rows")).Json.GetProperty("rows").GetArrayLength());
        (await SendAsync("PUT", $"@{id}/rows/a", "{}")).IsProblem(404, "table-not-found", "table");
        (await SendAsync("POST", "/undrop")).IsProblem(409, "table-exists", "name");
        await OkAsync("POST", $"@{id}/undrop", $$"""{"name":"{{_name}}x"}""");
        Assert.Equal("""{"k":"a","n":1,"note":"back"}""", (await OkAsync("PATCH", "x/rows/a", """{"note":"back"}""")).Text);
        await OkAsync("DELETE", "x");
        await OkAsync("POST", $"x@{id}/purge");
        await OkAsync("POST", "/purge");
        (await SendAsync("GET", $"x@{id}/rows/a")).Is(404);
        (await SendAsync("POST", "x/undrop")).IsProblem(404, "dropped-table-not-found", "table");
        (await SendAsync("POST", "/undrop")).IsProblem(404, "dropped-table-not-found", "table");
    }

    [Fact]
    public async Task Former_names_are_limited_and_the_oldest_request_survives_many_changes()
    {
        await CreateAsync();
        var written = await OkAsync("PATCH", "/rows/a", """{"note":"first"}""", "once");
        await OkAsync("DELETE", "/columns/note");
        var column = "n";
        for (var i = 0; i < GeoLimits.FormerNamesMax; i++, column += "n")
        {
            await OkAsync("PATCH", $"/columns/{column}", $$"""{"default":{{i}}}""");
            await OkAsync("PATCH", $"/columns/{column}", $$"""{"name":"{{column}}n"}""");
        }

        (await SendAsync("PATCH", $"/columns/{column}", """{"name":"more"}""")).IsProblem(422, "too-many-former-names", "name");
        await OkAsync("PATCH", $"/columns/{column}", """{"name":"n"}""");
        Assert.Equal(written.ETag, (await OkAsync("PATCH", "/rows/a", """{"note":"first"}""", "once")).ETag);
    }

    [Theory]
    [InlineData("n", "{}", 422, "one-change")]
    [InlineData("n", """{"name":null}""", 422, "one-change")]
    [InlineData("n", """{"name":"m","nullable":true}""", 422, "one-change")]
    [InlineData("n", """{"name":""}""", 422, "bad-name")]
    [InlineData("n", """{"name":"note"}""", 409, "column-exists")]
    [InlineData("n", """{"type":"float64"}""", 422, "not-wider")]
    [InlineData("n", """{"default":"many"}""", 422, "wrong-type")]
    [InlineData("k", """{"nullable":true}""", 422, "column-in-use")]
    [InlineData("none", """{"default":1}""", 404, "column-not-found")]
    [InlineData("none", """{"nullable":false}""", 404, "column-not-found")]
    public async Task An_impossible_change_of_a_column_is_refused(string column, string change, int status, string code)
    {
        await CreateAsync();
        Assert.Equal(code, (await SendAsync("PATCH", $"/columns/{column}", change)).Is(status).Problem.GetProperty("code").GetString());
    }

    private string Definition => $$"""
        {"name":"{{_name}}","primaryKey":["k"],
         "columns":[{"name":"k","type":"string"},{"name":"n","type":"int64"},{"name":"note","type":"string"}]}
        """;

    private async Task<Reply> CreateAsync()
    {
        var table = (await engine.Api.SendAsync("POST", Tables, Definition, s_patient)).Is(201);
        await OkAsync("PUT", "/rows/a", """{"n":1}""");
        return table;
    }

    // The path continues the name of the table.
    private Task<Reply> SendAsync(string method, string path, string? body = null, string? key = null) => engine.Api.SendAsync(
        method, $"{Tables}/{_name}{path}", body, key is null ? [s_patient] : [s_patient, ("Idempotency-Key", _name + key)]);

    private async Task<Reply> OkAsync(string method, string path, string? body = null, string? key = null)
    {
        var reply = await SendAsync(method, path, body, key);
        Assert.True(reply.Status < 300, $"{method} {path}: {reply.Status} {reply.Text}");
        return reply;
    }

    private async Task HasAsync(string key, string row) => Assert.Equal(row, (await OkAsync("GET", $"/rows/{key}")).Text);
}
