namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>A short statement can nest rows without end, or double them at each level.</summary>
public sealed class RecordLimitTests
{
    private readonly MemoryEngine _engine = new(new());

    [Theory]
    [InlineData("ROW(x)", "i", SqlStates.TooComplex)]
    [InlineData("ROW(ARRAY[x])", "i", SqlStates.TooComplex)]
    [InlineData("ROW(x, x)", "i", SqlStates.OutOfMemory)]
    [InlineData("ROW(x, 'a b')", "CASE i WHEN 40 THEN length(x::text) END", SqlStates.LimitExceeded)]
    public async Task A_row_that_grows_in_a_recursion_reaches_a_limit(string step, string result, string state)
    {
        var sql = $"""
            WITH RECURSIVE r (i, x) AS (SELECT 1, NULL::record UNION ALL SELECT i + 1, {step} FROM r WHERE i < {(result == "i" ? 999 : 40)})
            SELECT max({result}) FROM r
            """;
        Assert.Equal(state, (await Assert.ThrowsAsync<SqlException>(() => _engine.RunAsync(sql))).State);
    }

    [Fact]
    public void A_type_that_doubles_at_each_level_is_refused()
    {
        var sql = Enumerable.Range(0, 40).Aggregate("SELECT 1 AS x", (inner, _) => $"SELECT ROW(x, x) AS x FROM ({inner}) s");
        Assert.Equal(SqlStates.TooManyColumns, Assert.Throws<SqlException>(() => _engine.Prepare(sql)).State);
    }
}
