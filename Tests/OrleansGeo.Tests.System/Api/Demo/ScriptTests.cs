using OrleansGeo.Demo;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>Tests of the demo's scripts that no other test runs.</summary>
[Long]
public sealed class ScriptTests(DemoFixture demo) : IClassFixture<DemoFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public Task Regions_are_added_and_dropped_under_load_without_a_failed_request() => RunAsync((client, output) =>
        new RegionsScript(new DemoStage(demo.Host, client, output), client, output, TimeSpan.FromSeconds(1)).RunAsync(Cancellation));

    [Fact]
    public Task Restarted_node_returns_writes_that_it_missed() => RunAsync((client, output) =>
        new RejoinScript(demo.Host, client, output).RunAsync(Cancellation));

    private static async Task RunAsync(Func<DemoClient, DemoOutput, Task<bool>> script)
    {
        using var client = new DemoClient();
        using var said = new StringWriter();
        Assert.True(await script(client, DemoOutput.ForWriter(said)), said.ToString());
    }
}
