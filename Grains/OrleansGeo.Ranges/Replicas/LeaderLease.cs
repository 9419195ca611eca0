using OrleansGeo.Consensus;

namespace OrleansGeo.Ranges;

/// <summary>Whether a replica may serve requests as the leaseholder, and what a caller learns if it may not.</summary>
internal interface ILease
{
    /// <summary>The leader that this replica knows.</summary>
    NodeId Leader { get; }

    /// <summary>The highest timestamp that a quorum has reserved for the reads of this leader.</summary>
    HlcTimestamp Bound { get; }

    /// <summary>True for a leader or a candidate: it knows within a round trip whether it serves.</summary>
    bool LeadsSoon { get; }

    bool MayServe();

    /// <summary>True if this replica hears no majority of the voters.</summary>
    bool KnowsNoQuorum();

    RangeOutcome.NotLeaseholder NotLeaseholder(bool ambiguous = false);
}

internal sealed class LeaderLease(DurableLog log, NodeId self, NodeClock clock, StoreLiveness liveness, MonoTime startGraceEnds) : ILease
{
    public NodeId Leader => log.Core.Leader;

    public HlcTimestamp Bound => log.Core.Bound;

    public bool LeadsSoon => log.Core.Role == ReplicaRole.Candidate || (log.Core.IsLeader && !log.Core.IsTransferring);

    public bool MayServe() => log.Core.MayServe(clock.Mono());

    public bool KnowsNoQuorum()
    {
        var now = clock.Mono();
        return log.Descriptor is { Configuration: var configuration }
            && configuration.IsMember(self)
            && (!HearsMajority(configuration.Voters, now) || (configuration.IsJoint && !HearsMajority(configuration.OutgoingVoters, now)));
    }

    public RangeOutcome.NotLeaseholder NotLeaseholder(bool ambiguous = false) =>
        new(log.Core.IsTransferring ? NodeId.None : log.Core.Leader, ambiguous, KnowsNoQuorum(), log.Descriptor);

    private bool HearsMajority(ImmutableArray<NodeId> voters, MonoTime now)
    {
        var heard = 0;
        foreach (var voter in voters)
        {
            // A node that has just started has not heard the others yet. That does not mean that they are lost.
            heard += voter == self || liveness.MayHear(voter, now)
                || (now < startGraceEnds && liveness.LastHeardMicros(voter, now) is null) ? 1 : 0;
        }

        return heard > voters.Length / 2;
    }
}
