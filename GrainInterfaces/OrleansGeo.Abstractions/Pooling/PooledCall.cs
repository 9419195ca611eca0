using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;

namespace OrleansGeo.Pooling;

/// <summary>The outcome of a call of a method with a <see cref="PooledBuilder{T}"/>, which has waited or has failed.</summary>
/// <typeparam name="T">The type of the result.</typeparam>
internal class PooledCall<T> : IValueTaskSource<T>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<T> _outcome;
    private (Action<object?> Continue, object? State, SynchronizationContext? Context) _caller;

    public short Version => _outcome.Version;

    public void SetResult(T result) => _outcome.SetResult(result);

    public void SetException(Exception failure) => _outcome.SetException(failure);

    public ValueTaskSourceStatus GetStatus(short token) => _outcome.GetStatus(token);

    public T GetResult(short token)
    {
        // A caller that asks too early or twice must not free the call.
        Invariant.Holds(GetStatus(token) != ValueTaskSourceStatus.Pending);
        try
        {
            return _outcome.GetResult(token);
        }
        finally
        {
            _outcome.Reset();
            _caller = default;
            Release();
        }
    }

    void IValueTaskSource.GetResult(short token) => GetResult(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        const ValueTaskSourceOnCompletedFlags UsesContext = ValueTaskSourceOnCompletedFlags.UseSchedulingContext;
        _caller = (continuation, state, (flags & UsesContext) == UsesContext ? SynchronizationContext.Current : null);
        _outcome.OnCompleted(static call => ((PooledCall<T>)call!).ContinueInContext(), this, token, flags & ~UsesContext);
    }

    /// <summary>Frees the call for another use. Its method has ended, and nobody waits for it any more.</summary>
    public virtual void Release()
    {
    }

    private void ContinueInContext()
    {
        if (_caller.Context is { } context
            && (context != SynchronizationContext.Current || !RuntimeHelpers.TryEnsureSufficientExecutionStack()))
        {
            context.Post(static call => ((PooledCall<T>)call!).Continue(), this);
        }
        else
        {
            Continue();
        }
    }

    private void Continue() => _caller.Continue(_caller.State);
}

/// <summary>A call that has waited, with the state of its method. All nodes of a process share the idle ones.</summary>
/// <typeparam name="T">The type of the result.</typeparam>
/// <typeparam name="TMachine">The state of the method.</typeparam>
internal sealed class PooledCall<T, TMachine> : PooledCall<T>
    where TMachine : IAsyncStateMachine
{
    private const int IdleMax = 128;

    private static readonly Lock s_lock = new();
    private static readonly Stack<PooledCall<T, TMachine>> s_idle = new();

    private readonly Action _resume;
    private TMachine? _machine;
    private ExecutionContext? _ambient;

    private PooledCall() => _resume = Resume;

    public static PooledCall<T, TMachine> Take()
    {
        lock (s_lock)
        {
            return s_idle.TryPop(out var idle) ? idle : new();
        }
    }

    public void Keep(in TMachine machine) => _machine = machine;

    /// <summary>Returns the action that continues the method, with its ambient values such as the span of its trace.</summary>
    public Action Suspend()
    {
        _ambient = ExecutionContext.Capture();
        return _resume;
    }

    public override void Release()
    {
        (_machine, _ambient) = (default, null);
        lock (s_lock)
        {
            if (s_idle.Count < IdleMax)
            {
                s_idle.Push(this);
            }
        }
    }

    private void Resume()
    {
        if (_ambient is null)
        {
            _machine!.MoveNext();
        }
        else
        {
            ExecutionContext.Run(_ambient, static call => ((PooledCall<T, TMachine>)call!)._machine!.MoveNext(), this);
        }
    }
}
