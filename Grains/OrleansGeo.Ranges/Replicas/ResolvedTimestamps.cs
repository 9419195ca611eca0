using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Timestamps at which this replica can answer without contacting another node. Every one of them was closed by a leader: see
/// <see cref="ClosedTimestamps"/>.
/// <para>
/// Now and then the newest one is stored, for a node that starts while its region is cut off. It is stored between turns, when storage
/// holds all that is applied, and together with the applied index. A crash loses only the end of what was written. So where the timestamp
/// is stored, every write at or below it is stored too, and no earlier entry is applied again: that could hide an intent for a while.
/// </para>
/// </summary>
internal sealed class ResolvedTimestamps(DurableLog log, ClosedTimestamps closed, NodeClock clock)
{
    private const long StoreResolvedMs = 10_000;

    private HlcTimestamp _resolved;
    private HlcTimestamp _storedResolved;
    private MonoTime _resolvedSince;
    private ClosedPromise? _awaitedPromise;

    /// <summary>Reads the stored timestamp. Only the wall clock tells how long the node was down.</summary>
    public void Load(IOrderedReader storage)
    {
        _resolved = _storedResolved = ReplicaStore.ReadResolved(storage, log.Id);
        _resolvedSince = clock.Mono().AddMicros(1_000 * (_resolved.WallMillis - clock.Ago(0).WallMillis));
    }

    /// <summary>
    /// The newest timestamp this replica can serve without contacting another node, and the time since a leader said so. It never goes
    /// back.
    /// </summary>
    public (HlcTimestamp Resolved, long AgeMicros) Resolved()
    {
        if (log.Descriptor is null || log.Core.IsLogOnly)
        {
            return (HlcTimestamp.Zero, 0);
        }

        ApplyAwaitedPromise();
        if (closed.PromiseFor(log.Id, log.Core.Leader, log.Applied) is { } promise)
        {
            Keep(promise);
        }

        return (_resolved, _resolved == HlcTimestamp.Zero ? 0 : clock.Mono().MicrosSince(_resolvedSince));
    }

    /// <summary>Keeps a promise of a leader, also when that leader does not repeat it.</summary>
    public void Keep(ClosedPromise promise)
    {
        ApplyAwaitedPromise();
        if (!promise.CanServe(log.Applied))
        {
            // Keep the earlier one. Otherwise a replica that is always more than one update behind would never serve any.
            _awaitedPromise ??= promise;
        }
        else if (promise.Closed >= _resolved)
        {
            (_resolved, _resolvedSince) = (promise.Closed, promise.ReceivedAt);
        }
    }

    /// <summary>The promise for the right half of a split, which begins with everything that was written up to here.</summary>
    public ClosedPromise PromiseForNewRange() => new(RangeReplica.InitialIndex, Resolved().Resolved, _resolvedSince);

    /// <summary>Stores what this replica can serve, if much of it is not stored yet. Called between turns; needs no sync.</summary>
    public void Store(WriteBatch batch, CodecWriter buffer)
    {
        if (Resolved().Resolved is var resolved && resolved.WallMillis - _storedResolved.WallMillis >= StoreResolvedMs)
        {
            _storedResolved = resolved;
            log.PutApplied(batch, buffer);
            ReplicaStore.PutResolved(batch, log.Id, resolved, buffer);
        }
    }

    /// <summary>Serves no timestamp any more, because the replica has dropped its data.</summary>
    public void Forget() => _resolved = _storedResolved = HlcTimestamp.Zero;

    private void ApplyAwaitedPromise()
    {
        if (_awaitedPromise is { } promise && promise.CanServe(log.Applied))
        {
            _awaitedPromise = null;
            Keep(promise);
        }
    }
}
