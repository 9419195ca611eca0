namespace OrleansGeo.Consensus;

/// <summary>Permission to serve strong reads of a range, given by its leader to another member.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Index">The leader's last entry. The grant is void until the member has appended it.</param>
/// <param name="Until">When the grant ends, on the leader's clock.</param>
internal readonly record struct ReadGrant(Term Term, LogIndex Index, MonoTime Until);

/// <summary>
/// Read grants let other members serve strong reads, in addition to the leader (docs/adr/0011-global-tables.md; Quorum Leases, SoCC 2014;
/// Bodega, 2025).
/// <para>
/// While a grant lives, no entry commits that its holder has not appended (<see cref="GrantedMatch"/>). The holder does not read a key for
/// which its log contains an unapplied write. So it misses no acknowledged write, provided that no other leader commits in the meantime:
/// </para>
/// <para>
/// <b>No other replica leads a newer term while a grant lives.</b> A grant ends no later than the lease that the leader had when giving it.
/// So a majority Q of every half has promised its votes until then, unless a promise is released early. Four events release a promise: the
/// leader says so, the leader campaigns in a newer term, the leader asks for a transfer, or a newer leader appears, to which the same
/// argument applies. So while its grants may live, this replica does none of the first three and votes for no other node, being in Q
/// itself. After a restart it cannot know its grants, and behaves like this for D. If a change of voters leaves Q behind, the joint
/// configuration stays until the new half has promised for as long (<see cref="TryLeaveJoint"/>).
/// </para>
/// </summary>
internal sealed partial class Replica
{
    /// <summary>Test builds only: an entry commits although a holder of a grant has not appended it.</summary>
    public const string BugCommitsWithoutHolder = "grants.commits-without-holder";

    /// <summary>Test builds only: promises are released, and votes given, while a grant lives.</summary>
    public const string BugLiftsPromise = "grants.lifts-promise";

    /// <summary>Test builds only: a grant does not name the entry that its holder must have appended.</summary>
    public const string BugNoIndex = "grants.no-index";

    /// <summary>Test builds only: a grant may last longer than the lease on which it depends.</summary>
    public const string BugOutlivesLease = "grants.outlives-lease";

    /// <summary>Test builds only: the joint configuration ends while a grant lives that only the outgoing voters protect.</summary>
    public const string BugLeavesPromises = "grants.leaves-promises";

    private const long AppendSlackMicros = 250_000;
    private const long RefusalMicros = 1_000_000;
    private const int RefusalDoublingsMax = 5;
    private const long ForgivenMicros = 60_000_000;
    private readonly List<Holder> _holders = [];
    private MonoTime _grantsEnd = MonoTime.Never;
    private MonoTime _presumedEnd = MonoTime.Never;
    private NodeId _pendingTransferTo;

    // The last entry that all holders have appended.
    private LogIndex GrantedMatch(MonoTime now)
    {
        var match = LastIndex;
        foreach (var holder in _holders)
        {
            if (holder.Until > now && !PlantedBug.Is(BugCommitsWithoutHolder))
            {
                match = LogIndex.Min(match, FindPeer(holder.Node)?.Match ?? default);
            }
        }

        return match;
    }

    /// <summary>
    /// Lets a member serve strong reads for the rest of this leader's lease. Returns null if this leader does not serve or is about to hand
    /// over. Also returns null if the member is unreachable, is being removed, or has left an append unanswered for longer than two round
    /// trips and 250 ms. A member that was this slow gets no grant for a while, longer each time.
    /// </summary>
    public ReadGrant? GrantReads(NodeId node, MonoTime now)
    {
        if (!MayServe(now) || _pendingTransferTo.IsSome || !Configuration!.Voters.Contains(Self) || !StaysMember(node) || !Heard(node, now)
            || FindPeer(node) is not { State: ProgressState.Replicate, IsLogOnly: false } peer)
        {
            return null;
        }

        var holder = HolderOf(node);
        if (now < holder.RefusedUntil)
        {
            return null;
        }

        if (now.MicrosSince(peer.OwesSince) > (2 * _support.RttMicros(node)) + AppendSlackMicros)
        {
            holder.Refuse(now);
            return null;
        }

        var until = now.AddMicros(_settings.SupportMicros);
        until = PlantedBug.Is(BugOutlivesLease) ? until : MonoTime.Min(LeaseUntil(now), until);
        holder.Until = MonoTime.Max(holder.Until, until);
        _grantsEnd = MonoTime.Max(_grantsEnd, until);
        return new(Term, PlantedBug.Is(BugNoIndex) ? default : LastIndex, until);
    }

