using OrleansGeo.Benchmarks;
using OrleansGeo.Benchmarks.Peers;
using OrleansGeo.Benchmarks.Peers.Pgbench;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The options and the checks of <c>./geo bench peers --only pgbench</c>.</summary>
public sealed class PgbenchTests
{
    [Theory]
    [InlineData("--only pgbench", "prepared 1 8,64")]
    [InlineData("--clients 3 --only pgbench,postgresql --pgbench-mode simple --pgbench-scale 2", "simple 2 3")]
    [InlineData("--only pgbench --clients 101", null)]
    [InlineData("--only pgbench --pgbench-mode fast", null)]
    [InlineData("--only pgbench --pgbench-scale 0", null)]
    [InlineData("--only pgbench --pgbench-script simple-update", null)]
    [InlineData("--only pgbench,etcd", null)]
    public void Options_have_defaults_or_are_refused(string args, string? expected) => Assert.Equal(
        expected,
        PeerOptions.Parse(args.Split(' '), TextWriter.Null) is { RunsPgbench: true, Pgbench: var pgbench, Bench: var bench }
            ? $"{pgbench.Mode} {pgbench.Scale} {string.Join(',', bench.Clients)}"
            : null);

    [Fact]
    public void Run_is_refused_if_a_transaction_has_failed()
    {
        Assert.Equal(new(137, 68.5, 116.8), PgbenchRun.Parse(Output(failed: 0)));
        Assert.Throws<BenchFailedException>(() => PgbenchRun.Parse(Output(failed: 1)));
        Assert.Throws<BenchFailedException>(() => PgbenchRun.Parse(""));

        static string Output(int failed) => $"""
            number of transactions actually processed: 137
            number of failed transactions: {failed} (0.000%)
            latency average = 116.800 ms
            tps = 68.500000 (without initial connection time)
            """;
    }

    [Theory]
    [InlineData(6, 5, 5, 5, 2)]
    [InlineData(5, 6, 5, 5, 2)]
    [InlineData(5, 5, 6, 5, 2)]
    [InlineData(5, 5, 5, 6, 2)]
    [InlineData(5, 5, 5, 5, 3)]
    public void Totals_that_disagree_are_refused(long accounts, long tellers, long branches, long history, long rows) =>
        Assert.Throws<BenchFailedException>(() => new PgbenchTotals(accounts, tellers, branches, history, rows).Check("a system", 2));
}
