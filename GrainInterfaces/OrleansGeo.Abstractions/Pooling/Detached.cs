using System.Runtime.CompilerServices;

namespace OrleansGeo.Pooling;

/// <summary>
/// The result of an async method that nobody awaits. The method behaves like one whose task is discarded, but reuses the object for its
/// state, as with a <see cref="PooledBuilder{T}"/>.
/// </summary>
[AsyncMethodBuilder(typeof(DetachedBuilder))]
internal readonly struct Detached;

/// <summary>Builds a method that returns <see cref="Detached"/>. It takes the method's outcome itself, which frees the state.</summary>
internal struct DetachedBuilder
{
    private PooledBuilder<bool> _builder;

    public readonly Detached Task => default;

    public static DetachedBuilder Create() => default;

    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => _builder.Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => _builder.SetStateMachine(machine);

    public readonly void SetResult() => _builder.Discard();

    public readonly void SetException(Exception failure)
    {
        _ = System.Threading.Tasks.Task.FromException(failure);
        _builder.Discard();
    }

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => _builder.AwaitOnCompleted(ref awaiter, ref machine);

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => _builder.AwaitUnsafeOnCompleted(ref awaiter, ref machine);
}
