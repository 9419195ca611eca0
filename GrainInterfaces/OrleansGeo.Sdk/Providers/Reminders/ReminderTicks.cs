using Microsoft.Extensions.Logging;
using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Sends a tick to a grain. Throws if the tick may not have reached it.</summary>
internal delegate Task TickSender(GrainId grain, string name, TickStatus tick);

/// <summary>
/// Delivers the ticks of reminders, however many silos and clusters know them. A silo claims a tick in the row of its reminder, sends it,
/// and then removes its claim. Each write requires the version that the silo has seen, and is repeated until its outcome is known. So one
/// silo gets each tick, and another one sends it again only if that silo has failed with its claim in the row.
/// </summary>
internal sealed partial class ReminderTicks(ReminderRows rows, ReminderShares shares, TickSender send, ILogger log) : IDisposable
{
    /// <summary>Test builds only: a tick counts as delivered when it is claimed.</summary>
    public const string BugLeavesNoClaim = "reminders.leaves-no-claim";

    /// <summary>A tick that is due within this time waits in memory. Later ones are found again.</summary>
    public const long LookAheadTicks = TimeSpan.TicksPerSecond * 3 / 2;

    private static readonly TimeSpan s_longTick = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_stopPoll = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _stopped = new();

    // True for a reminder that must be read again afterwards.
    private readonly Dictionary<RowKey, bool> _running = [];

    /// <summary>The number of reminders that this silo works on.</summary>
    public int Running
    {
        get
        {
            lock (_lock)
            {
                return _running.Count;
            }
        }
    }

    /// <summary>The most reminders that scans may give to this silo at a time.</summary>
    public int RunningMax { get; init; } = 5_000;

    private TimeProvider Time => rows.Client.Options.Time;

    private long Now => rows.Now;

    /// <summary>Delivers the tick of a reminder that a scan has found, if this silo may.</summary>
    public void Start(StoredReminder reminder, bool isOwnShare) => Start(reminder.Row.ToKey(), reminder, isOwnShare);

    /// <summary>Reads a reminder for which Orleans has a timer on this silo, and delivers its tick.</summary>
    public void Offer(RowKey key) => Start(key, null, isOwnShare: true);

    /// <summary>
    /// Removes the claim of a tick that a grain on this silo has begun, if the tick takes long. Its sender may stop waiting, and could then
    /// not tell whether it has arrived.
    /// </summary>
    public void ConfirmIfLong(GrainId grain, string name, TickStatus tick, Task running) => rows.Client.RunDetached(async () =>
    {
        await running.WaitAsync(s_longTick, Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!running.IsCompleted)
        {
            await ConfirmAsync(RowKey.Of(ReminderRow.KeyOf(rows.Service, grain), name), tick);
        }
    }).Ignore();

    /// <summary>Claims no further ticks, and gives those that are claimed some seconds. Other silos send the rest again.</summary>
    public async Task StopAsync()
    {
        StopClaiming();
        for (var began = Time.GetTimestamp(); Running > 0 && Time.GetElapsedTime(began) < s_stopTimeout;)
        {
            await Task.Delay(s_stopPoll, Time);
        }

        Dispose();
    }

