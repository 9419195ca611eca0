using OrleansGeo.Benchmarks.Peers.Tenants;
using OrleansGeo.Hosting;
using OrleansGeo.Tests.Engine;
using static OrleansGeo.Tests.Benchmarks.SqlListeners;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The options and the phases of <c>./geo bench tenants</c>.</summary>
public sealed class TenantBenchTests
{
    [Theory]
    [InlineData("tenants", "1000000 0 7507 us-east1")]
    [InlineData("tenants --rows 2000 --tenants 5 --port 7501 --to us-west1", "2000 5 7501 us-west1")]
    [InlineData("tenants --rows 1999", null)]
    [InlineData("tenants --tenants many", null)]
    [InlineData("tenants --port", null)]
    public void Options_have_defaults_or_are_refused(string args, string? expected) => Assert.Equal(
        expected,
        TenantBenchOptions.Parse(args.Split(' '), TextWriter.Null) is { } one ? $"{one.Rows} {one.Tenants} {one.Port} {one.To}" : null);

    [Fact]
    [Long]
    public async Task Both_tenants_commit_in_each_phase()
    {
        using var cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        await using var europe = await ListenAsync(cluster.StoreOf(7));
        await using var output = new StringWriter();
        var options = new TenantBenchOptions { Rows = 2_000, Tenants = 10, Seconds = 1, Port = PortOf(europe) };
        await new TenantBench(options, output, TestContext.Current.CancellationToken).RunAsync();

        Assert.All(["alone", "among 10 tenants", "the move", "after the move"], phase =>
        {
            Assert.Matches($@"\| {phase} \| \d+ \| large \| [1-9]", output.ToString());
            Assert.Matches($@"\| {phase} \| \d+ \| small \| [1-9]", output.ToString());
        });
    }
}
