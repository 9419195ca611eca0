using System.Text.RegularExpressions;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>What happens to a source during its move costs at most the copy of the tables that differ.</summary>
public sealed class MoveRepairTests(MoveServers servers) : IClassFixture<MoveServers>
{
    public const string Tables = $"{MoveTests.Counter}; CREATE TABLE same (id int PRIMARY KEY); INSERT INTO same VALUES (1)";

    private static readonly string[] s_copyOfOneTable = ["Creating the slot", "Copied public.same, public.t", "Copied public.t"];

    /// <summary>Returns the slots that commands have created, and the tables that they have copied.</summary>
    public static IEnumerable<string> WorkIn(string output) =>
        Regex.Matches(output, "^(?:Creating the slot|Copied [^:]*)", RegexOptions.Multiline).Select(static match => match.Value);

    [Theory]
    [Long]
    [InlineData("UPDATE t SET n = 1", "SELECT pg_replication_slot_advance(:name, pg_current_wal_lsn())")]
    [InlineData("ALTER TABLE t ALTER n TYPE int USING n + 1")]
    [InlineData("ALTER TABLE t DROP n", "UPDATE t SET id = -id", "ALTER TABLE t ADD n int")]
    [InlineData("DROP TABLE t", "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1)")]
    [InlineData("ALTER PUBLICATION :slot SET (publish = 'insert')", "UPDATE t SET n = 1")]
    public async Task Rows_that_change_outside_the_stream_are_found_and_copied_again(params string[] statements)
    {
        await using var move = await servers.CreateAsync(Tables);
        await (await move.FollowAsync()).KillAsync();
        var slot = (await move.TracesAsync())[0];
        await Eventually.HoldsAsync("the slot is free", async () => await move.SourceAsync(
            $"SELECT FROM pg_replication_slots WHERE slot_name = '{slot}' AND active") is []);

        foreach (var statement in statements)
        {
            await move.SourceAsync(statement.Replace(":name", $"'{slot}'").Replace(":slot", slot));
        }

        await move.FinishAsync();
        await move.AssertEqualAsync("t", "same");
        Assert.Equal(s_copyOfOneTable, WorkIn(move.Output));
    }

    [Fact]
    public async Task Source_that_returns_from_a_snapshot_of_its_disk_is_noticed()
    {
        using var postgres = MoveServers.StartPostgres();
        await using var move = await servers.CreateAsync(Tables, postgres: postgres);
        var following = await move.FollowAsync();

        // A clean stop waits for the stream, so it also shows that a move does not hold its source up.
        postgres.Stop();
        var snapshot = postgres.BackUp();
        postgres.Launch();
        await move.SourceAsync("INSERT INTO t SELECT n, 1 FROM generate_series(200, 699) n");
        await move.UntilEqualAsync(following, "SELECT count(*) FROM t");
        Assert.DoesNotContain("gap", following.Output, StringComparison.Ordinal);
        await following.KillAsync();
        postgres.Kill();
        postgres.Restore(snapshot);
        postgres.Launch();
        await move.SourceAsync("INSERT INTO t VALUES (101, 2)");

        Assert.Contains("may have a gap", await move.FinishAsync(), StringComparison.Ordinal);
        await move.AssertEqualAsync("t", "same");
        Assert.Equal(s_copyOfOneTable, WorkIn(move.Output));
    }

    [Fact]
    public async Task Routine_maintenance_costs_no_copy()
    {
        await using var move = await servers.CreateAsync(
            $"{Tables}; ALTER TABLE t ADD active bool NOT NULL DEFAULT true; CREATE INDEX ON t (n) WHERE active");
        await (await move.FollowAsync()).KillAsync();

        await move.SourceAsync("""
            ALTER TABLE t ALTER n SET STATISTICS 9, SET (autovacuum_enabled = off); ALTER INDEX t_pkey SET (fillfactor = 50); TRUNCATE same
            """);
        foreach (var statement in (string[])["VACUUM FULL t", "REINDEX TABLE CONCURRENTLY t", "CLUSTER t USING t_pkey"])
        {
            await move.SourceAsync(statement);
        }

        Assert.Contains("Comparing public.same, public.t again", await move.FinishAsync(), StringComparison.Ordinal);
        await move.AssertEqualAsync("t", "same");
        Assert.Equal(s_copyOfOneTable[..2], WorkIn(move.Output));
    }

    [Fact]
    public async Task Revoked_rights_and_a_name_that_was_given_back_cost_no_comparison()
    {
        await using var move = await servers.CreateAsync($"{Tables}; GRANT ALL ON t TO PUBLIC");
        await (await move.FollowAsync()).KillAsync();

        await move.SourceAsync("ALTER TABLE t RENAME TO old; UPDATE old SET n = 1; ALTER TABLE old RENAME TO t");
        await move.SourceAsync("REVOKE ALL ON t FROM PUBLIC");

        Assert.DoesNotContain("Verified", await move.FinishAsync(), StringComparison.Ordinal);
        await move.AssertEqualAsync("t");
    }

