using System.Diagnostics.CodeAnalysis;
using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A batch that knows about how much memory it needs.</summary>
internal interface ISizedBatch : IBatchContainer
{
    int Bytes { get; }
}

/// <summary>
/// The batches of one queue between its receiver and its consumers. It reports each batch once and in order, as soon as no cursor needs it.
/// It then keeps the latest ones, because a new subscriber gets its cursor only after the first events that it must receive. Orleans'
/// <c>SimpleQueueCache</c> would lose those events, and never reports a batch whose consumer has gone.
/// </summary>
internal sealed class BatchCache : IQueueCache
{
    private const int BatchesMax = 4_096;
    private const int AddedMax = 400;
    private const int KeptBytesMax = 16 << 20;

    // The position of a batch is its number among all that were added.
    private readonly Dictionary<long, ISizedBatch> _batches = [];
    private readonly HashSet<Cursor> _busy = [];
    private long _first;
    private long _reported;
    private long _end;
    private long _keptBytes;

    private long FirstNeeded => _busy.Select(static cursor => cursor.Needed).Append(_end).Min();

    public int GetMaxAddCount() => AddedMax;

    public bool IsUnderPressure() => _end - FirstNeeded >= BatchesMax;

    public void AddToCache(IList<IBatchContainer> messages)
    {
        foreach (var batch in messages.Cast<ISizedBatch>())
        {
            _batches[_end++] = batch;
        }
    }

    public bool TryPurgeFromCache([MaybeNullWhen(false)] out IList<IBatchContainer> purgedItems)
    {
        var needed = FirstNeeded;
        for (purgedItems = []; _reported < needed; _reported++)
        {
            purgedItems.Add(_batches[_reported]);
            _keptBytes += _batches[_reported].Bytes;
        }

        while (_first < needed && (_reported - _first > BatchesMax || _keptBytes > KeptBytesMax)
            && _batches.Remove(_first++, out var oldest))
        {
            _keptBytes -= oldest.Bytes;
        }

        return purgedItems.Count > 0;
    }

    IQueueCacheCursor IQueueCache.GetCacheCursor(StreamId streamId, StreamSequenceToken? token) => new Cursor(this, streamId, Find(token));

    // Returns the position of the first batch that is not older than a token.
    private long Find(StreamSequenceToken? token)
    {
        var position = _end;
        while (token is not null && position > _first && _batches[position - 1].SequenceToken.CompareTo(token) >= 0)
        {
            position--;
        }

        return position;
    }

    /// <summary>The position of one consumer. After it has passed the last batch, it holds none until it is refreshed.</summary>
    private sealed class Cursor : IQueueCacheCursor
    {
        private readonly BatchCache _cache;
        private readonly StreamId _stream;
        private IBatchContainer? _current;
        private long _next;

        public Cursor(BatchCache cache, StreamId stream, long next)
        {
            (_cache, _stream, _next) = (cache, stream, next);
            cache._busy.Add(this);
        }

        /// <summary>The batch that is being delivered, or else the next one to look at.</summary>
        public long Needed => _current is null ? _next : _next - 1;

        public IBatchContainer? GetCurrent(out Exception? exception)
        {
            exception = null;
            return _current;
        }

        bool IQueueCacheCursor.MoveNext()
        {
            (_current, _next) = (null, Math.Max(_next, _cache._first));
            while (_current is null && _next < _cache._end)
            {
                _current = _cache._batches[_next++] is var batch && batch.StreamId == _stream ? batch : null;
            }

            if (_current is null)
            {
                _cache._busy.Remove(this);
                return false;
            }

            _cache._busy.Add(this);
            return true;
        }

        // The agent calls this with the first new batch of the stream, so the batches before it belong to other streams.
        public void Refresh(StreamSequenceToken token)
        {
            if (_cache._busy.Add(this))
            {
                _next = _cache.Find(token);
            }
        }

        public void RecordDeliveryFailure()
        {
            // The agent has given up this batch, or its consumer has gone.
        }

        public void Dispose() => _cache._busy.Remove(this);
    }
}
