using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

public sealed class LockQueuesTests
{
    private static readonly Key s_a = new([1]);
    private static readonly Key s_b = new([2]);
    private readonly LockQueues<string> _queues = new(4);

    [Fact]
    public void Requests_are_queued_by_the_order_in_which_they_began()
    {
        Enter(At(3), "third", s_a);
        Enter(new(new(5), 4), "late", s_a);
        Enter(At(1), "first", s_a);
        Enter(At(2), "second", s_a);
        Assert.Equal(["first", "second", "third", "late"], _queues.For(s_a));
        Assert.Equal(["first"], _queues.Next(s_a));
        Assert.Equal([s_a], Leave(At(1)));
        Assert.Equal(["second"], _queues.Next(s_a));
    }

    [Fact]
    public void A_request_is_queued_for_all_its_keys()
    {
        Enter(At(1), "both", s_a, s_b);
        Enter(At(2), "a", s_a);
        Assert.True(_queues.IsBehind(s_b, At(3), isShared: false));
        Assert.Equal([s_a], Leave(At(1)));
        Assert.False(_queues.IsBehind(s_b, At(3), isShared: false));
        Assert.Equal(["a"], _queues.Next(s_a));
        Assert.Empty(_queues.Next(s_b));
        Assert.Empty(Leave(At(1)));
    }

    [Fact]
    public void A_request_that_enters_again_keeps_its_position()
    {
        Enter(At(1), "first", s_a);
        Enter(At(2), "second", s_a);
        Enter(At(1), "first", s_a);
        Assert.Equal(["first", "second"], _queues.For(s_a));
        Assert.Equal(2, _queues.Waiting);
    }

    [Fact]
    public void A_request_waits_only_for_requests_that_began_earlier()
    {
        Assert.False(_queues.IsBehind(s_a, At(5), isShared: false));
        Enter(At(4), "x", s_a);
        Assert.True(_queues.IsBehind(s_a, At(5), isShared: false));
        Assert.False(_queues.IsBehind(s_a, At(3), isShared: false));
        Assert.False(_queues.IsBehind(s_a, At(4), isShared: false));
        Assert.False(_queues.IsBehind(s_b, At(5), isShared: false));
    }

    [Fact]
    public void Readers_share_a_key()
    {
        Enter(At(1), new LockNeed(s_a, true), "reader");
        Enter(At(2), new LockNeed(s_a, true), "other reader");
        Enter(At(3), new LockNeed(s_a, false), "writer");
        Enter(At(4), new LockNeed(s_a, true), "late reader");
        Assert.Equal(["reader", "other reader"], _queues.Next(s_a));
        Assert.False(_queues.IsBehind(s_a, At(2), isShared: true));
        Assert.True(_queues.IsBehind(s_a, At(3), isShared: false));
        Assert.True(_queues.IsBehind(s_a, At(4), isShared: true));
    }

    [Fact]
    public void A_request_does_not_remove_another_one_from_its_position()
    {
        Enter(At(1), "first", s_a);
        var awaited = new Queue<Key>();
        _queues.Leave(At(1), "earlier", awaited);
        Assert.Empty(awaited);
        Assert.Equal(["first"], _queues.For(s_a));
    }

    [Fact]
    public void A_leaving_reader_wakes_only_a_writer_at_the_head()
    {
        Enter(At(1), new LockNeed(s_a, true), "reader");
        Enter(At(2), new LockNeed(s_a, true), "other reader");
        Enter(At(3), new LockNeed(s_a, false), "writer");
        Enter(At(4), new LockNeed(s_a, true), "late reader");
        Assert.Empty(Leave(At(1)));
        Assert.Equal([s_a], Leave(At(2)));
        Assert.Equal(["writer"], _queues.Next(s_a));
        Assert.Equal([s_a], Leave(At(3)));
        Assert.Equal(["late reader"], _queues.Next(s_a));
        Assert.Empty(Leave(At(4)));
    }

