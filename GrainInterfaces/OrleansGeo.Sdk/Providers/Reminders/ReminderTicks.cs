using Microsoft.Extensions.Logging;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Delivers each tick of a reminder once, however many silos and clusters have it. A silo first claims the number of the tick in the row of
/// the reminder. A cluster that does not own the reminder waits a moment, so it gets the tick only if the owner is lost.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="reminders">The table.</param>
/// <param name="service">The id of the Orleans service.</param>
/// <param name="self">The name of this cluster as an owner; null if reminders have no owners.</param>
internal sealed partial class ReminderTicks(GeoClient client, ProviderTable<ReminderRow> reminders, string service, string? self)
{
    private const int MissedAtOnce = 16;

    // The pauses between attempts to reach a grain double up to this. Together they last longer than an eviction.
    private static readonly TimeSpan s_pauseMax = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan s_graceMax = TimeSpan.FromSeconds(5);
    private static readonly ReadBound s_recent = ReadBound.BoundedStaleness(TimeSpan.FromSeconds(10));

    // A claim further ahead than this came from a wrong clock. It must not stop the reminder until that time.
    private static readonly TimeSpan s_aheadMax = TimeSpan.FromMinutes(10);

    private TimeProvider Time => client.Options.Time;

    /// <summary>Delivers a tick, unless another silo has it, or the reminder was changed or removed.</summary>
    /// <returns>True if the tick was delivered.</returns>
    public async Task<bool> DeliverAsync(GrainId grain, string name, TickStatus tick, Func<Task> deliver, CancellationToken cancellation)
    {
        var (key, number) = (RowKey.Of(ReminderRow.KeyOf(service, grain), name), Math.Max(0, NumberOf(tick)));
        if (!await ClaimAsync(key, tick, number, cancellation))
        {
            return false;
        }

        for (var pause = TimeSpan.FromSeconds(1); ; pause *= 2)
        {
            try
            {
                await deliver();
                return true;
            }
            catch (OrleansMessageRejectionException) when (pause <= s_pauseMax)
            {
                // The silo of the grain is lost, or no silo can activate it now.
                await Task.Delay(pause, Time, cancellation);
            }
            catch (OrleansMessageRejectionException)
            {
                await ReleaseAsync(key, number, cancellation);
                throw;
            }
        }
    }

    /// <summary>Delivers the latest tick of each reminder that has missed it, because its silo was lost. Orleans would skip it.</summary>
    public Task DeliverMissedAsync(IEnumerable<ReminderRow> rows, IGrainFactory grains, ILogger log, CancellationToken cancellation)
    {
        var missed = rows.Where(row => NumberOf(TickOf(row)) > row.LastTick).ToList();
        return Parallel.ForEachAsync(
            missed, new ParallelOptions { MaxDegreeOfParallelism = MissedAtOnce, CancellationToken = cancellation },
            async (row, token) =>
            {
                var (grain, tick) = (row.ToGrainId(), TickOf(row));
                try
                {
                    await DeliverAsync(
                        grain, row.Name, tick, () => grains.GetGrain<IRemindable>(grain).ReceiveReminder(row.Name, tick, token), token);
                }
                catch (Exception failure) when (!token.IsCancellationRequested)
                {
                    LogFailure(log, row.Name, grain, failure);
                }
            });
    }

    // Returns -1 before the first tick.
    private static long NumberOf(TickStatus tick) => tick.CurrentTickTime < tick.FirstTickTime ? -1
        : tick.Period > TimeSpan.Zero ? (tick.CurrentTickTime - tick.FirstTickTime).Ticks / tick.Period.Ticks
        : 0;

    [LoggerMessage(Level = LogLevel.Error, Message = "A late tick of the reminder {Name} of the grain {Grain} has failed.")]
    private static partial void LogFailure(ILogger log, string name, GrainId grain, Exception failure);

    private TickStatus TickOf(ReminderRow row) => new(UtcTicks.ToTime(row.StartTicks), new(row.PeriodTicks), Time.GetUtcNow().UtcDateTime);

    // A tick that has not reached its grain becomes a missed one.
    private async Task ReleaseAsync(RowKey key, long number, CancellationToken cancellation)
    {
        var (table, earlier) =
            (await reminders.OpenAsync(cancellation), new Patch<ReminderRow>().Set(static one => one.LastTick, number - 1));
        await reminders.TryTransactAsync(
            steps => steps.Require(table, key, one => one.LastTick == number).Patch(table, key, earlier), cancellation);
    }

    private async Task<bool> ClaimAsync(RowKey key, TickStatus tick, long number, CancellationToken cancellation)
    {
        var table = await reminders.OpenAsync(cancellation);
        var (start, period) = (UtcTicks.Of(tick.FirstTickTime), tick.Period.Ticks);
        if (self is not null && await table.GetAsync(key, s_recent, cancellation) is { Value: { Owner: { } owner } row }
            && owner != self && row.StartTicks == start)
        {
            var late = tick.CurrentTickTime - tick.FirstTickTime - new TimeSpan(period * number);
            var grace = (period > 0 && tick.Period / 2 < s_graceMax ? tick.Period / 2 : s_graceMax) - late;
            await Task.Delay(grace > TimeSpan.Zero ? grace : TimeSpan.Zero, Time, cancellation);
            if ((await table.GetAsync(key, s_recent, cancellation)).Value is { } now && now.StartTicks == start && now.LastTick == number)
            {
                return false;
            }
        }

        var plausible = number + 1 + (s_aheadMax.Ticks / Math.Max(1, period));
        return await reminders.TryTransactAsync(
            steps => steps
                .Require(
                    table, key,
                    one => one.StartTicks == start && one.PeriodTicks == period && (one.LastTick < number || one.LastTick > plausible))
                .Patch(table, key, new Patch<ReminderRow>().Set(static one => one.LastTick, number)),
            cancellation);
    }
}
