namespace OrleansGeo.Ranges;

/// <summary>The next action of a <see cref="SnapshotSender"/>, for the engine to perform.</summary>
internal closed record SnapshotSenderEffect
{
    /// <summary>Take a snapshot of a range that has applied at least an index, then call <see cref="SnapshotSender.Opened"/>.</summary>
    public sealed record Open(long Snapshot, RangeId Range, LogIndex AtLeast, NodeId To) : SnapshotSenderEffect;

    /// <summary>Send the part after a position, then call <see cref="SnapshotSender.Sent"/>.</summary>
    public sealed record SendPart(long Snapshot, NodeId To, ReadOnlyMemory<byte> Position) : SnapshotSenderEffect;

    /// <summary>Release a snapshot.</summary>
    public sealed record Close(long Snapshot) : SnapshotSenderEffect;
}

/// <summary>
/// The sending side of all snapshots of a node. Each receiver has a queue, which is served one snapshot after the other, first come, first
/// served; receivers take turns. A new request never ends a transfer that makes progress. A receiver that is silent about its snapshot
/// loses its turn, and later its place.
/// <para>
/// The parts of a snapshot are sent without waiting for each other, as far as the window of the receiver allows. A request for the part
/// after a position acknowledges everything before it; if it is repeated, the parts after it were lost and are sent again. The window
/// grows while parts are acknowledged as fast as the fastest one was, and shrinks when they begin to queue in the network, because
/// heartbeats may share the connection.
/// </para>
/// </summary>
/// <param name="firstId">Above every id that this node used before its last restart. If an id named a second snapshot, a receiver could
/// combine parts of both.</param>
/// <param name="bytesPerSecond">The most that this node sends.</param>
internal sealed class SnapshotSender(long firstId, long bytesPerSecond)
{
    /// <summary>Most bytes in flight to one receiver.</summary>
    public const long WindowBytesMax = 8 << 20;

    /// <summary>Most snapshots that one receiver waits for. Further requests are dropped; the receiver repeats them.</summary>
    public const int TransfersMax = 10_000;

    /// <summary>Silence after which a transfer is removed.</summary>
    public const long IdleMicros = 10_000_000;

    /// <summary>Silence after which the receiver's next transfer begins. A receiver repeats a request within about a second.</summary>
    public const long TurnMicros = 4_000_000;

    // More delay than this in the network shrinks the window.
    private const long QueueMicros = 100_000;
    private const long PollMicros = 250_000;
    private const int BackoffMax = 4;
    private readonly SortedDictionary<NodeId, Receiver> _receivers = [];
    private readonly Queue<long> _closed = [];
    private long _nextId = firstId;
    private MonoTime _freeAt = MonoTime.Never;
    private MonoTime _expireAt = MonoTime.Never;
    private (Receiver Receiver, Transfer Transfer) _served;

    private sealed class Receiver
    {
        // In the order of their requests.
        private readonly List<Transfer> _transfers = [];
        private readonly Dictionary<RangeId, Transfer> _byRange = [];

        public int Count => _transfers.Count;

        public List<Part> InFlight { get; } = [];

        public long WindowBytes { get; set; } = 256 << 10;

        public long FastestMicros { get; set; } = long.MaxValue;

        public long LatestMicros { get; set; } = 500_000;

        public MonoTime ServedAt { get; set; } = MonoTime.Never;

        // A receiver of the previous version does not acknowledge the last part. When its answer is overdue, other snapshots may be sent.
        public bool IsFull(MonoTime now) =>
            InFlight.Sum(part => part.Of.IsAllSent && IsOverdue(part, now) ? 0 : part.Bytes) >= WindowBytes;

        public bool IsOverdue(Part part, MonoTime now) =>
            now >= part.SentAt.AddMicros((PollMicros + (2 * LatestMicros)) << part.Of.Resends);

        public Transfer? Next(MonoTime now) =>
            IsFull(now) ? null : _transfers.Find(transfer => !transfer.IsAllSent && now < transfer.AskedAt.AddMicros(TurnMicros));

        public Transfer? Find(RangeId range) => _byRange.GetValueOrDefault(range);

        public Transfer Add(RangeId range)
        {
            var transfer = new Transfer(range);
            _transfers.Add(transfer);
            _byRange.Add(range, transfer);
            return transfer;
        }

