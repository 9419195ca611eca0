using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Levels.LevelStory;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>Tests blocks with AS OF SYSTEM TIME.</summary>
[Long]
public sealed class PastBlockTests
{
    private const string Past = "AS OF SYSTEM TIME '-2s'";

    private readonly LevelStory _story = new();

    [Theory]
    [InlineData($"BEGIN {Past}")]
    [InlineData("START TRANSACTION ISOLATION LEVEL READ COMMITTED, AS OF SYSTEM TIME follower_read_timestamp(), READ ONLY")]
    [InlineData($"SET geo.optimistic_transactions = on; {BeginSnapshot}; SET TRANSACTION {Past}")]
    public void All_queries_of_a_block_read_one_moment_in_their_region(string begin)
    {
        _story.Sell();
        var report = _story.Begin(Europe, begin);
        Assert.Equal(("10", 0), (_story.Send(report, Sales), report.Session.RoundTrips));
        _story.Host.RunFor(5_000);

        Assert.Equal("10; 10; on", _story.Send(report, $"SAVEPOINT a; RESET ALL; {Stock}; {Sales}; SHOW transaction_read_only"));
        Assert.Equal(("10", 0), (_story.Send(report, $"{Stock}; COMMIT"), report.Session.RoundTrips));
        Assert.Equal("9", _story.Send(report, Stock));
    }

    [Fact]
    public void Another_connection_can_read_the_moment_that_a_block_shows()
    {
        _story.Sell();
        var moment = _story.Send(_story.Begin(1, $"BEGIN {Past}"), $"SHOW {SessionSettings.SystemTime}");
        Ok(_story.Host.Define("ALTER TABLE stock RENAME v TO w"));
        var text = $"BEGIN AS OF SYSTEM TIME '{moment}'; {Sales}; {Stock}; COMMIT";

        Assert.Equal(("10; 10", "10; 10"), (_story.Send(_story.Begin(Europe, ""), text), _story.Host.Query(Europe, text).Text()));
    }

    [Theory]
    [InlineData($"CREATE TABLE x (a int); BEGIN {Past}; {Sales}; COMMIT", "25001")]
    [InlineData($"{Stock}; BEGIN {Past}; {Sales}; COMMIT", "25001")]
    [InlineData($"BEGIN {Past}; SHOW TABLES; COMMIT", "0A000")]
    public void A_request_is_refused_if_it_would_ignore_the_time_of_its_block(string text, string state) =>
        Assert.Equal(state, _story.Host.Query(1, text).State());

    [Fact]
    public void A_block_in_the_past_refuses_all_that_needs_the_present()
    {
        (string Text, string State)[] cases =
        [
            ($"BEGIN {Past}; UPDATE sales SET v = 0", "25006"), ($"BEGIN {Past}; SELECT FROM sales FOR UPDATE", "25006"),
            ($"BEGIN {Past}; CREATE TABLE t (a int)", "25006"), ($"BEGIN {Past}; DO 'BEGIN END'", "25006"),
            ($"BEGIN {Past}; LOCK TABLE sales", "0A000"), ($"BEGIN {Past}; SHOW TABLES", "0A000"),
            ($"BEGIN {Past}; SET TRANSACTION READ WRITE", "25001"), ($"BEGIN {Past} READ WRITE", "42601"),
            ($"BEGIN; {Sales}; SET TRANSACTION {Past}", "25001"),
            ($"BEGIN {Past}; {Sales}; SET TRANSACTION AS OF SYSTEM TIME '-1s'", "25001"),
            ($"BEGIN {Past}; {Sales} AS OF SYSTEM TIME '-1s'", "22023"), ("BEGIN AS OF SYSTEM TIME '2999-01-01'", "22023"),
            ("BEGIN AS OF SYSTEM TIME with_max_staleness('5s')", "0A000"), ($"SET SESSION CHARACTERISTICS AS TRANSACTION {Past}", "0A000"),
            ($"SET {SessionSettings.SystemTime} = '1.0'", "55P02"),
        ];

        Assert.Equal(cases, cases.Select(one => (one.Text, _story.Send(_story.Begin(Europe, ""), one.Text))));
        Assert.Equal("25006", _story.Host.Query(1, $"BEGIN {Past}; UPDATE sales SET v = 0; COMMIT").State());
    }
}
