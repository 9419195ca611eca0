namespace OrleansGeo.Ranges;

/// <summary>A leader's promise for one range: after an index of the log, no write at or below a timestamp is ever proposed.</summary>
/// <param name="Index">The index. A replica that has applied it can serve the timestamp.</param>
/// <param name="Closed">The timestamp.</param>
/// <param name="ReceivedAt">When this node last heard the promise.</param>
internal readonly record struct ClosedPromise(LogIndex Index, HlcTimestamp Closed, MonoTime ReceivedAt)
{
    public bool CanServe(LogIndex applied) => Index <= applied || PlantedBug.Is("engine.closed-ignores-index");
}

/// <summary>
/// Closed timestamps of this node, as publisher and as receiver.
/// <para>
/// <b>A promise is made under a valid lease only.</b> <see cref="Publish"/> reads the clock once. At that reading it finds every range
/// whose lease may have ended since the last update, and closes no time above the bound that the supporters left have reserved for this
/// node. A process that sleeps before the reading finds the lapse; one that sleeps after it does no harm, because a successor writes above
/// the reserved bound. The leader itself gives later writes timestamps above <see cref="Floor"/>, and a range with writes in flight is
/// published with a time below the earliest of them.
/// </para>
/// <para>
/// <b>A promise is never taken back.</b> It holds across terms, whichever node leads later. When a leader names a range again, drops it or
/// restarts, every replica first keeps the promise that ends (<see cref="ResolvedTimestamps.Keep"/>). So the replicas of a region that is
/// cut off serve what was closed until then. A node receives its own updates like those of its peers.
/// </para>
/// <para>
/// Only peers with a replica of a range that this node leads get updates. Another peer keeps its last promises, which stay true.
/// </para>
/// </summary>
internal sealed class ClosedTimestamps(Node node)
{
    /// <summary>Test builds only: a leader that wakes after its lease ended closes timestamps before it notices.</summary>
    public const string BugTrustsEndedLease = "closed.trusts-ended-lease";

    /// <summary>Test builds only: a replica forgets its closed timestamp when its leader drops the range.</summary>
    public const string BugForgetsPromise = "closed.forgets-promise";

    /// <summary>Test builds only: a frozen range closes timestamps, although its neighbour may write its keys.</summary>
    public const string BugClosesFrozen = "merges.closes-frozen";

    /// <summary>Test builds only: all nodes get the updates.</summary>
    public const string BugTellsAll = "closed.tells-all-nodes";

    // The members of all ranges are listed once in so many updates. Those of a range that changes are added at once.
    private const int UpdatesPerListing = 100;

    // A peer that missed the last range's end learns it from the next update, so a few follow it.
    private const int EmptyUpdatesMax = 10;

    private readonly SortedDictionary<RangeId, RangeReplica> _touched = [];
    private readonly SortedDictionary<RangeId, ClosedEntry> _led = [];
    private readonly SortedDictionary<RangeId, bool> _changed = [];
    private readonly SortedDictionary<NodeId, bool> _resync = [];
    private readonly SortedDictionary<NodeId, Sender> _senders = [];
    private readonly List<(NodeId Node, SupportEpoch Epoch)> _supporters = [];

    // The receivers of updates, each with the last update at which it was known to have a replica.
    private readonly Dictionary<NodeId, long> _receivers = [];
    private long _sequence;
    private long _emptyUpdates;

    /// <summary>The highest time published; every later write of this node is above it.</summary>
    public HlcTimestamp Floor { get; private set; }

    /// <summary>Marks a range for the next update, because something about it has changed.</summary>
    public void Touch(RangeReplica replica) => _touched[replica.Id] = replica;

