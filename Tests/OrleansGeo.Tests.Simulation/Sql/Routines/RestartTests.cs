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

    [Theory]
    [InlineData("SELECT log('a')")]
    [InlineData("SELECT unseen()")]
    public void A_request_whose_writes_neither_its_text_nor_the_outline_shows_takes_effect_once(string call)
    {
        DefineHiddenWrites();
        var keyed = SqlHost.Patient with { IdempotencyKey = "once" };

        var answers = new[] { Europe, 1, Europe }.Select(node => Host.Ask(
            node, store => store.ExecuteSqlAsync(SqlHost.Database, new(call, []), ReadBound.Strong, keyed, default)).Text());

        Assert.Equal(["1", "1", "1"], answers);
        Assert.Equal("1; 0; 0; 0", _story.Values());
    }

    [Fact]
    public void A_request_that_its_client_takes_for_a_read_cannot_write()
    {
        DefineHiddenWrites();

        Assert.Equal(("0A000", "0; 0; 0; 0"), (Host.Query(Europe, "SELECT * FROM logging").State(), _story.Values()));
    }

    [Fact]
    public void A_view_whose_function_writes_commits_in_another_region()
    {
        DefineHiddenWrites();
        var far = _story.Begin(Europe, Serializable, "SELECT n FROM items WHERE id = 2");

        Assert.Equal(("1", ""), (_story.Send(far, "SELECT * FROM logging"), _story.Send(far, "COMMIT")));
        Assert.Equal(("2", "2; 0; 0; 0"), (_story.Send(far, "SELECT * FROM logging"), _story.Values()));
    }

    [Fact]
    public void A_prepared_statement_uses_the_new_types_of_a_transaction_in_another_region()
    {
        var far = _story.Begin(Europe, Serializable, $"{Add}; CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE DOMAIN few AS int");
        _story.Send(far, "PREPARE p(mood, few) AS SELECT $1 > 'sad', $2");

        Assert.Equal(("t 3", "f 1"), (_story.Send(far, "EXECUTE p('ok', 2.6)"), _story.Send(far, "EXECUTE p('sad'::mood, '1')")));
        Assert.Equal("42804", _story.Send(far, "EXECUTE p('ok'::text, 1)"));
    }

    [Fact]
    public void A_trigger_of_a_COPY_changes_the_schema()
    {
        Assert.Null(Host.Define("""
            CREATE TABLE tenants (name text);
            CREATE FUNCTION make() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'CREATE SCHEMA ' || NEW.name; RETURN NEW; END $$;
            CREATE TRIGGER make AFTER INSERT ON tenants FOR EACH ROW EXECUTE FUNCTION make()
            """).Error);
        var connection = _story.Connect(Europe);

        var failed = _story.Finish(_story.Start(() => connection.CopyAsync("COPY tenants FROM STDIN", ["t1\nt1\n"])));
        var copied = _story.Finish(_story.Start(() => connection.CopyAsync("COPY tenants FROM STDIN", ["t2\nt3\n"])));

        Assert.Equal(("42P06", "COPY 2"), (failed.State, copied.ToString()));
        Assert.Equal("t2; t3", Host.Query(1, "SELECT nspname FROM pg_namespace WHERE nspname LIKE 't_' ORDER BY 1").Text());
    }

    [Fact]
    public void RESET_in_code_returns_to_the_default_of_the_connection_also_in_another_region()
    {
        var far = _story.Connect(Europe);
        _story.Send(far, $"ALTER DATABASE {SqlHost.Database} SET app.user = ann");
        _story.Finish(_story.Start(() => far.SendAsync(new(far.Session, []) { IsStart = true })));
        _story.Send(far, $"SET app.user = bob; BEGIN; {Add}");

        _story.Send(far, "SELECT run('RESET app.user')");

        Assert.Equal(("", "ann"), (_story.Send(far, "COMMIT"), _story.Send(far, "SHOW app.user")));
        Assert.Equal("2; 0; 0; 0", _story.Values());
    }

    [Fact]
    public void A_lock_timeout_that_a_function_sets_ends_its_wait()
    {
        var holder = _story.Begin(Europe, Serializable, "UPDATE items SET n = 5 WHERE id = 2");

        Assert.Equal("55P03", _story.Send(_story.Connect(Europe), "SELECT run('SET LOCAL lock_timeout = 200; DELETE FROM items')"));
        Assert.Equal(("", "0; 5; 0; 0"), (_story.Send(holder, "COMMIT"), _story.Values()));
    }

    private void DefineHiddenWrites() => Assert.Null(Host.Define($"""
        CREATE FUNCTION log(text) RETURNS int LANGUAGE sql AS $$ {Add} RETURNING n $$;
        CREATE VIEW logging AS SELECT log('a');
        CREATE FUNCTION unseen() RETURNS int LANGUAGE sql AS $$ SELECT * FROM logging $$
        """).Error);
}
