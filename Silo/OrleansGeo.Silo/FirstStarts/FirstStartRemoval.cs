using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>
/// Removes the record of a seed's first start once its disk has an identity. It does so at every start, and repeats it while a database
/// does not answer.
/// </summary>
internal sealed partial class FirstStartRemoval(
    IFirstStart record, GeoNodeOptions options, IHostApplicationLifetime lifetime, ILogger<FirstStartRemoval> log)
    : ILifecycleParticipant<ISiloLifecycle>
{
    // The stage after that in which the node starts.
    private const int Stage = ServiceLifecycleStage.Active + 2;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(30);

    public void Participate(ISiloLifecycle observer) => observer.Subscribe(nameof(FirstStartRemoval), Stage, cancellation =>
    {
        // A new seed answers no request before the first attempt has ended. Later starts must not wait for a database that is down.
        var attempt = record.RemoveAsync();
        _ = RepeatAsync(attempt);
        return options.IsFirstStart ? attempt : Task.CompletedTask;
    });

    private async Task RepeatAsync(Task<string?> first)
    {
        if (await first is not { } reason)
        {
            return;
        }

        LogNotRemoved(reason);
        using var timer = new PeriodicTimer(s_pause);
        await using var stop = lifetime.ApplicationStopping.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync() && await record.RemoveAsync() is not null)
        {
            // Try again.
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "This seed cannot record everywhere that it has started, and tries again: {Reason}")]
    private partial void LogNotRemoved(string reason);
}
