using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Writes of SQL from C#, on a simulated cluster.</summary>
public sealed class SqlWriteTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private GeoDatabase Away => cluster.Database(cluster.AwayStore);

    [Fact]
    public async Task Changed_rows_of_all_statements_are_counted_once()
    {
        var table = await Away.EnsureTableAsync<Counter>("counted", cancellation: Cancellation);
        for (var i = 0; i < 2; i++)
        {
            var done = await Away.ExecuteAsync(
                $"INSERT INTO counted VALUES (1, {5}), (2, 0); TABLE counted; UPDATE counted SET n = n + {1} WHERE id = 1",
                new() { RequestId = "counted" }, Cancellation);
            Assert.Equal((3, 1), (done.RowsChanged, done.Meta.RoundTrips));
        }

        Assert.Equal(new(1, 6), (await table.GetAsync(1, cancellation: Cancellation)).Value);
    }

    [Fact]
    public async Task Query_returns_the_rows_of_the_one_statement_that_has_some()
    {
        await Away.EnsureTableAsync<Counter>("returned", cancellation: Cancellation);
        await Assert.ThrowsAsync<GeoMappingException>(
            () => Away.QueryAsync<(int, int)>($"INSERT INTO returned VALUES (1, 1) RETURNING *", cancellation: Cancellation));
        var rows = await Away.QueryAsync<Counter>(
            $"INSERT INTO returned VALUES (1, 1); INSERT INTO returned VALUES (2, {7}) RETURNING *", cancellation: Cancellation);
        Assert.Equal([new(2, 7)], rows);
    }

    [Fact]
    public async Task Stale_query_of_a_session_sees_its_write()
    {
        await Away.EnsureTableAsync<Counter>("seen", cancellation: Cancellation);
        await cluster.PauseAsync(TimeSpan.FromSeconds(5));
        var database = Away.InSession(new());
        await database.ExecuteAsync($"INSERT INTO seen VALUES (1, 1)", cancellation: Cancellation);
        Assert.Single(await database.QueryAsync<Counter>($"TABLE seen", ReadBound.BoundedStaleness(TimeSpan.FromSeconds(4)), Cancellation));
    }

    [Fact]
    public async Task Session_includes_a_write_before_a_change_of_the_schema()
    {
        await Away.EnsureTableAsync<Counter>("migrated", cancellation: Cancellation);
        var session = new GeoSession();
        await Away.InSession(session).ExecuteAsync(
            $"INSERT INTO migrated VALUES (1, 1); DROP TABLE IF EXISTS gone", cancellation: Cancellation);
        Assert.NotNull(session.Token);
    }

    [Fact]
    public async Task Violation_names_its_constraint_table_and_column()
    {
        await Away.EnsureTableAsync<Counter>("violated", cancellation: Cancellation);
        var twice = await Assert.ThrowsAnyAsync<GeoException>(
            () => Away.ExecuteAsync($"INSERT INTO violated VALUES (1, 1), (1, 2)", cancellation: Cancellation));
        Assert.Equal(("23505", "violated", "violated_pkey"), (twice.SqlState, twice.TableName, twice.ConstraintName));
        var missing = await Assert.ThrowsAnyAsync<GeoException>(
            () => Away.ExecuteAsync($"INSERT INTO violated VALUES (1, {null})", cancellation: Cancellation));
        Assert.Equal(("23502", "violated", "n"), (missing.SqlState, missing.TableName, missing.ColumnName));
    }

    private sealed record Counter(int Id, int N);
}
