using System.Text.Json;
using OrleansGeo.Tests.Api.Limits;

namespace OrleansGeo.Tests.Api;

/// <summary>Dropped databases, the foreign keys of dropped tables, and reads of replaced tables, over REST with the real engine.</summary>
public sealed class UndoTests(EngineApi engine) : IClassFixture<EngineApi>
{
    [Fact]
    public async Task A_database_is_dropped_listed_brought_back_and_purged()
    {
        await SqlAsync("a", "CREATE DATABASE a");
        await SqlAsync("a", "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1)");
        (await SendAsync("POST", "/databases/a/transactions/begin", "{}")).Is(201);
        (await SendAsync("DELETE", "/databases/a?force=true")).IsProblem(422, "database-not-empty", "database");
        (await SendAsync("DELETE", "/databases/a?cascade=yes")).IsProblem(400, "bad-parameter", "cascade");
        (await SendAsync("DELETE", "/databases/a?cascade=true")).IsProblem(422, "database-in-use", "database");
        (await SendAsync("DELETE", "/databases/a?cascade=true&force=true")).Is(204);

        var dropped = (await SendAsync("GET", "/dropped-databases")).Json.GetProperty("databases")[0];
        Assert.Equal(("a", """["t"]"""), (dropped.GetProperty("name").GetString(), dropped.GetProperty("tables").GetRawText()));
        (await SendAsync("POST", "/databases/a/undrop", """{"name":"B@1"}""")).IsProblem(422, "bad-name", "name");
        var back = await SendAsync("POST", $"/databases/{dropped.GetProperty("keptAs")}/undrop", """{"name":"b"}""");
        Assert.Equal("""{"k":1}""", (await SendAsync("GET", "/databases/b/tables/t/rows/1")).Text);

        (await SendAsync("POST", "/databases/b/purge")).IsProblem(404, "dropped-database-not-found", "database");
        await SqlAsync("b", "DROP DATABASE b (FORCE)");
        (await SendAsync("POST", $"/databases/b@{back.Json.GetProperty("id")}/purge")).Is(204);
        (await SendAsync("POST", "/databases/b/undrop")).IsProblem(404, "dropped-database-not-found", "database");
    }

    [Fact]
    public async Task The_undo_of_a_table_names_restored_and_lost_foreign_keys()
    {
        await SqlAsync("d", """
            CREATE TABLE p (k int PRIMARY KEY); CREATE TABLE c (p int REFERENCES p); CREATE TABLE gone (p int REFERENCES p)
            """);
        await SqlAsync("d", "DROP TABLE p CASCADE; DROP TABLE gone");

        var table = (await SendAsync("POST", "/databases/d/tables/p/undrop")).Json;

        var (restored, lost) = (table.GetProperty("restoredForeignKeys")[0], table.GetProperty("lostForeignKeys")[0]);
        Assert.Equal("c c_p_fkey", $"{restored.GetProperty("table")} {restored.GetProperty("foreignKey").GetProperty("name")}");
        Assert.Equal("gone table-dropped", $"{lost.GetProperty("table")} {lost.GetProperty("reason")}");
    }

    [Fact]
    public async Task Rows_counts_and_exports_of_a_replaced_table_are_refused_at_an_earlier_time()
    {
        await SqlAsync("d", "CREATE TABLE r (k int PRIMARY KEY); INSERT INTO r VALUES (1)");
        var then = (await SendAsync("GET", "/databases/d/tables/r/rows")).Json.GetProperty("rows")[0].GetProperty("version");
        await SqlAsync("d", "DROP TABLE r; CREATE TABLE r (k int PRIMARY KEY)");

        foreach (var path in new[] { "rows/1", "rows", "rows:count", "rows:export" })
        {
            var read = await engine.Api.SendAsync(
                "GET", $"/v1/databases/d/tables/r/{path}", (string?)null, ("Geo-Consistency", $"at;ts={then}"));
            read.IsProblem(422, "table-not-at-timestamp", "Geo-Consistency");
        }
    }

    private Task<Reply> SendAsync(string method, string path, string? body = null) =>
        engine.Api.SendAsync(method, $"/v1{path}", body, ("Geo-Timeout-Ms", "60000"));

    private async Task SqlAsync(string database, string sql) =>
        (await SendAsync("POST", $"/databases/{database}/sql", JsonSerializer.Serialize(new { sql }))).Is(200);
}
