using OrleansGeo.Benchmarks.Peers;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The command <c>./geo bench peers</c> with real servers, except etcd, which <c>./geo test</c> does not install.</summary>
[Long]
public sealed class PeerBenchTests : IDisposable
{
    private readonly DirectoryInfo _folder =
        Directory.CreateDirectory(Path.Combine(PostgresServer.Temporary, $"geo-peers-{Guid.NewGuid():N}"));

    public void Dispose()
    {
        _folder.Refresh();
        if (_folder.Exists)
        {
            _folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Every_kind_of_request_runs_on_OrleansGeo_and_PostgreSQL()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        using var bench = new BenchProcess(
            typeof(PeerBench),
            "--only", "orleansgeo,postgresql,mix,transfer,import", "--clients", "4", "--seconds", "1", "--warmup", "0", "--rounds", "1",
            "--rows", "100", "--import-rows", "3000", "--dir", _folder.FullName);
        Assert.True(await bench.EndAsync() == 0, bench.Output);
        foreach (var load in new[] { "mix", "transfer" })
        {
            Assert.Contains($"| OrleansGeo | Orleans | {load} | 4 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| OrleansGeo | Orleans, TLS | {load} | 4 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| OrleansGeo | REST | {load} | 4 | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| PostgreSQL | Npgsql | {load} | 4 | ", bench.Output, StringComparison.Ordinal);
        }

        Assert.Contains("| OrleansGeo | shuffled | ", bench.Output, StringComparison.Ordinal);
        Assert.Contains("| OrleansGeo | copied | ", bench.Output, StringComparison.Ordinal);
        Assert.Contains("| PostgreSQL | shuffled | ", bench.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pgbench_runs_on_OrleansGeo_and_PostgreSQL()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        using var bench = new BenchProcess(
            typeof(PeerBench),
            "--only", "pgbench", "--clients", "8", "--seconds", "2", "--warmup", "1", "--rounds", "1", "--dir", _folder.FullName);
        Assert.True(await bench.EndAsync() == 0, bench.Output);
        foreach (var system in new[] { "OrleansGeo", "PostgreSQL" })
        {
            Assert.Contains($"| select-only | 8 | {system} | ", bench.Output, StringComparison.Ordinal);
            Assert.Contains($"| tpcb-like | 8 | {system} | ", bench.Output, StringComparison.Ordinal);
            Assert.Matches($@"pgbench -i took [\d.]+ s on {system}, and [\d.]+ s when it was repeated\.", bench.Output);
        }

        Assert.Matches(@"\| select-only \| 8 \| OrleansGeo \|.* \d+% \|", bench.Output);
    }

    [Fact]
    public async Task Queries_of_tpch_have_the_results_of_PostgreSQL()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        using var bench = new BenchProcess(
            typeof(PeerBench), "--only", "tpch", "--tpch-scale", "0.001", "--tpch-runs", "1", "--dir", _folder.FullName);
        Assert.True(await bench.EndAsync() == 0, bench.Output);
        TestContext.Current.TestOutputHelper!.WriteLine(bench.Output);
        Assert.All(Enumerable.Range(1, 22), query => Assert.Matches($@"\| Q{query}( \| [\d,.]+){{4}} \|", bench.Output));
        Assert.Matches(@"\| maximum \| \| \| \| [\d.]+ \|", bench.Output);
        Assert.Matches(@"OrleansGeo loaded .* p99 of [\d.]+ ms.\nThe largest silo had at most [\d,]+ MiB", bench.Output);
    }

    [Theory]
    [InlineData("orleansgeo")]
    [InlineData("postgresql")]
    public async Task Interrupted_run_ends_its_servers_and_deletes_their_data(string system)
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        using var bench = new BenchProcess(typeof(PeerBench), "--only", system, "--seconds", "600", "--dir", _folder.FullName);
        await bench.UntilAsync("the clients run", () => Task.FromResult(bench.Output.Contains("round 1 of 3", StringComparison.Ordinal)));
        Assert.NotEmpty(Processes());
        Posix.Signal(bench.Id, "INT");
        Assert.Equal(130, await bench.EndAsync());
        Assert.Empty(Processes());
        Assert.False(Directory.Exists(_folder.FullName));
    }

    // The command line of every server names a folder of the run.
    private List<string> Processes()
    {
        var found = new List<string>();
        foreach (var process in Directory.EnumerateDirectories("/proc").Where(static path => char.IsAsciiDigit(Path.GetFileName(path)[0])))
        {
            try
            {
                var command = File.ReadAllText(Path.Combine(process, "cmdline")).Replace('\0', ' ');
                if (command.Contains($"{_folder.FullName}/", StringComparison.Ordinal))
                {
                    found.Add(command);
                }
            }
            catch (IOException)
            {
                // The process has just ended.
            }
        }

        return found;
    }
}
