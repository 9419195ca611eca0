using Orleans.Runtime;

namespace OrleansGeo.Grains;

/// <summary>
/// Finds the current address of a silo by its name, or by that of its node (<see cref="NodeNames"/>). The address changes with every start.
/// The membership may be outdated: a silo that is called by mistake rejects the call.
/// </summary>
internal sealed class SiloDirectory(IClusterMembershipService membership)
{
    private SilosByName _cached = new(null, []);

    /// <summary>Returns the newest silo with a name that is not known to be dead; null if there is none.</summary>
    public SiloAddress? Find(string node)
    {
        var snapshot = membership.CurrentSnapshot;
        var cached = _cached;
        if (!ReferenceEquals(cached.Snapshot, snapshot))
        {
            _cached = cached = Read(snapshot);
        }

        return cached.Silos.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(NodeNames.SiloSpanOf(node), out var silo) ? silo : null;
    }

    /// <summary>Returns the silos of all names but one.</summary>
    public IReadOnlyList<SiloAddress> Others(string node)
    {
        Find(node);
        return [.. _cached.Silos.Where(silo => silo.Key != node).Select(silo => silo.Value)];
    }

    /// <summary>Returns all silos but one, including others with the same name.</summary>
    public IReadOnlyList<SiloAddress> Besides(SiloAddress silo) =>
        [.. membership.CurrentSnapshot.Members.Values.Where(IsCallable).Select(member => member.SiloAddress).Where(at => !at.Equals(silo))];

    /// <summary>Returns whether a silo has joined the cluster and is not leaving it.</summary>
    public bool IsActive(SiloAddress silo) => membership.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.Active;

    /// <summary>Returns whether a silo has been active and is not known to be dead.</summary>
    public bool WasActive(SiloAddress silo) =>
        membership.CurrentSnapshot.Members.TryGetValue(silo, out var member) && IsCallable(member) && member.Status != SiloStatus.Joining;

    private static SilosByName Read(ClusterMembershipSnapshot snapshot)
    {
        var silos = new Dictionary<string, SiloAddress>(StringComparer.Ordinal);
        foreach (var member in snapshot.Members.Values.Where(IsCallable).OrderBy(member => member.SiloAddress.Generation))
        {
            silos[member.Name] = member.SiloAddress;
        }

        return new(snapshot, silos);
    }

    // A silo that is joining or leaving can be called: its node runs until it stops itself.
    private static bool IsCallable(ClusterMember member) =>
        member.Status is SiloStatus.Joining or SiloStatus.Active or SiloStatus.ShuttingDown or SiloStatus.Stopping;

    private sealed record SilosByName(ClusterMembershipSnapshot? Snapshot, Dictionary<string, SiloAddress> Silos);
}
