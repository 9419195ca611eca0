using OrleansGeo.Cli.Moving.Checking;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>
/// Runs beside the work of a move. It shows the progress, warns of a growing log, and fails if the move cannot continue or would harm the
/// source. A source that shuts down waits for the stream, so the failure of these queries also frees it.
/// </summary>
internal sealed class MoveWatch
{
    private const int TicksPerCheck = 5;

    // The dumps take at most one part in so many of the time.
    private const int RestsPerDump = 20;

    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_dumpRestMin = TimeSpan.FromSeconds(20);

    private long _warnedBytes;

    /// <summary>Runs some work, and cancels it if the move cannot continue.</summary>
    public async Task<T> WatchAsync<T>(Move move, MoveState state, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        await using var working = new BackgroundWork<T>(work, cancellation);
        await using var dumping = new BackgroundWork<T>(token => WatchSchemaAsync<T>(move, state.Plan, token), cancellation);
        await using var source = await move.Source.OpenAsync(cancellation);
        await using var target = await move.Target.OpenAsync(cancellation);
        for (var tick = 1; !working.Result.IsCompleted; tick++)
        {
            var slot = await CheckSourceAsync(move, state.Plan, source);
            Warn(move, slot);
            move.Progress.Show($"{move.Progress.Activity()}; the slot keeps {AmountText.Bytes(slot.KeptBytes)}");
            if (tick % TicksPerCheck == 0)
            {
                await state.CheckAsync(target);
            }

            await await Task.WhenAny(working.Result, dumping.Result, Task.Delay(s_tick, move.Time, cancellation));
        }

        return await working.Result;
    }

    private static async Task<SlotStatus> CheckSourceAsync(Move move, MovePlan plan, DatabaseConnection source)
    {
        var slot = await move.Slot.ReadStatusAsync(source);
        if (slot.Loss is { } loss)
        {
            throw MoveFailures.SlotLost(move.Slot, loss);
        }

        if (await move.Slot.Publication.RemoveKeylessAsync(source) is [_, ..])
        {
            await SchemaCheck.RunAsync(move, plan, source.Cancellation);
        }

        await SourceFindings.RefuseStandbyRoleAsync(move.Source, source);
        return slot;
    }

    // It only fails. The end of the move has its own dump, so this one just tells the user early.
    private static async Task<T> WatchSchemaAsync<T>(Move move, MovePlan plan, CancellationToken cancellation)
    {
        for (var rest = s_dumpRestMin; ;)
        {
            await Task.Delay(rest, move.Time, cancellation);
            var began = move.Time.GetTimestamp();
            await SchemaCheck.RunAsync(move, plan, cancellation);
            rest = s_dumpRestMin + (RestsPerDump * move.Time.GetElapsedTime(began));
        }
    }

    // SQL cannot tell the free space of a disk. So it warns at a size that the user chooses, and again whenever that has doubled.
    private void Warn(Move move, SlotStatus slot)
    {
        if ((slot.KeptBytes >= move.WarningBytes || slot.KeptBytes > slot.SafeBytes) && slot.KeptBytes >= 2 * _warnedBytes)
        {
            _warnedBytes = Math.Max(slot.KeptBytes, 1);
            move.Progress.Say(
                $"Warning: the slot keeps {AmountText.Bytes(slot.KeptBytes)} of log on the source's disk. "
                + (slot.SafeBytes is { } safe
                    ? $"After another {AmountText.Bytes(Math.Max(safe, 0))}, PostgreSQL invalidates it, and tables are copied again."
                    : "PostgreSQL stops if that disk is full. Set max_slot_wal_keep_size below its free space, or give up with --abort."));
        }
    }
}
