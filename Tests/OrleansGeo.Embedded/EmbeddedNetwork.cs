using OrleansGeo.Hosting;
using OrleansGeo.Ranges;

namespace OrleansGeo.Embedded;

/// <summary>
/// Carries envelopes between the nodes of one process in real time. With timers, a model of a wide-area network decides when they arrive.
/// Without timers they go directly into the receiver's queue: without allocation, and without a lock unless there is a cut. Thread-safe.
/// </summary>
internal sealed class EmbeddedNetwork
{
    private readonly Lock _gate = new();
    private readonly WanNetwork _wan;
    private readonly PreciseTimers? _timers;
    private readonly Prng _prng;
    private volatile Endpoint?[] _endpoints = [];
    private volatile bool _hasRules;

    /// <summary>Creates a network, which then owns the model. Without timers there are cuts, but no delays and losses.</summary>
    public EmbeddedNetwork(WanNetwork wan, PreciseTimers? timers, Prng prng)
    {
        _wan = wan;
        _timers = timers;
        _prng = prng;
    }

    public void AddNode(WanNode node)
    {
        lock (_gate)
        {
            _wan.AddNode(node);
        }
    }

    /// <summary>
    /// Connects a node that is in the model. If it was connected before, that connection ends, and messages in flight to it are lost.
    /// </summary>
    public ITransport Connect(NodeId node, IEnvelopeReceiver receiver, NodeScheduler scheduler)
    {
        lock (_gate)
        {
            var endpoint = new Endpoint(this, _wan.NodeAt(node), receiver, scheduler);
            Replace(node, endpoint);
            return endpoint;
        }
    }

    /// <summary>Disconnects a node. Messages in flight to it, and messages that it still sends, are lost.</summary>
    public void Disconnect(NodeId node)
    {
        lock (_gate)
        {
            Replace(node, null);
        }
    }

    /// <summary>Changes the model, for example to cut or heal a connection.</summary>
    public void Change(Action<WanNetwork> change)
    {
        lock (_gate)
        {
            change(_wan);
            _hasRules = _wan.HasRules;
        }
    }

    private void Replace(NodeId node, Endpoint? endpoint)
    {
        var endpoints = _endpoints;
        var copy = new Endpoint?[Math.Max(endpoints.Length, node.Value + 1)];
        endpoints.CopyTo(copy, 0);
        copy[node.Value]?.Close();
        copy[node.Value] = endpoint;
        _endpoints = copy;
    }

    private void Send(Endpoint sender, Envelope envelope)
    {
        var endpoints = _endpoints;
        if ((uint)envelope.To.Value >= (uint)endpoints.Length || endpoints[envelope.To.Value] is not { } target)
        {
            return;
        }

        if (_timers is not null)
        {
            SendThroughModel(_timers, sender, target, envelope);
            return;
        }

        if (_hasRules && IsCut(envelope))
        {
            return;
        }

        AddHop(sender, target, envelope);
        target.Deliver(envelope);
    }

    private void SendThroughModel(PreciseTimers timers, Endpoint sender, Endpoint target, Envelope envelope)
    {
        var bytes = EnvelopeCodec.Standard.Encode(envelope).Length;
        WanDelivery delivery;
        AddHop(sender, target, envelope);
        lock (_gate)
        {
            // Timers with the same due time run in the order in which they were added, which this lock makes the order of the decisions.
            delivery = _wan.Decide(envelope.From, envelope.To, envelope.Lane, bytes, new(timers.NowMicros), _prng);
            if (delivery.IsLost)
            {
                return;
            }

            if (delivery.DuplicateAt is null)
            {
                timers.At(delivery.At.Micros, target.Arrival, envelope);
                return;
            }
        }

        SendTwice(timers, target, envelope, delivery);
    }

    // A receiver may keep and change an envelope, so the duplicate is a deep copy.
    private static void SendTwice(PreciseTimers timers, Endpoint target, Envelope envelope, WanDelivery delivery)
    {
        var copy = EnvelopeCodec.Standard.Clone(envelope);
        timers.At(delivery.At.Micros, target.Arrival, envelope);
        timers.At(delivery.DuplicateAt!.Value.Micros, target.Arrival, copy);
    }

    private static void AddHop(Endpoint sender, Endpoint target, Envelope envelope)
    {
        if (sender.Place.Region != target.Place.Region)
        {
            envelope.AddHop();
        }
    }

    private bool IsCut(Envelope envelope)
    {
        lock (_gate)
        {
            return _wan.IsCut(envelope.From, envelope.To);
        }
    }

    private sealed class Endpoint : ITransport
    {
        private readonly EmbeddedNetwork _network;
        private readonly IEnvelopeReceiver _receiver;
        private readonly NodeScheduler _scheduler;
        private readonly Action<object?> _receive;
        private volatile bool _closed;

        public Endpoint(EmbeddedNetwork network, WanNode place, IEnvelopeReceiver receiver, NodeScheduler scheduler)
        {
            _network = network;
            Place = place;
            _receiver = receiver;
            _scheduler = scheduler;
            _receive = Receive;
            Arrival = Arrive;
        }

        public WanNode Place { get; }

        /// <summary>The callback for the timer of an envelope in flight.</summary>
        public Action<object?> Arrival { get; }

        public void Close() => _closed = true;

        public void Send(Envelope envelope)
        {
            if (!_closed)
            {
                _network.Send(this, envelope);
            }
        }

        public void Deliver(Envelope envelope) => _scheduler.PostEnvelope(envelope.Lane, _receive, envelope);

        private void Arrive(object? envelope)
        {
            if (!_closed && !(_network._hasRules && _network.IsCut((Envelope)envelope!)))
            {
                Deliver((Envelope)envelope!);
            }
        }

        private void Receive(object? envelope)
        {
            if (!_closed)
            {
                _receiver.Receive((Envelope)envelope!);
            }
        }
    }
}
