namespace OrleansGeo.Localities;

/// <summary>The conditions of foreign keys for one commit: its parents exist, and those that it gives up have no new children.</summary>
internal sealed class ReferenceChecks
{
    private readonly RequiredParents? _parents;
    private readonly AbsentChildren[] _children;
    private readonly WriteBuffer _writes;
    private HlcTimestamp _confirmedAt;

    private ReferenceChecks(RequiredParents? parents, TransactionState transaction)
    {
        (_parents, _writes) = (parents, transaction.Writes);
        _children = transaction.ChildSearches.IsEmpty ? [] : Array.ConvertAll(
            AbsentChildren.Merge(transaction.ChildSearches, transaction.Limits.RefreshedSpansMax),
            search => transaction.AroundWrites(search.Spans, static _ => true) is { } spans ? search with { Spans = [.. spans] } : search);
    }

    /// <inheritdoc cref="RequiredParents.SeenFrom"/>
    public HlcTimestamp SeenFrom => _parents?.SeenFrom ?? HlcTimestamp.Zero;

    /// <inheritdoc cref="RequiredParents.SeenUntil"/>
    public HlcTimestamp SeenUntil => _parents?.SeenUntil ?? HlcTimestamp.Zero;

    /// <summary>Returns the conditions of a transaction that writes some keys; null if it has none.</summary>
    public static ReferenceChecks? Of(TransactionState? transaction, IEnumerable<Key> written)
    {
        if (transaction?.Switch is { } prepared)
        {
            written = written.Concat(transaction.Parents.Keys.Concat(transaction.LocatedParents?.Keys ?? []).Where(prepared.Moves));
        }

        var parents = transaction?.Parents.Besides(written, transaction.LocatedParents);
        return parents is null && transaction is not { ChildSearches.IsEmpty: false } ? null : new(parents, transaction!);
    }

    /// <summary>Shares the parents that the request does not hold yet. It may wait, so there must be no intents.</summary>
    public ValueTask<GeoError?> ShareAsync(GatewayServices core, RequestState scope) =>
        FindUnshared(core, scope) is [_, ..] keys ? new(ShareAsync(core, WriteTurn.HolderOf(core, scope), scope, keys)) : default;

    /// <summary>Does both <see cref="ShareAsync(GatewayServices, RequestState)"/> and <see cref="ConfirmAsync"/>, at once.</summary>
    /// <param name="core">The gateway.</param>
    /// <param name="scope">The request, which gets the locks.</param>
    /// <param name="part">The request, or the part of it that makes the calls.</param>
    /// <param name="at">The timestamp.</param>
    public async Task<Refreshed> PrepareAsync(GatewayServices core, RequestState scope, RequestState part, HlcTimestamp at)
    {
        if (FindUnshared(core, scope) is not [_, ..] keys)
        {
            return await ConfirmAsync(core, part, at);
        }

        var holder = WriteTurn.HolderOf(core, scope);
        RequestState[] parts = [part.Fork(), part.Fork()];
        var sharing = parts[0].FinishAsync(ShareAsync(core, holder, parts[0], keys));
        var (confirmed, error) = (await parts[1].FinishAsync(ConfirmAsync(core, parts[1], at)), await sharing);
        part.Join(parts);
        return error is null ? confirmed : new(Holds: false, MayHoldLater: false, error);
    }

    /// <summary>Checks the conditions at a timestamp. If they hold, no write at or below it can break them any more.</summary>
    public async Task<Refreshed> ConfirmAsync(GatewayServices core, RequestState scope, HlcTimestamp at)
    {
        var result = new Refreshed(Holds: true, MayHoldLater: true, Error: null);
        if (at == _confirmedAt)
        {
            return result;
        }

        // The first part confirms the parents.
        var answers = await scope.InParallelAsync<AbsentChildren?, Refreshed>(
            [null, .. _children],
            (part, children) => children?.ConfirmAsync(core, part, _writes, at) ?? _parents?.ConfirmAsync(core, part, at)
                ?? Task.FromResult(result));
        result = answers.Aggregate(static (all, one) => all.And(one));
        _confirmedAt = result is { Holds: true, Error: null } ? at : _confirmedAt;
        return result;
    }

    private static async Task<GeoError?> ShareAsync(GatewayServices core, LockHolder holder, RequestState scope, Key[] keys)
    {
        foreach (var (step, some) in keys.Chunk(LockCalls.KeysPerCall).Index())
        {
            if (step > 0)
            {
                await Task.Yield();
            }

            var shared = await WriteTurn.RepeatAsync(
                core, holder, scope, () => new ParentLocks(core, holder).ShareAsync(scope, some, readAt: null));
            if (shared.Error is not null)
            {
                return shared.Error;
            }
        }

        return null;
    }

    private Key[] FindUnshared(GatewayServices core, RequestState scope) => _parents is null || !ParentLocks.AreTaken
        ? []
        : [.. _parents.Keys.Where(key => scope.Holder is not { } holder || !new ParentLocks(core, holder).IsShared(key))];
}
