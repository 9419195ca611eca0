namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests for which rows, and in which order, a function with effects is called. The sign @ stands for such a condition.</summary>
public sealed class GatewayCallTests
{
    private readonly MemoryEngine _engine = Blog.Create();

    [Theory]
    [InlineData("SELECT pg_sleep(id) FROM users LIMIT 1", "0")]
    [InlineData("SELECT pg_sleep(id) FROM users ORDER BY -id % 5, id LIMIT 2 OFFSET 1", "4 9 14")]
    [InlineData("SELECT pg_sleep(id), pg_sleep(id + 10) FROM users WHERE id < 2", "0 10 1 11")]
    [InlineData("SELECT id FROM users WHERE id > 2 AND @(id) ORDER BY id LIMIT 2", "3 4")]
    [InlineData("SELECT id FROM users WHERE CASE WHEN id % 2 = 1 THEN @(id) END LIMIT 2", "1 3")]
    [InlineData("SELECT pg_sleep(nullif(id, 1)) FROM users WHERE id < 3", "0 2")]
    [InlineData("SELECT EXISTS (SELECT FROM users WHERE @(id))", "0")]
    [InlineData("SELECT * FROM (SELECT id FROM users WHERE @(id) OFFSET 0) u WHERE (SELECT u.id) > 1 LIMIT 1", "0 1 2")]
    [InlineData("WITH u AS (SELECT id FROM users WHERE @(id)) SELECT * FROM u WHERE (SELECT u.id) > 1 LIMIT 1", "0 1 2")]
    [InlineData("SELECT * FROM users u, LATERAL (SELECT pg_sleep(u.id) FROM posts WHERE author = u.id) p LIMIT 2", "0 0")]
    [InlineData("WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE @(n)) SELECT * FROM r WHERE n = 3 LIMIT 1", "1 2")]
    [InlineData("SELECT FROM users u JOIN users v ON @(u.id) AND v.id = u.id + 1 LIMIT 2", "0 1")]
    [InlineData("SELECT v.name FROM users u LEFT JOIN users v ON @(u.id) AND v.id = u.id - 1 ORDER BY u.id LIMIT 3", "1 2")]
    [InlineData("SELECT v.name FROM users u FULL JOIN users v ON v.id = u.id AND @(u.id) LIMIT 2", "0 1")]
    [InlineData("UPDATE users SET age = @(id)::int, name = @(id + 10)::text || id WHERE id < 2", "10 0 11 1")]
    public async Task A_function_with_effects_is_called_row_by_row_and_never_ahead(string sql, string arguments)
    {
        await _engine.RunAsync(Expand(sql));

        Assert.Equal(arguments, Called());
    }

    [Fact]
    public async Task No_call_follows_a_row_that_fails()
    {
        await Assert.ThrowsAsync<SqlException>(() => _engine.RunAsync("SELECT pg_sleep(id), 1 / (id - 1) FROM users"));

        Assert.Equal("0 1", Called());
    }

    private static string Expand(string sql) => string.Concat(sql.Split('@').Select(static (piece, i) =>
        i == 0 ? piece : "(pg_sleep" + piece.Insert(piece.IndexOf(')', StringComparison.Ordinal) + 1, " IS NOT NULL)")));

    private string Called() => string.Join(' ', _engine.Calls.Select(static call => (long)call[0].AsDouble));
}