    /// <summary>Ends all work at once. The sources stay usable, because that work still has their tokens.</summary>
    public void Dispose()
    {
        StopClaiming();
        _stopped.Cancel();
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "A tick of the reminder {Key} may not have reached its grain, and is sent again.")]
    private static partial void LogNotReached(ILogger log, RowKey key, Exception failure);

    [LoggerMessage(Level = LogLevel.Error, Message = "The reminder {Key} cannot be read or written.")]
    private static partial void LogFailure(ILogger log, RowKey key, Exception failure);

    private void StopClaiming() => _stopping.Cancel();

    private void Start(RowKey key, StoredReminder? found, bool isOwnShare)
    {
        lock (_lock)
        {
            if (!_running.TryAdd(key, false))
            {
                _running[key] |= found is null;
                return;
            }
        }

        _ = rows.Client.RunDetached(() => RunAsync(key, found, isOwnShare));
    }

    private async Task RunAsync(RowKey key, StoredReminder? reminder, bool isOwnShare)
    {
        try
        {
            reminder ??= await PersistAsync(token => rows.ReadAsync(key, token), _stopping.Token);
            while (reminder is not null)
            {
                // A reminder with a short period must leave its place to others.
                var next = await TickAsync(reminder, isOwnShare);
                reminder = next is not null && (!next.IsIndexed || Running < RunningMax) ? next : null;
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The row shows what is left to do.
        }
        catch (Exception failure)
        {
            LogFailure(log, key, failure);
        }

        bool isOffered;
        lock (_lock)
        {
            _running.Remove(key, out isOffered);
        }

        if (isOffered && !_stopping.IsCancellationRequested)
        {
            Offer(key);
        }
    }

    // Returns the reminder after a tick; null if there is none to deliver soon, or its row has changed.
    private async Task<StoredReminder?> TickAsync(StoredReminder reminder, bool isOwnShare)
    {
        var (number, since) = reminder.NextTickAt(Now);
        var wait = since + shares.GraceOf(reminder.Row, isOwnShare) - Now;
        if (number == reminder.Progress.LastTick && shares.IsClaimedByOther(reminder))
        {
            return null;
        }

        // Without the index, no scan would soon find a tick that is postponed or left to another cluster. So it waits here.
        if ((reminder.IsIndexed ? wait : reminder.DueOf(number) - Now) > LookAheadTicks)
        {
            await CorrectIndexAsync(reminder);
            return null;
        }

        await Task.Delay(new TimeSpan(Math.Max(0, wait)), rows.Clock, _stopping.Token);

        // A timer may end a little early, and a grain finds the number of its tick from this time.
        var at = Math.Max(Math.Min(Now, reminder.DueOf(number + 1) - 1), reminder.DueOf(number));
        var claim = PlantedBug.Is(BugLeavesNoClaim) ? null : shares.Claim;
        if (await TryChangeAsync(reminder, reminder.Progress with { LastTick = number, Claim = claim }) is not { } claimed)
        {
            return null;
        }

        var isSent = await TrySendAsync(claimed, at);
        var progress = isSent ? claimed.Delivered() : claimed.Postponed(Now);
        if (!claimed.IsIndexed && progress.LastTick == number)
        {
            return null;
        }

        return await TryChangeAsync(claimed, progress);
    }

    // The sender may have postponed the tick already.
    private async Task ConfirmAsync(RowKey key, TickStatus tick)
    {
        var number = StoredReminder.NumberOf(tick);
        while (await PersistAsync(token => rows.ReadAsync(key, token), _stopped.Token) is { IsIndexed: true } reminder
            && reminder.Row.StartTicks == tick.FirstTickTime.Ticks
            && reminder.Progress.LastTick == (reminder.Progress.Claim is null ? number - 1 : number))
        {
            await TryChangeAsync(reminder, (reminder with { Progress = new(number, null, null) }).Delivered());
        }
    }

    // Silos of earlier versions claim ticks, but leave the row where the index has it.
    private async Task CorrectIndexAsync(StoredReminder reminder)
    {
        if (reminder is { IsIndexed: true, Progress: { LastTick: >= 0, Claim: null } }
            && reminder.Delivered() is var progress && progress.NextTicks > (reminder.Progress.NextTicks ?? 0))
        {
            await TryChangeAsync(reminder, progress);
        }
    }

    private async Task<bool> TrySendAsync(StoredReminder reminder, long at)
    {
        var row = reminder.Row;
        try
        {
            ProviderMetrics.NoteTick(new(Now - reminder.DueOf(reminder.Progress.LastTick)));
            var tick = new TickStatus(UtcTicks.ToTime(row.StartTicks), new(row.PeriodTicks), UtcTicks.ToTime(at));
            await send(row.ToGrainId(), row.Name, tick).WaitAsync(_stopped.Token);
            return true;
        }
        catch (TimeoutException) when (!reminder.IsIndexed)
        {
            // Without a claim in the row, the grain's silo cannot confirm a tick that takes long.
            return true;
        }
        catch (Exception failure) when (!_stopped.IsCancellationRequested)
        {
            LogNotReached(log, row.ToKey(), failure);
            return false;
        }
    }

    private Task<StoredReminder?> TryChangeAsync(StoredReminder before, TickProgress progress) =>
        PersistAsync(token => rows.TryChangeAsync(before, progress, token), _stopped.Token);

    private async Task<StoredReminder?> PersistAsync(Func<CancellationToken, Task<StoredReminder?>> call, CancellationToken cancellation)
    {
        for (var attempts = 1; ; attempts++)
        {
            try
            {
                return await call(cancellation);
            }
            catch (GeoException failure) when (GeoException.IsTransient(failure))
            {
                await rows.Client.Requests.Policy.PauseAsync(attempts, cancellation);
            }
        }
    }
}
