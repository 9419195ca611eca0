using OrleansGeo.Cli.Moving.Checking;
using OrleansGeo.Cli.Moving.Rows;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>
/// Follows the source on one set of connections, until its writes have stopped and the target is shown to be complete. The proof has these
/// parts, which are all checked after the target has got its foreign keys and triggers:
/// <list type="bullet">
/// <item>A new dump of the source has the text of the first one (<see cref="SchemaCheck"/>).</item>
/// <item>The rows of each table were equal, and its stamp is still the same (<see cref="TableStamps"/>).</item>
/// <item>Since then the stream had no gap, and it has no further change (<see cref="ChangeFollower"/>).</item>
/// <item>The sequences and the tables that are not followed are unchanged, and no session could write (<see cref="SourceWrites"/>).</item>
/// </list>
/// </summary>
internal sealed class MoveAttempt
{
    private const int SequenceConnectionsMax = 32;

    // An application that truncates a table every few seconds must not keep the move comparing it.
    private const int RestsPerComparison = 10;

    private static readonly TimeSpan s_quietTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pollTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_stampTime = TimeSpan.FromSeconds(5);

    private readonly Move _move;
    private readonly MoveState _state;
    private readonly DatabaseConnection _source;
    private readonly DatabaseConnection _target;
    private readonly ChangeFollower _follower;
    private readonly RowTransfer _transfer;
    private readonly SourceWrites _writes;
    private bool _hasNamedWriters;

    private MoveAttempt(
        Move move, MoveState state, ChangeStream stream, Dictionary<string, uint> oids,
        DatabaseConnection source, DatabaseConnection target)
    {
        (_move, _state, _source, _target) = (move, state, source, target);
        _follower = new(stream, state, source, target, move.Time);
        (_transfer, _writes) = (new(move, state, _follower, oids, source, target), new(move, state.Plan));
    }

    /// <summary>Returns when the end is proved and recorded. Without <see cref="Move.Finishes"/>, it runs until it is cancelled.</summary>
    public static async Task<MoveEnd> RunAsync(Move move, MoveState state, CancellationToken cancellation)
    {
        await using var source = await move.Source.OpenAsync(cancellation);
        await using var target = await move.Target.OpenAsync(cancellation);
        await move.Slot.ReleaseAsync(source);
        var oids = (await TableStamps.ReadAsync(source, move.Slot.Publication)).Oids;
        var followed = state.Followed.Select(static table => table.Source).Where(table => oids.ContainsKey(table.Name))
            .ToDictionary(table => oids[table.Name]);
        await using var stream = new ChangeStream(await move.Source.OpenReplicationAsync(cancellation), move, followed);
        var attempt = new MoveAttempt(move, state, stream, oids, source, target);
        if (state.End is { } end)
        {
            await attempt.ProveAgainAsync(end, cancellation);
            return end;
        }

        return await attempt.FollowAsync(cancellation);
    }

    private async Task<MoveEnd> FollowAsync(CancellationToken cancellation)
    {
        await _transfer.ResumeAsync(cancellation);
        await _transfer.SynchronizeAsync(cancellation);
        if (!_move.Finishes)
        {
            _move.Progress.Say("Following the source. To end the move, stop the application and run this command with --finish.");
        }

        for (var rest = s_stampTime; ;)
        {
            var hasStopped = await _follower.FollowDuringAsync(token => WaitAsync(rest, token), cancellation);
            var began = _move.Time.GetTimestamp();
            await _transfer.SynchronizeAsync(cancellation);
            rest = s_stampTime + (RestsPerComparison * _move.Time.GetElapsedTime(began));
            if (hasStopped && await TryEndAsync(cancellation) is { } end)
            {
                return end;
            }
        }
    }

    // Returns true as soon as the move may end, and otherwise false after a time.
    private async Task<bool> WaitAsync(TimeSpan time, CancellationToken cancellation)
    {
        if (!_move.Finishes)
        {
            _move.Progress.Activity = () => $"Following: {_follower.Lag}";
            await Task.Delay(time, _move.Time, cancellation);
            return false;
        }

        await using var source = await _move.Source.OpenAsync(cancellation);
        for (var began = _move.Time.GetTimestamp(); _move.Time.GetElapsedTime(began) < time;)
        {
            if (await _writes.ListWritersAsync(source) is not [_, ..] writers)
            {
                return true;
            }

            if (!_hasNamedWriters)
            {
                _hasNamedWriters = true;
                _move.Progress.Say($"Waiting for the end of {string.Join(", ", writers)}. Name users that only read with --reader.");
            }

            _move.Progress.Activity = () => $"Waiting for the end of {AmountText.Some(writers)}: {_follower.Lag}";
            await Task.Delay(s_pollTime, _move.Time, cancellation);
        }

        return false;
    }

