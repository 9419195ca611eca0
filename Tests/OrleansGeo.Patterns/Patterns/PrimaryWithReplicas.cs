namespace OrleansGeo.Patterns;

/// <summary>
/// A primary with read replicas in every region. The replicas form a tree: the primary ships its log asynchronously to the replicas in its
/// own region and to one replica in each other region, which passes it on. Without the primary the service is read-only, until a person
/// promotes a replica.
/// </summary>
internal sealed class PrimaryWithReplicas() : SinglePrimaryPattern(
    "replicas",
    "Primary with a tree of read replicas",
    [Places.EastA, Places.EastB, Places.Neighbour, Places.WestA, Places.WestB, Places.EuropeA, Places.EuropeB])
{
    public override Server Start(Machine machine) => new ReplicaServer(machine, Machines);

    /// <summary>Promotes the replica with the longest log. During a cut the primary still runs, so the person only waits.</summary>
    public override void Repair(Lab lab, Fault fault)
    {
        var servers = lab.Servers<ReplicaServer>().ToList();
        if (!servers.Exists(static server => server.IsPrimary))
        {
            var best = servers.OrderByDescending(static server => server.Length).First();
            lab.TakeStep($"promote {best.Id}", best, best.TakeOverAsync);
        }
    }

    private sealed class ReplicaServer(Machine machine, ImmutableArray<NodeId> machines) : LogServer(machine)
    {
        protected override IEnumerable<NodeId> Followers => machines.Where(other => other != Primary && ParentOf(other) == Id);

        /// <summary>A replica answers reads with whatever it has, however old.</summary>
        public override Service Service => TakesWrites ? Service.ReadsAndWrites : IsCurrent ? Service.Reads : Service.None;

        private NodeId ParentOf(NodeId replica)
        {
            var region = Places.Of(replica).Region;
            var first = machines.First(other => Places.Of(other).Region == region);
            return region == Places.Of(Primary).Region || replica == first ? Primary : first;
        }
    }
}
