using System.Diagnostics;
using System.Globalization;
using System.Text;
using OrleansGeo.Membership;

namespace OrleansGeo.Tests.Membership.Postgres;

/// <summary>A register on three real servers that are killed, paused, and restored.</summary>
[Collection(PostgresServers.Name)]
public sealed class PostgresFaultTests(PostgresFixture fixture, ITestOutputHelper output)
{
    private IReadOnlyList<PostgresServer> Servers => fixture.Servers;

    [Fact]
    public async Task Register_works_without_one_killed_server_which_returns_later()
    {
        await using var register = await PostgresRegister.Found("killed", Servers);
        using var client = register.Client();
        var version = await PostgresRegister.Change(client, 0, "before");
        await During(Servers[0].Kill, Servers[0].Launch, async () =>
        {
            version = await PostgresRegister.Change(client, version, "without a");
            Assert.Equal((2, "without a"), await PostgresRegister.Read(client));
            using var fresh = register.Client();
            Assert.Equal((2, "without a"), await PostgresRegister.Read(fresh));
        });
        await During(Servers[1].Kill, Servers[1].Launch, async () =>
            Assert.Equal(3, await PostgresRegister.Change(client, version, "without b")));
        Assert.Empty(register.Alarms);
    }

    [Fact]
    public async Task With_two_servers_down_no_change_is_acknowledged()
    {
        await using var register = await PostgresRegister.Found("two-down", Servers);
        using var client = register.Client(PostgresRegister.Options with { RoundsMax = 3 });
        await PostgresRegister.Change(client, 0, "before");
        using var fresh = register.Client(PostgresRegister.Options with { RoundsMax = 3 });
        await During(
            () => { Servers[0].Kill(); Servers[1].Kill(); },
            () => { Servers[0].Launch(); Servers[1].Launch(); },
            async () =>
            {
                Assert.IsType<ReadOutcome.Unavailable>(await fresh.ReadAsync(default));
                Assert.IsType<ChangeOutcome.Unavailable>(await fresh.TryChangeAsync(1, PostgresRegister.Bytes("never"), default));

                // This client holds a ballot, so the third server may have accepted its value. The outcome must be unknown.
                Assert.IsType<ChangeOutcome.Unknown>(await client.TryChangeAsync(1, PostgresRegister.Bytes("perhaps"), default));
            });
        await HappenedOnceOrNever(register);
    }

    [Fact]
    [Long]
    public async Task Paused_server_costs_one_timeout_and_blocks_nothing()
    {
        await using var register = await PostgresRegister.Found("paused", Servers);
        using var client = register.Client();
        var version = await PostgresRegister.Change(client, 0, "before");
        await During(Servers[2].Pause, Servers[2].Resume, async () =>
        {
            for (var i = 0; i < 40; i++)
            {
                version = await PostgresRegister.Change(client, version, $"change {i}");
            }

            using var fresh = register.Client();
            Assert.Equal((41, "change 39"), await PostgresRegister.Read(fresh));
        });

        // The server now processes the requests that it received while it was paused. None of them may have an effect.
        Assert.Equal((41, "change 39"), await PostgresRegister.Read(client));
        Assert.Equal(42, await PostgresRegister.Change(client, version, "after"));
        Assert.Empty(register.Alarms);
    }

    [Fact]
    public async Task Unanswered_change_to_paused_servers_is_unknown_and_applied_at_most_once()
    {
        await using var register = await PostgresRegister.Found("two-paused", Servers);
        using var client = register.Client(PostgresRegister.Options with { RoundsMax = 2 });
        await PostgresRegister.Change(client, 0, "before");
        await During(
            () => { Servers[0].Pause(); Servers[1].Pause(); },
            () => { Servers[0].Resume(); Servers[1].Resume(); },
            async () =>
                Assert.IsType<ChangeOutcome.Unknown>(await client.TryChangeAsync(1, PostgresRegister.Bytes("perhaps"), default)));
        await HappenedOnceOrNever(register);
    }

