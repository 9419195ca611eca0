using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Tests that a restart has no effect, and that each statement sees the settings that PostgreSQL would show it.</summary>
public sealed class RestartEffectTests
{
    private const int Home = 1;
    private const string Unsupported = "0A000";

    private readonly LockStory _story = new();

    public RestartEffectTests()
    {
        Define("ask(query text) RETURNS text", "DECLARE r text; BEGIN EXECUTE query INTO r; RETURN r; END");
        Assert.Null(Host.Define("CREATE SEQUENCE tickets").Error);
    }

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_large_write_that_needs_currval_late_stores_each_row_once()
    {
        var far = _story.Begin(Europe, Serializable, "UPDATE items SET n = 1 WHERE id = 1; SELECT nextval('tickets')");
        _story.Send(far, "CREATE TABLE big (i int, v bigint)");

        _story.Send(far, "INSERT INTO big SELECT i, CASE WHEN i > 11000 THEN currval('tickets') END FROM generate_series(1, 12000) i");

        Assert.Equal("12000", _story.Send(far, "COMMIT; SELECT count(*) FROM big"));
    }

    [Fact]
    public void A_statement_that_restarts_releases_an_advisory_lock_once()
    {
        var holder = WithTicket("SELECT pg_advisory_lock(5), pg_advisory_lock(5)");

        _story.Send(holder, "SELECT pg_advisory_unlock(5), ask('SELECT lastval()')");

        Assert.Equal("f", _story.Send(_story.Connect(Home), "SELECT pg_try_advisory_lock(5)"));
    }

    [Fact]
    public void A_statement_that_restarts_still_has_the_lock_that_it_releases() =>
        Assert.Equal("t 1", _story.Send(WithTicket("SELECT pg_advisory_lock(5)"), "SELECT pg_advisory_unlock(5), ask('SELECT lastval()')"));

    // A node of the previous release cannot ask for a restart, so it must get the values with the first step.
    [Fact]
    public void A_statement_on_a_table_of_a_draft_is_sent_with_its_needs()
    {
        var far = _story.Begin(Europe, Serializable, "UPDATE items SET n = 1 WHERE id = 1; SELECT nextval('tickets')");
        _story.Send(far, "CREATE TABLE made (id bigint); INSERT INTO made VALUES (1)");

        Assert.Equal(("1", 1), (_story.Send(far, "SELECT lastval() FROM made"), far.Session.RoundTrips));
    }

    [Fact]
    public void A_restart_does_not_fail_a_transaction_that_only_reads()
    {
        var reader = WithTicket("BEGIN READ ONLY; SELECT n FROM items WHERE id = 1");
        _story.Send(_story.Connect(Home), "UPDATE items SET n = 1 WHERE id = 1");

        Assert.Equal("1; 0", _story.Send(reader, "SELECT ask('SELECT lastval()'); SELECT n FROM items WHERE id = 1"));
    }

    [Fact]
    public void A_restart_does_not_repeat_setval()
    {
        Define(
            "step_back(command text) RETURNS bigint",
            "DECLARE v bigint := nextval('tickets'); BEGIN PERFORM setval('tickets', v - 10); EXECUTE command; RETURN v; END");
        var connection = WithTicket("SELECT setval('tickets', 100)");

        var answer = _story.Send(connection, "SELECT step_back('SELECT pg_advisory_xact_lock(1)'); SELECT nextval('tickets')");

        Assert.Equal(Unsupported, answer);
    }

    [Fact]
    public void COPY_finds_its_table_on_the_path_that_set_config_has_set()
    {
        var connection = WithTicket("CREATE SCHEMA other; CREATE TABLE other.lines (id int)");

        var answer = _story.Finish(_story.Start(connection, "SELECT set_config('search_path', 'other', false); COPY lines FROM STDIN"));

        Assert.Equal((null, 1), (answer.State, answer.Batch.Copy?.Columns));
    }

    [Fact]
    public void An_argument_after_set_config_does_not_use_the_earlier_zone()
    {
        var answer = _story.Send(
            _story.Connect(Home),
            "SELECT concat(set_config('TimeZone', 'Asia/Tokyo', true), ' ', to_char(timestamptz '2030-01-01 00:00+00', 'HH24'))");

        Assert.Equal(Unsupported, answer);
    }

    [Fact]
    public void A_cursor_in_code_changes_no_setting_for_rows_that_were_not_fetched()
    {
        Define(
            "first_only() RETURNS text",
            """
            DECLARE c CURSOR FOR SELECT set_config('app.row', i::text, true) FROM generate_series(1, 3) i; r text;
            BEGIN OPEN c; FETCH c INTO r; CLOSE c; RETURN current_setting('app.row'); END
            """);

        Assert.Equal(Unsupported, _story.Send(_story.Connect(Home), "SELECT first_only()"));
    }

    [Fact]
    public void The_arguments_of_EXECUTE_send_their_warnings()
    {
        Define("noisy() RETURNS int", "BEGIN RAISE WARNING 'heard'; RETURN 1; END");

        var answer = _story.Finish(_story.Start(WithTicket("PREPARE one(int) AS SELECT $1"), "EXECUTE one(noisy())"));

        Assert.Equal(["heard"], answer.Results.SelectMany(static result => result.Warnings));
    }

    private void Define(string head, string body) =>
        Assert.Null(Host.Define($"CREATE FUNCTION {head} LANGUAGE plpgsql AS $$ {body} $$").Error);

    private SimSqlConnection WithTicket(string next)
    {
        var connection = _story.Connect(Home);
        _story.Send(connection, "SELECT nextval('tickets')");
        Assert.Null(_story.Finish(_story.Start(connection, next)).Error);
        return connection;
    }
}
