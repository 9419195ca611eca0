namespace OrleansGeo.Hosting;

/// <summary>A damaged store that a silo has set aside.</summary>
/// <param name="Successor">The name of the node that the silo runs now.</param>
/// <param name="LacksRoom">The disk is too full for both stores.</param>
internal readonly record struct DamageFacts(string Successor, bool LacksRoom);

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
    /// <summary>Call it while every range has a leaseholder, which has all acknowledged writes of its range.</summary>
    public static DamagedDataNeed NeedOf(SystemView view, IReadOnlySet<NodeId> live, DamageFacts store)
    {
        // The time of a recovery proves nothing: the node may have been down since before it.
        if (store.Successor == NodeNames.SiloOf(store.Successor) || !view.QuorumRecoveries.IsEmpty
            || view.Recovery?.Lost.Any(lost => NodeNames.HaveSameSilo(lost.Name, store.Successor)) == true)
        {
            return DamagedDataNeed.Unknown;
        }

        var ranges = view.RangesByStart.Values;
        if (view.Nodes.Values.All(node => node.Name != store.Successor)
            || !ranges.All(range => IsMajorityLive(range.Configuration.Voters) && IsMajorityLive(range.Configuration.OutgoingVoters)))
        {
            return DamagedDataNeed.UntilRepaired;
        }

        var earlier = view.Nodes.Values.Where(node => node.Name != store.Successor && NodeNames.HaveSameSilo(node.Name, store.Successor));
        return earlier.Any(node => view.HoldsReplicas(node.Id)) && !store.LacksRoom ? DamagedDataNeed.UntilRepaired : DamagedDataNeed.None;

        bool IsMajorityLive(ImmutableArray<NodeId> voters) => voters.IsEmpty || 2 * voters.Count(live.Contains) > voters.Length;
    }
}
