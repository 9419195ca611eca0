using OrleansGeo.Sql.Execution;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Writing;

/// <summary>Tests the reads and limits of MERGE, and the forms that PostgreSQL 15 lacks. These have the results of PostgreSQL 17.</summary>
public sealed class MergeTests
{
    private const string Merge = "MERGE INTO s USING (VALUES (2, 'x'), (3, 'y')) v (k, u) ON id = k";
    private const string Upsert = "WHEN MATCHED THEN UPDATE SET t = u WHEN NOT MATCHED BY TARGET THEN INSERT (id, t) VALUES (k, u)";

    private readonly MemoryEngine _engine = RandomWrites.CreateEngine();

    [Theory]
    [InlineData($"{Merge} {Upsert} RETURNING merge_action(), *", "INSERT,3,y,3,,,y UPDATE,2,x,2,,,x")]
    [InlineData($"{Merge} WHEN MATCHED THEN DELETE RETURNING s.t, u, (SELECT lower(merge_action()))", "b,x,delete")]
    [InlineData($"{Merge} WHEN NOT MATCHED BY SOURCE THEN UPDATE SET t = t || t RETURNING id, t, k, v IS NULL", "1,aa,,t")]
    [InlineData($"{Merge} {Upsert} WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING id, t, v::text", "1,a, 2,x,(2,x) 3,y,(3,y)")]
    [InlineData($"{Merge} AND t = u WHEN NOT MATCHED BY SOURCE AND id > 1 THEN DELETE RETURNING id", "2")]
    [InlineData("MERGE INTO s USING (SELECT NULL::int) v (k) ON id = 1 WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING id", "2")]
    [InlineData($"WITH w AS ({Merge} {Upsert} RETURNING merge_action()) SELECT min(merge_action), count(*) FROM w", "INSERT,2")]
    [InlineData($"COPY ({Merge} {Upsert} RETURNING id) TO STDOUT", "2 3")]
    public async Task The_forms_of_PostgreSQL_17_give_its_results(string sql, string expected)
    {
        await _engine.RunAsync("INSERT INTO s (id, t) VALUES (1, 'a'), (2, 'b')");

        var result = await _engine.RunAsync(sql);

        Assert.Equal(expected, string.Join(' ', result.Rows.Select(row => string.Join(',', row)).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData($"{Merge} WHEN NOT MATCHED BY SOURCE THEN UPDATE SET t = v.u", SqlStates.UndefinedTable)]
    [InlineData($"{Merge} WHEN MATCHED THEN UPDATE SET t = merge_action()", SqlStates.UndefinedFunction)]
    [InlineData("MERGE INTO s USING p AS OF SYSTEM TIME '-1s' ON true WHEN MATCHED THEN DELETE", SqlStates.ReadOnlyTransaction)]
    public async Task A_wrong_statement_is_refused(string sql, string state) =>
        Assert.Equal(state, (await Assert.ThrowsAsync<SqlException>(() => _engine.RunAsync(sql))).State);

    [Theory]
    [InlineData("(SELECT 7) s (k) ON p.id = k", 1, 1)]
    [InlineData("(VALUES (7), (8), (-1)) s (k) ON p.id = k", 1, 2)]
    [InlineData("users s (k) ON p.id = k", 3, 600)]
    public async Task The_target_is_read_by_its_key_whatever_the_source_is(string join, int reads, int rows)
    {
        var blog = Blog.Create();

        await blog.RunAsync(
            $"MERGE INTO posts p USING {join} WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (-k - 5, 1, 1, 1)");

        Assert.Equal((reads, rows), (blog.Tables.Reads.Count, blog.Tables.RowsRead));
    }

    [Fact]
    public async Task Several_inserts_take_their_ids_in_one_call()
    {
        await _engine.RunAsync("""
            MERGE INTO r USING generate_series(1, 1000) n ON false
            WHEN NOT MATCHED AND n % 2 = 0 THEN INSERT (a) VALUES (n) WHEN NOT MATCHED THEN INSERT (a, t) VALUES (n, 'odd')
            """);

        Assert.Equal((1, "1000"), (_engine.Sink.SequenceCalls, await _engine.QueryAsync("SELECT count(*) FROM r WHERE id = a")));
    }

    [Fact]
    public async Task A_statement_has_at_most_200_clauses()
    {
        static string Of(int clauses) => "MERGE INTO s USING generate_series(1, 300) n ON id = n " + string.Concat(
            Enumerable.Range(1, clauses).Select(n => $"WHEN NOT MATCHED AND n = {n} THEN INSERT VALUES (n, {n}) "));

        Assert.Equal(200, (await _engine.RunAsync(Of(200))).ChangedRows);
        Assert.Equal(SqlStates.TooComplex, (await Assert.ThrowsAsync<SqlException>(() => _engine.RunAsync(Of(201)))).State);
    }

    [Fact]
    public async Task Explain_shows_the_actions()
    {
        var result = await _engine.RunAsync("""
            EXPLAIN (ANALYZE, TIMING OFF) MERGE INTO p USING (VALUES (1, 'a')) v (k, u) ON id = k
            WHEN MATCHED AND t = u THEN DELETE WHEN MATCHED THEN UPDATE SET t = u WHEN NOT MATCHED THEN INSERT (id, t) VALUES (k, u)
            """);

        Assert.IsType<RowChange.Insert>(Assert.Single(_engine.Sink.Changes!));
        Assert.Equal("""
            Merge into p (estimated: 1) (rows: 1) (read: 0, round trips: 0)
              Action 1: delete
              Action 2: update t
              Action 3: insert
            """, string.Join('\n', result.Rows.Take(4).Select(row => row[0])));
    }
}
