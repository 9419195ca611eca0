namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Marks each chain of calls with the region in which it begins. Calls that begin in a grain or in the runtime, such as timers and
/// reminders, get no mark, because they say nothing about where a user is.
/// </summary>
internal sealed class CallerRegion(string region) : IOutgoingGrainCallFilter
{
    private const string Key = "geo-region";

    /// <summary>The region of the current call; null if it has no mark.</summary>
    public static string? Current => RequestContext.Get(Key) as string;

    public static string? Of(Dictionary<string, object>? context) => context?.GetValueOrDefault(Key) as string;

    /// <summary>Leaves the calls of the current flow without a mark.</summary>
    public static void Omit() => RequestContext.Set(Key, false);

    public Task Invoke(IOutgoingGrainCallContext context) =>
        context.SourceContext is null && !context.TargetId.IsSystemTarget() && RequestContext.Get(Key) is null
            ? MarkAsync(context)
            : context.Invoke();

    // The method is async, so that the mark ends with it.
    private async Task MarkAsync(IOutgoingGrainCallContext context)
    {
        RequestContext.Set(Key, region);
        await context.Invoke();
    }
}
