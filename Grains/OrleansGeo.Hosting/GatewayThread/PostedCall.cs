namespace OrleansGeo.Hosting;

/// <summary>A call that one scheduler makes and another executes.</summary>
internal interface IPostedCall
{
    /// <summary>Begins the call, on the scheduler that executes it.</summary>
    void Begin();
}

/// <inheritdoc cref="IPostedCall"/>
/// <param name="state">The argument of the call.</param>
/// <param name="ask">Makes the call.</param>
/// <param name="caller">The context in which its task completes; null for that of the call.</param>
internal sealed class PostedCall<TState, T>(TState state, Func<TState, Task<T>> ask, SynchronizationContext? caller = null)
    : TaskCompletionSource<T>, IPostedCall
{
    private Task<T>? _answer;

    public void Begin() => _ = RunAsync();

    private async Detached RunAsync()
    {
        try
        {
            await (_answer = ask(state));
        }
        catch (Exception failure)
        {
            _answer = System.Threading.Tasks.Task.FromException<T>(failure);
        }

        if (caller is null)
        {
            End();
        }
        else
        {
            caller.Post(static call => ((PostedCall<TState, T>)call!).End(), this);
        }
    }

    private void End() => SetFromTask(_answer!);
}
