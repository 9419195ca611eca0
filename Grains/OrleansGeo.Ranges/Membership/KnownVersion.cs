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

    /// <summary>The newest version of any envelope that has arrived.</summary>
    public ClusterVersion Received { get; set; } = ClusterVersion.Initial;

    public ClusterVersion Current => Received > node.System.Version ? Received : node.System.Version;

    public void Observe(Envelope envelope)
    {
        if (envelope.Version > Received && !PlantedBug.Is(BugIgnoresEnvelopes))
        {
            Received = envelope.Version;
        }
    }
}
