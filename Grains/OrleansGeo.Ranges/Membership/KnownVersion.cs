namespace OrleansGeo.Ranges;

/// <summary>
/// The cluster version as far as this node knows it. Its own replica of the system range may be behind, or empty after a join, while its
/// other replicas already serve. A message in an older version would silently lack fields that its receiver relies on. No node writes a
/// version before the cluster has it, so the envelopes of other nodes prove the version too.
/// </summary>
internal sealed class KnownVersion(Node node)
{
    /// <summary>Test builds only: a node takes the version from its own replica of the system range alone.</summary>
    public const string BugIgnoresEnvelopes = "versions.ignores-envelopes";

    /// <summary>Test builds only: a node processes the messages of a build that is older than the previous release.</summary>
    public const string BugHearsOlderBuilds = "versions.hears-older-builds";

    private const long FirstReportMicros = 10_000_000;
    private const long ReportMicros = 60_000_000;

    private readonly Dictionary<NodeId, MonoTime> _reportAt = [];

    /// <summary>The newest version of any envelope that has arrived.</summary>
    public ClusterVersion Received { get; set; } = ClusterVersions.Minimum;

    public ClusterVersion Current => Received > node.System.Version ? Received : node.System.Version;

    public void Observe(Envelope envelope)
    {
        // The request of a new seed states the version of its build, not that of the cluster.
        if (envelope.Version > Received && envelope.Messages is not [SeedAdmissionMessage] && !PlantedBug.Is(BugIgnoresEnvelopes))
        {
            Received = envelope.Version;
        }
    }

    /// <summary>
    /// True if this node must ignore an envelope because of the build of its sender. That is a node that works below the minimum version,
    /// or a new seed with an older build than this one. Such a build cannot read the envelopes of this node either.
    /// </summary>
    public bool Refuses(Envelope envelope)
    {
        var isTooOld = envelope.Messages is [SeedAdmissionMessage { Kind: SeedAdmissionKind.Request }]
            ? envelope.Version < ClusterVersions.Newest
            : envelope.IsOfRanges && envelope.Version < ClusterVersions.Minimum;
        if (!isTooOld || PlantedBug.Is(BugHearsOlderBuilds))
        {
            return false;
        }

        // A node of the previous release states too low a version only for a moment after it has joined. So the first report waits.
        var now = node.Clock.Mono();
        if (!_reportAt.TryAdd(envelope.From, now.AddMicros(FirstReportMicros)) && now >= _reportAt[envelope.From])
        {
            _reportAt[envelope.From] = now.AddMicros(ReportMicros);
            node.Events.OlderBuildIgnored(node, envelope.From);
        }

        return true;
    }
}
