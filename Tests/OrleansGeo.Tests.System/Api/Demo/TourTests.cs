using OrleansGeo.Demo;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>The database <c>movr</c> of the demo, and the tour through it.</summary>
[Long]
public sealed class TourTests(DemoFixture demo) : IClassFixture<DemoFixture>
{
    [Fact]
    public async Task Every_kind_of_table_survives_the_loss_of_the_primary_region()
    {
        var stop = TestContext.Current.CancellationToken;
        using var client = new DemoClient();
        Assert.True(await Movr.EnsureAsync(demo.Host, client, stop));
        Assert.False(await Movr.EnsureAsync(demo.Host, client, stop));

        var told = new StringWriter();
        var output = DemoOutput.ForWriter(told);
        var isGood = await new TourScript(new DemoStage(demo.Host, client, output), client, output, samples: 1).RunAsync(stop);
        Assert.True(isGood, told.ToString());
        var steps = TourStep.All("0", static region => region).Count;
        var rows = told.ToString().Split('\n').Where(static line => line.Contains(" ms  ", StringComparison.Ordinal)).ToArray();
        Assert.Equal(steps * 5, rows.Length);
        Assert.Equal(steps * 2, rows.Count(static row => row.TrimEnd().EndsWith(" s", StringComparison.Ordinal)));
    }
}
