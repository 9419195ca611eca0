using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>With <c>plpgsql.extra_warnings</c>, a function or trigger has a notice exactly if its call fails.</summary>
public sealed class CodeWarningTests
{
    private const string Objects = """
        CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE log (n int); CREATE SEQUENCE s;
        CREATE FUNCTION clear(n int) RETURNS void LANGUAGE plpgsql AS 'BEGIN TRUNCATE log; END';
        CREATE FUNCTION indirect(n int) RETURNS void LANGUAGE sql AS 'SELECT clear(n)'
        """;

    // The timing of a trigger, its code, and a part of its notice.
    private static readonly (string Timing, string Code, string? Notice)[] s_triggers =
    [
        ("AFTER INSERT ON t FOR EACH ROW", "FOR r IN SELECT * FROM t LOOP INSERT INTO log VALUES (r.n + NEW.id); END LOOP;", null),
        ("AFTER INSERT ON t REFERENCING NEW TABLE AS added", "INSERT INTO log SELECT n FROM added WHERE TG_OP = 'INSERT';", null),
        ("AFTER INSERT ON t", "UPDATE t SET n = 1;", null),
        ("AFTER INSERT ON t FOR EACH ROW", "SELECT ctid INTO r FROM t WHERE id = NEW.id;", "ctid"),
        ("AFTER INSERT ON t FOR EACH ROW", "SELECT * INTO r FROM t; IF r.missing THEN NULL; END IF;", "no field \"missing\""),
        ("AFTER INSERT ON t", "BEGIN RAISE 'a'; EXCEPTION WHEN OTHERS THEN PERFORM SQLERRM::tsvector; END;", "tsvector"),
        ("AFTER INSERT ON t", "CREATE TABLE later (n int);", null),
        ("AFTER INSERT ON t FOR EACH ROW", "INSERT INTO log SELECT nextval('s') + NEW.n FROM t WHERE ctid = '(0,1)';", "ctid"),
        ("AFTER INSERT ON t", "DECLARE name text = 's'; BEGIN PERFORM nextval(name); END;", null),
        ("AFTER INSERT ON t FOR EACH ROW", "PERFORM indirect(NEW.id);", null),
        ("AFTER INSERT ON t", "EXECUTE format('NOTIFY t%s', 1);", "EXECUTE"),
        ("AFTER INSERT ON t", "PERFORM set_config('app.user', 'a', true);", null),
        ("AFTER INSERT ON t", "SET LOCAL TimeZone = 'UTC';", null),
        ("AFTER INSERT ON t", "DISCARD PLANS;", "about the session"),
        ("BEFORE INSERT ON t", "DELETE FROM t;", "its own table"),
    ];

    private readonly SqlClientSession _session = new(new ScenarioHost(880_075, syncMicros: 200), 1);

    public CodeWarningTests() => Assert.Null(_session.Query(Objects).State);

    [Fact]
    public void Trigger_has_a_notice_exactly_if_its_write_fails() => Assert.All(s_triggers, one =>
    {
        var notices = NoticesOf($"""
            BEGIN; SET LOCAL plpgsql.extra_warnings = 'all';
            CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$DECLARE r record; BEGIN {one.Code} RETURN NULL; END$$;
            CREATE TRIGGER f {one.Timing} EXECUTE FUNCTION f()
            """);
        var failure = _session.Query("INSERT INTO t VALUES (1, 1)").State;
        _session.Query("ROLLBACK");

        Assert.Equal(one.Notice is null, failure is null);
        Assert.Equal(one.Notice is null, notices is []);
        Assert.All(notices, notice => Assert.Contains(one.Notice!, notice, StringComparison.Ordinal));
    });

    [Fact]
    public void Function_has_these_notices_only_on_request()
    {
        const string Creation = """
            CREATE OR REPLACE FUNCTION f(wanted int, other anyelement) RETURNS int LANGUAGE plpgsql AS $$
            BEGIN PERFORM other + 1; RETURN (SELECT n FROM missing WHERE id = wanted); END$$
            """;

        Assert.Empty(NoticesOf(Creation));
        _session.Query("SET plpgsql.extra_warnings = 'all'");
        Assert.Equal(["a call can fail: relation \"missing\" does not exist"], NoticesOf(Creation));
    }

    [Theory]
    [InlineData("CREATE TEMP TABLE q AS SELECT to_tsvector('a');", "to_tsvector")]
    [InlineData("CREATE TEMP TABLE q (n int); PERFORM ctid FROM q;", "tables, so the statements that use those were not checked")]
    [InlineData("PERFORM other;", "variables, so the statements that use those were not checked")]
    public void Statement_of_a_function_is_checked_or_named_as_unchecked(string code, string notice) => Assert.Contains(
        notice,
        Assert.Single(NoticesOf($"""
            SET plpgsql.extra_warnings = 'all';
            CREATE FUNCTION f(other anyelement) RETURNS void LANGUAGE plpgsql AS $$BEGIN {code} END$$
            """)),
        StringComparison.Ordinal);

    private List<string> NoticesOf(string statements)
    {
        var answer = _session.Query(statements);
        Assert.Null(answer.State);
        return [.. answer.Results.SelectMany(static result => result.Notices)];
    }
}
