using OrleansGeo.Consensus;
using OrleansGeo.Ranges;

namespace OrleansGeo.Tests.Unit.Consensus;

public sealed class SnapshotTransferTests
{
    private const long RttMicros = 1_000;

    // The initial window.
    private const long PartBytes = 256 << 10;
    private static readonly RangeId s_range = new(3);
    private static readonly NodeId s_self = new(2);
    private static readonly NodeId s_source = new(1);
    private static readonly MonoTime s_start = new(0);

    [Fact]
    public void A_snapshot_arrives_when_messages_are_lost_repeated_or_corrupted()
    {
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var lane = new SnapshotLane(RttMicros);
            lane.RunOver(new Prng(seed), 0.2);
            Assert.True(lane.Installed, $"seed {seed}");
            Assert.Equal(Enumerable.Range(0, SnapshotLane.Parts).Select(i => (byte)i), lane.Staged);
        }
    }

    [Fact]
    public void A_lost_part_costs_at_most_the_parts_sent_after_it()
    {
        for (var lost = 1; lost <= SnapshotLane.Parts; lost++)
        {
            var lane = new SnapshotLane(RttMicros) { Drops = lost };
            lane.RunOver(new Prng(1), 0);
            Assert.True(lane.Installed);
            Assert.InRange(lane.PartsSent, SnapshotLane.Parts + 1, (2 * SnapshotLane.Parts) - lost + 1);
        }
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Nodes_of_the_previous_version_send_and_receive_snapshots(bool hasEarlierSender, bool hasEarlierReceiver)
    {
        for (ulong seed = 1; seed <= 100; seed++)
        {
            var lane = new SnapshotLane(RttMicros) { HasEarlierSender = hasEarlierSender, HasEarlierReceiver = hasEarlierReceiver };
            lane.RunOver(new Prng(seed), 0.1);
            Assert.True(lane.Installed, $"seed {seed}");
            Assert.Equal(Enumerable.Range(0, SnapshotLane.Parts).Select(i => (byte)i), lane.Staged);
        }
    }

    [Fact]
    public void A_newer_offer_of_the_same_source_does_not_interrupt_a_snapshot()
    {
        var receiver = Begun();
        var asked = AskIn(receiver.Received(s_source, Part(1, []), s_start, RttMicros));
        Assert.Equal([1], asked.Position.ToArray());
        Assert.Empty(receiver.Offered(s_source, new(90), s_start, RttMicros));
        asked = AskIn(receiver.Received(s_source, Part(2, [1]), s_start, RttMicros));
        Assert.Equal((7L, (byte)2), (asked.Snapshot, asked.Position.Span[0]));
    }

    [Fact]
    public void An_offer_after_a_silence_repeats_the_last_request()
    {
        var receiver = Begun();
        receiver.Received(s_source, Part(1, []), s_start, RttMicros);
        for (var wakes = 0; wakes < 5; wakes++)
        {
            receiver.Wake(receiver.NextWake, RttMicros);
        }

        var asked = AskIn(receiver.Offered(s_source, new(90), s_start, RttMicros));
        Assert.Equal((7L, (byte)1), (asked.Snapshot, asked.Position.Span[0]));
    }

    [Fact]
    public void A_newer_offer_before_the_first_part_raises_the_requested_index()
    {
        var receiver = Begun();
        receiver.Offered(s_source, new(90), s_start, RttMicros);
        receiver.Offered(s_source, new(80), s_start, RttMicros);
        var asked = AskIn(receiver.Wake(receiver.NextWake, RttMicros));
        Assert.Equal((0, new LogIndex(90)), (asked.Snapshot, asked.AtLeast));
    }

    [Fact]
    public void An_offer_of_another_source_replaces_the_current_snapshot()
    {
        var receiver = Begun();
        receiver.Received(s_source, Part(1, []), s_start, RttMicros);
        var effects = receiver.Offered(new(5), new(30), s_start, RttMicros);
        Assert.IsType<SnapshotReceiverEffect.Discard>(effects[0]);
        Assert.Equal(new SnapshotReceiverEffect.Ask(new(5), 0, new(30), default), AskIn(effects));
        Assert.Empty(receiver.Received(s_source, Part(2, [1]), s_start, RttMicros));
        Assert.Empty(receiver.Gone(s_source, 7, s_start, RttMicros));
    }

    [Fact]
    public void Parts_of_different_snapshots_are_not_combined()
    {
        var receiver = Begun();
        receiver.Received(s_source, Part(1, []), s_start, RttMicros);
        Assert.Empty(receiver.Received(s_source, Part(2, [1]) with { Snapshot = 8 }, s_start, RttMicros));
        Assert.Empty(receiver.Received(s_source, Part(2, [1]) with { Point = SnapshotLane.PointAt(41) }, s_start, RttMicros));
        Assert.Empty(receiver.Received(s_source, Part(2, [1]) with { IsIntact = false }, s_start, RttMicros));
        Assert.Empty(receiver.Received(s_source, Part(1, []), s_start, RttMicros));
        Assert.NotEmpty(receiver.Received(s_source, Part(2, [1]), s_start, RttMicros));
    }

    [Fact]
    public void A_snapshot_that_its_source_dropped_is_restarted()
    {
        var receiver = Begun();
        receiver.Received(s_source, Part(1, []), s_start, RttMicros);
        Assert.Empty(receiver.Gone(s_source, 6, s_start, RttMicros));
        var effects = receiver.Gone(s_source, 7, s_start, RttMicros);
        Assert.IsType<SnapshotReceiverEffect.Discard>(effects[0]);
        Assert.Equal((0, 0), (AskIn(effects).Snapshot, AskIn(effects).Position.Length));
    }

    [Fact]
    public void A_receiver_without_answers_gives_up_and_accepts_the_next_offer()
    {
        var receiver = Begun();
        IReadOnlyList<SnapshotReceiverEffect> last = [];
        for (var wakes = 0; receiver.IsReceiving; wakes++)
        {
            Assert.InRange(wakes, 0, 20);
            last = receiver.Wake(receiver.NextWake, RttMicros);
        }

        Assert.IsType<SnapshotReceiverEffect.Discard>(Assert.Single(last));
        Assert.Equal(MonoTime.Forever, receiver.NextWake);
        Assert.Equal(0, AskIn(receiver.Offered(s_source, new(90), s_start, RttMicros)).Snapshot);
    }

    [Fact]
    public void Snapshots_of_one_receiver_are_sent_in_request_order()
    {
        var sender = new SnapshotSender(100, 1L << 40);
        for (var i = 0; i < 30; i++)
        {
            Assert.True(sender.Requested(s_self, new(50 - i), 0, new(40), default, s_start));
        }

        List<SnapshotSenderEffect.Open> opened = [];
        for (byte position = 0; opened.Count < 30; position++)
        {
            Assert.InRange(position, 0, 70);
            var now = s_start.AddMicros(position * 1_000L);
            foreach (var sent in Drive(sender, now, opened, parts: 2))
            {
                var range = opened.Find(open => open.Snapshot == sent.Snapshot)!.Range;
                Assert.True(sender.Requested(s_self, range, sent.Snapshot, default, new[] { (byte)(sent.Position.Length + 1) }, now));
            }
        }

        Assert.Equal(Enumerable.Range(0, 30).Select(i => new RangeId(50 - i)), opened.Select(open => open.Range));
    }

    [Fact]
    public void The_window_grows_with_acknowledgements_and_shrinks_with_delay()
    {
        var sender = new SnapshotSender(100, 1L << 40);
        var now = s_start;
        sender.Requested(s_self, s_range, 0, new(40), default, now);
        Assert.Single(Drive(sender, now, []));
        byte acknowledged = 0;
        int Round(long delayMicros)
        {
            now = now.AddMicros(delayMicros);
            sender.Requested(s_self, s_range, 100, default, new[] { ++acknowledged }, now);
            return Drive(sender, now, []).Count;
        }

        Assert.InRange(Enumerable.Range(0, 20).Sum(_ => Round(5_000)), 30, 50);
        Assert.InRange(Enumerable.Range(0, 20).Sum(_ => Round(300_000)), 0, 10);
    }

    [Fact]
    public void A_lost_part_is_sent_again_when_parts_take_seconds()
    {
        var sender = new SnapshotSender(100, 1L << 40);
        sender.Requested(s_self, s_range, 0, new(40), default, s_start);
        Drive(sender, s_start, []);
        var now = s_start.AddMicros(3_000_000);
        var sent = new List<byte>();
        for (var i = 0; i < 10; i++)
        {
            // The receiver has the first part, and never receives another one.
            sender.Requested(s_self, s_range, 100, default, new byte[] { 1 }, now);
            sent.AddRange(Drive(sender, now, []).Select(part => part.Position.Span[0]));
            now = now.AddMicros(1_000_000);
        }

        // Each round sends as many parts as fit into the grown window.
        Assert.Equal([1, 2, 1, 2, 1, 2], sent);
    }

    [Fact]
    public void A_silent_receiver_loses_its_turn_and_later_its_snapshot()
    {
        var sender = new SnapshotSender(100, 1L << 40);
        sender.Requested(s_self, s_range, 0, new(40), default, s_start);
        List<SnapshotSenderEffect.Open> opened = [];
        Assert.Single(Drive(sender, s_start, opened));
        var later = s_start.AddMicros(SnapshotSender.TurnMicros);
        sender.Requested(s_self, new(4), 0, new(40), default, later);
        Assert.Single(Drive(sender, later, opened));
        Assert.Equal([s_range, new(4)], opened.Select(open => open.Range));
        Assert.Equal(new SnapshotSenderEffect.Close(100), sender.Next(s_start.AddMicros(SnapshotSender.IdleMicros)));
        Assert.False(sender.Requested(s_self, s_range, 100, default, new byte[1], later));
        Assert.Equal(new SnapshotSenderEffect.Close(101), sender.Next(later.AddMicros(SnapshotSender.IdleMicros)));
        Assert.Equal(MonoTime.Forever, sender.NextWake(later));
    }

    [Fact]
    public void A_silent_receiver_does_not_delay_others()
    {
        var sender = new SnapshotSender(100, 1L << 40);
        for (var i = 0; i < 50; i++)
        {
            sender.Requested(s_self, new(10 + i), 0, new(40), default, s_start);
        }

        Assert.Single(Drive(sender, s_start, []));
        sender.Requested(new(9), s_range, 0, new(40), default, s_start);
        Assert.Equal(new(9), Assert.Single(Drive(sender, s_start.AddMicros(10), [])).To);
    }

    [Fact]
    public void An_unacknowledged_last_part_delays_the_next_snapshot_only_briefly()
    {
        // A receiver of the previous version does not acknowledge the last part.
        var sender = new SnapshotSender(100, 1L << 40);
        List<SnapshotSenderEffect.Open> opened = [];
        sender.Requested(s_self, s_range, 0, new(40), default, s_start);
        sender.Requested(s_self, new(4), 0, new(40), default, s_start);
        var now = s_start;
        for (var i = 0; i < 100 && opened.Count < 2; i++)
        {
            Drive(sender, now, opened, parts: 1);
            now = sender.NextWake(now);
        }

        Assert.Equal([s_range, new(4)], opened.Select(open => open.Range));
        Assert.InRange(now.MicrosSince(s_start), 500_000, 2_000_000);
    }

    [Fact]
    public void A_receiver_that_lost_its_parts_gets_a_new_snapshot()
    {
        var sender = new SnapshotSender(100, 1L << 40);
        sender.Requested(s_self, s_range, 0, new(40), default, s_start);
        Drive(sender, s_start, []);
        sender.Requested(s_self, s_range, 100, default, new byte[1], s_start);
        Drive(sender, s_start, []);
        sender.Requested(s_self, s_range, 0, new(50), default, s_start);
        Assert.Equal(new SnapshotSenderEffect.Close(100), sender.Next(s_start));
        Assert.Equal(new SnapshotSenderEffect.Open(101, s_range, new(50), s_self), sender.Next(s_start.AddMicros(100)));
    }

    [Fact]
    public void A_snapshot_belongs_to_one_receiver_and_range()
    {
        var sender = new SnapshotSender(100, 1L << 40);
        sender.Requested(s_self, s_range, 0, new(40), default, s_start);
        Drive(sender, s_start, []);
        Assert.False(sender.Requested(new(9), s_range, 100, default, new byte[1], s_start));
        Assert.False(sender.Requested(s_self, new(4), 100, default, new byte[1], s_start));
        Assert.True(sender.Requested(s_self, s_range, 100, default, new byte[1], s_start));
    }

    [Fact]
    public void The_log_after_a_snapshot_is_kept_up_to_its_own_limit()
    {
        var cluster = new ReplicaCluster(1, 1, new(), Configuration.Of([new(1)]));
        cluster.RunUntil(() => cluster.Server is not null, 10_000_000, "a leader");
        for (var i = 0; i < 20; i++)
        {
            cluster[1].Propose("x");
        }

        cluster.RunFor(1_000_000);
        var replica = cluster[1].Replica!;
        var applied = replica.AppliedIndex;
        Assert.InRange(applied.Value, 21, 30);
        LogIndex Compactable(long entries, LogIndex? neededFrom) =>
            replica.CompactableIndex(
                entries * (ReplicaLog.EntryOverheadBytes + 1), entries * 4 * (ReplicaLog.EntryOverheadBytes + 1), neededFrom,
                cluster[1].Mono);

        Assert.InRange(Compactable(6, null).Value, 12, applied.Value);
        Assert.Equal(new LogIndex(4), Compactable(6, new(5)));
        Assert.Equal(Compactable(6, null), Compactable(6, applied.Next));
        Assert.Equal(Compactable(4, null), Compactable(4, new(5)));
        Assert.Equal(default, Compactable(100, new(5)));
    }

    private static SnapshotReceiver Begun()
    {
        var receiver = new SnapshotReceiver();
        var effects = receiver.Offered(s_source, new(40), s_start, RttMicros);
        Assert.Equal(new SnapshotReceiverEffect.Ask(s_source, 0, new(40), default), AskIn(effects));
        return receiver;
    }

    // Performs all effects that are due, and returns the sent parts.
    private static List<SnapshotSenderEffect.SendPart> Drive(
        SnapshotSender sender, MonoTime now, List<SnapshotSenderEffect.Open> opened, int parts = int.MaxValue)
    {
        List<SnapshotSenderEffect.SendPart> sent = [];
        while (sender.Next(now) is { } next)
        {
            if (next is SnapshotSenderEffect.Open open)
            {
                opened.Add(open);
                sender.Opened(open.AtLeast);
            }
            else if (next is SnapshotSenderEffect.SendPart part)
            {
                sent.Add(part);
                var position = (byte)(part.Position.Length == 0 ? 1 : part.Position.Span[0] + 1);
                sender.Sent(new[] { position }, PartBytes, position == parts, now);
            }
        }

        return sent;
    }

    private static SnapshotPartInfo Part(byte next, byte[] position) =>
        new(7, SnapshotLane.PointAt(40), position, new[] { next }, false, true);

    private static SnapshotReceiverEffect.Ask AskIn(IReadOnlyList<SnapshotReceiverEffect> effects) =>
        Assert.Single(effects.OfType<SnapshotReceiverEffect.Ask>());
}
