namespace OrleansGeo.Localities;

/// <summary>Connects requests with the memory budget of their node.</summary>
internal static class RequestMemory
{
    /// <summary>Opens a share that is charged to the caller of a request.</summary>
    public static MemoryShare Open(this NodeMemory memory, RequestState scope) => memory.OpenBrief(scope.Options.Source?.Caller);
}
