namespace OrleansGeo.Tests.Engine;

/// <summary>
/// The clock of an SDK client of a <see cref="VirtualCluster"/>. Its short timers are pauses between attempts, which let virtual time pass.
/// Its longer ones guard against a node that never answers. They never fire, because the nodes keep their deadlines.
/// </summary>
public sealed class ClientTime(VirtualCluster cluster) : TimeProvider
{
    private static readonly TimeSpan s_pauseMax = new Tables.GeoClientOptions().PauseMax;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => cluster.Now.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _ = dueTime >= TimeSpan.Zero && dueTime <= s_pauseMax ? FireAsync() : null;
        return timer;

        async Task FireAsync()
        {
            await cluster.PauseAsync(dueTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }
}