    [Fact]
    public async Task Unknown_change_may_be_applied_after_a_read_that_missed_it()
    {
        await using var register = await PostgresRegister.Found("made-late", Servers);
        using var client = register.Client(PostgresRegister.Options with { RoundsMax = 1 });
        var version = 0L;
        await Eventually.HoldsAsync("all servers have accepted one value", async () =>
        {
            version = await PostgresRegister.Change(client, version, "before");
            return await AllHave(register, version);
        });

        // Only the third server accepts the value, which is not a majority.
        await During(
            () => { Servers[0].Kill(); Servers[1].Kill(); },
            () => { Servers[0].Launch(); Servers[1].Launch(); },
            async () =>
                Assert.IsType<ChangeOutcome.Unknown>(await client.TryChangeAsync(version, PostgresRegister.Bytes("perhaps"), default)));
        using var other = register.Client();
        Assert.Equal((version, "before"), await PostgresRegister.Read(other));

        // Now every majority includes the third server.
        await During(Servers[0].Kill, Servers[0].Launch, async () =>
        {
            var outcome = await other.TryChangeAsync(version, PostgresRegister.Bytes("after"), default);
            var conflict = Assert.IsType<ChangeOutcome.Conflict>(outcome);
            Assert.Equal((version + 1, "perhaps"), (conflict.Version, Encoding.UTF8.GetString(conflict.Bytes.Span)));
            Assert.Equal(version + 2, await PostgresRegister.Change(other, version + 1, "after"));
        });
    }

    [Fact]
    public async Task Server_restored_from_an_old_backup_is_refused_until_it_is_readmitted()
    {
        await using var register = await PostgresRegister.Found("restored", Servers);
        using var client = register.Client();
        var version = await PostgresRegister.Change(client, 0, "in the backup");
        Servers[0].Stop();
        var backup = Servers[0].BackUp();
        Servers[0].Launch();
        version = await ChangeFiveTimes(register, version);
        Servers[0].Kill();
        Servers[0].Restore(backup);
        Servers[0].Launch();

        // A new process learns from the other servers that this one is outdated.
        using var fresh = register.Client();
        Assert.Equal((6, "lost 4"), await PostgresRegister.Read(fresh));
        Assert.Equal(7, await PostgresRegister.Change(fresh, version, "after"));
        Assert.All(register.Alarms, alarm => Assert.StartsWith("a ", alarm, StringComparison.Ordinal));
        Assert.StartsWith("a Regressed: is at write", register.Alarms[0], StringComparison.Ordinal);
        output.WriteLine(register.Alarms[0]);
        Assert.Equal(RefusalKind.Quarantined, Assert.IsType<AcceptorReply.Refused>(await register.Inspect(0)).Kind);

        // The restored server does not count, so without another server there is no majority.
        await During(Servers[1].Kill, Servers[1].Launch, async () =>
        {
            using var other = register.Client(PostgresRegister.Options with { RoundsMax = 2 });
            Assert.IsType<ReadOutcome.Unavailable>(await other.ReadAsync(default));
            Assert.IsType<SeatingOutcome.Declined>(await register.Readmit("a"));
        });

        Assert.Equal(new SeatingOutcome.Seated(true), await register.Readmit("a"));
        await During(Servers[1].Kill, Servers[1].Launch, async () =>
        {
            Assert.Equal((7, "after"), await PostgresRegister.Read(fresh));
            Assert.Equal(8, await PostgresRegister.Change(fresh, 7, "with a again"));
        });
    }

    [Fact]
    [Long]
    public async Task Restored_server_is_detected_even_if_only_one_other_server_is_newer()
    {
        await using var register = await PostgresRegister.Found("one-witness", Servers);
        using var client = register.Client();
        var version = await PostgresRegister.Change(client, 0, "in the backup");
        Servers[0].Stop();
        var backup = Servers[0].BackUp();
        Servers[0].Launch();
        Servers[2].Kill();
        version = await ChangeFiveTimes(register, version);
        Servers[0].Kill();
        Servers[0].Restore(backup);
        Servers[0].Launch();
        Servers[2].Launch();
        for (var i = 0; i < 5; i++)
        {
            using var fresh = register.Client();
            Assert.Equal((6, "lost 4"), await PostgresRegister.Read(fresh));
        }

        Assert.Contains(register.Alarms, alarm => alarm.StartsWith("a Regressed", StringComparison.Ordinal));
        Assert.Equal(new SeatingOutcome.Seated(true), await register.Readmit("a"));
    }

