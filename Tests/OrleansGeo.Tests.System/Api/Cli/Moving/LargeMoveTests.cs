using System.Diagnostics;
using Npgsql;
using OrleansGeo.Cli;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>Moves under load, with faults, of large transactions, and from the newest PostgreSQL.</summary>
[Long]
public sealed class LargeMoveTests(MoveServers servers) : IClassFixture<MoveServers>
{
    [Fact]
    public async Task Pgbench_arrives_although_the_command_is_killed_and_a_region_is_lost()
    {
        await using var demo = new DemoFixture();
        await demo.InitializeAsync();
        await using var move = await servers.CreateAsync("SELECT", demo.Host);
        var scale = Environment.GetEnvironmentVariable("GEO_MOVE_SCALE") ?? "2";
        Assert.Equal(0, InstalledTool.Run("pgbench", ["-iq", "--foreign-keys", "-s", scale, move.SourceUrl], "nothing was moved").Code);
        using var load = new Load(new("pgbench", ["-n", "-c4", "-R200", "-T7200", move.SourceUrl]));

        // The small tables are copied long before the accounts, so the next command has another snapshot for those.
        var first = move.Start();
        await first.SaysAsync("Creating the slot");
        await first.UntilAsync("the tellers are copied", async () => await move.TargetAsync("SELECT 1 FROM pgbench_tellers") is [_, ..]);
        await first.KillAsync();
        var second = move.Start();
        await UntilAppliedAsync(move, second);
        using (await demo.FaultAsync("""{"crash":{"region":"us-east1"}}"""))
        {
            await UntilAppliedAsync(move, second);
            await second.KillAsync();
        }

        var third = move.Start();
        await UntilLongAsync(third, () => Task.FromResult(third.Output.Contains(MoveProcess.Following, StringComparison.Ordinal)));
        await UntilAppliedAsync(move, third);
        await load.KillAsync();
        var pause = Stopwatch.StartNew();
        var last = move.Start("--finish");
        await last.SaysAsync("Start the application");
        TestContext.Current.SendDiagnosticMessage(
            $"scale {scale}: writes were stopped for {pause.Elapsed.TotalSeconds:F1} s\n{third.Output}");

        await last.EndsWithAsync(ExitCodes.Done);
        await move.AssertEqualAsync("pgbench_branches", "pgbench_tellers", "pgbench_history", "pgbench_accounts");
        Assert.Empty(await move.TracesAsync());
    }

    [Fact]
    public async Task Transaction_that_exceeds_the_memory_of_the_target_arrives_whole()
    {
        await using var move = await servers.CreateAsync("""
            CREATE TABLE t (a int, b text, n int, PRIMARY KEY (a, b));
            INSERT INTO t SELECT n / 9, n, 0 FROM generate_series(1, 250000) n
            """);
        var following = await move.FollowAsync();

        await move.SourceAsync("UPDATE t SET n = 1");

        await UntilLongAsync(following, async () =>
        {
            var sum = Assert.Single(await move.TargetAsync("SELECT sum(n) FROM t AS OF SYSTEM TIME '-1s'"));
            Assert.Contains(sum, (string[])["0", "250000"]);
            return sum != "0";
        });
        await move.FinishAsync();
        await move.AssertEqualAsync("t");
    }

    [Fact]
    public async Task Schema_that_exceeds_one_transaction_of_the_target_arrives()
    {
        await using var move = await servers.CreateAsync("""
            DO $$BEGIN FOR i IN 1..200 LOOP
                EXECUTE format('CREATE TABLE t%s AS SELECT %1$s AS id; ALTER TABLE t%1$s ADD PRIMARY KEY (id)', i);
                EXECUTE format('COMMENT ON TABLE t%s IS %L', i, repeat('a', 90000));
            END LOOP; END$$
            """);

        await move.FinishAsync();

        await move.AssertEqualAsync("t1", "t200", "(SELECT sum(length(description)) FROM pg_description WHERE description LIKE 'aaa%') d");
    }

    [Fact]
    public async Task Database_of_the_newest_PostgreSQL_arrives_across_its_restart()
    {
        using var postgres = MoveServers.StartPostgres(MoveServers.NewPrograms());
        await using var move = await servers.CreateAsync(MoveTests.Shop, postgres: postgres);
        var following = await move.FollowAsync();
        foreach (var change in MoveTests.ShopChanges)
        {
            await move.SourceAsync(change);
        }

        postgres.Kill();
        await following.SaysAsync("Trying again");
        postgres.Launch();
        await move.SourceAsync("INSERT INTO codes VALUES ('last')");
        await following.UntilAsync("it follows", async () => await move.TargetAsync("SELECT 1 FROM codes WHERE code = 'last'") is [_]);

        await move.FinishAsync();
        await move.AssertEqualAsync(MoveTests.ShopTables);
    }

