using Npgsql;
using OrleansGeo.Cli;
using OrleansGeo.Cli.Moving;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>Moves databases of a real PostgreSQL into a silo.</summary>
public sealed class MoveTests(MoveServers servers) : IClassFixture<MoveServers>
{
    /// <summary>A text that PostgreSQL cannot compress, and so stores out of line.</summary>
    public const string Large = "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, 4000) n)";

    public const string Shop = $"""
        CREATE EXTENSION citext;
        CREATE SCHEMA "Sales";
        CREATE TYPE mood AS ENUM ('sad', 'it''s ok');
        CREATE DOMAIN year AS int CHECK (VALUE > 1900);
        CREATE TABLE kinds (
            word text, id int PRIMARY KEY, small smallint, big bigint, flag bool, single real, double float8, exact numeric,
            cents numeric(9,2), cash money, padded char(4), short varchar(9), data bytea, token uuid, day date, clock time,
            local timestamp, moment timestamptz, span interval, doc json, tree jsonb, numbers int[], words text[], moods mood[],
            feeling mood, born year, mail citext, address inet, net cidr, label name, number oid,
            twice int GENERATED ALWAYS AS (2 * small) STORED);
        CREATE PROCEDURE add_kinds(first int) LANGUAGE sql AS $$
            INSERT INTO kinds VALUES
                (U&'\FEFF' || E'a\tb\nc\r\\N \\. é😀', first, 1, 9223372036854775807, true, 1.1, 1e-310, 1.500, 2.5, 3.25, 'a', ' b ',
                    '\x00ff', gen_random_uuid(), '0001-01-01', '23:59:59.999999', '2024-02-29 01:02:03.000004', '2024-06-01 12:00+02',
                    '1 year -2 days 03:00:00.5', '[1.0,  "a"]', '[1.0, "\n"]', ARRAY[1, NULL], ARRAY['', 'a,"b"', NULL], ARRAY['sad'::mood],
                    'it''s ok', 1999, 'Ann', '::1', '10.0.0.0/8', 'x', 4000000000);
            INSERT INTO kinds (id, single, double, exact, day, moment, word) VALUES
                (first + 1, 'NaN', '-Infinity', 'NaN', 'infinity', '-infinity', '');
            $$;
        CALL add_kinds(1);
        CREATE TABLE customers (id serial PRIMARY KEY, mail text UNIQUE, notes text, visits int NOT NULL DEFAULT 0);
        CREATE TABLE "Sales"."Orders" (
            customer int REFERENCES customers ON DELETE CASCADE ON UPDATE CASCADE, day date, number int GENERATED ALWAYS AS IDENTITY,
            PRIMARY KEY (customer, day));
        COMMENT ON CONSTRAINT "Orders_customer_fkey" ON "Sales"."Orders" IS 'who has ordered';
        CREATE TABLE audit (action text, amount numeric, notes text);
        ALTER TABLE audit REPLICA IDENTITY FULL;
        CREATE TABLE codes (code text NOT NULL UNIQUE, uses int);
        ALTER TABLE codes REPLICA IDENTITY USING INDEX codes_code_key;
        CREATE TABLE log (customer int REFERENCES customers ON DELETE CASCADE ON UPDATE CASCADE);
        CREATE UNLOGGED TABLE cache (id int PRIMARY KEY);
        CREATE SEQUENCE tickets START 10 INCREMENT 5;
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit VALUES (TG_OP); RETURN NULL; END';
        CREATE TRIGGER note AFTER INSERT OR DELETE ON "Sales"."Orders" FOR EACH ROW EXECUTE FUNCTION note();
        CREATE VIEW visitors AS SELECT mail FROM customers WHERE visits > 0;
        INSERT INTO customers (mail, notes) SELECT 'm' || n, {Large} || n FROM generate_series(1, 6) n;
        INSERT INTO "Sales"."Orders" SELECT id, '2024-01-01' FROM customers;
        INSERT INTO audit VALUES ('sum', 1.0), ('sum', 1.00), ('sum', 1.00), ('big', 2);
        UPDATE audit SET notes = {Large} WHERE action = 'big';
        INSERT INTO codes VALUES ('a', 1), ('b', 2);
        INSERT INTO log SELECT id FROM customers;
        """;

