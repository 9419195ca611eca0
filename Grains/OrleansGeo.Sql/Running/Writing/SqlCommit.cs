using System.Runtime.CompilerServices;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>Commits the transaction of a request or of a block.</summary>
internal sealed class SqlCommit(GatewayServices core, RowServices rows, RequestState scope, TransactionState state)
{
    /// <summary>Test builds only: a client can cancel a commit that other transactions follow.</summary>
    public const string BugCancelsMember = "pipelines.cancels-member";

    // The plan of a larger commit is made beside the gateway's thread.
    private const int KeysOnThreadMax = 256;

    /// <summary>The locks of the transaction; null if it takes none.</summary>
    public TransactionLocks? Locks { get; init; }

    /// <summary>True if a statement would have written or locked the rows that it has searched for, even if it has found none.</summary>
    public bool HasTriedToChange { get; init; }

    /// <summary>Commits. If an attempt of the request has committed before, the result has its timestamp and its recorded answer.</summary>
    /// <param name="name">The name of the request, with its answer; or none.</param>
    /// <param name="anchor">The key beside which a named request is recorded.</param>
    /// <param name="notBefore">The lowest timestamp of the commit, up to which its reads must be valid also if it writes nothing.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(HlcTimestamp At, ImmutableArray<byte> Answer, GeoError? Error)> RunAsync(
        RequestName name, Key? anchor, HlcTimestamp? notBefore = null)
    {
        scope.Schema.UseTablesOf(state);
        if (Locks?.Follower is { Followed.Committed.IsCompleted: true } follower && await follower.AwaitCommitAsync(scope) is { } failed)
        {
            return (default, [], failed);
        }

        var member = Locks is null || name.IsSome || notBefore is not null ? null : core.Pipelines.TryEnter(state, Locks, rows.Resolver);
        if (member is var (version, plan))
        {
            return await CommitInPipelineAsync(version, plan);
        }

        return await CommitAloneAsync(scope, name, anchor, notBefore);
    }

    // The first member of a pipeline commits like any other transaction. So does one whose attempt in the pipeline has failed.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<(HlcTimestamp At, ImmutableArray<byte> Answer, GeoError? Error)> CommitInPipelineAsync(
        PendingVersion version, WritePlan plan)
    {
        // A client that cancels must not fail the transactions that follow.
        var part = PlantedBug.Is(BugCancelsMember) ? scope.Fork() : scope.Fork(CancellationToken.None);
        HlcTimestamp? at = null;
        try
        {
            GeoError? error = null;
            if (Locks!.Follower.Followed is not null)
            {
                (at, error) = await new PipelinedAttempt(core, rows.Resolver, part, version).RunAsync(plan, Locks.Holder);
            }

            if (at is null && error is null)
            {
                (var committedAt, _, error) = await CommitAloneAsync(part, RequestName.None, anchor: null, notBefore: null);
                at = error is null ? committedAt : null;
            }

            scope.Join([part]);
            scope.HasOpenWrite |= part.HasOpenWrite;
            return (at ?? default, [], error);
        }
        finally
        {
            version.Pipeline.End(version, at);
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<(HlcTimestamp At, ImmutableArray<byte> Answer, GeoError? Error)> CommitAloneAsync(
        RequestState part, RequestName name, Key? anchor, HlcTimestamp? notBefore)
    {
        (ImmutableArray<Key> locked, GeoError? error) = ([], null);
        if (Locks is not null && (error = await Locks.Follower.AwaitCommitAsync(part)) is null)
        {
            (locked, error) = await Locks.PrepareCommitAsync(part);
        }

        if (error is null && notBefore is { } lowest && lowest > (state.ReadAt ?? HlcTimestamp.Zero))
        {
            error = await new OpenReads(core, rows.TransactionReads).MoveTimestampAsync(part, state, lowest);
        }

        if (error is null && state.RandomKeys is { HasShown: true } random)
        {
            error = await random.ReadShownAsync(core, new(core, rows.TransactionReads), part, state);
        }

        if (error is null && state.UsesKeyBlocks)
        {
            error = await new KeyBlockReads(core, new(core, rows.TransactionReads), part, state).SettleAsync();
        }

        if (error is not null)
        {
            return (default, [], error);
        }

        OpenBody body;
        if (state.Writes.Count + state.Reads.Rows.Count <= KeysOnThreadMax)
        {
            body = MakeBody();
        }
        else
        {
            body = await core.Host.ScanBesideAsync(MakeBody);
        }

        if (body.Plan.Writes.IsEmpty)
        {
            if (state.Nearby is not null)
            {
                error = await body.ConfirmNearbyReadsAsync(part, HasTriedToChange);
            }

            if (error is null && !locked.IsEmpty)
            {
                error = await Locks!.ConfirmAsync(part, locked);
            }

            if (error is null && state is { Draft: not null, Fence: { } fence })
            {
                error = await fence(part);
            }

            return (state.ReadAt ?? core.Host.Clock, [], error);
        }

        var named = name.IsSome ? name : RowWrites.Unnamed(core);
        var coordinator = new TransactionCoordinator(core, rows.Resolver, rows.TransactionReads, part, body, named, name.IsSome);
        var made = await coordinator.RunAsync();
        return (made.Value?.CommitTimestamp ?? default, coordinator.Earlier?.Answer ?? [], made.Error);

        OpenBody MakeBody() => new(core, new(core, rows.TransactionReads), state, anchor) { LockedKeys = locked, ChecksAreGuards = true };
    }
}
