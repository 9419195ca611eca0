using System.Text;
using OrleansGeo.Testing;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>An atomic import writes the same rows as any other, but all or none.</summary>
public sealed class AtomicImportTests(FileCluster cluster) : IClassFixture<FileCluster>
{
    private const string Atomic = "atomic=true";

    // A hundred such values fill more than one piece.
    private static readonly string s_large = new('x', 100_000);

    [Theory]
    [InlineData("")]
    [InlineData(" REFERENCES SELF")]
    public async Task Rows_equal_those_of_an_ordinary_import(string reference)
    {
        const string Text = """
            {"id":3,"up":1,"t":"8:30","n":1.25,"doc":{"b":1,"a":2}}
            {"id":1,"up":3,"kind":"given","t":null}
            {"id":2,"s":40}
            """;
        var columns = $"id int PRIMARY KEY, up int{reference}, s serial, kind text DEFAULT 'x', t time UNIQUE, n numeric(4,1), doc json";
        var (atomic, ordinary) = (await cluster.CreateAsync(columns), await cluster.CreateAsync(columns));
        Assert.Equal((3, 3, 3, 0), (await ImportAsync(atomic, Text)).Counts());
        Assert.Equal((3, 3, 3, 0), (await ImportAsync(ordinary, Text, "mode=insert")).Counts());
        const string Shown = "SELECT id, up, s > 40, kind, t, n, doc FROM";
        Assert.Equal(await cluster.QueryAsync($"{Shown} {ordinary}"), await cluster.QueryAsync($"{Shown} {atomic}"));
        Assert.Equal(["3"], await cluster.QueryAsync($"SELECT id FROM {atomic} WHERE t = '08:30'"));
    }

    [Fact]
    public async Task New_table_gets_generated_keys_and_keeps_nanoseconds()
    {
        const string Row = "a,2024-01-31T10:00:00.123456789Z\n";
        Assert.Equal((2, 2, 2, 0), (await ImportAsync("Made-Here", $"name,at\n{Row}{Row}", $"{Atomic}&create=true")).Counts());
        var rows = (await cluster.Api.SendAsync("GET", $"{FileCluster.PathOf("Made-Here")}/rows:export?columns=at")).Is(200).Text;
        Assert.Equal(2, rows.Split("00.123456789Z").Length - 1);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" REFERENCES SELF")]
    public async Task File_of_several_pieces_is_added_to_the_rows_of_a_table(string reference)
    {
        var table = await cluster.CreateAsync($"id serial PRIMARY KEY, up int{reference}, n int UNIQUE, v text");
        await cluster.RunAsync($"INSERT INTO {table} (n) VALUES (0)");
        var text = "up,n,v\n" + string.Concat(Enumerable.Range(1, 100).Select(static n => $"101,{n},{s_large}\n"));
        Assert.Equal((100, 100, 100, 0), (await ImportAsync(table, text)).Counts());
        Assert.Equal(["101\t101\t5050"], await cluster.QueryAsync($"SELECT count(*), max(id), sum(n) FROM {table} WHERE n >= 0"));
    }

    [Theory]
    [InlineData("x,1,1", "unreadable-row", "line 102")]
    [InlineData("200,200,-1", "check-violation", "line 102")]
    [InlineData("0,200,1", "import-refused", "(id)=(0)")]
    [InlineData("1,200,1", "import-refused", "line 102")]
    [InlineData("200,1,1", "import-refused", "(n)=(1)")]
    [InlineData("200,200,999", "import-refused", "foreign key")]
    public async Task Refused_last_row_leaves_the_table_unchanged_and_open(string row, string code, string detail)
    {
        var reference = detail == "foreign key" ? "REFERENCES SELF" : "CHECK (up > 0)";
        var table = await cluster.CreateAsync($"id int PRIMARY KEY, n int UNIQUE, up int {reference}, v text");
        await cluster.RunAsync($"INSERT INTO {table} VALUES (0, 0)");
        var text = "id,n,up,v\n" + string.Concat(Enumerable.Range(1, 100).Select(static n => $"{n},{n},1,{s_large}\n")) + $"{row},v\n";

        var reply = (await ImportAsync(table, text)).Is(422);

        Assert.Equal(code, reply.Json.GetProperty("code").GetString());
        Assert.Contains(detail, reply.Text, StringComparison.Ordinal);
        Assert.Contains("Nothing was written", reply.Text, StringComparison.Ordinal);
        await cluster.RunAsync($"INSERT INTO {table} VALUES (1, 1)");
        Assert.Equal(["0", "1"], await cluster.QueryAsync($"SELECT id FROM {table}"));
    }

    [Fact]
    public async Task Answer_has_a_session_for_later_reads()
    {
        var table = await cluster.CreateAsync("id int PRIMARY KEY");
        var session = (await ImportAsync(table, "id\n1\n")).Is(200).Headers["Geo-Session"].ToString();
        Assert.NotEmpty(session);
        (string, string)[] headers = [("Geo-Session", session), ("Geo-Consistency", "bounded;max-ms=60000")];
        (await cluster.Api.SendAsync("GET", $"{FileCluster.PathOf(table)}/rows/1", headers: headers)).Is(200);
    }

    [Fact]
    public async Task File_without_rows_does_not_copy_the_table()
    {
        var table = await cluster.CreateAsync("id int PRIMARY KEY");
        await cluster.RunAsync($"INSERT INTO {table} VALUES (1)");
        var before = await cluster.QueryAsync($"SELECT xmin FROM {table}");
        Assert.Equal((0, 0, 0, 0), (await ImportAsync(table, "id\n")).Counts());
        Assert.Equal(before, await cluster.QueryAsync($"SELECT xmin FROM {table}"));
    }

    [Theory]
    [InlineData("atomic=yes", "atomic")]
    [InlineData($"{Atomic}&mode=put", "mode")]
    [InlineData($"{Atomic}&onError=continue", "onError")]
    [InlineData(Atomic, "Idempotency-Key")]
    public async Task Options_that_it_cannot_follow_are_refused(string query, string field)
    {
        var path = $"{FileCluster.PathOf(await cluster.CreateAsync("id int PRIMARY KEY"))}/rows:import?{query}";
        var headers = field == "Idempotency-Key" ? [(field, "k")] : Array.Empty<(string, string)>();
        (await cluster.Api.SendAsync("POST", path, Encoding.UTF8.GetBytes("id\n1\n"), headers)).IsProblem(400, "bad-parameter", field);
    }

    [Fact]
    [Long]
    public async Task File_may_have_more_rows_than_a_transaction_keeps_in_memory()
    {
        var table = await cluster.CreateAsync("id int PRIMARY KEY, n int UNIQUE");
        var text = "id,n\n" + string.Concat(Enumerable.Range(1, 250_000).Select(static id => $"{id},{id * 7 % 250_001}\n"));
        Assert.Equal((250_000, 250_000, 250_000, 0), (await ImportAsync(table, text)).Counts());
        Assert.Equal(["250000"], await cluster.QueryAsync($"SELECT count(*) FROM {table} WHERE n > 0"));
    }

    private Task<Reply> ImportAsync(string table, string text, string query = Atomic) =>
        cluster.Api.ImportAsync(FileCluster.PathOf(table), text, query);
}