    public const string Counter = "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT n, 0 FROM generate_series(1, 100) n";

    /// <summary>Each text is one transaction.</summary>
    public static ImmutableArray<string> ShopChanges =>
    [
        "CALL add_kinds(3); UPDATE kinds SET small = 7",
        "UPDATE customers SET visits = 1 WHERE id < 3",
        "UPDATE customers SET id = 11 WHERE id = 1; UPDATE customers SET id = 1 WHERE id = 2; UPDATE customers SET id = 2 WHERE id = 11",
        "UPDATE customers SET mail = NULL WHERE id = 3; UPDATE customers SET mail = 'm3' WHERE id = 4; "
            + "UPDATE customers SET mail = 'm4' WHERE id = 3",
        $"INSERT INTO customers (notes) VALUES ({Large}); UPDATE customers SET visits = 2 WHERE id = 7",
        "DELETE FROM customers WHERE id = 5",
        """UPDATE "Sales"."Orders" SET number = DEFAULT, day = day + 1 WHERE customer = 6""",
        "DELETE FROM audit WHERE ctid = (SELECT min(ctid) FROM audit WHERE amount::text = '1.00'); "
            + "UPDATE audit SET amount = 3 WHERE amount = 2",
        "INSERT INTO codes VALUES ('c', 3); TRUNCATE codes; INSERT INTO codes VALUES ('a', 4), ('d', 5); "
            + "UPDATE codes SET code = 'e' WHERE uses = 5",
        "BEGIN; DELETE FROM customers; ROLLBACK",
        "GRANT SELECT (mail) ON customers TO PUBLIC",
        "INSERT INTO cache VALUES (nextval('tickets'))",
    ];

    public static string[] ShopTables => ["kinds", "customers", "\"Sales\".\"Orders\"", "audit", "codes", "log", "cache", "visitors"];

    [Fact]
    public async Task Database_in_use_arrives_whole_and_works_as_before()
    {
        await using var move = await servers.CreateAsync(Shop);
        var following = await move.FollowAsync();
        Assert.Contains("table public.log", following.Output, StringComparison.Ordinal);
        foreach (var change in ShopChanges)
        {
            await move.SourceAsync(change);
        }

        var said = await move.FinishAsync();

        Assert.Matches($"\npostgres://{move.Name}@[^/]*/{move.Name}\n", said);
        Assert.Matches(
            "(?s)Compared with the source:\n  the schema.*\n  [0-9]+ rows of 5 tables.*no gap"
            + ".*\n  6 rows of 2 tables that could not be followed.*\n  3 sequences.*No object of the source has stayed behind.\n$", said);
        Assert.Contains("has taken this move over", await following.EndsWithAsync(ExitCodes.Failed), StringComparison.Ordinal);
        await move.AssertEqualAsync([.. ShopTables, "(SELECT conname, convalidated FROM pg_constraint WHERE contype = 'f') k"]);
        Assert.Empty(await move.TracesAsync());
        Assert.Empty(await move.TargetAsync("SELECT 1 FROM pg_namespace WHERE nspname = 'geo_move'"));
        Assert.Equal(["read committed"], await move.TargetAsync("SHOW transaction_isolation"));

        // Sequences continue, and triggers and cascades work again.
        const string Use = """
            INSERT INTO customers (visits) VALUES (nextval('tickets')); INSERT INTO "Sales"."Orders" VALUES (8, '2025-01-01');
            DELETE FROM customers WHERE id = 6
            """;
        await Task.WhenAll(move.SourceAsync(Use), move.TargetAsync(Use));
        await move.AssertEqualAsync(ShopTables);
    }

