using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Tests calls on a cluster. The scripts functions.sql and plpgsql.sql compare their results with PostgreSQL.</summary>
public sealed class CallTests
{
    private const string Bump = """
        CREATE FUNCTION bump(item bigint) RETURNS bigint LANGUAGE plpgsql AS $$
        DECLARE was bigint;
        BEGIN
            SELECT n INTO was FROM items WHERE id = item;
            UPDATE items SET n = was + 1 WHERE id = item;
            UPDATE items SET n = n - 1 WHERE id = 4;
            RETURN was + 1;
        END $$
        """;

    [Fact]
    [ShowsPlantedBug(QueryCalls.BugSeesOwnCalls, "saw the write of its call")]
    public void A_call_from_another_region_is_one_round_trip_and_its_statement_does_not_see_its_writes()
    {
        var story = Start();
        var far = story.Connect(Europe);
        Assert.Equal("1", story.Send(far, "SELECT bump(1)"));

        var (value, ms) = story.Host.Measure(() => story.Send(far, "SELECT bump(1)"));

        Assert.Equal(("2", 1), (value, far.Session.RoundTrips));
        Assert.InRange(ms, 64, 100);
        var both = story.Send(far, "SELECT (SELECT n FROM items WHERE id = made - 2) FROM bump(1) made");
        Assert.True(both == "2", "the statement saw the write of its call");
        Assert.Equal("3; 0; 0; -3", story.Values());
    }

    // Orleans' storage for ADO.NET writes the state of a grain in this way, to a table without a key.
    [Fact]
    public void A_versioned_write_with_parameters_from_another_region_is_one_round_trip()
    {
        var story = new LockStory();
        Ok(story.Host.Define("""
            CREATE TABLE states (hash int NOT NULL, owner varchar(40), body bytea, version int);
            CREATE INDEX ON states (hash);
            CREATE FUNCTION save(h int, o varchar, seen int, b bytea) RETURNS TABLE (stored int) LANGUAGE plpgsql AS $$
            DECLARE changed int;
            BEGIN
                IF seen IS NULL THEN
                    INSERT INTO states SELECT h, o, b, 1 WHERE NOT EXISTS (SELECT FROM states WHERE hash = h AND owner = o);
                ELSE
                    UPDATE states SET body = b, version = seen + 1 WHERE hash = h AND owner = o AND version = seen;
                END IF;
                GET DIAGNOSTICS changed = ROW_COUNT;
                RETURN QUERY SELECT CASE WHEN changed > 0 THEN coalesce(seen, 0) + 1 ELSE -1 END;
            END $$
            """));
        var far = story.Connect(Europe);
        (string Version, int RoundTrips) Save(string owner, string? seen, string body)
        {
            var command = SimSqlConnection.Command("SELECT * FROM save($1, $2, $3, $4)", "7", owner, seen, body);
            return (story.Finish(story.Start(() => far.SendAsync(new(far.Session, [command])))).Text, far.Session.RoundTrips);
        }

        Assert.Equal("1", Save("ann", null, "a").Version);

        Assert.Equal(("1", 1), Save("bob", null, "b"));
        Assert.Equal(("-1", 1), Save("bob", null, "c"));
        Assert.Equal(("2", 1), Save("bob", "1", "d"));
        var (saved, ms) = story.Host.Measure(() => Save("bob", "2", "e"));
        Assert.Equal(("3", 1), saved);
        Assert.InRange(ms, 64, 100);
        Assert.Equal(("-1", 1), Save("bob", "2", "f"));
        Assert.Equal("a 1; e 3", story.Send(far, "SELECT convert_from(body, 'UTF8'), version FROM states ORDER BY owner"));
    }

