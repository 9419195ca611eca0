using System.Runtime.CompilerServices;

namespace OrleansGeo.Pooling;

/// <summary>
/// Builds an async method that reuses the object for its state when it waits. A statement that waits for a row lock suspends more than
/// twenty methods, which would allocate 7 kB. The caller must await the result exactly once.
/// <para>
/// The pooling builder of .NET keeps one object for each thread and core, too few for many waiting connections. It also posts each
/// continuation to the scheduler. This one continues in the same order as a <see cref="Task"/>.
/// </para>
/// </summary>
/// <typeparam name="T">The type of the result.</typeparam>
internal struct PooledBuilder<T>
{
    private PooledCall<T>? _call;
    private T _result;

    public readonly ValueTask<T> Task => _call is null ? new(_result) : new(_call, _call.Version);

    /// <summary>The same task without its result.</summary>
    public readonly ValueTask PlainTask => _call is null ? default : new(_call, _call.Version);

    public static PooledBuilder<T> Create() => default;

    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => AsyncValueTaskMethodBuilder.Create().Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => AsyncValueTaskMethodBuilder.Create().SetStateMachine(machine);

    public void SetResult(T result)
    {
        if (_call is null)
        {
            _result = result;
        }
        else
        {
            _call.SetResult(result);
        }
    }

    public void SetException(Exception failure) => (_call ??= new()).SetException(failure);

    /// <summary>Ends a method without an outcome. Nobody may have its task.</summary>
    public readonly void Discard() => _call?.Release();

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.OnCompleted(Suspend(ref machine));

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.UnsafeOnCompleted(Suspend(ref machine));

    private Action Suspend<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine
    {
        if (_call is not PooledCall<T, TMachine> call)
        {
            // This builder is a part of the machine, so it must know its call before the machine is copied.
            _call = call = PooledCall<T, TMachine>.Take();
            call.Keep(machine);
        }

        return call.Suspend();
    }
}

/// <summary>A <see cref="PooledBuilder{T}"/> for a method without a result.</summary>
internal struct PooledBuilder
{
    private PooledBuilder<bool> _builder;

    public readonly ValueTask Task => _builder.PlainTask;

    public static PooledBuilder Create() => default;

    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => _builder.Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => _builder.SetStateMachine(machine);

    public void SetResult() => _builder.SetResult(true);

    public void SetException(Exception failure) => _builder.SetException(failure);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => _builder.AwaitOnCompleted(ref awaiter, ref machine);

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => _builder.AwaitUnsafeOnCompleted(ref awaiter, ref machine);
}
