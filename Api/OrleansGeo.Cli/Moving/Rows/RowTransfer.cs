using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>
/// Brings the followed tables to the target. It first applies the stream up to a snapshot, and then copies or compares from that snapshot.
/// So all rows of the target always belong to one position, and a copy can continue with any later snapshot.
/// </summary>
/// <param name="move">The move.</param>
/// <param name="state">Its state.</param>
/// <param name="follower">Applies the stream.</param>
/// <param name="oids">The numbers by which the stream knows the tables.</param>
/// <param name="source">A connection to the source.</param>
/// <param name="target">A connection to the target.</param>
internal sealed class RowTransfer(
    Move move, MoveState state, ChangeFollower follower, Dictionary<string, uint> oids,
    DatabaseConnection source, DatabaseConnection target)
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
        if (!await follower.ResumeAsync(cancellation) && _tables.Any(static table => table.Progress.Phase != TablePhase.Empty))
        {
            move.Progress.Say("The stream may have a gap: the slot was advanced or replaced, or the source has lost commits. "
                + "Comparing all tables again.");
            await DistrustAsync(_tables);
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

        if (_tables.RemoveAll(static table => table.Progress.Phase == TablePhase.Verified) is [_, ..] unverified)
        {
            await using var snapshot = await FollowToSnapshotAsync(cancellation);
            var verifier = new MoveVerifier(move, state, target);
            await verifier.RecordAsync(await verifier.CompareAsync(unverified, snapshot, follower, cancellation), _stamps);
        }
    }

    /// <summary>Returns whether every followed table is verified with its present stamp.</summary>
    public async Task<bool> IsVerifiedAsync()
    {
        var stamps = await TableStamps.ReadAsync(source, move.Slot.Publication);
        return _tables.All(table => table.Progress is { Phase: TablePhase.Verified, Stamp: { } stamp } && stamp == stamps[table.Source]);
    }

    private async Task ReadStampsAsync(CancellationToken cancellation)
    {
        var stamps = await TableStamps.ReadAsync(source, move.Slot.Publication);
        var changed = _tables.RemoveAll(table => stamps[table.Source] is { } now && now == _stamps.GetValueOrDefault(table.Source.Name));
        if (!changed.IsEmpty)
        {
            await SchemaCheck.RunAsync(move, state.Plan, cancellation);
            await DistrustChangedAsync(changed);
        }

        if (changed.RemoveAll(table => stamps[table.Source] is not null) is [_, ..] unpublished)
        {
            await move.Slot.Publication.RepairAsync(source, unpublished.Select(static table => table.Source));
            throw new NewAttemptException("the publication lacked changes of some tables, and is repaired");
        }

        if (_tables.Any(table => stamps.Oids[table.Source.Name] != oids.GetValueOrDefault(table.Source.Name)))
        {
            throw new NewAttemptException("the source has replaced a table by another of the same name");
        }

        _stamps = stamps.Texts;
    }

    private Task DistrustChangedAsync(ImmutableArray<MovedTable> tables)
    {
        if (tables.RemoveAll(static table => table.Progress.Phase != TablePhase.Verified) is [_, ..] verified)
        {
            move.Progress.Say($"Comparing {AmountText.Some(verified.Select(static table => table.Source.Name))} again, "
                + "after maintenance, a change in the catalog or a failover.");
        }

        return DistrustAsync(tables);
    }

    // This is recorded before the stream continues, so that no later attempt relies on these tables.
    private Task DistrustAsync(ImmutableArray<MovedTable> tables) => state.RecordAsync(
        target,
        tables.Where(static table => table.Progress.Stamp is not null).Select(static table => table.Set(new(TablePhase.Copied))));

    private async Task<SourceSnapshot> FollowToSnapshotAsync(CancellationToken cancellation)
    {
        var snapshot = await OpenTransactions.AwaitAsync(move, SourceSnapshot.TakeAsync(move.Source, cancellation), cancellation);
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
