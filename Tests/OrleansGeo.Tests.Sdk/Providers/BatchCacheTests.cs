using Orleans.Runtime;
using Orleans.Streams;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The cache of a queue, called as Orleans' agent calls it.</summary>
public sealed class BatchCacheTests
{
    private static readonly StreamId s_own = StreamId.Create("n", "own");
    private static readonly StreamId s_other = StreamId.Create("n", "other");

    private readonly BatchCache _cache = new(new(TimeProvider.System, Timeout.InfiniteTimeSpan, static () => true));
    private long _added;

    [Fact]
    public void Batch_is_reported_only_after_its_delivery_has_ended()
    {
        Add(s_other);
        using var cursor = CursorAt(Add(s_own));
        Add(s_other);
        Assert.Equal(1, Next(cursor));
        Assert.Equal([0, 2], Purge());
        Assert.Null(Next(cursor));
        Assert.Equal([1], Purge());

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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Batch_that_the_agent_gives_up_is_reported_as_failed(bool wasReported)
    {
        var first = Add(s_own);
        if (wasReported)
        {
            Assert.Equal([0], Purge());
        }

        using var cursor = CursorAt(first);
        Assert.Equal(0, Next(cursor));
        cursor.RecordDeliveryFailure();
        Assert.Null(Next(cursor));

        Assert.True(_cache.TryPurgeFromCache(out var purged));
        Assert.Equal(first, Assert.IsType<FailedBatch>(Assert.Single(purged)).SequenceToken);
    }

    [Fact]
    public void Reported_batches_are_kept_only_up_to_a_limit()
    {
        var first = Add(s_own, 1 << 20);
        var stuck = CursorAt(first);
        while (_added < 4_096)
        {
            Add(s_own, _added < 20 ? 1 << 20 : 0);
        }

        Assert.Empty(Purge());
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
        _cache.TryPurgeFromCache(out var purged) ? [.. purged.Cast<ChangeBatch>().Select(static one => one.Number).Order()] : [];
}