    [Fact]
    public async Task Planted_differences_are_named_and_repaired_by_the_next_command()
    {
        await using var move = await servers.CreateAsync($"{Counter}; CREATE TABLE same (id int PRIMARY KEY)");
        await (await move.FollowAsync()).KillAsync();
        await move.TargetAsync("UPDATE t SET n = 1 WHERE id = 7; DELETE FROM t WHERE id = 8; INSERT INTO t VALUES (900, 0)");

        var said = await move.Start().EndsWithAsync(ExitCodes.Failed);

        Assert.Contains(
            "public.t: the row (id) = (7) has other values\npublic.t: the row (id) = (8) is missing\n"
            + "public.t: the row (id) = (900) is not on the source\n", said, StringComparison.Ordinal);

        // The table gets this change by its new copy, and must not get it again from the slot.
        await move.SourceAsync("INSERT INTO t VALUES (101, 1); INSERT INTO same VALUES (1)");
        Assert.Contains("Copied public.t:", await move.FinishAsync(), StringComparison.Ordinal);
        await move.AssertEqualAsync("t", "same");
    }

    [Fact]
    public async Task Transaction_of_an_earlier_attempt_cannot_commit()
    {
        await using var move = await servers.CreateAsync(Counter);
        await (await move.FollowAsync()).KillAsync();
        await using var early = await DatabaseConnection.OpenAsync(new(move.TargetSettings()), TestContext.Current.CancellationToken);
        await using var late = await DatabaseConnection.OpenAsync(new(move.TargetSettings()), TestContext.Current.CancellationToken);
        var command = Guid.NewGuid();
        var state = await MoveState.ClaimAsync(early, command, isFirst: true);
        await early.ExecuteAsync($"{MoveState.Begin}; DELETE FROM t");

        await MoveState.ClaimAsync(late, command, isFirst: false);

        await Assert.ThrowsAsync<CommandFailedException>(() => state.CommitAsync(early));
        await early.ExecuteAsync("ROLLBACK");
        await move.AssertEqualAsync("t");
    }

    [Fact]
    public async Task Table_that_loses_its_key_leaves_the_publication_and_returns_with_the_key()
    {
        await using var move = await servers.CreateAsync(Counter);
        var following = await move.FollowAsync();

        await move.SourceAsync("ALTER TABLE t DROP CONSTRAINT t_pkey");

        await following.EndsWithAsync(ExitCodes.Failed);
        await move.SourceAsync("UPDATE t SET n = 1; ALTER TABLE t ADD PRIMARY KEY (id)");
        await move.FinishAsync();
        await move.AssertEqualAsync("t");
    }

    [Fact]
    public async Task Move_warns_of_its_log_stops_when_its_slot_is_gone_and_continues_with_a_new_one()
    {
        await using var move = await servers.CreateAsync(Counter);
        var following = await move.FollowAsync("--warn-megabytes", "1");

        // An open transaction keeps the slot from moving.
        await using (var session = await move.OpenSourceAsync())
        {
            await TestMove.QueryAsync(session, "BEGIN; INSERT INTO t SELECT n, n FROM generate_series(1000, 30000) n");
            await following.SaysAsync("of log on the source's disk");
        }

        await move.Start("--abort", "--jobs", "1").EndsWithAsync(ExitCodes.Done);
        Assert.Contains("no longer has the changes", await following.EndsWithAsync(ExitCodes.Failed), StringComparison.Ordinal);
        Assert.Empty(await move.TracesAsync());

        await move.SourceAsync("UPDATE t SET n = 2 WHERE id = 1");
        Assert.Contains("is lost: it was dropped", await move.FinishAsync(), StringComparison.Ordinal);
        await move.AssertEqualAsync("t");
    }

    [Fact]
    public async Task Orphans_of_the_source_arrive_and_their_key_is_reported()
    {
        await using var move = await servers.CreateAsync($"{Counter}; CREATE TABLE child (id int PRIMARY KEY REFERENCES t)");
        await move.SuperuserAsync("SET session_replication_role = replica; INSERT INTO child VALUES (500)");

        var said = await move.Start("--finish").EndsWithAsync(ExitCodes.Warning);

        Assert.Contains("child_id_fkey holds for new writes, but is not valid", said, StringComparison.Ordinal);
        await move.AssertEqualAsync("child");
        var refused = await Assert.ThrowsAsync<PostgresException>(() => move.TargetAsync("INSERT INTO child VALUES (501)"));
        Assert.Equal(PostgresErrorCodes.ForeignKeyViolation, refused.SqlState);
    }
}
