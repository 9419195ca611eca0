using Microsoft.Extensions.Logging;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Finds due reminders in their index, and starts their ticks. It reads no other reminders, and keeps only a bounded number in memory. Each
/// second it looks for the share of this silo. Less often, it looks for all ticks that other silos have left.
/// </summary>
internal sealed partial class ReminderScheduler(
    ReminderRows rows, ReminderShares shares, ReminderTicks ticks, ILogger<ReminderScheduler> log)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_overduePeriod = TimeSpan.FromSeconds(2);

    // Silos that all have a backlog would only compete for the same rows.
    private static readonly TimeSpan s_busyOverduePeriod = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_indexPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_fullPause = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private long _overdueAt;

    /// <summary>The most reminders that this silo works on at a time.</summary>
    public int RunningMax { get; init; } = 5_000;

    private TimeProvider Time => rows.Client.Options.Time;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(ReminderScheduler), ServiceLifecycleStage.Active,
        _ =>
        {
            Start();
            return Task.CompletedTask;
        },
        _ => StopAsync());

    public void Start() => _running = rows.Client.RunDetached(RunAsync);

    public Task StopAsync()
    {
        _stopping.Cancel();
        return Task.WhenAll(_running, ticks.StopAsync());
    }

    /// <summary>Ends all work at once. The source stays usable, because that work still has its token.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        ticks.Dispose();
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The reminders that are due cannot be read. Their ticks come late.")]
    private static partial void LogFailure(ILogger log, Exception failure);

    private async Task RunAsync()
    {
        var (isFailing, cancellation) = (false, _stopping.Token);
        _overdueAt = Time.GetTimestamp();
        while (!cancellation.IsCancellationRequested)
        {
            var (began, period) = (Time.GetTimestamp(), s_period);
            try
            {
                if (isFailing || !rows.IsIndexed)
                {
                    await rows.TryAddIndexAsync(log, cancellation);
                }

                await (rows.IsIndexed ? StartDueAsync(cancellation) : Task.CompletedTask);
                (isFailing, period) = (false, rows.IsIndexed ? s_period : s_indexPeriod);
            }
            catch (Exception failure)
            {
                if (!isFailing && !cancellation.IsCancellationRequested)
                {
                    LogFailure(log, failure);
                }

                isFailing = true;
            }

            var pause = period - Time.GetElapsedTime(began);
            await Task.Delay(pause > TimeSpan.Zero ? pause : TimeSpan.Zero, Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task StartDueAsync(CancellationToken cancellation)
    {
        var (from, to) = shares.FindOwn();
        var soon = Time.GetUtcNow().UtcTicks + ReminderTicks.LookAheadTicks;
        await StartAllAsync(rows.FindDueAsync(soon, row => row.Hash >= from && row.Hash < to && row.Claim == null, cancellation));
        if (Time.GetElapsedTime(_overdueAt) >= (ticks.Running < RunningMax / 2 ? s_overduePeriod : s_busyOverduePeriod))
        {
            _overdueAt = Time.GetTimestamp();
            await StartAllAsync(rows.FindDueAsync(Time.GetUtcNow().UtcTicks - ReminderShares.GraceTicks, null, cancellation));
        }

        async Task StartAllAsync(IAsyncEnumerable<StoredReminder> reminders)
        {
            await foreach (var reminder in reminders)
            {
                while (ticks.Running >= RunningMax)
                {
                    await Task.Delay(s_fullPause, Time, cancellation);
                }

                ticks.Start(reminder, isOwnShare: reminder.Row.Hash >= from && reminder.Row.Hash < to);
            }
        }
    }
}
