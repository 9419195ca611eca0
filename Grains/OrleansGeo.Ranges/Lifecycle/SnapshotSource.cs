using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The snapshots that this node sends. Each holds a view of storage from when it was taken, so its parts fit together whatever is written
/// meanwhile. <see cref="SnapshotSender"/> decides which part is sent when.
/// </summary>
internal sealed class SnapshotSource(Node node)
{
    // A node sends fewer snapshots between two starts than this leaves room for.
    private readonly SnapshotSender _sender = new((node.Incarnation.Value << 32) + 1, node.Options.SnapshotBytesPerSecond);
    private readonly SortedDictionary<long, View> _views = [];
    private MonoTime _wakeAt = MonoTime.Forever;

    public void Answer(NodeId from, SnapshotFetch fetch)
    {
        var now = node.Clock.Mono();
        if (!_sender.Requested(from, fetch.Range, fetch.Snapshot, fetch.AtLeast, fetch.After, now))
        {
            node.SendBulk(from, new SnapshotPart { Range = fetch.Range, Snapshot = fetch.Snapshot, Gone = true });
        }
        else if (_views.Values.FirstOrDefault(view => view.Range == fetch.Range && view.To == from) is { } view)
        {
            // Do this even if the receiver does not name the snapshot yet: the first part may take long to arrive.
            KeepLogBehind(view, now);
        }

        Continue();
    }

    public void Cancel(NodeId from, SnapshotCancel cancel)
    {
        _sender.Cancelled(from, cancel.Range, cancel.Snapshot);
        Continue();
    }

    public void Dispose()
    {
        foreach (var view in _views.Values)
        {
            view.Storage.Dispose();
        }

        _views.Clear();
    }

    private void Continue()
    {
        var now = node.Clock.Mono();
        while (_sender.Next(now) is { } next)
        {
            switch (next)
            {
                case SnapshotSenderEffect.Open open:
                    _sender.Opened(node.Replicas.TryGetValue(open.Range, out var replica)
                        ? node.Supervisor.Ask(replica, open, (replica, asked) => Open(replica, asked, now))
                        : null);
                    break;
                case SnapshotSenderEffect.SendPart send:
                    Send(send, now);
                    break;
                case SnapshotSenderEffect.Close close:
                    _views.Remove(close.Snapshot, out var closed);
                    closed?.Storage.Dispose();
                    break;
                default:
                    Invariant.Fail($"an effect of type {next.GetType().Name}");
                    break;
            }
        }

        var wakeAt = _sender.NextWake(now);
        if (wakeAt < _wakeAt)
        {
            _wakeAt = wakeAt;
            node.Timers.At(wakeAt, () =>
            {
                if (_wakeAt == wakeAt)
                {
                    _wakeAt = MonoTime.Forever;
                    Continue();
                }
            });
        }
    }

    private void Send(SnapshotSenderEffect.SendPart send, MonoTime now)
    {
        var part = Part(_views[send.Snapshot], send.Position);
        node.SendBulk(send.To, part);
        _sender.Sent(part.Next, part.Bytes, part.IsLast, now);
        node.Counters.SnapshotsSent += part.IsLast ? 1 : 0;
    }

    // Null if this node cannot take the snapshot now.
    private LogIndex? Open(RangeReplica replica, SnapshotSenderEffect.Open asked, MonoTime now)
    {
        if (replica.Descriptor is not { } descriptor || replica.Stopped || replica.Core.IsLogOnly || replica.Applied < asked.AtLeast)
        {
            return null;
        }

        // Sender and receiver both decide by the configuration in the snapshot whether the receiver is a witness. Wait while that changes.
        var isWitness = descriptor.Configuration.IsWitness(asked.To);
        if (isWitness != replica.Core.Configuration!.IsWitness(asked.To))
        {
            return null;
        }

        // This runs between turns, when storage holds exactly what is applied.
        var term = replica.Core.TermAt(replica.Applied);
        replica.Core.KeepLogBehind(replica.Applied, asked.To, now.AddMicros(SnapshotSender.IdleMicros));
        var stretches = ReplicatedSpaces.Of(descriptor.Span);
        var storage = node.Storage.OpenSnapshot(stretches[0].Start, stretches[^1].End);
        var view = new View(asked.Snapshot, asked.To, asked.Range, descriptor, replica.Applied, term, storage, isWitness);
        _views.Add(asked.Snapshot, view);
        return view.Index;
    }

    private void KeepLogBehind(View view, MonoTime now)
    {
        if (node.Replicas.TryGetValue(view.Range, out var replica))
        {
            node.Enter(replica, (view.Index, view.To, Until: now.AddMicros(SnapshotSender.IdleMicros)), static (replica, needed) =>
                replica.Core.KeepLogBehind(needed.Index, needed.To, needed.Until));
        }
    }

    private SnapshotPart Part(View view, ReadOnlyMemory<byte> position)
    {
        var after = position.ToArray();
        var pairs = new List<(byte[] Key, byte[] Value)>();
        var budget = (long)node.Options.SnapshotChunkBytes;
        var isLast = true;
        foreach (var stretch in view.IsForWitness ? [] : ReplicatedSpaces.Of(view.Descriptor.Span))
        {
            isLast = isLast && Read(view.Storage, stretch, after, pairs, ref budget);
        }

        (byte[], byte[])[] read = [.. pairs];
        return new()
        {
            Range = view.Range,
            Snapshot = view.Id,
            Index = view.Index,
            Term = view.Term,
            Descriptor = view.Descriptor,
            After = after,
            Pairs = read,
            IsLast = isLast,
            Checksum = SnapshotPart.ChecksumOf(read),
        };
    }

    /// <summary>Reads pairs until a budget of bytes is used. True if everything after the given key was read.</summary>
    public static bool Read(
        IOrderedReader view, StorageBounds bounds, ReadOnlySpan<byte> after, List<(byte[] Key, byte[] Value)> pairs, ref long budget)
    {
        using var cursor = view.OpenCursor(bounds.Start, bounds.End);
        cursor.SeekAtOrAfter(after);
        if (cursor.IsValid && cursor.Key.SequenceEqual(after))
        {
            cursor.MoveNext();
        }

        for (; cursor.IsValid; cursor.MoveNext())
        {
            if (budget <= 0)
            {
                return false;
            }

            budget -= cursor.Key.Length + cursor.Value.Length;
            pairs.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
        }

        return true;
    }

    private sealed record View(
        long Id, NodeId To, RangeId Range, RangeDescriptor Descriptor, LogIndex Index, Term Term, IStorageSnapshot Storage,
        bool IsForWitness);
}
