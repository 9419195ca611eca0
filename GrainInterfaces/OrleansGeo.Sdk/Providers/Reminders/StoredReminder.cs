using OrleansGeo.Primitives;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The columns of a reminder that change with its ticks. See <see cref="IndexedReminderRow"/>.</summary>
internal readonly record struct TickProgress(long LastTick, long? NextTicks, string? Claim);

/// <summary>A reminder as it was last read or written, with the arithmetic of its ticks. All times are ticks of UTC.</summary>
/// <param name="Row">The row as it was read.</param>
/// <param name="Progress">Its progress, which replaces that in the row.</param>
/// <param name="Version">The version of the row.</param>
/// <param name="SeenAt">The time of the store at which the row was so.</param>
internal sealed record StoredReminder(ReminderRow Row, TickProgress Progress, HlcTimestamp Version, HlcTimestamp SeenAt)
{
    // A claim further ahead than this came from a wrong clock. It must not stop the reminder until that time.
    private const long AheadMax = 10 * TimeSpan.TicksPerMinute;

    // A silo whose clock is further ahead of the store's must not hide a row from the others.
    private const long SkewMax = TimeSpan.TicksPerMinute;

    private const long RetryMin = TimeSpan.TicksPerSecond;
    private const long RetryMax = 5 * TimeSpan.TicksPerMinute;

    private static readonly long s_never = DateTime.MaxValue.Ticks;

    /// <summary>False if the row was read without the columns of the index.</summary>
    public bool IsIndexed => Row is IndexedReminderRow;

    /// <summary>The time for which the row had been unchanged when it was seen.</summary>
    public TimeSpan Age => TimeSpan.FromMilliseconds(SeenAt.WallMillis - Version.WallMillis);

    /// <summary>Returns the reminder of a read; null if it has found none.</summary>
    public static StoredReminder? Of<TRow>(RowRead<TRow> read)
        where TRow : ReminderRow => read.Value is not { } row ? null : new(
            row, new(row.LastTick, (row as IndexedReminderRow)?.NextTicks, (row as IndexedReminderRow)?.Claim), read.Version,
            read.ReadTimestamp ?? read.Version);

    /// <summary>Returns the number of the latest tick that is due at a time; -1 before the first one.</summary>
    public static long NumberAt(long start, long period, long time) => time < start ? -1 : period > 0 ? (time - start) / period : 0;

    public static long NumberOf(TickStatus tick) => NumberAt(tick.FirstTickTime.Ticks, tick.Period.Ticks, tick.CurrentTickTime.Ticks);

    public long DueOf(long number) => number > 0 && Row.PeriodTicks <= 0 ? s_never
        : (long)Int128.Min(Row.StartTicks + ((Int128)number * Row.PeriodTicks), s_never);

    /// <summary>
    /// Returns the tick to deliver next, and since when the reminder has been waiting for a silo. Of several ticks that are due, it is the
    /// latest. A tick that is claimed and not delivered is the next one again.
    /// </summary>
    public (long Number, long Since) NextTickAt(long now)
    {
        var (latest, last) = (NumberAt(now), Progress.LastTick);
        if (last > latest + 1 + (AheadMax / Math.Max(1, Row.PeriodTicks)))
        {
            return (Math.Max(0, latest), DueOf(Math.Max(0, latest)));
        }

        var first = Progress.Claim is not null && latest <= last ? last : last + 1;
        return (Math.Max(first, latest), Math.Max(DueOf(first), Progress.NextTicks ?? 0));
    }

    /// <summary>Returns the progress after the last claimed tick has reached its grain.</summary>
    public TickProgress Delivered()
    {
        var storeTime = DateTime.UnixEpoch.Ticks + (SeenAt.WallMillis * TimeSpan.TicksPerMillisecond);
        return new(Progress.LastTick, DueOf(Math.Min(Progress.LastTick, NumberAt(storeTime + SkewMax)) + 1), null);
    }

    /// <summary>Returns the progress after the last claimed tick has not reached its grain. Each pause is longer.</summary>
    public TickProgress Postponed(long now)
    {
        var pause = Math.Clamp(now - DueOf(Progress.LastTick), RetryMin, RetryMax);
        return new(Progress.LastTick - 1, Math.Min(now + pause, Delivered().NextTicks!.Value), null);
    }

    private long NumberAt(long time) => NumberAt(Row.StartTicks, Row.PeriodTicks, time);
}
