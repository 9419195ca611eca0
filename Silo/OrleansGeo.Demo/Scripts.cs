namespace OrleansGeo.Demo;

/// <summary>The scripts of the demo.</summary>
internal static class Scripts
{
    private static readonly TimeSpan s_phaseTime = TimeSpan.FromSeconds(20);

    /// <summary>The names of the scripts.</summary>
    public static ImmutableArray<string> Names { get; } = ["tour", "rejoin", "regions", .. OutagePlan.All.Select(plan => plan.Name)];

    /// <summary>Runs a script. Returns true if no write was lost and all its checks passed.</summary>
    public static async Task<bool> RunAsync(string name, DemoHost host, DemoOutput output, CancellationToken stop)
    {
        using var client = new DemoClient();
        try
        {
            var stage = new DemoStage(host, client, output);
            return await (name switch
            {
                "tour" => new TourScript(stage, client, output).RunAsync(stop),
                "rejoin" => new RejoinScript(host, client, output).RunAsync(stop),
                "regions" => new RegionsScript(stage, client, output, s_phaseTime).RunAsync(stop),
                _ => new OutageScript(OutagePlan.All.First(plan => plan.Name == name), stage, client, output).RunAsync(stop),
            });
        }
        catch (DemoFailedException failed)
        {
            output.Line($"FAILED: {failed.Message}");
            return false;
        }
    }

    /// <summary>Cancels the loops of a script, and waits until they have ended.</summary>
    public static async Task StopAsync(CancellationTokenSource ending, Task[] loops)
    {
        await ending.CancelAsync();
        try
        {
            await Task.WhenAll(loops);
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
    }
}