    [Fact]
    public async Task Dump_waits_without_locks_so_that_a_migration_finds_no_deadlock()
    {
        await using var move = await servers.CreateAsync(Tables);
        await using var session = await move.OpenSourceAsync();
        await TestMove.QueryAsync(session, "BEGIN; TRUNCATE t");
        var command = move.Start();
        await command.SaysAsync("The dump of the schema waits for public.t");

        await TestMove.QueryAsync(session, "LOCK TABLE same NOWAIT; COMMIT");

        await command.SaysAsync(MoveProcess.Following);
    }

    [Theory]
    [InlineData("LOCALE 'C.utf8'", "born = '20221-03-01'")]
    [InlineData("LOCALE 'C' ENCODING 'SQL_ASCII'", @"note = E'caf\xe9'")]
    public async Task Row_that_cannot_be_stored_is_named_and_the_move_continues_after_its_correction(string database, string assignment)
    {
        await using var move = await servers.CreateAsync($"{Tables}; ALTER TABLE t ADD born date, ADD note text", database: database);
        var following = await move.FollowAsync();

        await move.SourceAsync($"UPDATE t SET n = 1; UPDATE t SET {assignment} WHERE id = 77");

        var said = await following.EndsWithAsync(ExitCodes.Failed);
        Assert.Contains("geo: the row (id) = (77) of public.t cannot be stored\nnext: correct", said, StringComparison.Ordinal);
        await move.SourceAsync("UPDATE t SET born = NULL, note = 'é'");
        await move.FinishAsync();
        await move.AssertEqualAsync("t", "same");
        Assert.Equal(s_copyOfOneTable, WorkIn(move.Output));
    }

    [Fact]
    public async Task Large_table_is_copied_in_ranges_and_continues_where_it_has_stopped()
    {
        await using var move = await servers.CreateAsync($"""
            CREATE TABLE t (n int, word text COLLATE "und-x-icu", mail int UNIQUE, born date, notes text, PRIMARY KEY (word, n));
            INSERT INTO t SELECT n, (ARRAY['a', 'B', 'c', 'D'])[n % 4 + 1], n FROM generate_series(1, 24000) n;
            UPDATE t SET notes = {MoveTests.Large} WHERE n % 3001 = 0
            """);
        await BeginWithoutCopyAsync(move);

        // The last row stops the copy.
        await move.SourceAsync("UPDATE t SET born = '20221-03-01' WHERE n = 23999");
        await move.Start("--split-megabytes", "1", "--jobs", "1").EndsWithAsync(ExitCodes.Failed);
        Assert.Contains("(word, n) = (D, 23999)", move.Output, StringComparison.Ordinal);
        Assert.Equal(["20000"], await move.TargetAsync("SELECT count(*) FROM t"));
        var version = await move.TargetAsync("SELECT xmin FROM t WHERE word = 'a' AND n = 4");

        // Rows change on both sides of the last copied key, and cross it with their keys and their unique values.
        await move.SourceAsync("""
            UPDATE t SET born = '2022-03-01' WHERE n % 3001 = 0 OR n = 23999;
            DELETE FROM t WHERE n IN (8, 23995); UPDATE t SET mail = 8 WHERE n = 23991; UPDATE t SET mail = 23995 WHERE n = 12;
            UPDATE t SET word = 'A' WHERE n = 23987; UPDATE t SET word = 'e' WHERE n = 16
            """);
        await move.FinishAsync();

        await move.AssertEqualAsync("t");
        Assert.Equal(version, await move.TargetAsync("SELECT xmin FROM t WHERE word = 'a' AND n = 4"));
    }

    [Fact]
    public async Task Each_connection_copies_a_range_of_a_large_table()
    {
        await using var move = await servers.CreateAsync(MoveTests.Counter);

        await move.FollowAsync("--split-megabytes", "0", "--jobs", "3");

        Assert.Equal(["3"], await move.TargetAsync("SELECT count(*) FROM geo_move.state WHERE kind = 'range'"));
        await move.AssertEqualAsync("t");
    }

    // A slot waits for open transactions. So this stops a move between its check and its copy.
    private static async Task BeginWithoutCopyAsync(TestMove move)
    {
        await using var session = await move.OpenSourceAsync();
        await TestMove.QueryAsync(session, "BEGIN; SELECT txid_current()");
        var command = move.Start();
        await command.SaysAsync("Waiting for the transaction of process");
        await command.KillAsync();
    }
}
