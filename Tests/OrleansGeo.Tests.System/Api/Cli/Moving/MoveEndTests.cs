using System.Security.Cryptography;
using OrleansGeo.Cli;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>A move never tells its user to start the application while the target lacks a write.</summary>
public sealed class MoveEndTests(MoveServers servers) : IClassFixture<MoveServers>
{
    private const string Tables = """
        CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t);
        CREATE TABLE log (n int);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (NEW.id); RETURN NULL; END';
        CREATE TRIGGER note AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION note();
        INSERT INTO t VALUES (1)
        """;

    [Fact]
    public async Task Finish_waits_for_sessions_and_prepared_transactions()
    {
        await using var move = await servers.CreateAsync(Tables);
        await (await move.FollowAsync()).KillAsync();
        MoveProcess finishing;
        await using (var session = await move.OpenSourceAsync())
        {
            await move.SourceAsync($"BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION '{move.Name}'");
            finishing = move.Start("--finish");
            await finishing.SaysAsync($"1 session of the user postgres, the prepared transaction '{move.Name}'");
            await TestMove.QueryAsync(session, $"COMMIT PREPARED '{move.Name}'");
            await TestMove.QueryAsync(session, "SET synchronous_commit = off; INSERT INTO t VALUES (3)");
        }

        await finishing.EndsWithAsync(ExitCodes.Done);
        await move.AssertEqualAsync("t");
        Assert.Contains("has finished", await move.Start("--finish").EndsWithAsync(ExitCodes.Failed), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("COMMENT ON TABLE t IS 'held'", "INSERT INTO t VALUES (2)")]
    [InlineData("SELECT FROM t", "INSERT INTO log VALUES (2)")]
    [InlineData("SELECT FROM t", "ALTER TABLE t ALTER id TYPE int USING id + 1")]
    public async Task Write_while_the_foreign_keys_are_created_arrives_without_firing_triggers(string obstacle, string write)
    {
        await using var move = await servers.CreateAsync(Tables);

        var finishing = await FinishWithLateWriteAsync(move, obstacle, write);

        Assert.Contains("Trying again: the source", await finishing.EndsWithAsync(ExitCodes.Done), StringComparison.Ordinal);
        await move.AssertEqualAsync("t", "log", "(SELECT tgname FROM pg_trigger WHERE NOT tgisinternal) g");
    }

    [Fact]
    public async Task Change_of_the_schema_while_the_foreign_keys_are_created_is_refused()
    {
        await using var move = await servers.CreateAsync(Tables);

        var finishing = await FinishWithLateWriteAsync(move, "SELECT FROM t", "CREATE VIEW v AS SELECT 1");

        Assert.Contains("view public.v is new", await finishing.EndsWithAsync(ExitCodes.Failed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_after_the_address_may_have_been_printed_fails_every_command()
    {
        await using var move = await servers.CreateAsync("CREATE TABLE t (id int PRIMARY KEY)");
        await (await move.FollowAsync()).KillAsync();

        // This is what a command leaves that is killed while it prints. The digest is that of no sequences and no unfollowed tables.
        var end = StateRecord.Of(StateRecord.Move, "end", new MoveEnd(Convert.ToHexString(SHA256.HashData([])), [], []));
        await move.TargetAsync($"INSERT INTO geo_move.state VALUES ('move', 'end', '{end.Value}')");
        await move.SourceAsync("INSERT INTO t VALUES (2)");

        var said = await move.Start("--finish").EndsWithAsync(ExitCodes.Failed);
        Assert.Contains("since then the source was written", said, StringComparison.Ordinal);
        await move.Start().EndsWithAsync(ExitCodes.Usage);
        await move.Start("--abort").EndsWithAsync(ExitCodes.Done);
        await move.Start("--finish").EndsWithAsync(ExitCodes.Failed);
        Assert.Empty(await move.TargetAsync("SELECT FROM t"));
    }

    [Fact]
    public async Task Move_completes_although_its_source_is_gone_after_the_address_was_printed()
    {
        using var postgres = MoveServers.StartPostgres();
        await using var move = await servers.CreateAsync(Tables, postgres: postgres);
        await (await move.FollowAsync()).KillAsync();
        MoveProcess finishing;

        // This row keeps the command from recording that it has printed the address.
        await using (var session = await move.OpenTargetAsync())
        {
            await move.TargetAsync("INSERT INTO geo_move.state VALUES ('move', 'announced', 'false')");
            await TestMove.QueryAsync(session, "BEGIN; SELECT FROM geo_move.state WHERE kind = 'move' AND name = 'announced' FOR UPDATE");
            finishing = move.Start("--finish");
            await finishing.SaysAsync("Username=");
            postgres.Kill();
        }

        var said = await finishing.EndsWithAsync(ExitCodes.Done);
        postgres.Launch();
        Assert.Contains("may still have the slot", said, StringComparison.Ordinal);
        Assert.Equal(["t"], await move.TargetAsync("SELECT convalidated FROM pg_constraint WHERE contype = 'f'"));
    }

    [Theory]
    [Long]
    [InlineData("PRIMARY KEY", "'İstanbul', 1")]
    [InlineData("PRIMARY KEY", "'a', round(1.5, 500)")]
    [InlineData("", "'İstanbul', 1")]
    public async Task Changed_row_that_the_target_stores_differently_is_named(string key, string values)
    {
        await using var move = await servers.CreateAsync($"""
            CREATE TABLE t (city text {key}, exact numeric, small text GENERATED ALWAYS AS (lower(city)) STORED);
            ALTER TABLE t REPLICA IDENTITY {(key is "" ? "FULL" : "DEFAULT")}
            """);
        await (await move.FollowAsync()).KillAsync();

        await move.SourceAsync($"INSERT INTO t VALUES ('Rome', 1), ({values})");

        Assert.Contains("has other values", await move.Start("--finish").EndsWithAsync(ExitCodes.Failed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finish_fails_if_the_target_lacks_a_changed_row()
    {
        await using var move = await servers.CreateAsync(Tables);
        await (await move.FollowAsync()).KillAsync();

        await Task.WhenAll(move.SourceAsync("DELETE FROM t"), move.TargetAsync("DELETE FROM t"));

        Assert.Contains("lacks a row", await move.Start("--finish").EndsWithAsync(ExitCodes.Failed), StringComparison.Ordinal);
    }

    // An open transaction of the target that uses the table delays its foreign key.
    private static async Task<MoveProcess> FinishWithLateWriteAsync(TestMove move, string obstacle, string write)
    {
        await (await move.FollowAsync()).KillAsync();
        await using var session = await move.OpenTargetAsync();
        await TestMove.QueryAsync(session, $"BEGIN; {obstacle}");
        var finishing = move.Start("--finish");
        await finishing.UntilAsync("it waits", async () => await move.TargetAsync("SELECT 1 FROM pg_locks WHERE NOT granted") is [_, ..]);
        await move.SourceAsync(write);
        await TestMove.QueryAsync(session, "ROLLBACK");
        return finishing;
    }
}
