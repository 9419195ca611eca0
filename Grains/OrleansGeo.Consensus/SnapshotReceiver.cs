namespace OrleansGeo.Consensus;

/// <summary>The metadata of a snapshot part, as the receiver checks it. The engine keeps the content.</summary>
/// <param name="Snapshot">The sender's id of the snapshot.</param>
/// <param name="Point">The point in the log that the whole snapshot replaces.</param>
/// <param name="Position">The requested position; the part begins after it.</param>
/// <param name="Next">The position after the part.</param>
/// <param name="IsLast">True for the last part.</param>
/// <param name="IsIntact">True if the checksum is correct.</param>
internal sealed record SnapshotPartInfo(
    long Snapshot, SnapshotPoint Point, ReadOnlyMemory<byte> Position, ReadOnlyMemory<byte> Next, bool IsLast, bool IsIntact);

/// <summary>An action that a <see cref="SnapshotReceiver"/> requests. Actions are performed in order.</summary>
internal closed record SnapshotReceiverEffect
{
    /// <summary>Request the part after a position, of a given snapshot or, with id 0, of a new one that reaches an index.</summary>
    public sealed record Ask(NodeId Source, long Snapshot, LogIndex AtLeast, ReadOnlyMemory<byte> Position) : SnapshotReceiverEffect;

    /// <summary>Tell the source that it need not send a snapshot any more.</summary>
    public sealed record Cancel(NodeId Source, long Snapshot) : SnapshotReceiverEffect;

    /// <summary>Delete the staged parts.</summary>
    public sealed record Discard : SnapshotReceiverEffect;

    /// <summary>Stage the given part. It becomes visible only with <see cref="Install"/>.</summary>
    public sealed record Stage : SnapshotReceiverEffect;

    /// <summary>All parts are staged: install the snapshot if the replica accepts it.</summary>
    public sealed record Install(SnapshotPoint Point) : SnapshotReceiverEffect;
}

/// <summary>
/// The receiving side of a range's snapshots. It requests the part after the last one received, and repeats the request until a part
/// arrives, so it continues after a network failure. The request also acknowledges the received parts, and the sender then sends more; a
/// sender of an earlier version sends one part per request. A part counts only for the requested snapshot and position, so duplicate, late
/// and unrelated parts change nothing.
/// </summary>
/// <remarks>
/// A leader under load truncates its log continuously and offers newer and newer snapshots. The receiver does not abandon a snapshot for a
/// newer one of the same source; otherwise a snapshot that takes longer than the time between two offers would never arrive. It does
/// abandon it for another source, because a new leader makes offers when the old one is gone.
/// </remarks>
internal sealed class SnapshotReceiver
{
    private const int AttemptsMax = 12;
    private const long WaitMicros = 500_000;
    private const int BackoffMax = 4;
    private NodeId _source;
    private LogIndex _atLeast;
    private long _snapshot;
    private SnapshotPoint? _point;
    private ReadOnlyMemory<byte> _position;
    private int _attempts;

    /// <summary>When <see cref="Wake"/> is due; Forever while nothing is received.</summary>
    public MonoTime NextWake { get; private set; } = MonoTime.Forever;

    /// <summary>True from an offer until the snapshot is complete or abandoned.</summary>
    public bool IsReceiving { get; private set; }

    /// <summary>True if the source has neither sent a part nor repeated its offer for about 20 seconds.</summary>
    public bool IsSourceSilent => IsReceiving && _attempts > BackoffMax;

    /// <summary>The first log index needed after the snapshot being received; null if none is being received.</summary>
    public LogIndex? NeededFrom => IsReceiving ? (_point?.Index ?? _atLeast).Next : null;

    /// <summary>Handles an offer of a snapshot that reaches at least an index.</summary>
    public IReadOnlyList<SnapshotReceiverEffect> Offered(NodeId source, LogIndex atLeast, MonoTime now, long rttMicros)
    {
        if (!IsReceiving || source != _source)
        {
            _source = source;
            _atLeast = atLeast;
            IsReceiving = true;
            return Begin(now, rttMicros);
        }

        _atLeast = LogIndex.Max(_atLeast, atLeast);
        if (_attempts == 0)
        {
            return [];
        }

        // The source is reachable again. Repeat the unanswered request now instead of waiting for the long timeout.
        _attempts = 0;
        return [Ask(now, rttMicros)];
    }

