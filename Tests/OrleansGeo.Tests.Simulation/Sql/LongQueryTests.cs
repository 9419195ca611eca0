using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>
/// Statements that take longer than the timeout of their request. That is a minute on the SQL port, and less here to save heartbeats.
/// </summary>
[Long]
public sealed class LongQueryTests
{
    private const int TimeoutSeconds = 5;

    // It has about 150 pieces.
    private const string Slow = "SELECT count(*) FROM items, generate_series(1, 120000) g WHERE id + g > 0";
    private const string Endless = "SELECT count(*) FROM items, generate_series(1, 1000000000000) g WHERE id + g > 0";

    private readonly LockStory _story = new();

    public LongQueryTests() => _story.Host.World.BesideMicrosMax = 200_000;

    [Theory]
    [InlineData(1, "")]
    [InlineData(1, "SET statement_timeout = '10min'")]
    [InlineData(1, "BEGIN; UPDATE items SET n = 1 WHERE id = 1")]
    [InlineData(Europe, "")]
    [InlineData(Europe, "BEGIN")]
    [InlineData(Europe, "BEGIN; UPDATE items SET n = 1 WHERE id = 1; SET statement_timeout = '10min'")]
    public void A_query_that_makes_progress_outlasts_its_request(int node, string before)
    {
        var connection = Connect(node, before);

        Assert.Equal("480000", SendLong(connection, Slow).Text);
        Assert.Null(Send(connection, "UPDATE items SET n = 2 WHERE id = 2; COMMIT").Error);
    }

    [Fact]
    public void A_scan_between_bounds_that_finds_no_row_outlasts_its_request()
    {
        var host = new ScenarioHost(880_043, static options => options with { WorkLimits = new(FirstWork: 1, PieceWork: 2) });
        host.CreateItems("regional");
        Answers.Ok(host.Query(1, "INSERT INTO items (id, u, n) SELECT i, i, 0 FROM generate_series(1, 300) i"));
        var connection = new SimSqlConnection(host.StoreOf(new(1))!, SqlHost.Database)
        {
            Options = new(TimeSpan.FromSeconds(TimeoutSeconds)),
        };
        host.World.BesideMicrosMax = 200_000;

        var batch = BatchOf(connection, "SELECT id FROM items WHERE id > 0 AND id < 999 AND n + id < 0");
        var (answer, ms) = host.Measure(() => host.Ask(1, _ => connection.SendAsync(batch), 600_000));
        Assert.Null(answer.Error);
        Assert.True(ms > 2_000 * TimeoutSeconds, $"The statement took only {ms} ms.");
    }

    [Fact]
    public void A_write_that_computes_for_long_commits()
    {
        Assert.Null(SendLong(Connect(1, ""), $"UPDATE items SET n = ({Slow}) WHERE id = 1").Error);
        Assert.Equal("480000; 0; 0; 0", _story.Values());
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(Europe, "")]
    [InlineData(Europe, "BEGIN; TABLE items")]
    public void Statement_timeout_ends_a_long_query(int node, string before)
    {
        var connection = Connect(node, $"SET statement_timeout = '20s'; {before}");
        var (state, ms) = _story.Host.Measure(() => Send(connection, Endless).Text);

        Assert.Equal("57014", state);
        Assert.InRange(ms, 19_500, 21_000);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Europe)]
    public void A_wait_still_ends_with_the_timeout_of_the_request(int node)
    {
        _story.Begin(2, Serializable, "UPDATE items SET n = 1 WHERE id = 1");
        var connection = Connect(node, "BEGIN");
        var (state, ms) = _story.Host.Measure(() => Send(connection, "SELECT FROM items WHERE id = 1 FOR UPDATE").Text);

        Assert.Equal("57014", state);
        Assert.InRange(ms, 0, 1_200 * TimeoutSeconds);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Europe)]
    public void A_cancel_request_ends_a_query_without_a_limit(int node)
    {
        using var cancel = new CancellationTokenSource();
        var connection = Connect(node, "BEGIN; UPDATE items SET n = 1 WHERE id = 1");
        var answer = _story.Start(() => connection.SendAsync(BatchOf(connection, Endless), cancel.Token));
        _story.Host.RunFor(4_000 * TimeoutSeconds);
        Assert.False(answer.IsCompleted);
        _story.Host.Begin(() =>
        {
            cancel.Cancel();
            return Task.CompletedTask;
        });

        Assert.Equal("57014", _story.Finish(answer).Text);
        Assert.Null(Send(connection, "ROLLBACK").Error);
        _story.Host.RunFor(1_000);
        Assert.Equal(0, _story.CountLocks());
    }

    [Fact]
    public void A_large_result_may_take_long_for_its_first_piece()
    {
        var answer = SendLong(Connect(1, ""), $"SELECT ({Slow}), repeat('x', 1000000) FROM generate_series(1, 20)");
        Assert.False(Assert.Single(answer.Results).Encoded!.Rest.IsEmpty);
    }

    [Theory]
    [InlineData(1, 600, null)]
    [InlineData(Europe, 600, null)]
    [InlineData(1, 70, "57014")]
    public void A_request_may_ask_for_more_than_a_minute(int node, int seconds, string? state)
    {
        _story.Host.World.BesideMicrosMax = 1_500_000;
        var (answer, ms) = _story.Host.Measure(() => _story.Finish(_story.Start(() => _story.Host.StoreOf(new(node))!
            .ExecuteSqlAsync(SqlHost.Database, new(Slow, []), ReadBound.Strong, new(TimeSpan.FromSeconds(seconds)), default))));

        Assert.Equal(state, answer.State());
        Assert.InRange(ms, 69_000, (seconds + 2) * 1_000);
    }

    private static SqlBatch BatchOf(SimSqlConnection connection, string text) =>
        new(connection.Session, [SimSqlConnection.Command(text) with { IsSimple = true }]) { MayPause = true, MayRunLong = true };

    private SimSqlConnection Connect(int node, string first)
    {
        var connection = _story.Connect(node, TimeoutSeconds);
        Assert.Null(Send(connection, first).Error);
        return connection;
    }

    private SimSqlAnswer Send(SimSqlConnection connection, string text) =>
        _story.Finish(_story.Start(() => connection.SendAsync(BatchOf(connection, text))));

    private SimSqlAnswer SendLong(SimSqlConnection connection, string text)
    {
        var (answer, ms) = _story.Host.Measure(() => Send(connection, text));
        Assert.Null(answer.Error);
        Assert.True(ms > 2_000 * TimeoutSeconds, $"The statement took only {ms} ms.");
        return answer;
    }
}
