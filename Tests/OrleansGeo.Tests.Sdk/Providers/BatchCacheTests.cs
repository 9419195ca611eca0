using Orleans.Runtime;
using Orleans.Streams;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The cache of a queue, called as Orleans' agent calls it.</summary>
public sealed class BatchCacheTests
{
    private static readonly StreamId s_own = StreamId.Create("n", "own");
    private static readonly StreamId s_other = StreamId.Create("n", "other");

    private readonly BatchCache _cache = new();
    private long _added;

    [Fact]
    public void Batch_is_reported_only_after_its_delivery_has_ended()
    {
        Add(s_other);
        using var cursor = CursorAt(Add(s_own));
        Add(s_other);
        Assert.Equal(1, Next(cursor));
        cursor.RecordDeliveryFailure();
        Assert.Equal([0], Purge());
        Assert.Null(Next(cursor));
        Assert.Equal([1, 2], Purge());

        Add(s_other);
        cursor.Refresh(Add(s_own));
        Assert.Equal([3], Purge());
        Assert.Equal(4, Next(cursor));
    }

    [Fact]
    public void Subscriber_whose_handshake_ends_late_gets_its_first_events()
    {
        var first = Add(s_own);
        Add(s_own);
        Assert.Equal([0, 1], Purge());
        using var cursor = CursorAt(first);
        Assert.Equal([0, 1, null], [Next(cursor), Next(cursor), Next(cursor)]);
        Assert.Empty(Purge());
    }

    [Fact]
    public void Stuck_consumer_causes_pressure_and_reported_batches_are_bounded()
    {
        var first = Add(s_own, 1 << 20);
        var stuck = CursorAt(first);
        while (!_cache.IsUnderPressure())
        {
            Add(s_own, _added < 20 ? 1 << 20 : 0);
        }

        Assert.Equal((4_096, 0), (_added, Purge().Count));
        stuck.Dispose();
        Assert.Equal(4_096, Purge().Count);
        using var late = CursorAt(first);
        Assert.Equal(4, Next(late));
    }

    private static long? Next(IQueueCacheCursor cursor) =>
        cursor.MoveNextWithResult().Kind == QueueCacheCursorMoveResultKind.Success ? ((ChangeBatch)cursor.GetCurrent(out _)!).Number : null;

    private StreamSequenceToken Add(StreamId stream, int bytes = 0)
    {
        var batch = new ChangeBatch(stream, _added++, new byte[bytes]);
        _cache.AddToCache([batch]);
        return batch.SequenceToken;
    }

    private IQueueCacheCursor CursorAt(StreamSequenceToken token) => ((IQueueCache)_cache).TryGetCacheCursor(s_own, token).Cursor!;

    private List<long> Purge() =>
        _cache.TryPurgeFromCache(out var purged) ? [.. purged.Cast<ChangeBatch>().Select(static batch => batch.Number)] : [];
}