    // An application that connects for each request has no session in between. So the source must also stay unchanged for a while.
    private async Task<MoveEnd?> TryEndAsync(CancellationToken cancellation)
    {
        _move.Progress.Activity = () => $"Finishing: {_follower.Lag}";
        var quiet = Task.Delay(s_quietTime, _move.Time, cancellation);
        await _follower.FollowToAsync(null, cancellation);
        if (!await _transfer.IsVerifiedAsync())
        {
            return null;
        }

        var (changes, (digest, calls)) = (_follower.Changes, await _writes.ReadAsync(_source));
        var (copying, setting) = (CopyUnfollowedAsync(cancellation), ApplySettingsAsync(cancellation));
        await Task.WhenAll(copying, setting, SetSequencesAsync(calls, cancellation));
        await _follower.FollowToAsync(null, cancellation);
        if (_follower.Changes != changes || await FindUseAsync(digest) is not null)
        {
            _move.Progress.Say("The source is still being written.");
            await quiet;
            return null;
        }

        if (await copying is [_, ..] comparisons)
        {
            await new MoveVerifier(_move, _state, _target).RecordAsync(comparisons, ImmutableDictionary<string, string>.Empty);
        }

        await new SchemaBuilder(_move.Progress, _target, _state).BuildAsync(SchemaStage.Switch);
        await quiet;
        var leftOut = await SchemaCheck.RunAsync(_move, _state.Plan, cancellation);
        if (await FindChangeAsync(digest, cancellation) is { } change)
        {
            throw new NewAttemptException(change);
        }

        await _state.RecordAsync(_target, _state.SetEnd(new(digest, leftOut, await setting)));
        return _state.End;
    }

    // The user may not have seen the address, and may have started the application on the source again.
    private async Task ProveAgainAsync(MoveEnd end, CancellationToken cancellation)
    {
        if (await _writes.ListWritersAsync(_source) is [_, ..] writers)
        {
            throw new NewAttemptException($"the source has {string.Join(", ", writers)}");
        }

        await SchemaCheck.RunAsync(_move, _state.Plan, cancellation);
        if (!await _follower.ResumeAsync(cancellation))
        {
            throw MoveFailures.ChangedAfterEnd("the stream of the source has got a gap");
        }

        if (await FindChangeAsync(end.Digest, cancellation) is { } change)
        {
            throw MoveFailures.ChangedAfterEnd(change);
        }
    }

    // Describes what the target lacks; null if it has all.
    private async Task<string?> FindChangeAsync(string digest, CancellationToken cancellation)
    {
        if (await FindUseAsync(digest) is { } use)
        {
            return use;
        }

        if (await _follower.FindChangesAsync(cancellation))
        {
            return "the source was written";
        }

        var isVerified = await _transfer.IsVerifiedAsync();
        return isVerified ? null : "the source has altered a table, or has failed over";
    }

    private async Task<string?> FindUseAsync(string digest)
    {
        if (await _writes.ListWritersAsync(_source) is [_, ..] writers)
        {
            return $"the source has {string.Join(", ", writers)}";
        }

        var writes = await _writes.ReadAsync(_source);
        return writes.Digest == digest ? null : "the source was written";
    }

    private async Task<ImmutableArray<TableComparison>> CopyUnfollowedAsync(CancellationToken cancellation)
    {
        if (_state.Tables.RemoveAll(static table => table.Source.IsFollowed) is not [_, ..] tables)
        {
            return [];
        }

        var copier = new TableCopier(_move, _state, SourceSnapshot.BeginNow, ImmutableDictionary<string, string>.Empty);
        await copier.CopyAsync(tables, TimeSpan.MaxValue, cancellation);
        return await new MoveVerifier(_move, _state, _target).CompareAsync(tables, cancellation);
    }

    // Returns the differences that remain.
    private async Task<ImmutableArray<Finding>> ApplySettingsAsync(CancellationToken cancellation)
    {
        var settings = await SettingTrial.RunAsync(_move, _move.Target, _state.Plan.SettingNames, cancellation);
        if (settings.Assignments is [_, ..])
        {
            await using var target = await _move.Target.OpenAsync(cancellation);
            await target.ExecuteAsync(settings.Assignments.Select(_move.Target.StatementThatSets).Prepend(MoveState.Begin));
            await _state.CommitAsync(target);
        }

        await using var source = await _move.Source.OpenAsync(cancellation);
        var findings = (await SourceFindings.ReadAsync(_move, source)).AddRange(settings.Findings);
        return findings.RemoveAll(static finding => finding.Kind != FindingKind.Differs);
    }

    // Each call waits for a commit, so many connections share them.
    private Task SetSequencesAsync(ImmutableArray<string> calls, CancellationToken cancellation) =>
        Task.WhenAll(calls.Chunk(1 + (calls.Length / SequenceConnectionsMax)).Select(async some =>
        {
            await using var target = await _move.Target.OpenAsync(cancellation);
            await target.ExecuteAsync(some.Select(static call => $"SELECT {call}"));
        }));
}
