using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>
/// Brings the followed tables to the target. It first applies the stream up to a snapshot, and then copies or compares from that snapshot.
/// So all rows of the target always belong to one position, and a copy can continue with any later snapshot.
/// </summary>
internal sealed class RowTransfer(Move move, MoveState state, ChangeFollower follower, DatabaseConnection source, DatabaseConnection target)
{
    // A snapshot delays the source's vacuum, and the source keeps its log while the stream waits for the copy.
    private static readonly TimeSpan s_snapshotTime = TimeSpan.FromMinutes(10);

    private readonly ImmutableArray<MovedTable> _tables = state.Followed;

    // The source's schema was that of the plan when the tables had these stamps.
    private Dictionary<string, string> _stamps = state.Followed.Where(static table => table.Progress.Stamp is not null)
        .ToDictionary(static table => table.Source.Name, static table => table.Progress.Stamp!, StringComparer.Ordinal);

    /// <summary>Finds the place in the stream at which the target has stopped. If it cannot, no table counts as verified.</summary>
    public async Task ResumeAsync(CancellationToken cancellation)
    {
        await ReadStampsAsync(cancellation);
        if (!await follower.ResumeAsync(cancellation) && _tables.Any(static table => table.Progress.Stamp is not null))
        {
            move.Progress.Say("The stream may have a gap: the slot was advanced or replaced, or the source has lost commits. "
                + "Comparing all tables again.");
            await state.RecordAsync(target, _tables.Select(static table => table.Set(table.Progress with { Stamp = null })));
        }
    }

    /// <summary>Copies the tables that lack rows, and compares those that are not verified with their present stamp.</summary>
    public async Task SynchronizeAsync(CancellationToken cancellation)
    {
        await ReadStampsAsync(cancellation);
        while (_tables.RemoveAll(static table => !table.NeedsCopy) is [_, ..] missing)
        {
            await using (var snapshot = await FollowToSnapshotAsync(cancellation))
            {
                await new TableCopier(move, state, snapshot.Begin, _stamps).CopyAsync(missing, s_snapshotTime, cancellation);
            }

            await ReadStampsAsync(cancellation);
        }

        if (_tables.RemoveAll(table => IsVerified(table, _stamps)) is [_, ..] unverified)
        {
            var again = unverified.RemoveAll(static table => table.Progress is not { Phase: TablePhase.Verified, Stamp: not null });
            if (!again.IsEmpty)
            {
                move.Progress.Say($"Comparing {AmountText.Some(again.Select(static table => table.Source.Name))} again, "
                    + "after maintenance, a change in the catalog or a failover.");
            }

            await using var snapshot = await FollowToSnapshotAsync(cancellation);
            var verifier = new MoveVerifier(move, state, target);
            await verifier.RecordAsync(await verifier.CompareAsync(unverified, snapshot, follower, cancellation), _stamps);
        }
    }

    /// <summary>Returns whether every followed table is verified with its present stamp.</summary>
    public async Task<bool> IsVerifiedAsync()
    {
        var stamps = await TableStamps.ReadAsync(source, move.Slot.Publication);
        return _tables.All(table => IsVerified(table, stamps));
    }

    private static bool IsVerified(MovedTable table, Dictionary<string, string> stamps) =>
        table.Progress is { Phase: TablePhase.Verified, Stamp: { } stamp } && stamp == stamps.GetValueOrDefault(table.Source.Name);

    private async Task ReadStampsAsync(CancellationToken cancellation)
    {
        var stamps = await TableStamps.ReadAsync(source, move.Slot.Publication);
        if (_tables.All(table => stamps.TryGetValue(table.Source.Name, out var now) && now == _stamps.GetValueOrDefault(table.Source.Name)))
        {
            return;
        }

        await SchemaCheck.RunAsync(move, state.Plan, cancellation);
        if (_tables.Any(table => !stamps.ContainsKey(table.Source.Name)))
        {
            await move.Slot.Publication.RepairAsync(source, _tables.Select(static table => table.Source));
            throw new NewAttemptException("the publication lacked changes of some tables, and is repaired");
        }

        _stamps = stamps;
    }

    private async Task<SourceSnapshot> FollowToSnapshotAsync(CancellationToken cancellation)
    {
        move.Progress.Activity = static () => "Waiting for the open transactions of the source";
        var snapshot = await SourceSnapshot.TakeAsync(move.Source, cancellation);
        try
        {
            move.Progress.Activity = () => $"Catching up: {follower.Lag}";
            await follower.FollowToAsync(snapshot.Position, cancellation);
            return snapshot;
        }
        catch
        {
            await snapshot.DisposeAsync();
            throw;
        }
    }
}
