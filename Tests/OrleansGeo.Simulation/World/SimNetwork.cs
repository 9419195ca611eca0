using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation;

/// <summary>
/// Delivers envelopes as the network model decides. Every envelope is encoded when it is sent, and each copy is decoded when it arrives. An
/// envelope to a node that has restarted meanwhile reaches the new process.
/// </summary>
internal sealed class SimNetwork
{
    private readonly Dictionary<NodeId, (IEnvelopeReceiver Receiver, SimNodeScheduler Scheduler)> _receivers = [];
    private readonly Dictionary<(NodeId From, NodeId To), string> _labels = [];
    private readonly CodecWriter _writer = new();
    private readonly SimWorld _world;
    private readonly EnvelopeCodec _codec;
    private readonly Prng _prng;

    /// <summary>Creates a network with a model.</summary>
    public SimNetwork(SimWorld world, WanNetwork model, EnvelopeCodec? codec = null)
    {
        _world = world;
        Model = model;
        _codec = codec ?? EnvelopeCodec.Standard;
        _prng = world.Prng.Fork(3);
    }

    /// <summary>Topology, conditions, cuts and clogs.</summary>
    public WanNetwork Model { get; }

    /// <summary>The number of envelopes that were sent.</summary>
    public long Sent { get; private set; }

    /// <summary>The number of delivered envelopes, including duplicates.</summary>
    public long Delivered { get; private set; }

    /// <summary>The number of envelopes that were lost at random or because of a cut.</summary>
    public long Lost { get; private set; }

    /// <summary>The number of bytes that were sent.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Called with every envelope when it is sent. May throw to fail the run.</summary>
    public Action<Envelope>? Observer { get; set; }

    /// <summary>
    /// Called with every message of the engine when it is sent, after <see cref="Observer"/>. Returns true to lose the message.
    /// </summary>
    public Func<Envelope, NodeMessage, bool>? Loses { get; set; }

    /// <summary>
    /// Returns the delay of a single message in microseconds; zero for most. A delayed message leaves its envelope, and later messages
    /// arrive before it.
    /// </summary>
    public Func<object, long>? Delays { get; set; }

    /// <summary>Larger envelopes are lost.</summary>
    public int EnvelopeBytesMax { get; set; } = int.MaxValue;

    /// <summary>Connects a new process of a node and replaces the earlier one.</summary>
    public ITransport Connect(NodeId node, IEnvelopeReceiver receiver, SimNodeScheduler scheduler)
    {
        _ = Model.NodeAt(node);
        _receivers[node] = (receiver, scheduler);
        return new Transport(this, scheduler);
    }

    /// <summary>Disconnects a node. Envelopes that arrive for it are dropped.</summary>
    public void Disconnect(NodeId node) => _receivers.Remove(node);

    private void Send(Envelope envelope)
    {
        Observer?.Invoke(envelope);
        envelope = WithoutDelayed(WithoutLost(envelope));
        if (envelope.Consensus.Count + envelope.Liveness.Count + envelope.Messages.Count > 0)
        {
            Carry(envelope, 0);
        }
    }

    private void Carry(Envelope envelope, long lateMicros)
    {
        _writer.Clear();
        _codec.Write(_writer, envelope);
        _world.Trace(_writer.Written);
        Sent++;
        SentBytes += _writer.Length;
        var delivery = Model.Decide(envelope.From, envelope.To, envelope.Lane, _writer.Length, new(_world.NowMicros), _prng);
        if (delivery.IsLost || _writer.Length > EnvelopeBytesMax)
        {
            Lost++;
            return;
        }

        var parcel = new Parcel(envelope.From, envelope.To, _writer.Written.ToArray());
        _world.At(delivery.At.Micros + lateMicros, LabelOf(envelope), Arrive, parcel);
        if (delivery.DuplicateAt is { } again)
        {
            _world.At(again.Micros, LabelOf(envelope), Arrive, parcel);
        }
    }

    private Envelope WithoutLost(Envelope envelope)
    {
        if (Loses is not { } loses || envelope.Messages.Count == 0)
        {
            return envelope;
        }

        NodeMessage[] kept = [.. envelope.Messages.Where(message => !loses(envelope, message))];
        return kept.Length == envelope.Messages.Count ? envelope : With(envelope, envelope.Consensus, envelope.Liveness, kept);
    }

    private Envelope WithoutDelayed(Envelope envelope)
    {
        if (Delays is not { } delays)
        {
            return envelope;
        }

        return With(
            envelope,
            OnTime(envelope.Consensus, message => With(envelope, [message], [], [])),
            OnTime(envelope.Liveness, message => With(envelope, [], [message], [])),
            OnTime(envelope.Messages, message => With(envelope, [], [], [message])));

        List<T> OnTime<T>(IReadOnlyList<T> messages, Func<T, Envelope> alone)
            where T : class
        {
            var onTime = new List<T>();
            foreach (var message in messages)
            {
                if (delays(message) is > 0 and var lateMicros)
                {
                    Carry(alone(message), lateMicros);
                }
                else
                {
                    onTime.Add(message);
                }
            }

            return onTime;
        }
    }

    private static Envelope With(
        Envelope envelope,
        IReadOnlyList<Message> consensus,
        IReadOnlyList<LivenessMessage> liveness,
        IReadOnlyList<NodeMessage> messages) => new()
        {
            From = envelope.From,
            To = envelope.To,
            Lane = envelope.Lane,
            FromIncarnation = envelope.FromIncarnation,
            ToIncarnation = envelope.ToIncarnation,
            Sequence = envelope.Sequence,
            Version = envelope.Version,
            Consensus = consensus,
            Liveness = liveness,
            Messages = messages,
        };

    private void Arrive(object? state)
    {
        var parcel = (Parcel)state!;
        if (Model.IsCut(parcel.From, parcel.To))
        {
            Lost++;
            return;
        }

        if (!_receivers.TryGetValue(parcel.To, out var target) || target.Scheduler.IsStopped)
        {
            return;
        }

        var envelope = _codec.Read(parcel.Bytes);
        if (Model.CrossesRegions(parcel.From, parcel.To))
        {
            envelope.AddHop();
        }

        Delivered++;
        var arrival = new Arrival(target.Receiver, target.Scheduler, envelope, _world.Costs?.OfArrival(envelope) ?? 0);
        target.Scheduler.PostEnvelope(envelope.Lane, static arrival => ((Arrival)arrival!).Deliver(), arrival);
    }

    private string LabelOf(Envelope envelope)
    {
        if (!_labels.TryGetValue((envelope.From, envelope.To), out var label))
        {
            _labels[(envelope.From, envelope.To)] = label = $"{envelope.From} to {envelope.To}";
        }

        return label;
    }

    private sealed record Parcel(NodeId From, NodeId To, byte[] Bytes);

    private sealed class Arrival(IEnvelopeReceiver receiver, SimNodeScheduler scheduler, Envelope envelope, long micros)
    {
        public void Deliver()
        {
            scheduler.Spend(micros);
            receiver.Receive(envelope);
        }
    }

    private sealed class Transport(SimNetwork network, SimNodeScheduler scheduler) : ITransport
    {
        public void Send(Envelope envelope)
        {
            network._world.AssertInside("a transport");
            if (!scheduler.IsStopped)
            {
                scheduler.Spend(network._world.Costs?.Of(envelope) ?? 0);
                network.Send(envelope);
            }
        }
    }
}
