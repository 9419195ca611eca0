using System.Text.Json;
using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api.Queries;

/// <summary>Conditions, counts, dates and indexes without letter case over REST, on the real engine.</summary>
public sealed class QueryTests(EngineApi engine) : IClassFixture<EngineApi>, IAsyncLifetime
{
    private const string Tables = "/v1/databases/d/tables";
    private const string Rows = $"{Tables}/people/rows";

    private static readonly (string Key, string Row)[] s_people =
    [
        ("a", """{"city":"Oslo","n":1,"born":"1990-05-01","doc":{"age":30,"home":{"zip":"0150"},"tags":["x","y"],"a.b":true}}"""),
        ("b", """{"city":"Rome","n":2,"born":"1969-12-31","doc":{"age":"30","home":null,"tags":[]}}"""),
        ("c", """{"n":3,"doc":{"age":4.5}}"""),
        ("d", """{"city":"war or peace"}"""),
    ];

    public async ValueTask InitializeAsync()
    {
        var created = await SendAsync("POST", Tables, """
            {"name":"people","primaryKey":["id"],"indexes":[{"name":"byN","columns":["n"]}],"columns":[{"name":"id","type":"string"},
            {"name":"city","type":"string"},{"name":"n","type":"int64"},{"name":"born","type":"date"},{"name":"doc","type":"json"}]}
            """);
        foreach (var (key, row) in created.Status == 409 ? [] : s_people)
        {
            (await SendAsync("PUT", $"{Rows}/{key}", row)).Is(201);
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("city is null", "c")]
    [InlineData("city IS NOT NULL, n is not null", "ab")]
    [InlineData("city='Oslo' or city='Rome'", "ab")]
    [InlineData("(city = Oslo or city = Rome )", "ab")]
    [InlineData("n=1 or n=3 or n is null", "acd")]
    [InlineData("n=1 or n=2 and city='Rome'", "ab")]
    [InlineData("n=1 or n=2,city='Rome'", "b")]
    [InlineData("(n=1 or n=2) and city!=Oslo", "b")]
    [InlineData("id='d' or (n>1,city is null)", "cd")]
    [InlineData("born<1970-01-01 or born is null", "bcd")]
    [InlineData("doc.age=30.0", "a")]
    [InlineData("doc.age='30'", "b")]
    [InlineData("doc.age>4", "ac")]
    [InlineData("doc.age!=30", "bc")]
    [InlineData("doc.home.zip=0150", "a")]
    [InlineData("doc.home is null", "bcd")]
    [InlineData("doc.tags.1=y,doc.'a.b'=true", "a")]
    [InlineData("doc.tags=[]", "b")]
    [InlineData("doc.tags.2 is not null or doc.age.x is not null", "")]
    public async Task Scans_counts_and_transactions_agree_about_a_condition(string where, string expected)
    {
        foreach (var query in new[] { "", "&index=byN&columns=id" }.Select(index => $"?where={Uri.EscapeDataString(where)}{index}"))
        {
            Assert.Equal(expected, string.Concat((await KeysAsync(Rows + query)).Order()));
            var count = await SendAsync("GET", $"{Rows}:count{query.Replace("&columns=id", "", StringComparison.Ordinal)}");
            Assert.Equal($$"""{"count":{{expected.Length}},"counted":{{expected.Length}},"next":null}""", count.Is(200).Text.Trim());
        }

        foreach (var key in "abcdz")
        {
            (await RequireAsync(key, $"\"where\":{JsonSerializer.Serialize(where)}")).Is(expected.Contains(key) ? 200 : 412);
        }
    }

    [Fact]
    public async Task Keywords_in_a_plain_list_are_text_in_scans_and_refused_elsewhere()
    {
        Assert.Equal(["d"], await KeysAsync($"{Rows}?where=city=war+or+peace"));
        (await SendAsync("GET", $"{Rows}:count?where=city=war+or+peace")).IsProblem(400, "ambiguous-condition", "where");
        (await SendAsync("GET", $"{Rows}?where=city=Oslo+or+city=Rome")).IsProblem(400, "ambiguous-condition", "where");
        (await SendAsync("GET", $"{Rows}:count?where=city=Oslo+or+city=Rome")).IsProblem(400, "ambiguous-condition", "where");
        (await RequireAsync('a', "\"where\":\"city!=Oslo or n=1\"")).IsProblem(400, "ambiguous-condition", "conditions[0].where");
    }

    [Theory]
    [InlineData("city!=\"Oslo\"")]
    [InlineData("city!=Oslo && n>6")]
    [InlineData("city!= Oslo")]
    public async Task Every_request_with_a_condition_refuses_the_syntax_of_other_languages(string where)
    {
        var query = $"where={Uri.EscapeDataString(where)}";
        foreach (var (method, action) in new[] { ("GET", ""), ("GET", ":count"), ("GET", ":export"), ("POST", ":delete") })
        {
            (await SendAsync(method, $"{Rows}{action}?{query}")).IsProblem(400, "ambiguous-condition", "where");
        }

        (await RequireAsync('a', $"\"where\":{JsonSerializer.Serialize(where)}"))
            .IsProblem(400, "ambiguous-condition", "conditions[0].where");
        (await SendAsync("POST", "/v1/explain", $$"""{"operation":"scan","database":"d","table":"people","query":"{{query}}"}""")).Is(400);
    }

    [Theory]
    [InlineData("prefix", "\"a\"")]
    [InlineData("from", "“b”")]
    public async Task Bounds_in_other_quotes_are_refused(string name, string value) =>
        (await SendAsync("GET", $"{Rows}?{name}={Uri.EscapeDataString(value)}")).IsProblem(400, "bad-literal", name);

    [Theory]
    [InlineData("n is", 400, "bad-condition")]
    [InlineData("n is not 1", 400, "bad-condition")]
    [InlineData("(n=1", 400, "bad-condition")]
    [InlineData("()", 400, "bad-condition")]
    [InlineData("n=1 or", 400, "bad-condition")]
    [InlineData("city='a' 'b'", 400, "bad-condition")]
    [InlineData("doc.=1", 400, "bad-condition")]
    [InlineData("doc.tags[0]=1", 400, "bad-condition")]
    [InlineData("n=1 or m is null", 422, "unknown-column")]
    [InlineData("city.x=1", 422, "wrong-type")]
    [InlineData("doc.x=null", 422, "wrong-type")]
    [InlineData("doc.x=[1,2]", 422, "wrong-type")]
    [InlineData("born=1990-02-30", 422, "wrong-type")]
    public async Task Invalid_conditions_are_refused(string where, int status, string code) =>
        (await SendAsync("GET", $"{Rows}?where={Uri.EscapeDataString(where)}")).IsProblem(status, code, "where");

    [Fact]
    public async Task Conditions_are_accepted_up_to_their_limits()
    {
        Assert.Equal(["a"], await KeysAsync($"{Rows}?where={Nested(ScanCondition.DepthMax)}"));
        (await SendAsync("GET", $"{Rows}?where={Nested(ScanCondition.DepthMax + 1)}")).IsProblem(413, "condition-too-deep", "where");
        (await SendAsync("GET", $"{Rows}?where={new string('(', 50_000)}")).IsProblem(413, "condition-too-deep", "where");
        Assert.Equal(["a"], await KeysAsync($"{Rows}?where={Chain(ScanCondition.ComparisonsMax)}"));
        (await SendAsync("GET", $"{Rows}?where={Chain(ScanCondition.ComparisonsMax + 1)}")).IsProblem(413, "too-many-conditions", "where");
        var many = Enumerable.Repeat($$"""{"table":"people","key":["a"],"where":"{{Chain(100).Replace('+', ' ')}}"}""", 11);
        (await SendAsync("POST", "/v1/databases/d/transactions", $$"""{"conditions":[{{string.Join(',', many)}}]}"""))
            .IsProblem(413, "too-many-steps", "conditions");

        static string Nested(int depth) => $"{new string('(', depth)}n=1{new string(')', depth)}";
        static string Chain(int length) => string.Join("+or+", Enumerable.Repeat("n=1", length));
    }

    [Fact]
    public async Task Transactions_test_a_field_for_null()
    {
        (await RequireAsync('c', "\"field\":\"city\",\"op\":\"is null\"")).Is(200);
        (await RequireAsync('c', "\"field\":\"city\",\"op\":\"is not null\"")).Is(412);
        (await RequireAsync('c', "\"field\":\"n\",\"op\":\"is null\",\"value\":1")).IsProblem(422, "unknown-member", "conditions[0].value");
        (await RequireAsync('c', "\"where\":\"\"")).IsProblem(400, "bad-condition", "conditions[0].where");
    }

    [Theory]
    [InlineData("n=1 or n=2", "n=1 or n=3")]
    [InlineData("doc.age is not null", "doc.tags is not null")]
    public async Task A_page_token_belongs_to_its_condition(string where, string other)
    {
        var next = (await SendAsync("GET", $"{Rows}?limit=1&where={Uri.EscapeDataString(where)}")).Is(200).Json.GetProperty("next");
        Assert.Equal(["b"], await KeysAsync($"{Rows}?limit=1&where={Uri.EscapeDataString(where)}&page={next}"));
        (await SendAsync("GET", $"{Rows}?where={Uri.EscapeDataString(other)}&page={next}")).IsProblem(400, "bad-page", "page");
        (await SendAsync("GET", $"{Rows}:count?where={Uri.EscapeDataString(where)}&page={next}")).IsProblem(400, "bad-page", "page");
    }

    [Theory]
    [InlineData("", 4)]
    [InlineData("?from=b&to=d", 2)]
    [InlineData("?from=d&to=b", 0)]
    [InlineData("?index=byN&prefix=2", 1)]
    public async Task The_estimate_of_a_small_table_equals_its_count(string query, int rows)
    {
        Assert.Equal($$"""{"estimate":{{rows}}}""", (await SendAsync("GET", $"{Rows}:estimate{query}")).Is(200).Text.Trim());
        Assert.Equal(rows, (await SendAsync("GET", $"{Rows}:count{query}")).Is(200).Json.GetProperty("count").GetInt32());
    }

    [Fact]
    public async Task Dates_and_datetimes_order_keys_and_indexes()
    {
        const string Visits = $"{Tables}/visits/rows";
        (await SendAsync("POST", Tables, """
            {"name":"visits","primaryKey":["day"],"indexes":[{"name":"byTime","columns":["at"]}],
            "columns":[{"name":"day","type":"date"},{"name":"at","type":"datetime","default":"2000-01-01T08:00:00"}]}
            """)).Is(201);
        (await SendAsync("PUT", $"{Visits}/2024-02-29", """{"at":"1969-12-31 23:59:59.50"}""")).Is(201);
        (await SendAsync("PUT", $"{Visits}/0999-01-01", "{}")).Is(201);
        (await SendAsync("PUT", $"{Visits}/2024-03-01", """{"at":"2024-03-01T08:00:00Z"}""")).IsProblem(422, "wrong-type", "at");
        Assert.Equal(["0999-01-01", "2024-02-29"], await KeysAsync(Visits));
        Assert.Equal(["2024-02-29", "0999-01-01"], await KeysAsync($"{Visits}?index=byTime&from=1969-12-31T23:59:59.5"));
        var read = await SendAsync("GET", $"{Visits}/2024-02-29");
        Assert.Contains("\"1969-12-31T23:59:59.5\"", read.Is(200).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("plain", """["id"]""", "[]")]
    [InlineData("stored", """["id"]""", """["mail"]""")]
    [InlineData("keyed", """["id","mail"]""", "[]")]
    public async Task An_index_ignores_letter_case_and_rows_keep_it(string table, string key, string storing)
    {
        var rows = $"{Tables}/{table}/rows";
        (await SendAsync("POST", Tables, $$"""
            {"name":"{{table}}","primaryKey":{{key}},"columns":[{"name":"id","type":"string"},{"name":"mail","type":"string"}],
            "indexes":[{"name":"byMail","columns":["lower(mail)"],"unique":true,"storing":{{storing}}}]}
            """)).Is(201);
        (await SendAsync("POST", rows, """{"id":"1","mail":"Zoë@X.org"}""")).Is(201);
        (await SendAsync("POST", rows, """{"id":"2","mail":"al@x.org"}""")).Is(201);
        var refused = await SendAsync("POST", rows, """{"id":"3","mail":"ZOË@x.org"}""");
        Assert.Equal("unique-violation", refused.Is(409).Problem.GetProperty("code").GetString());
        Assert.Equal(["2", "1"], await KeysAsync($"{rows}?index=byMail&from=AL"));
        var found = await SendAsync("GET", $"{rows}?index=byMail&prefix=zo%C3%8B@x.ORG&columns=mail&where=mail=Zo%C3%AB@X.org");
        Assert.Equal("Zoë@X.org", found.Is(200).Json.GetProperty("rows")[0].GetProperty("row").GetProperty("mail").GetString());
    }

    [Theory]
    [InlineData("""["lower(n)"]""", "wrong-type", "columns")]
    [InlineData("""["lower(x)"]""", "unknown-column", "columns")]
    [InlineData("""["n"],"storing":["lower(city)"]""", "unknown-column", "storing")]
    public async Task Only_string_columns_of_an_index_ignore_letter_case(string columns, string code, string field) =>
        (await SendAsync("POST", $"{Tables}/people/indexes", $$"""{"name":"i","columns":{{columns}}}""")).IsProblem(422, code, field);

    [Fact]
    public async Task Indexes_conditions_and_counts_follow_changes_of_the_table()
    {
        const string Table = $"{Tables}/changing";
        (await SendAsync("POST", Tables, """
            {"name":"changing","primaryKey":["id"],"indexes":[{"name":"byMail","columns":["lower(mail)"],"unique":true}],
            "columns":[{"name":"id","type":"string"},{"name":"mail","type":"string"},{"name":"n","type":"int64"}]}
            """)).Is(201);
        (await SendAsync("PUT", $"{Table}/rows/1", """{"mail":"Ann","n":2}""")).Is(201);
        (await SendAsync("DELETE", $"{Table}/columns/mail")).IsProblem(422, "column-in-use", "column");
        var renamed = await SendAsync("PATCH", $"{Table}/columns/mail", """{"name":"email"}""");
        Assert.Contains("lower(email)", renamed.Is(200).Text, StringComparison.Ordinal);
        (await SendAsync("PATCH", $"{Table}/columns/n", """{"type":"decimal"}""")).Is(200);
        Assert.Equal(["1"], await KeysAsync($"{Table}/rows?index=byMail&prefix=ANN&where=mail+is+null+or+(n>1.5,n<3)"));
        (await SendAsync("DELETE", $"{Table}/former-column-names/mail")).Is(200);
        (await SendAsync("PUT", $"{Table}/rows/2", """{"email":"ANN"}""")).Is(409);

        (await SendAsync("DELETE", Table)).Is(204);
        var dropped = (await SendAsync("GET", "/v1/databases/d/dropped-tables")).Json.GetProperty("tables")[0].GetProperty("readAs");
        Assert.Equal(1, (await SendAsync("GET", $"{Tables}/{dropped}/rows:count")).Is(200).Json.GetProperty("count").GetInt32());
        Assert.Equal(1, (await SendAsync("GET", $"{Tables}/{dropped}/rows:estimate")).Is(200).Json.GetProperty("estimate").GetInt32());
    }

    [Fact]
    public async Task Counts_omit_expired_rows_and_deletes_take_groups_of_conditions()
    {
        const string Logins = $"{Tables}/logins/rows";
        (await SendAsync("POST", Tables, """
            {"name":"logins","primaryKey":["id"],"expiry":{"column":"until"},"indexes":[{"name":"byUser","columns":["lower(user)"]}],
            "columns":[{"name":"id","type":"string"},{"name":"user","type":"string"},{"name":"until","type":"timestamp"}]}
            """)).Is(201);
        (await SendAsync("PUT", $"{Logins}/expired", """{"user":"Ann","until":"2000-01-01T00:00:00Z"}""")).Is(201);
        (await SendAsync("PUT", $"{Logins}/ann", """{"user":"ANN"}""")).Is(201);
        (await SendAsync("PUT", $"{Logins}/bob", """{"user":"bob"}""")).Is(201);
        (await SendAsync("PUT", $"{Logins}/none", "{}")).Is(201);
        Assert.Equal((3, 1), (await CountAsync(""), await CountAsync("?index=byUser&prefix=ann")));

        (await SendAsync("POST", $"{Logins}:delete?where=user!=bob+or+user+is+null")).IsProblem(400, "ambiguous-condition", "where");
        var operation = (await SendAsync("POST", $"{Logins}:delete?where=user!='bob'+or+user+is+null")).Is(202);
        Assert.Equal($"/v1/operations/{operation.Json.GetProperty("id")}", operation.Headers.Location);
        await engine.EndAsync(operation);
        Assert.Equal(["bob"], await KeysAsync(Logins));

        async Task<int> CountAsync(string query) =>
            (await SendAsync("GET", $"{Logins}:count{query}")).Is(200).Json.GetProperty("count").GetInt32();
    }

    private Task<Reply> SendAsync(string method, string target, string? body = null) =>
        engine.Api.SendAsync(method, target, body, ("Geo-Timeout-Ms", "60000"));

    private Task<Reply> RequireAsync(char key, string members) =>
        SendAsync("POST", "/v1/databases/d/transactions", $$"""{"conditions":[{"table":"people","key":["{{key}}"],{{members}}}]}""");

    private async Task<string[]> KeysAsync(string target) =>
    [
        .. (await SendAsync("GET", target)).Is(200).Json.GetProperty("rows").EnumerateArray()
            .Select(static row => row.GetProperty("key")[0].GetString()!),
    ];
}
