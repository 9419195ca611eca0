using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>A move ends only while the source has the schema and the settings that the target has got.</summary>
public sealed class MoveSchemaTests(MoveServers servers) : IClassFixture<MoveServers>
{
    private const string Objects = """
        CREATE TYPE mood AS ENUM ('sad');
        CREATE DOMAIN year AS int;
        CREATE SEQUENCE tickets;
        CREATE TABLE t (id int PRIMARY KEY, a text, b text NOT NULL);
        CREATE INDEX by_a ON t (a);
        CREATE FUNCTION tax(net int, rate int DEFAULT 16) RETURNS int LANGUAGE sql AS 'SELECT net * rate / 100';
        INSERT INTO t VALUES (1, 'a', 'b')
        """;

    // Each change, the statement that undoes it, and the words of the error.
    private static readonly (string Change, string Undo, string Named)[] s_changes =
    [
        ("ALTER TABLE t ALTER b DROP NOT NULL", "ALTER TABLE t ALTER b SET NOT NULL", "table public.t is changed"),
        ("ALTER TABLE t ADD note text; UPDATE t SET note = 'a', a = 'c'", "ALTER TABLE t DROP note", "table public.t is changed"),
        ("ALTER INDEX by_a RENAME TO by_b", "ALTER INDEX by_b RENAME TO by_a", "index public.by_a is gone; index public.by_b is new"),
        ("ALTER FUNCTION tax STRICT", "ALTER FUNCTION tax CALLED ON NULL INPUT", "function public.tax(integer, integer) is changed"),
        ("ALTER SEQUENCE tickets START 5", "ALTER SEQUENCE tickets START 1", "sequence public.tickets is changed"),
        ("ALTER TYPE mood RENAME VALUE 'sad' TO 'ok'", "ALTER TYPE mood RENAME VALUE 'ok' TO 'sad'", "type public.mood is changed"),
        ("COMMENT ON DOMAIN year IS 'a'", "COMMENT ON DOMAIN year IS NULL", "comment public.DOMAIN year is new"),
        ("CREATE SCHEMA empty", "DROP SCHEMA empty", "schema empty is new"),
        ("SELECT lo_create(7)", "SELECT lo_unlink(7)", "large objects is new"),
    ];

    [Fact]
    public async Task Changes_of_the_schema_are_named_and_the_move_continues_when_they_are_undone_or_left_out()
    {
        await using var move = await servers.CreateAsync(Objects);
        await (await move.FollowAsync()).KillAsync();

        await move.SourceAsync(string.Join("; ", s_changes.Select(static one => one.Change)) + "; CREATE TABLE later (n int)");

        var said = await move.Start("--finish").EndsWithAsync(ExitCodes.Failed);
        Assert.All(s_changes, one => Assert.Contains(one.Named, said, StringComparison.Ordinal));
        await move.SourceAsync(string.Join("; ", s_changes.Select(static one => one.Undo)));
        await move.Start("--finish", "--partial").EndsWithAsync(ExitCodes.Failed);
        await move.Start("--finish", "--leave-out", "table public.t").EndsWithAsync(ExitCodes.Usage);
        said = await move.FinishAsync("--leave-out", "table public.later");
        Assert.EndsWith("These have stayed behind:\n  table public.later\n", said, StringComparison.Ordinal);
        await move.AssertEqualAsync("t");
    }

    [Fact]
    public async Task Settings_of_the_server_and_the_database_are_set_on_the_target_or_named()
    {
        using var postgres = MoveServers.StartPostgres(settings: "-c DateStyle=ISO,DMY -c quote_all_identifiers=on -c app.tenant=s3cr3t");
        await using var move = await servers.CreateAsync(
            """
            CREATE SCHEMA "My app"; CREATE TABLE "My app".t (id int PRIMARY KEY);
            CREATE VIEW v AS SELECT current_setting('app.tenant')
            """,
            postgres: postgres);
        await move.SuperuserAsync($"""
            ALTER DATABASE {move.Name} SET search_path = "My app", public; ALTER DATABASE {move.Name} SET bytea_output = escape;
            ALTER DATABASE {move.Name} SET work_mem = '9MB'; ALTER DATABASE {move.Name} SET app.shipping_cost = '4.90';
            ALTER ROLE {move.Name} SET TimeZone = 'UTC';
            CREATE ROLE web LOGIN IN ROLE pg_read_all_data; ALTER ROLE web SET lock_timeout = '9s';
            CREATE ROLE reports LOGIN; GRANT SELECT ON v TO reports; ALTER ROLE reports SET default_transaction_read_only = on;
            CREATE ROLE stranger LOGIN; ALTER ROLE stranger SET TimeZone = 'Asia/Tokyo'
            """);
        await (await move.FollowAsync()).KillAsync();
        await move.SuperuserAsync($"ALTER DATABASE {move.Name} SET IntervalStyle = iso_8601");

        move.SourceUrl += "?options=-c%20DateStyle%3DISO,MDY";
        var said = await move.FinishAsync();

        await move.AssertEqualAsync(
            "t", "v", "(SELECT '01/02/2027'::date, interval '1 day', current_setting('app.shipping_cost')) d");
        Assert.Matches(
            "(?s)is finished.*setting bytea_output = escape.*setting quote_all_identifiers = on"
            + ".*setting default_transaction_read_only = on of the user reports", said);
        Assert.All(
            (string[])["lock_timeout = 9s of the user web", "setting timezone: the value of the move's user hides"],
            line => Assert.Contains(line, said, StringComparison.Ordinal));
        Assert.DoesNotMatch("work_mem|stranger", move.Output);
    }

    [Theory]
    [InlineData("DEFAULT")]
    [InlineData("'read committed'")]
    [InlineData("serializable")]
    public async Task Target_begins_transactions_at_the_level_of_the_source(string level)
    {
        await using var move = await servers.CreateAsync("CREATE TABLE t (id int PRIMARY KEY)");
        await move.SuperuserAsync($"ALTER DATABASE {move.Name} SET default_transaction_isolation = {level}");

        await move.FinishAsync();

        await move.AssertEqualAsync("(SELECT current_setting('transaction_isolation')) level");
    }
}