    [Fact]
    public async Task Failover_of_a_source_that_keeps_its_slots_costs_only_the_table_whose_commit_was_lost()
    {
        using var primary = MoveServers.StartPostgres(MoveServers.NewPrograms(), "-c hot_standby_feedback=on");
        using var standby = primary.StartStandby("standby");
        await using var move = await servers.CreateAsync(MoveRepairTests.Tables, postgres: primary);
        await move.SuperuserAsync("SELECT pg_create_physical_replication_slot('standby', true)");
        await using var session = new NpgsqlConnection($"{standby.ConnectionString};Pooling=false");
        await session.OpenAsync(TestContext.Current.CancellationToken);
        await SetAsync(session, "primary_slot_name = 'standby'");
        await SetAsync(session, $"primary_conninfo = 'host=127.0.0.1 port={primary.Port} user=postgres dbname=postgres'");
        await SetAsync(session, "sync_replication_slots = on");
        move.SourceUrl = move.SourceUrl[..move.SourceUrl.LastIndexOf('/')]
            + $",127.0.0.1:{standby.Port}/{move.Name}?target_session_attrs=primary";
        var following = await move.FollowAsync();
        await following.UntilAsync("the standby has the slot", async () =>
        {
            await move.SuperuserAsync("SELECT pg_log_standby_snapshot()");
            return await TestMove.QueryAsync(session, "SELECT FROM pg_replication_slots WHERE synced AND NOT temporary") is [_];
        });

        standby.Pause();
        await move.SuperuserAsync("SELECT pg_terminate_backend(active_pid, 60000) FROM pg_replication_slots WHERE slot_name = 'standby'");
        await move.SourceAsync("UPDATE t SET n = 1");
        await move.UntilEqualAsync(following, "SELECT sum(n) FROM t");
        primary.Kill();
        standby.Resume();
        await TestMove.QueryAsync(session, "SELECT pg_promote()");
        await session.CloseAsync();
        move.SourcePort = standby.Port;
        await move.SourceAsync("INSERT INTO t VALUES (200, 2)");

        await move.UntilEqualAsync(following, "SELECT sum(n) FROM t");
        await move.FinishAsync();
        await move.AssertEqualAsync("t", "same");
        Assert.Equal(["Creating the slot", "Copied public.same, public.t", "Copied public.t"], MoveRepairTests.WorkIn(move.Output));

        static async Task SetAsync(NpgsqlConnection connection, string setting)
        {
            await TestMove.QueryAsync(connection, $"ALTER SYSTEM SET {setting}");
            await TestMove.QueryAsync(connection, "SELECT pg_reload_conf()");
        }
    }

    [Fact]
    public async Task Source_is_protected_while_the_target_is_down()
    {
        using var postgres = MoveServers.StartPostgres(MoveServers.NewPrograms());
        using var own = new MoveServers();
        await using var move = await own.CreateAsync($"{MoveTests.Counter}; ALTER TABLE t REPLICA IDENTITY FULL", postgres: postgres);
        var following = await move.FollowAsync("--warn-megabytes", "5");
        await own.KillSiloAsync();
        await following.SaysAsync("Trying again");

        await move.SourceAsync("INSERT INTO t SELECT n, n FROM generate_series(1000, 90000) n");
        await move.SourceAsync("ALTER TABLE t ADD twice int GENERATED ALWAYS AS (2 * n) STORED");

        await following.SaysAsync("of log on the source's disk");
        await following.UntilAsync("the table is removed", async () => await move.SourceAsync("SELECT FROM pg_publication_rel") is []);
        await move.SourceAsync("UPDATE t SET n = 1 WHERE id = 1");
    }

    [Fact]
    public async Task Pause_for_a_hundred_tables_with_foreign_keys_is_measured()
    {
        await using var demo = new DemoFixture();
        await demo.InitializeAsync();
        await using var move = await servers.CreateAsync(
            """
            DO $$BEGIN FOR i IN 1..100 LOOP
                EXECUTE format('CREATE TABLE t%s (id serial PRIMARY KEY, a int REFERENCES t%s, b int REFERENCES t1, note text);
                    CREATE INDEX ON t%1$s (a); CREATE INDEX ON t%1$s (b);
                    INSERT INTO t%1$s (a, b, note) SELECT n, n, md5(n::text) FROM generate_series(1, 1000) n', i, greatest(i - 1, 1));
            END LOOP; END$$
            """,
            demo.Host);
        var (start, following) = (Stopwatch.StartNew(), move.Start());
        await UntilLongAsync(following, () => Task.FromResult(following.Output.Contains(MoveProcess.Following, StringComparison.Ordinal)));

        var (untilFollowing, pause, last) = (start.Elapsed, Stopwatch.StartNew(), move.Start("--finish"));
        await last.SaysAsync("Start the application");

        TestContext.Current.SendDiagnosticMessage(
            $"it followed after {untilFollowing.TotalSeconds:F0} s; writes were stopped for {pause.Elapsed.TotalSeconds:F1} s");
        await last.EndsWithAsync(ExitCodes.Done);
        await move.AssertEqualAsync("t100", "(SELECT count(*) FROM pg_constraint WHERE contype = 'f' AND convalidated) k");
    }

    // Waits until the target has what the source has now.
    private static async Task UntilAppliedAsync(TestMove move, MoveProcess command)
    {
        var position = Assert.Single(await move.SourceAsync("SELECT pg_current_wal_lsn()"));
        await UntilLongAsync(command, async () => await move.SourceAsync($"""
            SELECT 1 FROM pg_replication_slots WHERE database = current_database() AND NOT temporary AND confirmed_flush_lsn > '{position}'
            """) is [_]);
    }

    // A large copy takes longer than one wait may. A command that runs prints a line every ten seconds.
    private static async Task UntilLongAsync(MoveProcess command, Func<Task<bool>> holds)
    {
        for (var lines = 0; !await holds(); lines++)
        {
            Assert.True(lines < 200, command.Output);
            var length = command.Output.Length;
            await command.UntilAsync("it makes progress", async () => command.Output.Length > length || await holds());
        }
    }

    private sealed class Load(ProcessStartInfo start) : ProductProcess("pgbench", start, Eventually.Limit);
}
