namespace OrleansGeo.Placement;

/// <summary>A range with what determines the cost of its reads and writes. Pure.</summary>
/// <param name="Id">The id of the range.</param>
/// <param name="Table">The table as <c>db.table</c>.</param>
/// <param name="Leaseholder">The node that handles writes.</param>
/// <param name="Home">The region of the leaseholder.</param>
/// <param name="Voters">The voters of the range.</param>
/// <param name="Outgoing">The outgoing voters while the range changes its voters; otherwise empty.</param>
/// <param name="Responders">For a global table, the regions besides the home that also serve strong reads. Each must have a write before it
/// is acknowledged.</param>
internal sealed record CostedRange(
    long Id, string Table, string Leaseholder, string Home, IReadOnlyList<VoterPlace> Voters, IReadOnlyList<VoterPlace> Outgoing,
    ImmutableArray<string> Responders)
{
    /// <summary>The work of a strong read from a region.</summary>
    public RequestWork Read(string caller)
    {
        var (where, why, to) = Responders.Contains(caller)
            ? ($"the replica that serves strong reads in {caller}", $"{Table} is global: each region serves its own strong reads", caller)
            : ($"{Leaseholder}, its leaseholder", caller == Home
                ? $"the leaseholder is in {Home} too and asks no other replica"
                : $"the leaseholder serves strong reads of {Table}, in {Home}", Home);
        return new RequestWork.Trip(Id, $"read {Table} at {where}", why, caller, to);
    }

    /// <summary>The work of a stale read from a replica that has all writes up to the requested timestamp.</summary>
    public RequestWork ReadStale(string caller, string node, string region) => new RequestWork.Trip(
        Id, $"read {Table} at {node}, at a past timestamp",
        $"{node} in {region} has all writes up to that timestamp and asks no other replica", caller, region);

    /// <summary>The work of a write from a region: to the leaseholder, which answers when all required replicas have the write.</summary>
    public RequestWork Write(string caller, RegionRtts rtts)
    {
        var (to, why) = FarthestNeeded(rtts);
        return RequestWork.Then(
            new RequestWork.Trip(
                Id, $"send the write to {Leaseholder}, the leaseholder",
                $"the leaseholder handles writes of {Table}, in {Home}", caller, Home),
            new RequestWork.Trip(Id, "replicate the write", why, Home, to));
    }

    private (string Region, string Why) FarthestNeeded(RegionRtts rtts)
    {
        var (quorum, other) = (Majority(Voters, rtts), Outgoing.Count == 0 ? Home : Majority(Outgoing, rtts));
        quorum = rtts.CompareDistance(Home, other, quorum) > 0 ? other : quorum;
        var farthest = Responders.Append(quorum).Aggregate((one, next) => rtts.CompareDistance(Home, next, one) > 0 ? next : one);
        return !Responders.IsEmpty
            ? (farthest, $"each region that serves strong reads of {Table} must have the write first; the farthest is {farthest}")
            : quorum == Home ? (Home, $"a majority of its voters is in {Home}")
            : (quorum, $"the nearest majority of its voters extends to {quorum}");
    }

    // The region of the last voter that completes a majority, counting the nearest voters first. Voters that are down do not count.
    private string Majority(IReadOnlyList<VoterPlace> voters, RegionRtts rtts)
    {
        var regions = voters.Where(static voter => voter.Live).Select(static voter => voter.Region).ToList();
        regions.Sort((one, other) => rtts.CompareDistance(Home, one, other));
        return regions.Count == 0 ? Home : regions[Math.Min(voters.Count / 2, regions.Count - 1)];
    }
}