        public void Remove(Transfer transfer)
        {
            _transfers.Remove(transfer);
            _byRange.Remove(transfer.Range);
        }

        public List<Transfer> RemoveSilent(MonoTime now)
        {
            var silent = _transfers.FindAll(transfer => now >= transfer.AskedAt.AddMicros(IdleMicros));
            if (silent.Count > 0)
            {
                _transfers.RemoveAll(transfer => now >= transfer.AskedAt.AddMicros(IdleMicros));
                silent.ForEach(transfer => _byRange.Remove(transfer.Range));
            }

            return silent;
        }
    }

    private sealed class Transfer(RangeId range)
    {
        public RangeId Range => range;

        // 0 until its turn comes.
        public long Id { get; set; }

        public LogIndex AtLeast { get; set; }

        public LogIndex Index { get; set; }

        public MonoTime AskedAt { get; set; }

        public ReadOnlyMemory<byte> Acknowledged { get; set; }

        public ReadOnlyMemory<byte> Sent { get; set; }

        public bool IsAllSent { get; set; }

        public int Resends { get; set; }
    }

    private sealed record Part(Transfer Of, ReadOnlyMemory<byte> Next, long Bytes, MonoTime SentAt);

    /// <summary>When to call <see cref="Next"/> again after it returned null.</summary>
    public MonoTime NextWake(MonoTime now) =>
        _receivers.Count == 0 ? MonoTime.Forever : now < _freeAt ? _freeAt : now.AddMicros(PollMicros);

    /// <summary>
    /// A receiver requests the part after a position of a snapshot, or with id 0 a new snapshot that reaches at least an index. False if
    /// the snapshot no longer exists.
    /// </summary>
    public bool Requested(NodeId by, RangeId range, long snapshot, LogIndex atLeast, ReadOnlyMemory<byte> position, MonoTime now)
    {
        var receiver = _receivers.GetValueOrDefault(by) ?? new();
        var transfer = receiver.Find(range);
        if (snapshot != 0 && transfer?.Id != snapshot)
        {
            return false;
        }

        if (transfer is null && receiver.Count < TransfersMax)
        {
            _receivers[by] = receiver;
            transfer = receiver.Add(range);
        }

        if (transfer is null)
        {
            return true;
        }

        transfer.AskedAt = now;
        transfer.AtLeast = LogIndex.Max(transfer.AtLeast, atLeast);
        if (snapshot == 0 && transfer.Id != 0 && (transfer.Index < atLeast || transfer.Acknowledged.Length > 0))
        {
            // The log no longer reaches back to the snapshot, or the receiver lost what it had. The transfer keeps its place.
            Close(receiver, transfer);
        }
        else if (snapshot != 0 && transfer.IsAllSent && position.Span.SequenceEqual(transfer.Sent.Span))
        {
            Close(receiver, transfer);
            receiver.Remove(transfer);
        }
        else if (position.Span.SequenceCompareTo(transfer.Acknowledged.Span) > 0)
        {
            Acknowledge(receiver, transfer, position, now);
        }
        else if (transfer.Id != 0)
        {
            ResendIfLost(receiver, transfer, now);
        }

        return true;
    }

    /// <summary>A receiver refuses a snapshot. If it requests the range again, it waits behind its other requests.</summary>
    public void Cancelled(NodeId by, RangeId range, long snapshot)
    {
        if (_receivers.GetValueOrDefault(by) is { } receiver && receiver.Find(range) is { } transfer && transfer.Id == snapshot)
        {
            Close(receiver, transfer);
            receiver.Remove(transfer);
        }
    }

    /// <summary>The next action; null when there is none before <see cref="NextWake"/>. Call it after every input until then.</summary>
    public SnapshotSenderEffect? Next(MonoTime now)
    {
        Expire(now);
        if (_closed.TryDequeue(out var closed))
        {
            return new SnapshotSenderEffect.Close(closed);
        }

        var (to, receiver) = _receivers.OrderBy(known => known.Value.ServedAt).FirstOrDefault(known => known.Value.Next(now) is not null);
        if (now < _freeAt || receiver?.Next(now) is not { } transfer)
        {
            return null;
        }

        _served = (receiver, transfer);
        if (transfer.Id != 0)
        {
            return new SnapshotSenderEffect.SendPart(transfer.Id, to, transfer.Sent);
        }

        transfer.Id = _nextId++;
        return new SnapshotSenderEffect.Open(transfer.Id, transfer.Range, transfer.AtLeast, to);
    }

