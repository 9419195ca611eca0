using System.Diagnostics.CodeAnalysis;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Hosting;

public sealed class PeerTransportTests
{
    private static readonly NodeRecord s_self = new(new(1), "n1", "r1", "a", null);
    private static readonly NodeRecord s_near = new(new(2), "n2", "r1", "b", null);
    private static readonly NodeRecord s_far = new(new(3), "n3", "r2", "c", null);

    [Fact]
    public void Messages_above_the_in_flight_limit_of_a_peer_are_dropped()
    {
        var carrier = new StuckCarrier();
        var transport = Over(carrier, new() { NormalBytesMax = 1_000, LivenessBytesMax = 1_000 });
        for (var i = 0; i < 100; i++)
        {
            transport.Send(Request(s_near, 300));
        }

        // The message that exceeds the limit is still sent.
        Assert.Equal(4, carrier.Carried.Count);

        // Other lanes and other peers have their own limits.
        transport.Send(new() { From = s_self.Id, To = s_near.Id, Lane = Lane.Liveness });
        transport.Send(Request(s_far, 300));
        Assert.Equal(6, carrier.Carried.Count);

        carrier.Take();
        transport.Send(Request(s_near, 300));
        Assert.Equal(7, carrier.Carried.Count);
    }

    [Fact]
    public void Lost_messages_do_not_count_as_in_flight()
    {
        var carrier = new StuckCarrier();
        var transport = Over(carrier, new() { NormalBytesMax = 100 });
        transport.Send(Request(s_near, 300));
        transport.Send(Request(s_near, 300));
        Assert.Single(carrier.Carried);
        carrier.Lose();
        transport.Send(Request(s_near, 300));
        Assert.Equal(2, carrier.Carried.Count);
    }

    [Fact]
    public void One_way_envelopes_are_limited_by_occasional_confirmations()
    {
        var carrier = new StuckCarrier { IsOneWay = true };
        var transport = Over(carrier, new() { NormalBytesMax = 100_000 });
        for (var i = 0; i < 1_000; i++)
        {
            transport.Send(Request(s_near, 300));
        }

        // The peer confirms nothing. Each requested confirmation covers a 64th of the limit, which is five envelopes here.
        var sent = carrier.Carried.Count(static envelope => envelope.Lane == Lane.Normal);
        Assert.InRange(sent, 200, 350);
        Assert.Equal(sent / 5, carrier.Carried.Count(static envelope => envelope is { Lane: Lane.Bulk, Messages.Count: 0 }));
        Assert.InRange(transport.BytesInFlight(s_near.Id, Lane.Normal)!.Value, 100_000, 102_000);

        carrier.Take();
        Assert.Equal(0, transport.BytesInFlight(s_near.Id, Lane.Normal));
        transport.Send(Request(s_near, 300));
        Assert.Equal(sent + 1, carrier.Carried.Count(static envelope => envelope.Lane == Lane.Normal));
    }

    [Fact]
    public void A_hop_is_added_only_between_regions()
    {
        var carrier = new StuckCarrier();
        var transport = Over(carrier, new());
        transport.Send(Request(s_near, 1));
        transport.Send(Request(s_far, 1));
        Assert.Null(carrier.Carried[0].Messages[0].Path);
        Assert.Equal(new WanPath(s_self.Id, s_far.Id, null), carrier.Carried[1].Messages[0].Path);
    }

    [Fact]
    public void Messages_that_cannot_be_sent_are_dropped_silently()
    {
        var carrier = new StuckCarrier { IsAbsent = true };
        var transport = Over(carrier, new());
        transport.Send(Request(s_near, 1));
        transport.Send(Request(s_near with { Id = new(9) }, 1));
        carrier.IsAbsent = false;
        carrier.IsBroken = true;
        transport.Send(Request(s_near, 1));
        Assert.Empty(carrier.Carried);
    }

    private static PeerTransport Over(StuckCarrier carrier, PeerLimits limits) =>
        new("r1", id => new[] { s_near, s_far }.FirstOrDefault(node => node.Id == id), carrier, limits);

    private static Envelope Request(NodeRecord to, int bytes) => new()
    {
        From = s_self.Id,
        To = to.Id,
        Lane = Lane.Normal,
        Messages =
        [
            new RangeRequest
            {
                CallId = 1,
                Range = new(1),
                TimeoutMicros = 1,
                Operation = new RangeOperation.Get([new Key(new byte[bytes])], null),
            },
        ],
    };

    // Delivers nothing. Each message stays in flight until the test marks it as taken or lost.
    private sealed class StuckCarrier : IPeerCarrier
    {
        private TaskCompletionSource _way = new();

        public List<Envelope> Carried { get; } = [];

        public bool IsAbsent { get; set; }

        public bool IsBroken { get; set; }

        /// <summary>Whether only the bulk lane gets answers, as on silos.</summary>
        public bool IsOneWay { get; set; }

        public bool TryCarry(NodeRecord to, Lane lane, byte[] envelope, [NotNullWhen(true)] out Task? carried)
        {
            if (IsAbsent)
            {
                carried = null;
                return false;
            }

            if (IsBroken)
            {
                throw new IOException("broken");
            }

            Carried.Add(EnvelopeCodec.Standard.Read(envelope));
            carried = IsOneWay && lane != Lane.Bulk ? Task.CompletedTask : _way.Task;
            return true;
        }

        public bool TryAsk(
            NodeRecord to, RangeId range, RequestKind kind, byte[] request, CancellationToken cancellation,
            [NotNullWhen(true)] out Task<byte[]>? answer)
        {
            answer = null;
            return false;
        }

        public void Take()
        {
            var way = _way;
            _way = new();
            way.SetResult();
        }

        public void Lose()
        {
            var way = _way;
            _way = new();
            way.SetException(new IOException("lost"));
        }
    }
}
