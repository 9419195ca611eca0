namespace OrleansGeo.Ranges;

/// <summary>
/// Knows which replicas on live nodes could not acknowledge a write now, so that no node reports a range as safe that is not. Each node
/// tells all others what only it knows (<see cref="UnfitReplicas"/>), and sends nothing while all is well. No decision about consistency
/// depends on this.
/// </summary>
internal sealed class ReplicaHealth(Node node)
{
    /// <summary>Test builds only: every replica on a live node counts.</summary>
    public const string BugCountsLagging = "survival.counts-lagging-voters";

    private const long RepeatMicros = 2_000_000;
    private const long ValidMicros = 3 * RepeatMicros;

    private readonly SortedDictionary<NodeId, (HashSet<ReplicaPlace> Replicas, MonoTime Until)> _reports = [];
    private ImmutableArray<ReplicaPlace> _sent = [];
    private MonoTime _repeatAt;

    /// <summary>The voters that lag behind this node's leaders.</summary>
    public LaggingVoters Lagging { get; } = new(node);

    /// <summary>True if a replica could acknowledge a write now, as far as this node knows.</summary>
    public bool IsFit(RangeId range, NodeId member)
    {
        if (!node.IsLive(member) || PlantedBug.Is(BugCountsLagging))
        {
            return node.IsLive(member);
        }

        // The system range has a reserve of space.
        return (range == SystemKeys.RangeId || !node.Liveness.IsLowOnSpace(member)) && !node.PeerClocks.Rejects(member)
            && (_reports.Count == 0 || !IsReported(new(range, member)));
    }

    /// <summary>Publishes what this node knows. Call it in every housekeeping pass.</summary>
    public void Run()
    {
        var now = node.Clock.Mono();
        foreach (var expired in _reports.Where(report => now >= report.Value.Until).Select(static report => report.Key).ToArray())
        {
            _reports.Remove(expired);
        }

        ImmutableArray<ReplicaPlace> unfit = [.. Lagging.All(),
            .. node.Supervisor.FailedRanges.Select(range => new ReplicaPlace(range, node.Id))];
        if (unfit.SequenceEqual(_sent) && (unfit.IsEmpty || now < _repeatAt))
        {
            return;
        }

        (_sent, _repeatAt) = (unfit, now.AddMicros(RepeatMicros));
        Receive(node.Id, new() { Replicas = unfit });
        foreach (var peer in node.Peers)
        {
            node.Messages.SendAlone(peer, new UnfitReplicas { Replicas = unfit }, Lane.Normal);
        }
    }

    /// <summary>Replaces the report of a node.</summary>
    public void Receive(NodeId from, UnfitReplicas report)
    {
        if (report.Replicas.IsEmpty)
        {
            _reports.Remove(from);
        }
        else
        {
            _reports[from] = ([.. report.Replicas], node.Clock.Mono().AddMicros(ValidMicros));
        }
    }

    private bool IsReported(ReplicaPlace replica) => _reports.Values.Any(report => report.Replicas.Contains(replica));
}
