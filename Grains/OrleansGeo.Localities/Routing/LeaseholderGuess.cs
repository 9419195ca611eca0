namespace OrleansGeo.Localities;

/// <summary>Chooses the voter to ask when the leaseholder of a range is not known.</summary>
internal static class LeaseholderGuess
{
    /// <summary>Returns the live voter that is first by lease preference, then by round-trip time, then by id; or none.</summary>
    /// <param name="core">The services of the gateway.</param>
    /// <param name="range">The range.</param>
    /// <param name="excluded">Nodes that were asked already.</param>
    public static NodeId Of(GatewayServices core, RangeDescriptor range, ICollection<NodeId>? excluded = null)
    {
        var best = NodeId.None;
        var bestRank = (Preference: 0, Rtt: 0L);
        foreach (var voter in range.Configuration.Voters)
        {
            if (range.Configuration.IsWitness(voter) || excluded?.Contains(voter) == true || !core.Host.IsLive(voter))
            {
                continue;
            }

            var place = core.RegionOf(voter) is { } region ? range.LeasePreferences.IndexOf(region, StringComparer.Ordinal) : -1;
            var rank = (place < 0 ? int.MaxValue : place, core.RttMicros(voter));
            if (!best.IsSome || rank.CompareTo(bestRank) < 0)
            {
                (best, bestRank) = (voter, rank);
            }
        }

        return best;
    }
}
