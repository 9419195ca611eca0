using OrleansGeo.Trial;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>Runs the trial of the demo for a few seconds.</summary>
[Long]
public sealed class TrialTests(DemoFixture demo, ITestOutputHelper output) : IClassFixture<DemoFixture>
{
    private const int Seconds = 12;

    [Fact]
    public async Task Transactions_over_REST_keep_all_guarantees_during_faults() =>
        Assert.True(await TrialRun.ExecuteAsync(demo.Host.Url, Seconds, seed: 1, output.WriteLine));
}
