using System.Net.Sockets;
using Npgsql;
using OrleansGeo.Cli.Moving.Checking;
using OrleansGeo.Cli.Moving.Rows;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>
/// Takes a move from its recorded state as far as the command asks. After a temporary failure or a repair it begins another attempt,
/// exactly as a new command would after a kill.
/// </summary>
internal sealed class MoveRun(Move given, TextWriter output)
{
    private const string FewerJobs = "Raise that limit, or run the command with a lower --jobs";

    private static readonly TimeSpan s_reminderTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_lastQueryTime = TimeSpan.FromSeconds(5);

    private readonly Guid _command = Guid.NewGuid();
    private readonly MoveSwitch _switch = new(output);

    // Each attempt looks for the source again, because another of its hosts may have become the primary.
    private Move _move = given;
    private bool _hasClaimed;
    private bool _hasHadSlot;

    /// <summary>Returns when the move is finished. Without <see cref="Move.Finishes"/>, it runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await using var guard = new BackgroundWork<bool>(new SourceGuard(() => _move).RunAsync, cancellation);
            await RetryAsync(cancellation);
        }
        finally
        {
            await LeaveSlotAsync();
        }
    }

    private async Task LeaveSlotAsync()
    {
        if (!_hasClaimed || _switch.IsComplete)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(s_lastQueryTime, _move.Time);
        try
        {
            await using var source = await _move.Source.OpenAsync(timeout.Token);
            if (!await _move.Slot.ExistsAsync(source))
            {
                return;
            }

            await _move.Slot.Publication.RemoveBlockedAsync(source);
        }
        catch (Exception failed) when (failed is NpgsqlException or SocketException or TimeoutException or OperationCanceledException)
        {
            // Without an answer, the slot may be there.
        }

        _move.Progress.Say($"The slot {_move.Slot.Name} keeps the source's log until this move is continued, or given up with --abort.");
    }

    private async Task RetryAsync(CancellationToken cancellation)
    {
        for (var (reported, reportedAt) = (default(string), 0L); ;)
        {
            try
            {
                _move = _move with { Source = await FindSourceAsync(isFirst: reported is null, cancellation) };
                await AttemptAsync(cancellation);
                return;
            }
            catch (Exception failed) when (IsTemporary(failed) && !cancellation.IsCancellationRequested)
            {
                var reason = MoveFailures.Describe(failed);
                if (reason != reported || _move.Time.GetElapsedTime(reportedAt) > s_reminderTime)
                {
                    var advice = failed is PostgresException { SqlState: PostgresErrorCodes.TooManyConnections } ? $". {FewerJobs}" : "";
                    _move.Progress.Say($"Trying again: {reason}{advice}");
                    (reported, reportedAt) = (reason, _move.Time.GetTimestamp());
                }

                await Task.Delay(failed is NewAttemptException ? s_pause / 10 : s_pause, _move.Time, cancellation);
            }
        }
    }

    // A token that a command or a file renews is read again for each connection.
    private bool IsTemporary(Exception failed) => MoveFailures.IsTemporary(failed)
        || (failed is PostgresException { SqlState: PostgresErrorCodes.InvalidPassword } && _move.Target.Nodes.Key?.Renew is not null);

    private async Task<SourceDatabase> FindSourceAsync(bool isFirst, CancellationToken cancellation)
    {
        // The user may stop the source as soon as the address is printed.
        if (isFirst || _switch.HasPrinted)
        {
            return _move.Source;
        }

        return await SourceDatabase.FindAsync(_move.Source.Route.Address, cancellation);
    }

    private async Task AttemptAsync(CancellationToken cancellation)
    {
        if (!await FindMoveAsync(cancellation))
        {
            if (_switch.IsComplete)
            {
                _switch.Conclude(_move);
                return;
            }

            await BeginAsync(cancellation);
        }

        await using var target = await _move.Target.OpenAsync(cancellation);
        var state = await ClaimAsync(target);

        // A user who has the address may already write to the target.
        if (!state.IsAnnounced && !_switch.HasPrinted)
        {
            await PrepareAsync(state, target);
            await TransferAsync(state, cancellation);
            await _switch.AnnounceAsync(_move, state);
        }

        await _switch.CompleteAsync(_move, state, target);
    }

    // Returns false if the target has no move.
    private async Task<bool> FindMoveAsync(CancellationToken cancellation)
    {
        await using var target = await _move.Target.TryOpenAsync(cancellation);
        if (target is null || await MoveState.FindSourceAsync(target) is not { } identity)
        {
            return false;
        }

        if (identity != _move.Source.Identity)
        {
            throw MoveFailures.Stop(
                $"another source is being moved into the database {_move.Target.Name}",
                "give the address of that source, or name another database. "
                + $"After pg_upgrade or a restore from a dump, {MoveFailures.BeginAgain}");
        }

        if (_move.Source.IsStandby)
        {
            throw new NewAttemptException("the source is a standby. Promote it, or give the address of the primary");
        }

        return true;
    }

    private async Task BeginAsync(CancellationToken cancellation)
    {
        if (_hasClaimed)
        {
            throw MoveFailures.TakenOver();
        }

        _move.Progress.Say($"Checking the move of {_move.Source.Route.Address} into {_move.Target.Name}.");
        var check = await MoveCheck.RunAsync(_move, cancellation);
        _move.Progress.Say(Finding.Describe(check.Findings));
        if (check.RefusalOf(_move) is { } refusal)
        {
            throw refusal;
        }

        if (!await _move.Target.ExistsAsync(cancellation))
        {
            _move.Progress.Say($"Executed: {await _move.Target.CreateAsync(cancellation)}");
        }

        if (_move.Localities is null)
        {
            _move.Progress.Say($"Without --localities, all tables are regional in {check.Regions[0]}.");
        }

        await using var target = await _move.Target.OpenAsync(cancellation);
        await target.ExecuteAsync(_move.Target.StatementThatSets("geo.isolation_levels = postgresql"));
        await MoveState.CreateAsync(target, _move.Source.Identity, check.Plan!);
    }

    private async Task<MoveState> ClaimAsync(DatabaseConnection target)
    {
        var isFirst = !_hasClaimed;
        var state = await MoveState.ClaimAsync(target, _command, isFirst);
        _hasClaimed = true;
        if (_move.Localities is { } localities && !localities.Lines.SequenceEqual(state.Plan.Localities, StringComparer.Ordinal))
        {
            throw CommandFailedException.Usage(
                "this move has begun with other localities",
                "continue it without --localities, and use ALTER TABLE … SET LOCALITY afterwards");
        }

        if (_move.LeftOut.Except(state.Plan.ListLeftBehind(), StringComparer.Ordinal).FirstOrDefault(state.Plan.Schema.Digests.ContainsKey)
            is { } moved)
        {
            throw CommandFailedException.Usage(
                $"this move has begun with the {moved}", "continue it without that --leave-out, and drop the object afterwards");
        }

        // Each command compares the tables again, except the one for which the application is stopped.
        if (isFirst && !_move.Finishes && state.End is null)
        {
            var verified = state.Tables.Where(static table => table.Progress.Phase == TablePhase.Verified);
            await state.RecordAsync(target, verified.Select(static table => table.Set(table.Progress with { Phase = TablePhase.Copied })));
        }

        return state;
    }

    // Makes sure that the target can take rows, and that the source has the slot.
    private async Task PrepareAsync(MoveState state, DatabaseConnection target)
    {
        await using var source = await _move.Source.OpenAsync(target.Cancellation);
        await SourceFindings.RefuseStandbyRoleAsync(_move.Source, source);
        var loss = (await _move.Slot.ReadStatusAsync(source)).Loss;
        if (state.End is not null)
        {
            if (loss is not null)
            {
                throw MoveFailures.ChangedAfterEnd($"the slot is lost: {loss}");
            }

            if (!_move.Finishes)
            {
                throw CommandFailedException.Usage("this move no longer follows its source", "run the command with --finish");
            }

            return;
        }

        await new SchemaBuilder(_move.Progress, target, state).BuildAsync(SchemaStage.Tables);

        // A command does not replace a slot that it has used, because --abort may have dropped it on purpose.
        if (loss is not null && !_hasHadSlot)
        {
            await CreateSlotAsync(state, loss, source);
        }

        _hasHadSlot = true;
    }

    private async Task CreateSlotAsync(MoveState state, string loss, DatabaseConnection source)
    {
        if (state.Applied is not null)
        {
            _move.Progress.Say($"The slot {_move.Slot.Name} is lost: {loss}.");
        }

        // The publication would make the application's updates fail for a table that has lost its key.
        await SchemaCheck.RunAsync(_move, state.Plan, source.Cancellation);
        _move.Progress.Say($"Creating the slot {_move.Slot.Name}. It keeps the source's log until you --finish or --abort this move.");
        await _move.Slot.CreateAsync(_move, source, state.Followed.Select(static table => table.Source));
    }

    private async Task TransferAsync(MoveState state, CancellationToken cancellation)
    {
        try
        {
            await MoveWatch.WatchAsync(_move, state, token => MoveAttempt.RunAsync(_move, state, token), cancellation);
        }
        catch (Exception failed)
            when (failed is PostgresException or CommandFailedException or TablesDifferException or RowsRefusedException
                && !IsTemporary(failed))
        {
            if (await ExplainAsync(failed, state, cancellation) is { } explained)
            {
                throw explained;
            }

            throw;
        }
    }

    // A lost slot and a changed schema show first as other errors. Returns null if the failure stands.
    private async Task<Exception?> ExplainAsync(Exception failed, MoveState state, CancellationToken cancellation)
    {
        await using var source = await _move.Source.OpenAsync(cancellation);
        await using var target = await _move.Target.OpenAsync(cancellation);
        await state.CheckAsync(target);
        if ((await _move.Slot.ReadStatusAsync(source)).Loss is { } loss)
        {
            return MoveFailures.SlotLost(_move.Slot, loss);
        }

        if (failed is CommandFailedException)
        {
            return null;
        }

        await SchemaCheck.RunAsync(_move, state.Plan, cancellation);
        var repair = new TableRepair(_move, state, source, target);
        switch (failed)
        {
            case TablesDifferException differing:
                return await repair.RepairAsync(differing);
            case RowsRefusedException refused:
                return await repair.RepairAsync(refused);
            default:
                return null;
        }
    }
}
