using Npgsql;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving;

/// <summary>
/// Protects the source for as long as a command runs, also while the target is down. It warns of a growing log, and takes a table out of
/// the publication if that would block its updates.
/// </summary>
/// <param name="current">Returns the move, with the host that is the source now.</param>
internal sealed class SourceGuard(Func<Move> current)
{
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(1);

    private long _warnedBytes;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var move = current();
            try
            {
                await using var source = await move.Source.OpenAsync(cancellation);
                while (move.Source.Route == current().Source.Route)
                {
                    await move.Slot.Publication.RemoveBlockedAsync(source);
                    Warn(move, await move.Slot.ReadStatusAsync(source));
                    await Task.Delay(s_tick, move.Time, cancellation);
                }
            }
            catch (Exception failed) when (failed is NpgsqlException || MoveFailures.IsTemporary(failed))
            {
                // The attempt meets the same failure, and reports it.
                await Task.Delay(s_tick, move.Time, cancellation);
            }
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
