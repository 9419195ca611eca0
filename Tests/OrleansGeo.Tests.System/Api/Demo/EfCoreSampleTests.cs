using System.Diagnostics;
using System.Globalization;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary><c>samples/ef-core</c>, started as its documentation describes, on a demo that is running.</summary>
[Collection(SharedDemo.Name)]
[Long]
public sealed class EfCoreSampleTests(DemoFixture demo)
{
    [Fact]
    public async Task EF_Core_migrates_and_writes_and_Dapper_reads()
    {
        using var sample = new Sample(demo);
        await sample.VerifyAsync();
        Assert.Matches(@"Ann pays in europe-west1: read Payments \d+, read Wallets \d+, write .* \d+, commit [1-9]", sample.Output);
        Assert.Matches(@"Ann lists the payments in us-east1: read Wallets and Payments [1-9]", sample.Output);
        Assert.Matches(@"Ann has \d+ payments at home in europe-west1", sample.Output);
        Assert.DoesNotMatch(@"Ann has \d+ payments at home in us-", sample.Output);
        Assert.Matches(@"Cleo has \d+ payments at home in us-west1", sample.Output);
    }

    [Fact]
    public async Task Payments_continue_without_a_region_and_none_is_lost()
    {
        using var sample = new Sample(demo);
        await sample.UntilAllPayAsync();
        try
        {
            using var crashed = await demo.FaultAsync("""{"crash":{"region":"europe-west1"}}""");
            crashed.EnsureSuccessStatusCode();
            await sample.UntilAllPayAsync();
            await sample.VerifyAsync();
        }
        finally
        {
            await demo.HealAsync();
        }

        Assert.Matches(@"Ann has \d+ payments at home in europe-west1", sample.Output);
        Assert.DoesNotMatch(@"Ann has \d+ payments at home in us-", sample.Output);
    }

    private sealed class Sample(DemoFixture demo) : ProductProcess("sample", Start(demo), Eventually.Limit)
    {
        // A customer has two payments in progress, so a third one has begun after the call.
        private const int Payments = 3;

        /// <summary>Waits until each customer has made a new payment.</summary>
        public async Task UntilAllPayAsync()
        {
            var printed = Progress().Count;
            await UntilAsync("all customers pay", () => Task.FromResult(
                Progress().Skip(printed).ToList() is [var first, .., var last]
                && first.Zip(last).All(static pair => pair.Second - pair.First >= Payments)));
        }

        public async Task VerifyAsync()
        {
            await Input.WriteLineAsync();
            Assert.True(await EndAsync() == 0, Output);
            Assert.Contains("Every acknowledged payment is stored exactly once.", Output, StringComparison.Ordinal);
        }

        // The script must stop the program itself. Killing it would leave the program running.
        protected override void Dispose(bool disposing)
        {
            if (!HasEnded)
            {
                Posix.Signal(Id, "TERM", mayFail: true);
                WaitForEnd();
            }

            base.Dispose(disposing);
        }

        private static ProcessStartInfo Start(DemoFixture demo) => new(
            SourceTree.PathOf("samples/ef-core/run.sh"),
            [$"{demo.Host.Url.Port}", $"{demo.Host.SqlAddress.Port}",
                SourceTree.AssemblyOf("samples/ef-core", "OrleansGeo.Samples.EfCore")])
        {
            RedirectStandardInput = true,
            UseShellExecute = false,
        };

        // Each line of progress has the number of payments of each region.
        private List<int[]> Progress() =>
        [
            .. Output.Split('\n').Where(static line => line.StartsWith("payments: ", StringComparison.Ordinal))
                .Select(static line => Array.ConvertAll(
                    line.Split(','), static region => int.Parse(region.Split(' ')[^1], CultureInfo.InvariantCulture))),
        ];
    }
}
