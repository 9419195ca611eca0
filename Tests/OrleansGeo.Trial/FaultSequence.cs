using OrleansGeo.Demo;

namespace OrleansGeo.Trial;

/// <summary>
/// Causes all kinds of faults in the demo, one after the other, and heals it in between. Each kind occurs once before any is repeated.
/// </summary>
internal sealed class FaultSequence(DemoClient client, Uri url, Prng prng, Action<string> tell)
{
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    // The largest jump of a clock. No guarantee depends on correct clocks; see docs/consistency.md#clocks.
    private const int JumpMs = 288_000;

    private const int BrokenMsMin = 2_000;
    private const int BrokenMsMax = 4_500;
    private const int WholeMsMax = 2_000;

    /// <summary>The number of faults so far.</summary>
    public int Faults { get; private set; }

    /// <summary>Causes faults until it is stopped. It does not heal the last one.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                string[] faults = [.. Draw()];
                prng.Shuffle(faults.AsSpan());
                foreach (var fault in faults)
                {
                    await Task.Delay((int)prng.Between(WholeMsMax / 4, WholeMsMax), stop);
                    tell(fault);
                    Faults++;
                    await client.RepeatAsync(HttpMethod.Post, url, FaultInjector.Path, fault, stop);
                    await Task.Delay((int)prng.Between(BrokenMsMin, BrokenMsMax), stop);
                    await RepairAsync(stop);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The trial has ended.
        }
    }

    /// <summary>Heals all faults.</summary>
    public Task RepairAsync(CancellationToken stop) => client.RepeatAsync(HttpMethod.Delete, url, FaultInjector.Path, null, stop);

    private IEnumerable<string> Draw()
    {
        yield return $$$"""{"crash":{"node":"{{{Node()}}}"}}""";
        yield return $$$"""{"crash":{"zone":"{{{Region()}}}-{{{"abc"[prng.Below(3)]}}}"}}""";
        yield return $$$"""{"crash":{"region":"{{{Region()}}}"}}""";
        yield return $$$"""{"pause":{"node":"{{{Node()}}}","ms":{{{prng.Between(BrokenMsMin, BrokenMsMax)}}}}}""";
        foreach (var direction in (string[])["both", "in", "out"])
        {
            yield return $$$"""{"partition":{"regions":["{{{Region()}}}"],"direction":"{{{direction}}}"}}""";
        }

        yield return $$$"""{"clock":{"node":"{{{Node()}}}","jumpMs":{{{JumpMs}}}}}""";
        yield return $$$"""{"clock":{"node":"{{{Node()}}}","jumpMs":{{{-JumpMs}}}}}""";
    }

    private string Node() => $"n{1 + prng.Below(9)}";

    private string Region() => s_regions[prng.Below(s_regions.Length)];
}
