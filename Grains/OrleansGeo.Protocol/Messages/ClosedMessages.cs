namespace OrleansGeo.Protocol;

/// <summary>A range in a <see cref="ClosedUpdate"/>.</summary>
/// <param name="Range">The range.</param>
/// <param name="Index">A replica that has applied this index has every write at or below the closed timestamp.</param>
/// <param name="Closed">
/// The range's own closed timestamp while writes are in flight. Null when the update's timestamp applies until the range is listed again.
/// </param>
[Encoded]
internal readonly record struct ClosedEntry(RangeId Range, LogIndex Index, HlcTimestamp? Closed);

/// <summary>
/// The closed timestamps of all ranges that a node leads. A range that was listed without a timestamp of its own follows the timestamp of
/// later updates without being listed again, so ten thousand idle ranges cost one number.
/// </summary>
[Encoded]
internal sealed class ClosedUpdate : NodeMessage
{
    public required Incarnation Incarnation { get; init; }

    /// <summary>The number of the previous update plus one. After a gap, the receiver requests a full update.</summary>
    public required long Sequence { get; init; }

    /// <summary>True when <see cref="Entries"/> lists every range.</summary>
    public required bool Full { get; init; }

    public required HlcTimestamp Closed { get; init; }

    public required ClosedEntry[] Entries { get; init; }

    public required RangeId[] Dropped { get; init; }
}

/// <summary>Requests a full <see cref="ClosedUpdate"/> from a node.</summary>
[Encoded]
internal sealed class ClosedResync : NodeMessage;