    [Fact]
    [Long]
    public async Task Restored_server_can_be_readmitted_before_any_client_has_contacted_it()
    {
        await using var register = await PostgresRegister.Found("unmet", Servers);
        Servers[1].Stop();
        var backup = Servers[1].BackUp();
        Servers[1].Launch();
        await ChangeFiveTimes(register, 0);
        Servers[1].Kill();
        Servers[1].Restore(backup);
        Servers[1].Launch();
        Assert.Equal(new SeatingOutcome.Seated(true), await register.Readmit("b"));
        Assert.Equal(new SeatingOutcome.Seated(false), await register.Readmit("b"));
        Assert.Equal(5, await register.Scalar<long>(1, "SELECT version FROM geo_membership_register WHERE register = $register"));
        using var fresh = register.Client();
        Assert.Equal((5, "lost 4"), await PostgresRegister.Read(fresh));
        Assert.Empty(register.Alarms);
    }

    [Fact]
    public async Task Cancelled_call_returns_immediately()
    {
        await using var register = await PostgresRegister.Found("cancelled", Servers);
        using var client = register.Client(PostgresRegister.Options with { AcceptorTimeout = TimeSpan.FromMinutes(10) });
        await PostgresRegister.Change(client, 0, "before");
        await During(
            () => { Servers[0].Pause(); Servers[1].Pause(); },
            () => { Servers[0].Resume(); Servers[1].Resume(); },
            async () =>
            {
                using var cancel = new CancellationTokenSource();
                var change = client.TryChangeAsync(1, PostgresRegister.Bytes("perhaps"), cancel.Token);
                var behind = client.ReadAsync(cancel.Token);
                await cancel.CancelAsync();
                Assert.IsType<ChangeOutcome.Unknown>(await change);
                Assert.IsType<ReadOutcome.Unavailable>(await behind);
            });
    }

    [Fact]
    [Long]
    public async Task Figures()
    {
        await using var register = await PostgresRegister.Found("figures", Servers);
        using var client = register.Client();
        var version = 0L;
        foreach (var size in new[] { 100, 4_000, 40_000 })
        {
            var text = new string('x', size);
            version = await PostgresRegister.Change(client, version, text);
            var changes = await PerSecond(400, async () => version = await PostgresRegister.Change(client, version, text));
            var reads = await PerSecond(400, async () => await PostgresRegister.Read(client));
            var others = new[] { register.Client(), register.Client() };
            var turns = await PerSecond(200, async () =>
            {
                version = await PostgresRegister.Change(others[version % 2], version, text);
            });
            output.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{size} bytes: {changes:F0} changes/s of one holder, {turns:F0} changes/s of two in turns, {reads:F0} reads/s"));
        }
    }

    // A change whose outcome is unknown may still be made after a read that did not find it. The next change settles it.
    private static async Task HappenedOnceOrNever(PostgresRegister register)
    {
        using var client = register.Client();
        var (version, text) = await PostgresRegister.Read(client);
        Assert.Contains((version, text), new[] { (1L, "before"), (2L, "perhaps") });
        var outcome = await client.TryChangeAsync(version, PostgresRegister.Bytes("after"), default);
        if (version == 1 && outcome is ChangeOutcome.Conflict conflict)
        {
            Assert.Equal((2, "perhaps"), (conflict.Version, Encoding.UTF8.GetString(conflict.Bytes.Span)));
            version = conflict.Version;
            outcome = await client.TryChangeAsync(version, PostgresRegister.Bytes("after"), default);
        }

        Assert.Equal(new ChangeOutcome.Changed(version + 1), outcome);
        Assert.Equal((version + 1, "after"), await PostgresRegister.Read(client));
    }

    private static async Task<bool> AllHave(PostgresRegister register, long version)
    {
        for (var server = 0; server < 3; server++)
        {
            if (await register.Scalar<long>(server, "SELECT version FROM geo_membership_register WHERE register = $register") != version)
            {
                return false;
            }
        }

        return true;
    }

    // Each change uses a new client, which has no state and therefore waits for all servers that answer.
    private static async Task<long> ChangeFiveTimes(PostgresRegister register, long version)
    {
        for (var i = 0; i < 5; i++)
        {
            using var client = register.Client();
            version = await PostgresRegister.Change(client, version, $"lost {i}");
        }

        return version;
    }

    private static async Task<double> PerSecond(int times, Func<Task> act)
    {
        var watch = Stopwatch.StartNew();
        for (var i = 0; i < times; i++)
        {
            await act();
        }

        return times / watch.Elapsed.TotalSeconds;
    }

    private static async Task During(Action begin, Action end, Func<Task> act)
    {
        begin();
        try
        {
            await act();
        }
        finally
        {
            end();
        }
    }
}
