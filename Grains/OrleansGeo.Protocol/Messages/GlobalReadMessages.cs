namespace OrleansGeo.Protocol;

/// <summary>
/// Requests a lease to serve strong reads of the global ranges that the receiver leads. The leader itself determines the ranges, from what
/// it knows of the regions. So the request has the same size however many ranges there are.
/// </summary>
[Encoded]
internal sealed class GlobalReadLeaseRequest : NodeMessage
{
    /// <summary>The incarnation of the requesting node.</summary>
    public required Incarnation Incarnation { get; init; }

    /// <summary>
    /// The time of the request by the clock of the requesting node. The answer returns it, and only the requesting node uses it.
    /// </summary>
    public required MonoTime SentAt { get; init; }

    /// <summary>The incarnation of the leader's node that sent the last update which the requesting node applied.</summary>
    public required Incarnation KnownIncarnation { get; init; }

    /// <summary>The number of that update; 0 when there is none.</summary>
    public required long Known { get; init; }
}

/// <summary>A range in a <see cref="GlobalReadLeaseUpdate"/>.</summary>
/// <param name="Range">The range.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="Index">The leader's last entry. The lease is not valid until the requesting node has appended it.</param>
[Encoded]
internal readonly record struct GlobalReadLeaseEntry(RangeId Range, Term Term, LogIndex Index);

/// <summary>
/// Grants leases to serve strong reads, for all ranges of one leader's node at once: the listed ranges, and those listed earlier in which
/// nothing was proposed since.
/// </summary>
[Encoded]
internal sealed class GlobalReadLeaseUpdate : NodeMessage
{
    /// <summary>The incarnation of the leader's node.</summary>
    public required Incarnation Incarnation { get; init; }

    /// <summary>The incarnation of the requesting node for which the update is valid.</summary>
    public required Incarnation AskerIncarnation { get; init; }

    /// <summary>The time of the request, by the clock of the requesting node.</summary>
    public required MonoTime AskedAt { get; init; }

    /// <summary>The number of the previous update plus one.</summary>
    public required long Sequence { get; init; }

    /// <summary>The number of the update that this one changes; 0 when this one lists every range.</summary>
    public required long Base { get; init; }

    /// <summary>How long the leases are valid, in microseconds from the time of the request; 0 when the update has no range.</summary>
    public required long ValidMicros { get; init; }

    /// <summary>No more writes will have timestamps at or below this, except entries up to the listed indexes.</summary>
    public required HlcTimestamp Ceiling { get; init; }

    /// <summary>The clock of the leader's node. It is at or above the timestamps of everything that the node has applied.</summary>
    public required HlcTimestamp Clock { get; init; }

    public required GlobalReadLeaseEntry[] Entries { get; init; }

    public required RangeId[] Dropped { get; init; }
}