    /// <summary>True while a grant may live that this leader gave to another node, one that isBeside relates to this one.</summary>
    public bool HoldsGrantBeside(NodeId node, Func<NodeId, NodeId, bool> isBeside, MonoTime now)
    {
        foreach (var holder in _holders)
        {
            if (holder.Until > now && holder.Node != node && isBeside(holder.Node, node))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// For a range with grants: a restarted replica that may have led does not know its grants, and assumes that they live.
    /// </summary>
    public void PresumeGrants(MonoTime now)
    {
        // A replica that fortified the leader of the current term has seen that leader, so all older grants have ended.
        if (Term.Value > 0 && !_leader.IsSome && !PlantedBug.Is(BugLiftsPromise))
        {
            _presumedEnd = now.AddMicros(_settings.SupportMicros);
        }
    }

    /// <summary>True while a grant that this replica gave, in any term, may live.</summary>
    public bool MayHaveGranted(MonoTime now) => now < GrantsEnd && !PlantedBug.Is(BugLiftsPromise);

    /// <summary>When all grants that this replica gave have ended.</summary>
    public MonoTime GrantsEnd => MonoTime.Max(_grantsEnd, _presumedEnd);

    // True if the node is also a full member in the configuration after a joint one.
    private bool StaysMember(NodeId node) =>
        (Configuration!.Voters.Contains(node) && !Configuration.IsWitness(node)) || Configuration.NonVoters.Contains(node);

    private Holder HolderOf(NodeId node)
    {
        foreach (var known in _holders)
        {
            if (known.Node == node)
            {
                return known;
            }
        }

        var holder = new Holder(node);
        _holders.Add(holder);
        return holder;
    }

    // The leader of a newer term proves that no older grant lives.
    private void EndPresumedGrants(MonoTime now)
    {
        Invariant.Holds(now >= _grantsEnd);
        _presumedEnd = MonoTime.Never;
    }

    private MonoTime NextGrantWake()
    {
        var wake = _pendingTransferTo.IsSome ? GrantsEnd : MonoTime.Forever;
        foreach (var holder in _holders)
        {
            wake = holder.Until != MonoTime.Never && _commit < LastIndex ? MonoTime.Min(wake, holder.Until) : wake;
        }

        return wake;
    }

    private void WakeGrants(MonoTime now)
    {
        var ended = false;
        foreach (var holder in _holders)
        {
            if (holder.Until != MonoTime.Never && holder.Until <= now)
            {
                holder.Until = MonoTime.Never;
                ended = true;
            }
        }

        if (ended)
        {
            TryCommit(null, now);
        }

        if (_pendingTransferTo.IsSome && !MayHaveGranted(now))
        {
            var target = _pendingTransferTo;
            _pendingTransferTo = NodeId.None;
            TransferLeadership(target, now);
        }
    }

    // A member that holds a grant stays in the configuration until the grant ends; otherwise nothing could commit. It gets no new grant.
    private bool KeepsGrantHolders(Configuration target, MonoTime now)
    {
        var stay = true;
        foreach (var holder in _holders)
        {
            if (holder.Until > now && !target.IsMember(holder.Node))
            {
                holder.RefusedUntil = MonoTime.Max(holder.RefusedUntil, now.AddMicros(2 * _settings.SupportMicros));
                stay = false;
            }
        }

        return stay;
    }

    private sealed class Holder(NodeId node)
    {
        private MonoTime _refusedAt = MonoTime.Never;
        private int _doublings;

        public NodeId Node => node;

        public MonoTime Until { get; set; } = MonoTime.Never;

        public MonoTime RefusedUntil { get; set; } = MonoTime.Never;

        public void Refuse(MonoTime now)
        {
            _doublings = now.MicrosSince(_refusedAt) > ForgivenMicros ? 0 : Math.Min(_doublings + 1, RefusalDoublingsMax);
            _refusedAt = now;
            RefusedUntil = now.AddMicros(RefusalMicros << _doublings);
        }
    }
}
