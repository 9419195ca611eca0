using OrleansGeo.Cli.Moving.Checking;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>
/// Runs beside an attempt. It shows the progress, and fails if the move cannot continue. A source that shuts down waits for the stream, so
/// the failure of these queries also frees it.
/// </summary>
internal static class MoveWatch
{
    private const int TicksPerCheck = 5;

    // The dumps take at most one part in so many of the time.
    private const int RestsPerDump = 20;

    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_dumpRestMin = TimeSpan.FromSeconds(20);

    /// <summary>Runs some work, and cancels it if the move cannot continue.</summary>
    public static async Task<T> WatchAsync<T>(
        Move move, MoveState state, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        await using var working = new BackgroundWork<T>(work, cancellation);
        await using var dumping = new BackgroundWork<T>(token => WatchSchemaAsync<T>(move, state.Plan, token), cancellation);
        await using var source = await move.Source.OpenAsync(cancellation);
        await using var target = await move.Target.OpenAsync(cancellation);
        for (var tick = 1; !working.Result.IsCompleted; tick++)
        {
            var slot = await move.Slot.ReadStatusAsync(source);
            if (slot.Loss is { } loss)
            {
                throw MoveFailures.SlotLost(move.Slot, loss);
            }

            await SourceFindings.RefuseStandbyRoleAsync(move.Source, source);
            move.Progress.Show($"{move.Progress.Activity()}; the slot keeps {AmountText.Bytes(slot.KeptBytes)}");
            if (tick % TicksPerCheck == 0)
            {
                await state.CheckAsync(target);
            }

            await await Task.WhenAny(working.Result, dumping.Result, Task.Delay(s_tick, move.Time, cancellation));
        }

        return await working.Result;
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
}
