using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

// Timestamps at which this replica can answer without contacting another node. Every one of them was closed by a leader: see
// ClosedTimestamps.
//
// Now and then the newest one is stored, for a node that starts while its region is cut off. It is stored between turns, when storage holds
// all that is applied, and together with the applied index. A crash loses only the end of what was written. So where the timestamp is
// stored, every write at or below it is stored too, and no earlier entry is applied again: that could hide an intent for a while.
internal sealed partial class RangeReplica
{
    private const long StoreResolvedMs = 10_000;
    private HlcTimestamp _resolved;
    private HlcTimestamp _storedResolved;
    private MonoTime _resolvedSince;
    private ClosedPromise? _awaitedPromise;

    /// <summary>
    /// The newest timestamp this replica can serve without contacting another node, and the time since a leader said so. It never goes
    /// back.
    /// </summary>
    public (HlcTimestamp Resolved, long AgeMicros) Resolved()
    {
        if (Descriptor is null || _core.IsLogOnly)
        {
            return (HlcTimestamp.Zero, 0);
        }

        ApplyAwaitedPromise();
        if (_node.Closed.PromiseFor(Id, _core.Leader, _applied) is { } promise)
        {
            Keep(promise);
        }

        return (_resolved, _resolved == HlcTimestamp.Zero ? 0 : _node.Clock.Mono().MicrosSince(_resolvedSince));
    }

    /// <summary>Keeps a promise of a leader, also when that leader does not repeat it.</summary>
    public void Keep(ClosedPromise promise)
    {
        ApplyAwaitedPromise();
        if (!promise.CanServe(_applied))
        {
            // Keep the earlier one. Otherwise a replica that is always more than one update behind would never serve any.
            _awaitedPromise ??= promise;
        }
        else if (promise.Closed >= _resolved)
        {
            (_resolved, _resolvedSince) = (promise.Closed, promise.ReceivedAt);
        }
    }

    /// <summary>
    /// The newest timestamp at which every key can be read here: <see cref="Resolved"/>, and below every intent that is not resolved yet.
    /// </summary>
    public HlcTimestamp BelowIntents(HlcTimestamp resolved) => HlcTimestamp.Earlier(resolved, _intents.Earliest.Previous);

    /// <summary>Stores what this replica can serve, if much of it is not stored yet. Called between turns; needs no sync.</summary>
    public void StoreResolved(WriteBatch batch, CodecWriter buffer)
    {
        if (Resolved().Resolved is var resolved && resolved.WallMillis - _storedResolved.WallMillis >= StoreResolvedMs)
        {
            _storedResolved = resolved;
            _storedApplied = _applied;
            ReplicaStore.PutApplied(batch, _appliedKey, _applied, buffer);
            ReplicaStore.PutResolved(batch, Id, resolved, buffer);
        }
    }

    // Only the wall clock tells how long the node was down.
    private void LoadResolved()
    {
        _resolved = _storedResolved = ReplicaStore.ReadResolved(_node.Storage, Id);
        _resolvedSince = _node.Clock.Mono().AddMicros(1_000 * (_resolved.WallMillis - _node.Clock.Ago(0).WallMillis));
    }

    private void ApplyAwaitedPromise()
    {
        if (_awaitedPromise is { } promise && promise.CanServe(_applied))
        {
            _awaitedPromise = null;
            Keep(promise);
        }
    }
}
