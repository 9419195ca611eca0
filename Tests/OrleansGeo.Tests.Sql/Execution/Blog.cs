using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Tables with enough rows to show how much a plan reads: 300 users, 10 posts of each, and 2 comments on each of 500 posts.
/// </summary>
internal static class Blog
{
    public static MemoryEngine Create()
    {
        var tables = new MemoryTables();
        tables.Add(
            new("users", [Number("id"), new("name", SqlType.Text, false), Number("age") with { IsNullable = true }], [0], [
                new("users_lower", [MemoryIndexes.PartOf("lower(name)", [Number("id"), new("name", SqlType.Text, false)])], IsUnique: true),
                Index("users_name", 1), Index("users_age", 2)]),
            Enumerable.Range(0, 300).Select(id =>
                new[] { SqlValue.Int64(id), SqlValue.Text($"User{id}"), id % 100 == 0 ? default : SqlValue.Int64(id) }));
        tables.Add(
            new("posts", [Number("id"), Number("author"), Number("day"), Number("topic")], [0],
                [Index("posts_author", 1, 2), Index("posts_day", 2)]),
            Enumerable.Range(0, 3000).Select(id => Row(id, id % 300, id / 3, id % 7)));
        tables.Add(
            new("comments", [Number("post"), Number("line"), Number("author")], [0, 1], []),
            Enumerable.Range(0, 1000).Select(id => Row(id / 2, id % 2, id % 300)));
        return new(tables);
    }

    /// <summary>Returns the rows as text: commas separate values, and spaces separate rows.</summary>
    public static async Task<string> QueryAsync(this MemoryEngine engine, string sql, params (SqlType, SqlValue)[] parameters) =>
        string.Join(' ', (await engine.RunAsync(sql, parameters)).Rows.Select(row => string.Join(',', row)));

    private static SqlColumn Number(string name) => new(name, SqlType.Integer, IsNullable: false);

    private static SqlIndex Index(string name, params int[] columns) => new(name, [.. columns.Select(c => new SqlIndexColumn(c))], false);

    private static SqlValue[] Row(params int[] values) => Array.ConvertAll(values, value => SqlValue.Int64(value));
}
