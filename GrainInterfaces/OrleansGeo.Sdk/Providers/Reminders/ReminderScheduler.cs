using System.Linq.Expressions;
using Microsoft.Extensions.Logging;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Finds due reminders in their index, and starts their ticks. It reads no other reminders, and keeps only a bounded number in memory. Each
/// second it looks for the share of this silo. Less often, it looks for all ticks that other silos have left.
/// </summary>
internal sealed partial class ReminderScheduler(
    ReminderRows rows, ReminderShares shares, ReminderTicks ticks, IReminderTable table, ILogger<ReminderScheduler> log)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_overduePeriod = TimeSpan.FromSeconds(2);

    // Silos that all have a backlog would only compete for the same rows.
    private static readonly TimeSpan s_busyOverduePeriod = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_indexPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_outageEnd = TimeSpan.FromSeconds(20);

    // A long part of the index, as after an upgrade, must not hold up the other one.
    private static readonly TimeSpan s_scanMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_fullPause = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private long _overdueAt;
    private long? _failedAt;

    private TimeProvider Time => rows.Client.Options.Time;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(ReminderScheduler), ServiceLifecycleStage.Active,
        _ =>
        {
            Start();
            return Task.CompletedTask;
        },
        _ => StopAsync());

    // A program can replace the reminders of UseOrleansGeo with another provider.
    public void Start() => _running = table is GeoReminderTable ? rows.Client.RunDetached(RunAsync) : Task.CompletedTask;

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

                shares.IsAfterOutage = _failedAt is { } failed && Time.GetElapsedTime(failed) < s_outageEnd;
                if (rows.IsIndexed)
                {
                    await StartDueAsync(cancellation);
                }

                (isFailing, period) = (false, rows.IsIndexed ? s_period : s_indexPeriod);
            }
            catch (Exception failure)
            {
                if (!isFailing && !cancellation.IsCancellationRequested)
                {
                    LogFailure(log, failure);
                }

                (isFailing, _failedAt) = (true, Time.GetTimestamp());
            }

            var pause = period - Time.GetElapsedTime(began);
            await Task.Delay(pause > TimeSpan.Zero ? pause : TimeSpan.Zero, Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task StartDueAsync(CancellationToken cancellation)
    {
        var (from, to) = shares.FindOwn();
        await StartAllAsync(ReminderTicks.LookAheadTicks, row => row.Hash >= from && row.Hash < to && row.Claim == null);
        if (Time.GetElapsedTime(_overdueAt) >= (ticks.Running < ticks.RunningMax / 2 ? s_overduePeriod : s_busyOverduePeriod))
        {
            _overdueAt = Time.GetTimestamp();
            await StartAllAsync(-ReminderShares.GraceTicks, null);
        }

        async Task StartAllAsync(long ahead, Expression<Func<IndexedReminderRow, bool>>? condition)
        {
            foreach (var haveTicked in (bool[])[true, false])
            {
                var began = Time.GetTimestamp();
                await foreach (var reminder in rows.FindDueAsync(haveTicked, rows.Now + ahead, condition, cancellation))
                {
                    while (ticks.Running >= ticks.RunningMax)
                    {
                        await Task.Delay(s_fullPause, Time, cancellation);
                    }

                    ticks.Start(reminder, isOwnShare: reminder.Row.Hash >= from && reminder.Row.Hash < to);
                    if (Time.GetElapsedTime(began) > s_scanMax && ticks.Running > ticks.RunningMax / 2)
                    {
                        break;
                    }
                }
            }
        }
    }
}
