namespace OrleansGeo.Hosting;

/// <summary>
/// Encodes envelopes for peers in other processes and sends them through a carrier. Each lane to a peer has its own limit of bytes in
/// flight. So a peer that receives nothing costs a limited amount of memory, and snapshots leave room for heartbeats.
/// </summary>
internal sealed class PeerTransport(
    string region, Func<NodeId, NodeRecord?> find, IPeerCarrier carrier, PeerLimits limits, NodeMetrics? metrics = null) : ITransport
{
    private readonly Dictionary<(NodeId, Lane), InFlightLimit> _limits = [];

    public void Send(Envelope envelope)
    {
        var lane = envelope.Lane;
        if (find(envelope.To) is not { } to)
        {
            metrics?.Dropped(lane, "unknown");
            return;
        }

        var limit = LimitOf(envelope);
        if (limit.IsFull)
        {
            metrics?.Dropped(lane, "bound");
            return;
        }

        if (to.Region != region)
        {
            envelope.AddHop();
        }

        var bytes = EnvelopeCodec.Standard.Encode(envelope);
        try
        {
            if (carrier.TryCarry(to, lane, bytes, out var carried))
            {
                if (lane == Lane.Bulk || !carried.IsCompleted)
                {
                    limit.Enter(bytes.Length, carried);
                }
                else if (limit.MustConfirm(bytes.Length) && carrier.TryConfirm(to, lane, Confirmation(envelope), out var confirmed))
                {
                    limit.EnterUnconfirmed(confirmed);
                }

                metrics?.Sent(lane, bytes.Length);
            }
            else
            {
                metrics?.Dropped(lane, "absent");
            }
        }
        catch (Exception)
        {
            // Treat a failed send as a lost message.
            metrics?.Dropped(lane, "failed");
        }
    }

    public long? BytesInFlight(NodeId to, Lane lane) => _limits.TryGetValue((to, lane), out var limit) ? limit.Bytes : 0;

    private static byte[] Confirmation(Envelope envelope) =>
        EnvelopeCodec.Standard.Encode(new() { From = envelope.From, To = envelope.To, Lane = Lane.Bulk });

    private InFlightLimit LimitOf(Envelope envelope)
    {
        if (!_limits.TryGetValue((envelope.To, envelope.Lane), out var limit))
        {
            _limits.Add((envelope.To, envelope.Lane), limit = new(limits.BytesMax(envelope.Lane)));
        }

        return limit;
    }
}

/// <summary>
/// Counts the bytes in flight up to a limit. While it is not full, it accepts any size, so a message that is larger than the limit can be
/// sent alone.
/// </summary>
internal sealed class InFlightLimit(long bytesMax)
{
    private long _bytes;
    private long _unconfirmed;

    public long Bytes => Interlocked.Read(ref _bytes);

    public bool IsFull => Bytes >= bytesMax;

    /// <summary>Counts bytes that were sent without an answer. True when the peer must confirm them.</summary>
    public bool MustConfirm(int bytes)
    {
        _unconfirmed += bytes;
        return _unconfirmed >= bytesMax / PeerLimits.ConfirmedParts;
    }

    /// <summary>Counts the unconfirmed bytes as in flight until the task ends.</summary>
    public void EnterUnconfirmed(Task until)
    {
        Enter(_unconfirmed, until);
        _unconfirmed = 0;
    }

    /// <summary>Counts bytes as in flight until the task ends, even if it fails.</summary>
    public void Enter(long bytes, Task until)
    {
        if (until.IsCompleted)
        {
            _ = until.Exception;
            return;
        }

        Interlocked.Add(ref _bytes, bytes);
        _ = until.ContinueWith(
            (ended, _) =>
            {
                // Read the exception so that it is not reported as unobserved. A lost message is not an error.
                _ = ended.Exception;
                Interlocked.Add(ref _bytes, -bytes);
            },
            null,
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }
}
