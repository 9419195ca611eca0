namespace OrleansGeo.Tests.Engine;

/// <summary>The states of a store for which tests wait.</summary>
public static class StoreWaits
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(30));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Waits until the node of the store sees all nodes alive and is ready.</summary>
    public static async Task UntilReadyAsync(this IGeoStore store, IWaitClock? clock = null)
    {
        await Eventually.GetAsync(
            "all nodes are live",
            () => store.ListNodesAsync(s_options, Cancellation),
            static nodes => nodes.Value?.Items.All(static node => node.Live) == true,
            static nodes => nodes.Error?.Detail ?? string.Join(", ", nodes.Value!.Items),
            clock);
        await Eventually.GetAsync(
            "the node is ready",
            () => store.GetReadinessAsync(s_options, Cancellation),
            static ready => ready.Value?.Ready == true,
            static ready => ready.Error?.Detail ?? string.Join("; ", ready.Value!.Reasons),
            clock);
    }

    /// <summary>Waits until the leaders have closed the time up to a second ago, so that stale reads see it.</summary>
    public static Task UntilTimeIsClosedAsync(this IGeoStore store, IWaitClock? clock = null) => Eventually.GetAsync(
        "the closed timestamps have caught up",
        () => store.ListRangesAsync(null, s_options, Cancellation),
        // The node reports no size for ranges without a local replica.
        static ranges => ranges.Value?.Items.All(static range => range.SizeBytes is null || range.ClosedLagMs < 1_000) == true,
        static ranges => ranges.Error?.Detail ?? string.Join(", ", ranges.Value!.Items.Select(static range => range.ClosedLagMs)),
        clock);
}