    [Fact]
    public void Every_unblocked_request_is_woken()
    {
        var chance = new Prng(5);
        var queues = new LockQueues<string>(100);
        var waiting = new SortedDictionary<LockQueuePosition, bool>();
        for (var i = 0; i < 20_000; i++)
        {
            var place = At((long)chance.Below(12));
            var before = waiting.Where(one => !IsBehind(one.Key, one.Value)).Select(static one => $"{one.Key}").ToHashSet();
            if (waiting.Remove(place))
            {
                var awaited = new Queue<Key>();
                queues.Leave(place, queues.At(place)!, awaited);
                var free = waiting.Where(one => !IsBehind(one.Key, one.Value)).Select(static one => $"{one.Key}").ToArray();
                Assert.Equal(free, queues.Next(s_a));
                Assert.True(awaited.Count > 0 || free.All(before.Contains), "a request was not woken");
            }
            else
            {
                waiting.Add(place, chance.Below(3) > 0);
                queues.TryEnter(place, $"{place}", [new(s_a, waiting[place])]);
            }

            Assert.All(waiting, one => Assert.Equal(IsBehind(one.Key, one.Value), queues.IsBehind(s_a, one.Key, one.Value)));
        }

        bool IsBehind(LockQueuePosition place, bool isShared) =>
            waiting.Any(other => other.Key.CompareTo(place) < 0 && !(isShared && other.Value));
    }

    [Fact]
    public void Transactions_with_equal_priority_have_a_fixed_queue_order()
    {
        var tags = Enumerable.Range(1, 5).Select(node => new TransactionTag(new(0, (ulong)(9 - node)), s_a, new(7), new(node))).ToArray();
        for (var i = 0; i < tags.Length; i++)
        {
            for (var j = 0; j < tags.Length; j++)
            {
                // Transactions with higher indexes arrive first.
                var (one, other) = (PlaceOf(tags[i], 10 - i), PlaceOf(tags[j], 10 - j));
                Assert.Equal(tags[i].GoesBefore(tags[j]), one.CompareTo(other) < 0);
            }
        }

        static LockQueuePosition PlaceOf(TransactionTag tag, long arrival) => new(tag.Priority, arrival) { Coordinator = tag.Coordinator };
    }

    [Fact]
    public void A_key_that_a_request_names_twice_counts_once()
    {
        _queues.TryEnter(At(1), "x", [new(s_a, false), new(s_a, true)]);
        Assert.Equal(["x"], _queues.For(s_a));
        Assert.True(_queues.IsBehind(s_a, At(2), isShared: true));
        Leave(At(1));
        Assert.Empty(_queues.For(s_a));
    }

    [Fact]
    public void A_request_above_the_queue_limit_is_rejected()
    {
        for (var i = 0; i < 4; i++)
        {
            Enter(At(i), $"{i}", i % 2 == 0 ? s_a : s_b);
        }

        Assert.False(_queues.TryEnter(At(9), "refused", [new(s_a, false)]));
        Assert.Equal(4, _queues.Waiting);
        Assert.Equal(["0", "2"], _queues.For(s_a));
        Assert.Equal(["0", "1", "2", "3"], _queues.TakeAll());
        Assert.Equal(0, _queues.Waiting);
        Assert.Empty(_queues.For(s_a));
    }

    private static LockQueuePosition At(long arrival) => new(HlcTimestamp.Zero, arrival);

    private void Enter(LockQueuePosition place, string request, params Key[] keys) =>
        Assert.True(_queues.TryEnter(place, request, [.. keys.Select(static key => new LockNeed(key, false))]));

    private void Enter(LockQueuePosition place, LockNeed need, string request) => Assert.True(_queues.TryEnter(place, request, [need]));

    private Queue<Key> Leave(LockQueuePosition place)
    {
        var awaited = new Queue<Key>();
        _queues.Leave(place, _queues.At(place) ?? "none", awaited);
        return awaited;
    }
}
