using System.Globalization;
using OrleansGeo.Benchmarks.Application;

namespace OrleansGeo.Benchmarks.Peers.Providers;

/// <summary>The figures of one workload on one system. The memory is in MiB.</summary>
internal sealed record ProviderResult(
    string Workload, string System, int Count, TimeSpan Duration, TimeSpan SiloTime, TimeSpan StoreTime, long PeakMemory)
{
    public const string Head = """
        | workload | providers | count | seconds | per second | CPU ms each | of that in the silo | peak MiB of the silo | check |
        |---|---|---:|---:|---:|---:|---:|---:|---|
        """;

    /// <summary>The arrivals; null for calls that have none.</summary>
    public CallOutcome? Outcome { get; init; }

    /// <summary>True for events, which both systems deliver at least once.</summary>
    public bool MayRepeat { get; init; }

    public bool IsCorrect => Outcome is null || (Outcome.Failed == 0 && Outcome.Arrived == Count && (MayRepeat || Outcome.Repeated == 0));

    private string Check => Outcome switch
    {
        null => "",
        { Failed: 0, Repeated: 0 } when Outcome.Arrived == Count => "all, once",
        _ => string.Create(
            CultureInfo.InvariantCulture,
            $"{Count - Outcome.Arrived:N0} missing, {Outcome.Repeated:N0} repeated, {Outcome.Failed:N0} failed"),
    };

    public static string NameOf(CallKind kind) => kind switch
    {
        CallKind.Publish => "events, published and delivered",
        CallKind.Load => "activations with a state",
        CallKind.Ping => "activations without a state",
        _ => "writes of states",
    };

    public string ToRow() => string.Create(
        CultureInfo.InvariantCulture,
        $"| {Workload} | {System} | {Count:N0} | {Duration.TotalSeconds:F1} | {Count / Duration.TotalSeconds:N0} | "
        + $"{(SiloTime + StoreTime).TotalMilliseconds / Count:F2} | {SiloTime.TotalMilliseconds / Count:F2} | {PeakMemory:N0} | {Check} |");

    public string DescribeFailure() => $"{System}, {Workload}: {Check}. {Outcome?.FirstFailure}".TrimEnd();

    /// <summary>Fails if this result of a warm-up is not correct.</summary>
    public void RequireSuccess()
    {
        if (!IsCorrect)
        {
            throw new BenchFailedException($"The warm-up failed. {DescribeFailure()}");
        }
    }
}

/// <summary>The figures of a silo that gets no calls. The memory is in MiB.</summary>
internal sealed record IdleResult(
    string System, int Reminders, TimeSpan Duration, TimeSpan SiloTime, TimeSpan StoreTime, long Memory, long PeakMemory)
{
    public const string Head = """
        | reminders that are not due | providers | idle seconds | CPU ms a second: silo | store | MiB of the silo at the end | peak MiB |
        |---:|---|---:|---:|---:|---:|---:|
        """;

    public string ToRow() => string.Create(
        CultureInfo.InvariantCulture,
        $"| {Reminders:N0} | {System} | {Duration.TotalSeconds:F0} | {SiloTime / Duration * 1000:F1} | {StoreTime / Duration * 1000:F1} | "
        + $"{Memory:N0} | {PeakMemory:N0} |");
}
