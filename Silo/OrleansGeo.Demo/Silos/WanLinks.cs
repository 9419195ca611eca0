using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Protocol;

namespace OrleansGeo.Demo.Silos;

/// <summary>
/// The simulated wide-area network between the silos, in real time. Bytes arrive late but in order. Bytes that meet a network cut wait
/// until it is repaired, because TCP would send them again.
/// </summary>
/// <param name="network">The network model, of which it takes ownership.</param>
/// <param name="unhandled">Receives unhandled exceptions.</param>
public sealed class WanLinks(WanNetwork network, Action<Exception> unhandled) : IDisposable
{
    // Loopback and Orleans together take about as long as the network between two zones.
    private const long NegligibleMicros = 1_000;

    private readonly Lock _gate = new();
    private readonly PreciseTimers _timers = new(BootTimeProvider.Instance, unhandled);
    private readonly Prng _prng = new(1);
    private TaskCompletionSource _changed = NewSignal();

    /// <summary>The current time, in microseconds of the clock of <see cref="At"/>.</summary>
    public long NowMicros => _timers.NowMicros;

    /// <summary>Changes the network, and checks again whether waiting bytes can be sent.</summary>
    public void Change(Action<WanNetwork> change)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            change(network);
            (changed, _changed) = (_changed, NewSignal());
        }

        changed.SetResult();
    }

    /// <summary>
    /// Returns when bytes that are sent now arrive, in microseconds of the clock of <see cref="At"/>. Returns 0 for immediately, and null
    /// while the network is cut.
    /// </summary>
    public long? ArrivalOf(NodeId from, NodeId to, int bytes)
    {
        lock (_gate)
        {
            var now = _timers.NowMicros;
            var delivery = network.Decide(from, to, Lane.Normal, bytes, new(now), _prng);
            return delivery.IsLost ? null : delivery.At.Micros - now < NegligibleMicros ? 0 : delivery.At.Micros;
        }
    }

    /// <summary>Runs an action at a given time on the timer thread. The action must return quickly.</summary>
    public void At(long micros, Action<object?> action, object state) => _timers.At(micros, action, state);

    /// <summary>Returns whether the network from one node to another is cut. The task completes when the network changes.</summary>
    public bool IsCut(NodeId from, NodeId to, out Task changed)
    {
        lock (_gate)
        {
            changed = _changed.Task;
            return network.IsCut(from, to);
        }
    }

    /// <summary>Waits until the network between two nodes is not cut in either direction.</summary>
    public async Task ReachAsync(NodeId one, NodeId other, CancellationToken cancellation)
    {
        while (IsCut(one, other, out var changed) || IsCut(other, one, out changed))
        {
            await changed.WaitAsync(cancellation);
        }
    }

    public void Dispose() => _timers.Dispose();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