    /// <summary>Handles a part.</summary>
    public IReadOnlyList<SnapshotReceiverEffect> Received(NodeId from, SnapshotPartInfo part, MonoTime now, long rttMicros)
    {
        if (!IsReceiving || from != _source || !part.IsIntact || !part.Position.Span.SequenceEqual(_position.Span)
            || (_snapshot != 0 && (part.Snapshot != _snapshot || part.Point != _point))
            || (!part.IsLast && part.Next.Span.SequenceEqual(part.Position.Span)))
        {
            return [];
        }

        _snapshot = part.Snapshot;
        _point = part.Point;
        _position = part.Next;
        _attempts = 0;
        var stage = new SnapshotReceiverEffect.Stage();
        if (!part.IsLast)
        {
            return [stage, Ask(now, rttMicros)];
        }

        // The last request acknowledges the last part.
        var last = Ask(now, rttMicros);
        End();
        return [stage, last, new SnapshotReceiverEffect.Install(part.Point)];
    }

    /// <summary>Handles the message that the source no longer has a snapshot.</summary>
    public IReadOnlyList<SnapshotReceiverEffect> Gone(NodeId from, long snapshot, MonoTime now, long rttMicros) =>
        IsReceiving && from == _source && snapshot == _snapshot && snapshot != 0 ? Begin(now, rttMicros) : [];

    /// <summary>
    /// Handles a part of a snapshot that can never be installed. Requests a later snapshot: the source would repeat this one forever.
    /// </summary>
    public IReadOnlyList<SnapshotReceiverEffect> Outdated(NodeId from, LogIndex index, MonoTime now, long rttMicros)
    {
        if (!IsReceiving || from != _source || (_snapshot == 0 ? index < _atLeast : index != _point!.Index))
        {
            return [];
        }

        _atLeast = LogIndex.Max(_atLeast, index.Next);
        return Begin(now, rttMicros);
    }

    /// <summary>
    /// Handles a part of a snapshot that cannot be installed now. Gives the snapshot up: the source sends one at a time, and the obstacle
    /// may go away only with one of the others.
    /// </summary>
    public IReadOnlyList<SnapshotReceiverEffect> Refused(NodeId from, long snapshot)
    {
        if (!IsReceiving || from != _source || (_snapshot != 0 && snapshot != _snapshot))
        {
            return [];
        }

        End();
        return [new SnapshotReceiverEffect.Discard(), new SnapshotReceiverEffect.Cancel(from, snapshot)];
    }

    /// <summary>Repeats the request, or gives up after too many attempts.</summary>
    public IReadOnlyList<SnapshotReceiverEffect> Wake(MonoTime now, long rttMicros)
    {
        if (now < NextWake)
        {
            return [];
        }

        if (++_attempts > AttemptsMax)
        {
            // The leader offers a snapshot again while this replica is a member.
            End();
            return [new SnapshotReceiverEffect.Discard()];
        }

        return [Ask(now, rttMicros)];
    }

    private IReadOnlyList<SnapshotReceiverEffect> Begin(MonoTime now, long rttMicros)
    {
        _snapshot = 0;
        _point = null;
        _position = default;
        _attempts = 0;
        return [new SnapshotReceiverEffect.Discard(), Ask(now, rttMicros)];
    }

    private SnapshotReceiverEffect.Ask Ask(MonoTime now, long rttMicros)
    {
        NextWake = now.AddMicros(((2 * rttMicros) + WaitMicros) << Math.Min(_attempts, BackoffMax));
        return new(_source, _snapshot, _atLeast, _position);
    }

    private void End()
    {
        IsReceiving = false;
        NextWake = MonoTime.Forever;
    }
}
