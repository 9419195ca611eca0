namespace OrleansGeo.Hosting;

/// <summary>A damaged store that a silo has set aside.</summary>
/// <param name="Successor">The name of the node that the silo runs now.</param>
/// <param name="Found">The time at which the damage was found.</param>
/// <param name="LacksRoom">The disk is too full for both stores.</param>
internal readonly record struct DamageFacts(string Successor, HlcTimestamp Found, bool LacksRoom);

/// <summary>Whether the cluster may still need a damaged store.</summary>
internal enum DamagedDataNeed
{
    /// <summary>Other nodes have all its data.</summary>
    None,

    /// <summary>It is kept until the repair is complete.</summary>
    UntilRepaired,

    /// <summary>It may have writes that no other node has. Only an operator can decide.</summary>
    Unknown,
}

/// <summary>Decides when a damaged store may be deleted. Pure.</summary>
internal static class DamageRules
{
    // The clock of the damaged node may have been ahead of the cluster's.
    private const long ClockMarginMs = 3_600_000;

    /// <summary>Call it while every range has a leaseholder, which has all acknowledged writes of its range.</summary>
    public static DamagedDataNeed NeedOf(SystemView view, IReadOnlySet<NodeId> live, DamageFacts store)
    {
        if (store.Successor == NodeNames.SiloOf(store.Successor)
            || view.QuorumRecoveries.Values.Any(recovery => recovery.At.AddMillis(ClockMarginMs) >= store.Found))
        {
            return DamagedDataNeed.Unknown;
        }

        var ranges = view.RangesByStart.Values;
        if (view.Nodes.Values.All(node => node.Name != store.Successor)
            || !ranges.All(range => IsMajorityLive(range.Configuration.Voters) && IsMajorityLive(range.Configuration.OutgoingVoters)))
        {
            return DamagedDataNeed.UntilRepaired;
        }

        // A node follows the system range until its record is removed.
        var earlier = view.Nodes.Values.Where(node => node.Name != store.Successor && NodeNames.HaveSameSilo(node.Name, store.Successor));
        var holdsReplicas = earlier.Any(node => ranges.Any(range =>
            range.Id == SystemKeys.RangeId ? range.Configuration.IsVoter(node.Id) : range.Configuration.IsMember(node.Id)));
        return holdsReplicas && !store.LacksRoom ? DamagedDataNeed.UntilRepaired : DamagedDataNeed.None;

        bool IsMajorityLive(ImmutableArray<NodeId> voters) => voters.IsEmpty || 2 * voters.Count(live.Contains) > voters.Length;
    }
}
