namespace OrleansGeo.Hosting;

/// <summary>A call that one scheduler makes and another executes.</summary>
internal interface IPostedCall
{
    /// <summary>Begins the call, on the scheduler that executes it.</summary>
    void Begin();
}

/// <inheritdoc cref="IPostedCall"/>
internal sealed class PostedCall<TState, T>(TState state, Func<TState, Task<T>> ask) : TaskCompletionSource<T>, IPostedCall
{
    public void Begin() => _ = RunAsync();

    private async Task RunAsync()
    {
        try
        {
            SetResult(await ask(state));
        }
        catch (Exception failure)
        {
            SetException(failure);
        }
    }
}
