using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Frees space on a node whose disk is full. Such a node ignores log entries, and so also the deletes that would free its space. Instead it
/// fetches snapshots, and installs those that are clearly smaller than its replicas.
/// <para>
/// The size of a snapshot is known only when it has arrived, and most attempts are in vain. So the node makes one at a time, uses about
/// 1 MB a second for them, and tries each range less and less often.
/// </para>
/// </summary>
internal sealed class ReplicaShrinking(Node node)
{
    /// <summary>Test builds only: a node with a full disk never frees space.</summary>
    public const string BugStaysFull = "storage.full-node-stays-full";

    private const long BytesMin = 64 << 10;
    private const long MicrosPerByte = 1;
    private const long RetryMicrosMin = 2_000_000;
    private const long RetryMicrosMax = 600_000_000;

    private readonly Dictionary<RangeId, (MonoTime Next, long WaitMicros)> _attempts = [];
    private (RangeReplica Replica, long BytesMax)? _current;
    private MonoTime _nextAt = MonoTime.Never;

    /// <summary>Considers a snapshot instead of a message that was ignored. The message shows that the replica is behind.</summary>
    public void Consider(RangeReplica replica, Message ignored, long freeBytes)
    {
        var now = node.Clock.Mono();
        var last = _attempts.GetValueOrDefault(replica.Id, (Next: MonoTime.Never, WaitMicros: RetryMicrosMin / 2));
        if (now < _nextAt || now < last.Next || _current is { Replica: { Snapshots.IsFetching: true, Stopped: false } } || replica.Stopped
            || replica.Descriptor is not { } range || replica.Core.Leader != ignored.From || PlantedBug.Is(BugStaysFull))
        {
            return;
        }

        var waitMicros = Math.Min(2 * last.WaitMicros, RetryMicrosMax);
        _attempts[replica.Id] = (now.AddMicros(waitMicros), waitMicros);
        var bounds = MvccKey.SpanBounds(range.Span);

        // The old data leaves the disk only after the new was written.
        var bytesMax = Math.Min(node.Storage.EstimateBytes(bounds.Start, bounds.End) * 3 / 4, freeBytes / 2);
        if (bytesMax >= BytesMin)
        {
            (_current, _nextAt) = ((replica, bytesMax), now.AddMicros(bytesMax * MicrosPerByte));
            node.Enter(replica, ignored, static (replica, message) =>
                replica.Snapshots.Fetch(message.From, message.Kind == MessageKind.Append ? message.Commit : message.Index));
        }
    }

    /// <summary>The size up to which a snapshot would free space; null if the replica does not fetch one for that.</summary>
    public long? BytesMaxOf(RangeReplica replica) => _current is { } current && current.Replica == replica ? current.BytesMax : null;

    /// <summary>Forgets all attempts, because the disk has space again.</summary>
    public void Reset()
    {
        _attempts.Clear();
        _current = null;
    }
}
