using System.Collections.Concurrent;
using OrleansGeo.Consensus;

namespace OrleansGeo.Protocol;

/// <summary>Collects the messages of one batch of work by receiver and lane, so that each peer gets one envelope per lane.</summary>
internal sealed class MessageBatcher(NodeId self, Incarnation incarnation, ITransport transport)
{
    private readonly SortedDictionary<NodeId, Parcel> _parcels = [];
    // The gateway's thread reads it too.
    private readonly ConcurrentDictionary<NodeId, Incarnation> _peers = [];

    /// <summary>Records the incarnation of a peer, which its heartbeats contain.</summary>
    public void NoteIncarnation(NodeId peer, Incarnation peerIncarnation)
    {
        if (peerIncarnation.Value > _peers.GetValueOrDefault(peer).Value)
        {
            _peers[peer] = peerIncarnation;
        }
    }

    /// <summary>
    /// True once the incarnation of a peer is known. Before that, a request could not name the incarnation that it is for.
    /// </summary>
    public bool Knows(NodeId peer) => _peers.ContainsKey(peer);

    /// <summary>Returns the newest known incarnation of a peer.</summary>
    public Incarnation? IncarnationOf(NodeId peer) => _peers.TryGetValue(peer, out var known) ? known : null;

    public void Add(Message message) => ParcelFor(message.To).Consensus.Add(message);

    public void Add(NodeId to, NodeMessage message) => ParcelFor(to).Messages.Add(message);

    public void AddBulk(NodeId to, NodeMessage message) => ParcelFor(to).Bulk.Add(message);

    /// <summary>See <see cref="ITransport.BytesInFlight"/>.</summary>
    public long? BytesInFlight(NodeId to, Lane lane) => transport.BytesInFlight(to, lane);

    /// <summary>Sends a heartbeat at once, without waiting for <see cref="Flush"/>.</summary>
    public void SendNow(LivenessMessage message) =>
        transport.Send(new() { From = self, To = message.To, Lane = Lane.Liveness, Liveness = [message] });

    /// <summary>Sends a message at once, in an envelope of its own. A peer that cannot read it then loses nothing else.</summary>
    public void SendAlone(NodeId to, NodeMessage message, Lane lane = Lane.Liveness, ClusterVersion version = ClusterVersions.Unstated) =>
        transport.Send(new() { From = self, To = to, Lane = lane, Version = version, Messages = [message] });

    /// <summary>Sends the collected messages, with the fields of a cluster version.</summary>
    public void Flush(ClusterVersion version)
    {
        foreach (var (to, parcel) in _parcels)
        {
            if (parcel.Consensus.Count > 0 || parcel.Messages.Count > 0)
            {
                transport.Send(new()
                {
                    From = self,
                    To = to,
                    Lane = Lane.Normal,
                    FromIncarnation = incarnation,
                    ToIncarnation = _peers.GetValueOrDefault(to),
                    Sequence = ++parcel.Sent,
                    Version = version,
                    Consensus = parcel.Consensus,
                    Messages = parcel.Messages,
                });
                parcel.Consensus = [];
                parcel.Messages = [];
            }

            if (parcel.Bulk.Count > 0)
            {
                transport.Send(new() { From = self, To = to, Lane = Lane.Bulk, Version = version, Messages = parcel.Bulk });
                parcel.Bulk = [];
            }
        }
    }

    private Parcel ParcelFor(NodeId to)
    {
        Invariant.Holds(to != self);
        if (!_parcels.TryGetValue(to, out var parcel))
        {
            _parcels[to] = parcel = new();
        }

        return parcel;
    }

    private sealed class Parcel
    {
        public List<Message> Consensus { get; set; } = [];

        public List<NodeMessage> Messages { get; set; } = [];

        public List<NodeMessage> Bulk { get; set; } = [];

        public long Sent { get; set; }
    }
}
