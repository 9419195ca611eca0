namespace OrleansGeo.Ranges;

/// <summary>The snapshots that this node sends. <see cref="SnapshotSender"/> decides which part is sent when.</summary>
internal sealed class SnapshotSource(Node node)
{
    // A node sends fewer snapshots between two starts than this leaves room for.
    private readonly SnapshotSender _sender = new((node.Incarnation.Value << 32) + 1, node.Options.SnapshotBytesPerSecond);
    private readonly SortedDictionary<long, SnapshotView> _views = [];
    private MonoTime _wakeAt = MonoTime.Forever;

    public bool Sends(RangeId range) => _views.Values.Any(view => view.Range == range);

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
            view.Dispose();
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
                    if (!TrySend(send, now))
                    {
                        return;
                    }

                    break;
                case SnapshotSenderEffect.Close close:
                    _views.Remove(close.Snapshot, out var closed);
                    closed?.Dispose();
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

    // False while the part is being read. The end of the read continues the work.
    private bool TrySend(SnapshotSenderEffect.SendPart send, MonoTime now)
    {
        var view = _views[send.Snapshot];
        if (view.TakePart(send.Position.Span) is not { } part)
        {
            _ = ReadAsync(view, send.Position.ToArray());
            return false;
        }

        node.SendBulk(send.To, part);
        _sender.Sent(part.Next, part.Bytes, part.IsLast, now);
        node.Counters.SnapshotsSent += part.IsLast ? 1 : 0;
        if (!part.IsLast && !view.HasParts)
        {
            _ = ReadAsync(view, part.Next);
        }

        return true;
    }

    private async Task ReadAsync(SnapshotView view, byte[] after)
    {
        if (view.IsReading)
        {
            return;
        }

        try
        {
            await view.ReadAsync(after);

            // The read may have ended at once, and then this still runs inside the work that began it.
            await Task.Yield();
            if (!node.IsStopped)
            {
                Continue();
            }
        }
        catch (Exception failure)
        {
            node.Fail(failure);
        }
    }

    // Null if this node cannot take the snapshot now.
    private LogIndex? Open(RangeReplica replica, SnapshotSenderEffect.Open asked, MonoTime now)
    {
        if (replica.Descriptor is not { } descriptor || replica.Stopped || replica.Core.IsLogOnly || replica.Applied < asked.AtLeast)
        {
            return null;
        }

        // Sender and receiver both decide by the configuration in the snapshot whether the receiver is a witness. Wait while that changes.
        if (descriptor.Configuration.IsWitness(asked.To) != replica.Core.Configuration!.IsWitness(asked.To))
        {
            return null;
        }

        replica.Core.KeepLogBehind(replica.Applied, asked.To, now.AddMicros(SnapshotSender.IdleMicros));
        var view = new SnapshotView(node, replica, asked);
        _views.Add(asked.Snapshot, view);
        return view.Index;
    }

    private void KeepLogBehind(SnapshotView view, MonoTime now)
    {
        if (node.Replicas.TryGetValue(view.Range, out var replica))
        {
            node.Enter(replica, (view.Index, view.To, Until: now.AddMicros(SnapshotSender.IdleMicros)), static (replica, needed) =>
                replica.Core.KeepLogBehind(needed.Index, needed.To, needed.Until));
        }
    }
}