    /// <summary>Publishes to the peers that need it, and to this node. A node that leads no range soon stops sending updates.</summary>
    public void Publish()
    {
        var now = node.Clock.Mono();
        if (HasSupportEnded(now) && !PlantedBug.Is(BugTrustsEndedLease))
        {
            TouchLed(static _ => true);
        }

        // SafeBound leaves these peers out, but the lease of a range may rest on them: its own bound is checked with every update.
        NodeId[] refusing = [.. node.Peers.Where(peer => node.Liveness.RefusesBounds(peer, now))];
        if (refusing.Length > 0)
        {
            TouchLed(replica => refusing.Any(peer => replica.Core.Configuration?.IsMember(peer) == true));
        }

        var target = HlcTimestamp.Earlier(node.Clock.Peek().AddMillis(-node.Options.ClosedTargetMs), SafeBound(now));
        var closed = HlcTimestamp.Later(Floor, target);
        foreach (var (_, replica) in _touched.ToArray())
        {
            node.Enter(replica, (Closed: this, Time: closed, Now: now), static (replica, update) =>
            {
                // The commit index leaves in the same envelope as the closed timestamps, and before them. So a follower can apply the
                // entries that they require.
                replica.AnnounceCommits();
                update.Closed.Review(replica, update.Time, update.Now);
            });
            if (replica.Stopped)
            {
                // The replica may have failed before its lease was checked.
                Review(replica, closed, now);
            }
        }

        Floor = closed;

        // Peers count the updates, so either all receivers get one or none does.
        _emptyUpdates = _led.Count + _changed.Count + _resync.Count == 0 ? _emptyUpdates + 1 : 0;
        if (_emptyUpdates > EmptyUpdatesMax)
        {
            return;
        }

        _sequence++;
        Receive(node.Id, NewUpdate(_sequence == 1));
        if (_sequence % UpdatesPerListing == 0)
        {
            ListReceivers();
        }

        foreach (var peer in node.Peers)
        {
            var isFull = _resync.Remove(peer);
            if (isFull || _receivers.ContainsKey(peer) || PlantedBug.Is(BugTellsAll))
            {
                node.Send(peer, NewUpdate(isFull || _sequence == 1));
            }
        }

        _changed.Clear();
    }

    public void Receive(NodeId from, ClosedUpdate update)
    {
        if (!_senders.TryGetValue(from, out var sender))
        {
            _senders[from] = sender = new();
        }

        var isSameStart = sender.Incarnation == update.Incarnation;
        if (isSameStart && update.Sequence <= sender.Sequence)
        {
            return;
        }

        if (!update.Full && (!isSameStart || update.Sequence != sender.Sequence + 1))
        {
            node.Send(from, new ClosedResync());
            return;
        }

        foreach (var range in update.Full ? [.. node.Replicas.Keys] : update.Entries.Select(entry => entry.Range).Concat(update.Dropped))
        {
            if (node.Replicas.TryGetValue(range, out var replica) && sender.PromiseFor(range) is { } ending
                && !PlantedBug.Is(BugForgetsPromise))
            {
                node.Enter(replica, ending, static (replica, ending) => replica.Timestamps.Keep(ending));
            }
        }

        sender.Take(update, node.Clock.Mono());
    }

    public void Resync(NodeId from) => _resync[from] = true;

    /// <summary>
    /// A promise that a replica can serve after it has applied an index: that of its leader, or the newest of all if the leader has none.
    /// </summary>
    public ClosedPromise? PromiseFor(RangeId range, NodeId leader, LogIndex applied)
    {
        if (_senders.TryGetValue(leader, out var known) && known.PromiseFor(range) is { } current && current.CanServe(applied))
        {
            return current;
        }

        ClosedPromise? newest = null;
        foreach (var (_, sender) in _senders)
        {
            if (sender.PromiseFor(range) is { } promise && promise.CanServe(applied) && !(promise.Closed <= newest?.Closed))
            {
                newest = promise;
            }
        }

        return newest;
    }

    /// <summary>
    /// A timestamp that every supporter has reserved for this node, except those that refuse bounds. A quorum of every range in its lease
    /// has reserved it, too, unless the range has a replica on a node that refuses.
    /// </summary>
    public HlcTimestamp SafeBound(MonoTime now)
    {
        var bound = node.Liveness.DurableLimit;
        foreach (var peer in node.Peers)
        {
            if (node.Liveness.Received(peer).Until > now && !node.Liveness.RefusesBounds(peer, now))
            {
                bound = HlcTimestamp.Earlier(bound, node.Liveness.AcknowledgedBound(peer));
            }
        }

        return bound;
    }

