namespace OrleansGeo.Protocol;

/// <summary>The newest cluster version that the sender reads. It travels in an envelope of its own.</summary>
[Encoded]
internal sealed class VersionReport : NodeMessage
{
    public required ClusterVersion Newest { get; init; }

    /// <summary>True if the receiver must answer with its own report.</summary>
    public required bool IsQuery { get; init; }
}