    [Fact]
    [Long]
    public void An_index_has_the_body_of_a_simple_function_and_refuses_others()
    {
        var story = Start();
        story.Host.Expect("""
            ok CREATE FUNCTION twice(a bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT 2 * a'
            ok CREATE FUNCTION coded(a bigint) RETURNS bigint LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN a; END'
            ok CREATE FUNCTION nested(a bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT twice(a)'
            ok CREATE INDEX by_twice ON items (twice(u))
            0A000 CREATE INDEX ON items (coded(u))
            0A000 CREATE INDEX ON items (nested(u))
            ok CREATE INDEX named ON items (twice(a => u)); DROP INDEX named
            0A000 CREATE OR REPLACE FUNCTION twice(a bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT 3 * a'
            0A000 ALTER FUNCTION twice STRICT
            ok ALTER FUNCTION twice RENAME TO doubled; ALTER FUNCTION doubled RENAME TO twice
            2BP01 DROP FUNCTION twice
            """);

        var plan = story.Send(story.Connect(1), "EXPLAIN SELECT id FROM items WHERE twice(u) = 4");

        Assert.Contains("by_twice", plan, StringComparison.Ordinal);
    }

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("by row")]
    [InlineData("global")]
    public void A_repeated_request_calls_once_although_the_function_was_replaced(string locality)
    {
        var story = Start(locality);
        var options = SqlHost.Patient with { IdempotencyKey = "a" };
        string Send(int node) => story.Host.Define("SELECT bump(1)", options: options, node: node).Text();

        Assert.Equal(["1", "1"], [Send(Europe), Send(1)]);
        Ok(story.Host.Define("""
            CREATE TABLE other (id bigint);
            CREATE OR REPLACE FUNCTION bump(item bigint) RETURNS bigint LANGUAGE sql AS 'INSERT INTO other VALUES (7) RETURNING id'
            """));

        Assert.Equal("1", Send(4));
        Assert.Equal("1; 0; 0; -1", story.Values());
        Assert.Equal("7; 1", story.Host.Query(Europe, "SELECT bump(1); SELECT count(*) FROM other").Text());
    }

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("by row")]
    public void Concurrent_calls_lose_no_update_although_a_handler_takes_all_errors(string locality)
    {
        var story = Start(locality);
        Ok(story.Host.Define(
            "CREATE FUNCTION try() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN bump(1); EXCEPTION WHEN others THEN RETURN 0; END'"));

        var calls = Enumerable.Range(1, 9).Select(node => story.Start(story.Connect(node), "SELECT try()")).ToList();

        Assert.Equal("1 2 3 4 5 6 7 8 9", string.Join(' ', calls.Select(call => story.Finish(call).Text).Order(StringComparer.Ordinal)));
        Assert.Equal("9; 0; 0; -9", story.Values());
    }

    [Theory]
    [Long]
    [InlineData("pg_advisory_xact_lock(1)", "id = 2", "BEGIN")]
    [InlineData("pg_advisory_xact_lock(1)", "id > 1", "SELECT")]
    [InlineData("FROM items WHERE id = 1 FOR UPDATE", "id = 2", "SELECT")]
    [InlineData("FROM items WHERE id = 1 FOR UPDATE", "id > 1", "BEGIN")]
    [ShowsPlantedBug(QueryCalls.BugIgnoresNewLocks, "relied on its earlier read", "pg_advisory_xact_lock(1)", "id = 2", "BEGIN")]
    public void Code_that_gets_a_lock_sees_what_the_former_holder_has_committed(string locking, string rows, string before)
    {
        var story = Start();
        Ok(story.Host.Define($"""
            CREATE FUNCTION seen() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN
                PERFORM sum(n) FROM items WHERE {rows}; PERFORM {locking}; RETURN sum(n) FROM items WHERE {rows}; END $$
            """));
        var (holder, waiter) = (Connect(story, 1), Connect(story, Europe));
        story.Send(holder, $"BEGIN; SELECT {locking}; UPDATE items SET n = 5 WHERE id = 2");
        story.Send(waiter, before);

        var call = story.StartWaiting(waiter, "SELECT seen()");
        story.Send(holder, "COMMIT");

        Assert.True(story.Finish(call).Text == "5", "the code has relied on its earlier read");
    }

    [Fact]
    [Long]
    public void A_repeated_request_does_not_set_a_sequence_back()
    {
        var host = Start().Host;
        Ok(host.Define("CREATE SEQUENCE s; CREATE FUNCTION rewind() RETURNS bigint LANGUAGE sql AS $$SELECT setval('s', 10)$$"));
        string Rewind() => host.Define("SELECT rewind()", options: SqlHost.Patient with { IdempotencyKey = "a" }).Text();
        string Next() => host.Define("SELECT nextval('s')").Text();

        Assert.Equal(["10", "11", "10", "12"], [Rewind(), Next(), Rewind(), Next()]);
    }

    [Fact]
    [Long]
    public void Code_has_only_the_rights_of_its_caller()
    {
        var host = Start().Host;
        Ok(host.Define("""
            CREATE SEQUENCE s;
            CREATE FUNCTION run(code text) RETURNS int LANGUAGE plpgsql SECURITY DEFINER AS
            'BEGIN EXECUTE code; RETURN (SELECT count(*) FROM items); END'
            """));
        GeoResult<SqlResults> Send(RightLevel level, string text) => host.Ask(Europe, store => store.ExecuteSqlAsync(
            SqlHost.Database, new(text, []) { Rights = new(level, null) }, ReadBound.Strong, SqlHost.Patient, default));

        Assert.Equal("4", Send(RightLevel.Read, "SELECT run('TABLE items')").Text());
        Assert.All(
            ["SELECT bump(1)", "SELECT nextval('s')", "SELECT setval('s', 5)", "SELECT FROM items FOR UPDATE", "TRUNCATE items"],
            code => Assert.Equal("42501", Send(RightLevel.Read, $"SELECT run($${code}$$)").State()));
        Assert.Equal("42501", Send(RightLevel.Write, "DO $$BEGIN PERFORM run('CREATE TABLE t ()'); END$$").State());
    }

    [Fact]
    [Long]
    public void A_request_with_a_key_commits_after_its_function_was_replaced()
    {
        const string Function = "FUNCTION grow() RETURNS bigint LANGUAGE sql AS 'UPDATE items SET n = n + 1 WHERE id =";
        var host = Start().Host;
        Ok(host.Define($"CREATE {Function} 1 RETURNING n'"));
        Ok(host.Define($"CREATE OR REPLACE {Function} 2 RETURNING n'"));
        host.RunFor(3_000);

        var once = SqlHost.Patient with { IdempotencyKey = "once" };
        Assert.All([1, Europe], node => Assert.Equal("1", host.Ask(
            node, store => store.ExecuteSqlAsync(SqlHost.Database, new("SELECT grow()", []), ReadBound.Strong, once, default)).Text()));
    }

    [Fact]
    [Long]
    public void A_loop_with_a_pause_sees_the_commit_that_it_waits_for()
    {
        var story = Start();
        Ok(story.Host.Define("""
            CREATE FUNCTION poll() RETURNS int LANGUAGE plpgsql AS
            'BEGIN WHILE n = 0 FROM items WHERE id = 1 LOOP PERFORM pg_sleep(0.1); END LOOP; RETURN 1; END'
            """));

        var call = story.StartWaiting(Connect(story, 1), "SELECT poll()");
        Ok(story.Host.Query(1, "UPDATE items SET n = 1 WHERE id = 1"));

        Assert.Equal("1", story.Finish(call).Text);
    }

    [Fact]
    [Long]
    public void An_advisory_lock_that_only_the_execution_shows_lasts_until_the_commit()
    {
        var story = Start();
        Ok(story.Host.Define("CREATE FUNCTION run(code text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE code; END'"));
        var connection = Connect(story, 1);
        story.Send(connection, "SELECT pg_advisory_lock(1); BEGIN");

        Assert.Equal("", story.Send(connection, "SELECT run('SELECT pg_advisory_xact_lock(2)')"));
        Assert.Equal("f", story.Send(Connect(story, 4), "SELECT pg_try_advisory_lock(2)"));
        story.Send(connection, "COMMIT");
        Assert.Equal("t", story.Send(Connect(story, 4), "SELECT pg_try_advisory_lock(2)"));
    }

    [Theory]
    [Long]
    [InlineData("SELECT fail()")]
    [InlineData("DO 'BEGIN PERFORM fail(); END'")]
    public void An_error_has_the_notices_before_it_and_is_recorded_despite_long_fields(string call)
    {
        var story = Start();
        Ok(story.Host.Define("""
            CREATE FUNCTION fail() RETURNS void LANGUAGE plpgsql AS $$ BEGIN
                RAISE NOTICE 'a'; RAISE WARNING 'b'; RAISE NOTICE '%', bump(1); RAISE 'no' USING DETAIL = repeat('x', 100000); END $$
            """));

        var facts = story.Finish(story.Start(story.Connect(Europe), call)).Error!.Facts!;

        Assert.Equal(("a\u00001", "b"), (facts.GetValueOrDefault(SqlFacts.Notices), facts.GetValueOrDefault(SqlFacts.Warnings)));
        var once = SqlHost.Patient with { IdempotencyKey = "a" };
        Assert.All([1, 2], node => Assert.Equal("P0001", story.Host.Define(call, options: once, node: node).State()));
    }

    [Fact]
    [Long]
    public void The_notices_of_a_row_wait_until_the_loop_reaches_it()
    {
        var host = Start().Host;
        Ok(host.Define("CREATE FUNCTION told(n int) RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE 'row %', n; RETURN n; END$$"));

        var result = Ok(host.Define("""
            DO $$DECLARE n int; BEGIN
                FOR n IN SELECT told(i) FROM generate_series(1, 5) i LOOP RAISE NOTICE 'loop'; EXIT WHEN n = 2; END LOOP;
            END$$
            """));

        Assert.Equal("row 1, loop, row 2, loop", string.Join(", ", result.Items[0].Notices));
    }

    [Theory]
    [Long]
    [InlineData("SELECT endless()")]
    [InlineData("DO 'BEGIN PERFORM endless(); END'")]
    public void No_handler_takes_a_timeout(string call)
    {
        var story = Start();
        Ok(story.Host.Define("""
            CREATE FUNCTION endless() RETURNS void LANGUAGE plpgsql AS
            'BEGIN LOOP BEGIN PERFORM bump(1), pg_sleep(0.1); EXCEPTION WHEN query_canceled OR others THEN NULL; END; END LOOP; END'
            """));
        var connection = story.Begin(Europe, Serializable, "SET statement_timeout = 1000");

        Assert.Equal("57014", story.Send(connection, call));
        story.Send(connection, "ROLLBACK");
        story.Host.RunFor(2_000);
        Assert.Equal(("0; 0; 0; 0", 0), (story.Values(), story.CountLocks()));
    }

    [Fact]
    [Long]
    public void Limits_and_unsupported_uses_have_errors() => Start().Host.Expect("""
        ok CREATE FUNCTION deep(n int) RETURNS int LANGUAGE sql AS 'SELECT CASE WHEN n > 1 THEN deep(n - 1) END'
        ok SELECT deep(200)
        54001 SELECT deep(201)
        ok CREATE FUNCTION wide() RETURNS SETOF text LANGUAGE plpgsql AS $$BEGIN LOOP RETURN NEXT repeat('x', 100000); END LOOP; END$$
        54000 SELECT count(*) FROM wide()
        ok DO $$DECLARE r record; BEGIN FOR r IN SELECT repeat('x', 100000 + i) FROM generate_series(1, 800) i LOOP END LOOP; END$$
        notice DO $$BEGIN FOR i IN 1..2000 LOOP RAISE NOTICE '%', repeat('x', 1000); END LOOP; END$$
        ok DO $$BEGIN FOR i IN 1..300 LOOP BEGIN PERFORM bump(1), i / (i % 2); EXCEPTION WHEN others THEN NULL; END; END LOOP; END$$
        ok DO $$BEGIN ASSERT n = 150 FROM items WHERE id = 1; END$$
        0A000 UPDATE items SET u = bump(id) + 10
        ok DO $$BEGIN SET client_min_messages = WARNING; DROP TABLE IF EXISTS missing; SET client_min_messages = NOTICE; END$$
        0A000 DO $$BEGIN COMMIT; END$$
        0A000 DO $$BEGIN DISCARD PLANS; EXCEPTION WHEN others THEN NULL; END$$
        0A000 CREATE FUNCTION f() RETURNS int SET transaction_read_only = on RETURN 1
        """);

    private static SimSqlConnection Connect(LockStory story, int node)
    {
        var connection = new SimSqlConnection(story.Host.StoreOf(new(node))!, SqlHost.Database)
        {
            Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
        };
        story.Send(connection, $"SET default_transaction_isolation = '{ReadCommitted}'");
        return connection;
    }

    private static LockStory Start(string locality = "regional")
    {
        var story = new LockStory(locality);
        Ok(story.Host.Define(Bump));
        return story;
    }
}
