namespace OrleansGeo.Protocol;

/// <summary>Asks for the wall clock of a node, or answers. It travels in an envelope of its own.</summary>
[Encoded]
internal sealed class ClockReport : NodeMessage
{
    /// <summary>Identifies the measurement of the asking node. The answer repeats it.</summary>
    public required long Measurement { get; init; }

    /// <summary>The reading of the sender's wall clock, trusted or not; null in a query.</summary>
    public required long? WallMillis { get; init; }
}