    // True when a lease that rested on a supporter at the last update may have ended since. SafeBound no longer counts that supporter, so
    // no range may stay under the common time until its lease was checked again.
    private bool HasSupportEnded(MonoTime now)
    {
        var hasEnded = false;
        foreach (var (peer, epoch) in _supporters)
        {
            var support = node.Liveness.Received(peer);
            hasEnded |= support.Epoch != epoch || support.Until <= now;
        }

        _supporters.Clear();
        foreach (var peer in node.Peers)
        {
            var support = node.Liveness.Received(peer);
            if (support.Until > now)
            {
                _supporters.Add((peer, support.Epoch));
            }
        }

        return hasEnded;
    }

    private void TouchLed(Func<RangeReplica, bool> isAffected)
    {
        foreach (var range in _led.Keys)
        {
            if (node.Replicas.TryGetValue(range, out var replica) && isAffected(replica))
            {
                Touch(replica);
            }
        }
    }

    private void Review(RangeReplica replica, HlcTimestamp closed, MonoTime now)
    {
        var id = replica.Id;
        if (replica.Stopped || replica.Descriptor is null || !replica.Core.MayServe(now) || replica.Core.Bound < closed
            || (replica.MergeState.IsFrozen && !PlantedBug.Is(BugClosesFrozen)))
        {
            if (_led.Remove(id))
            {
                _changed[id] = true;
            }

            // A leader that cannot serve now may be able to serve later without any other event.
            if (replica.Stopped || !replica.Leads)
            {
                _touched.Remove(id);
            }

            return;
        }

        AddReceivers(replica.Descriptor);
        var below = replica.Proposals.ClosedLimit();
        HlcTimestamp? own = below < closed ? below : null;
        var entry = new ClosedEntry(id, replica.Core.LastIndex, own);
        if (!_led.TryGetValue(id, out var known) || known != entry)
        {
            _led[id] = entry;
            _changed[id] = true;
        }

        if (own is null && replica.Proposals.Count == 0)
        {
            _touched.Remove(id);
        }
    }

    private void AddReceivers(RangeDescriptor range)
    {
        AddReceivers(range.Configuration.Voters);
        AddReceivers(range.Configuration.OutgoingVoters);
        AddReceivers(range.Configuration.NonVoters);
    }

    // A new receiver has missed updates, so it begins with a full one.
    private void AddReceivers(ImmutableArray<NodeId> members)
    {
        foreach (var member in members)
        {
            if (member != node.Id && !_receivers.ContainsKey(member) && node.System.Nodes.ContainsKey(member))
            {
                _resync[member] = true;
            }

            _receivers[member] = _sequence;
        }
    }

    private void ListReceivers()
    {
        foreach (var range in _led.Keys)
        {
            if (node.Replicas.TryGetValue(range, out var replica) && replica.Descriptor is { } descriptor)
            {
                AddReceivers(descriptor);
            }
        }

        foreach (var (former, _) in _receivers.Where(one => one.Value < _sequence - EmptyUpdatesMax).ToArray())
        {
            _receivers.Remove(former);
        }
    }

    private ClosedUpdate NewUpdate(bool full) => new()
    {
        Incarnation = node.Incarnation,
        Sequence = _sequence,
        Full = full,
        Closed = Floor,
        Entries = full ? [.. _led.Values] : [.. _changed.Keys.Where(_led.ContainsKey).Select(id => _led[id])],
        Dropped = full ? [] : [.. _changed.Keys.Where(id => !_led.ContainsKey(id))],
    };

    /// <summary>The timestamps that one node has closed, as of its last update.</summary>
    private sealed class Sender
    {
        private readonly Dictionary<RangeId, ClosedEntry> _entries = [];
        private HlcTimestamp _closed;
        private MonoTime _receivedAt;

        public Incarnation Incarnation { get; private set; }

        public long Sequence { get; private set; }

        public ClosedPromise? PromiseFor(RangeId range) =>
            _entries.TryGetValue(range, out var entry) ? new(entry.Index, entry.Closed ?? _closed, _receivedAt) : null;

        public void Take(ClosedUpdate update, MonoTime now)
        {
            (Incarnation, Sequence, _closed, _receivedAt) = (update.Incarnation, update.Sequence, update.Closed, now);
            if (update.Full)
            {
                _entries.Clear();
            }

            foreach (var entry in update.Entries)
            {
                _entries[entry.Range] = entry;
            }

            foreach (var range in update.Dropped)
            {
                _entries.Remove(range);
            }
        }
    }
}