    /// <summary>
    /// The snapshot of the last <see cref="SnapshotSenderEffect.Open"/> was taken at an index; null if this node cannot take it now. Then
    /// the receiver requests it again.
    /// </summary>
    public void Opened(LogIndex? index)
    {
        var (receiver, transfer) = _served;
        Invariant.Holds(!(index < transfer.AtLeast));
        transfer.Index = index ?? default;
        if (index is null)
        {
            receiver.Remove(transfer);
        }
    }

    /// <summary>The part of the last <see cref="SnapshotSenderEffect.SendPart"/> was sent, up to a position.</summary>
    public void Sent(ReadOnlyMemory<byte> next, long bytes, bool isLast, MonoTime now)
    {
        var (receiver, transfer) = _served;
        (transfer.Sent, transfer.IsAllSent) = (next, isLast);
        receiver.InFlight.Add(new(transfer, next, bytes, now));
        receiver.ServedAt = now;
        _freeAt = MonoTime.Max(now, _freeAt).AddMicros(bytes * 1_000_000 / bytesPerSecond);
    }

    // This looks at every transfer, so it does not run for every request.
    private void Expire(MonoTime now)
    {
        if (now < _expireAt)
        {
            return;
        }

        _expireAt = now.AddMicros(PollMicros);
        foreach (var (node, receiver) in _receivers.ToArray())
        {
            foreach (var part in receiver.InFlight.FindAll(part => now >= part.SentAt.AddMicros(TurnMicros)))
            {
                receiver.InFlight.Remove(part);
                if (!part.Of.IsAllSent)
                {
                    SendAgain(receiver, part.Of);
                }
            }

            foreach (var silent in receiver.RemoveSilent(now))
            {
                Close(receiver, silent);
            }

            if (receiver.Count == 0)
            {
                _receivers.Remove(node);
            }
        }
    }

    private static void Acknowledge(Receiver receiver, Transfer transfer, ReadOnlyMemory<byte> position, MonoTime now)
    {
        if (receiver.InFlight.Find(part => part.Of == transfer && part.Next.Span.SequenceEqual(position.Span)) is { } part)
        {
            receiver.LatestMicros = now.MicrosSince(part.SentAt);
            receiver.FastestMicros = Math.Min(receiver.FastestMicros, receiver.LatestMicros);
            receiver.WindowBytes = receiver.LatestMicros > receiver.FastestMicros + QueueMicros
                ? Math.Max(1, receiver.WindowBytes - part.Bytes)
                : Math.Min(WindowBytesMax, receiver.WindowBytes + (receiver.IsFull(now) ? part.Bytes : 0));
        }

        receiver.InFlight.RemoveAll(sent => sent.Of == transfer && sent.Next.Span.SequenceCompareTo(position.Span) <= 0);
        transfer.Acknowledged = position;
        transfer.Sent = transfer.Sent.Span.SequenceCompareTo(position.Span) < 0 ? position : transfer.Sent;
        transfer.Resends = 0;
    }

    private static void ResendIfLost(Receiver receiver, Transfer transfer, MonoTime now)
    {
        var first = receiver.InFlight.Find(part => part.Of == transfer);
        if (first is null || receiver.IsOverdue(first, now))
        {
            SendAgain(receiver, transfer);
            transfer.Resends = Math.Min(transfer.Resends + (first is null ? 0 : 1), BackoffMax);
        }
    }

    // Includes everything that was sent after a lost part: the receiver takes parts in order only.
    private static void SendAgain(Receiver receiver, Transfer transfer)
    {
        receiver.InFlight.RemoveAll(part => part.Of == transfer);
        (transfer.Sent, transfer.IsAllSent) = (transfer.Acknowledged, false);
    }

    private void Close(Receiver receiver, Transfer transfer)
    {
        receiver.InFlight.RemoveAll(part => part.Of == transfer);
        if (transfer.Id != 0)
        {
            _closed.Enqueue(transfer.Id);
        }

        (transfer.Id, transfer.Resends) = (0, 0);
        (transfer.Acknowledged, transfer.Sent, transfer.IsAllSent) = (default, default, false);
    }
}
