using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Tests statements that need more from their session than they were sent with, and code that changes the session.</summary>
public sealed class RestartTests
{
    private const string Add = "UPDATE items SET n = n + 1 WHERE id = 1";

    private readonly LockStory _story = new();

    public RestartTests() => Assert.Null(Host.Define(
        $"CREATE FUNCTION run(command text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN {Add}; EXECUTE command; RETURN 1; END $$").Error);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_request_whose_function_changes_the_schema_takes_effect_once()
    {
        var keyed = SqlHost.Patient with { IdempotencyKey = "once" };
        const string Call = "SELECT run('CREATE TABLE made (id int)')";

        var answers = new[] { Europe, 1, Europe }.Select(node => Host.Ask(
            node, store => store.ExecuteSqlAsync(SqlHost.Database, new(Call, []), ReadBound.Strong, keyed, default)).Text());

        Assert.Equal(["1", "1", "1"], answers);
        Assert.Equal(("1; 0; 0; 0", ""), (_story.Values(), Host.Query(Europe, "TABLE made").Text()));
    }

    [Fact]
    public void A_request_whose_function_fails_after_its_DDL_leaves_nothing()
    {
        Assert.Equal("22012", Host.Query(Europe, "SELECT run('CREATE TABLE made (id int); SELECT 1 / 0')").State());

        Assert.Equal(("0; 0; 0; 0", "42P01"), (_story.Values(), Host.Query(Europe, "TABLE made").State()));
    }

    [Theory]
    [InlineData("SELECT set_config('app.user', 'ann', true); SELECT current_setting('app.user')", "ann")]
    [InlineData("SELECT run('SET app.user = ann'); CREATE TABLE t (); SELECT current_setting('app.user')", "ann")]
    [InlineData("BEGIN; SELECT set_config('app.user', 'ann', false); COMMIT; SELECT current_setting('app.user')", "0A000")]
    [InlineData("SELECT set_config('search_path', 'other', true); SELECT n FROM items", "0A000")]
    [InlineData("SELECT run('SELECT pg_advisory_xact_lock(1)')", "0A000")]
    [InlineData("SELECT run('CREATE TEMP TABLE t ()')", "0A000")]
    public void A_request_keeps_its_settings_until_its_transaction_ends(string request, string expected)
    {
        var answer = Host.Query(Europe, request);

        Assert.Equal(expected, answer.State() ?? answer.Value!.Items[^1].Rows[0][0].AsString());
    }

    [Theory]
    [InlineData("SELECT current_setting('app.user'), run('SET app.user = bob')")]
    [InlineData("SELECT set_config('app.user', 'bob', false) FROM items WHERE current_setting('app.user') = 'ann'")]
    [InlineData("SELECT run('SET TimeZone = ''Asia/Tokyo'''), now()")]
    [InlineData("SELECT run('SET default_transaction_read_only = on')")]
    public void A_statement_that_would_see_a_setting_in_another_order_than_in_PostgreSQL_is_refused(string statement)
    {
        var connection = _story.Connect(Europe);
        _story.Send(connection, "SET app.user = ann");

        Assert.Equal("0A000", _story.Send(connection, statement));
        Assert.Equal(("ann", "0; 0; 0; 0"), (_story.Send(connection, "SHOW app.user"), _story.Values()));
    }

    [Fact]
    public void A_need_that_the_plan_shows_costs_no_round_trip()
    {
        _story.Send(_story.Connect(Europe), "CREATE SEQUENCE tickets");
        var far = _story.Begin(Europe, Serializable, $"{Add}; SELECT nextval('tickets')");

        Assert.Equal(("1", 1), (_story.Send(far, "SELECT lastval() FROM items WHERE id = 1"), far.Session.RoundTrips));
    }

    [Fact]
    public void A_lock_timeout_that_a_function_sets_ends_its_wait()
    {
        var holder = _story.Begin(Europe, Serializable, "UPDATE items SET n = 5 WHERE id = 2");

        Assert.Equal("55P03", _story.Send(_story.Connect(Europe), "SELECT run('SET LOCAL lock_timeout = 200; DELETE FROM items')"));
        Assert.Equal(("", "0; 5; 0; 0"), (_story.Send(holder, "COMMIT"), _story.Values()));
    }
}
