using System.Diagnostics.CodeAnalysis;
using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A batch that knows about how much memory it needs.</summary>
internal interface ISizedBatch : IBatchContainer
{
    int Bytes { get; }
}

/// <summary>Stands for a batch that a subscriber has not taken, when the cache reports it to its receiver.</summary>
internal sealed record FailedBatch(IBatchContainer Batch, DeliveryFailure Failure) : IBatchContainer
{
    public StreamId StreamId => Batch.StreamId;

    public StreamSequenceToken SequenceToken => Batch.SequenceToken;

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() => Batch.GetEvents<T>();

    public bool ImportRequestContext() => false;
}

/// <summary>
/// The batches of one queue between its receiver and its consumers. It reports each batch as soon as no cursor of its stream needs it, so a
/// stream that waits holds up no other. The receiver limits the batches that are not reported. The cache also keeps the latest reported
/// ones, because a new subscriber gets its cursor only after the first events that it must receive. Orleans' <c>SimpleQueueCache</c> would
/// lose those events, and never reports a batch whose consumer has gone.
/// </summary>
internal sealed class BatchCache(DeliveryWatch watch) : IQueueCache
{
    private const int AddedMax = 400;
    private const int KeptMax = 4_096;
    private const int KeptBytesMax = 16 << 20;

    private readonly Dictionary<StreamId, StreamLog> _logs = [];
    private readonly HashSet<StreamLog> _unreported = [];
    private readonly Queue<StreamLog> _kept = [];
    private readonly List<IBatchContainer> _failedLate = [];
    private long _keptBytes;
    private long _end;

    public int GetMaxAddCount() => AddedMax;

    public bool IsUnderPressure() => false;

    public void AddToCache(IList<IBatchContainer> messages)
    {
        foreach (var batch in messages.Cast<ISizedBatch>())
        {
            var log = LogOf(batch.StreamId);
            log.Entries.Add(new(_end++, batch));
            _unreported.Add(log);
        }
    }

    public bool TryPurgeFromCache([MaybeNullWhen(false)] out IList<IBatchContainer> purgedItems)
    {
        List<IBatchContainer> purged = [.. _failedLate];
        _failedLate.Clear();
        foreach (var log in _unreported)
        {
            for (var needed = log.FirstNeeded; log.Reported < log.Entries.Count && log.Entries[log.Reported].Position < needed;)
            {
                var batch = log.Entries[log.Reported++].Batch;
                purged.Add(watch.TakeFailure(batch) is { } failure ? new FailedBatch(batch, failure) : batch);
                _kept.Enqueue(log);
                _keptBytes += batch.Bytes;
            }
        }

        _unreported.RemoveWhere(static log => log.Reported == log.Entries.Count);
        RemoveOldest();
        purgedItems = purged;
        return purged.Count > 0;
    }

    IQueueCacheCursor IQueueCache.GetCacheCursor(StreamId streamId, StreamSequenceToken? token) => new Cursor(this, streamId, token);

    private StreamLog LogOf(StreamId stream) => _logs.TryGetValue(stream, out var log) ? log : _logs[stream] = new(stream);

    // A batch that a late cursor needs goes to the end of the queue.
    private void RemoveOldest()
    {
        for (var left = _kept.Count; left > 0 && (_kept.Count > KeptMax || _keptBytes > KeptBytesMax); left--)
        {
            var log = _kept.Dequeue();
            if (log.Entries[0].Position >= log.FirstNeeded)
            {
                _kept.Enqueue(log);
                continue;
            }

            _keptBytes -= log.Entries[0].Batch.Bytes;
            log.Entries.RemoveAt(0);
            log.Reported--;
            RemoveIfUnused(log);
        }
    }

    private void RemoveIfUnused(StreamLog log)
    {
        if (log.Entries.Count == 0 && log.Busy.Count == 0)
        {
            _logs.Remove(log.Stream);
        }
    }

    // A batch is reported again if a late cursor has failed with it.
    private void Leave(StreamLog log, Entry entry)
    {
        if (log.IndexOf(entry.Position) < log.Reported && watch.TakeFailure(entry.Batch) is { } failure)
        {
            _failedLate.Add(new FailedBatch(entry.Batch, failure));
        }
    }

    private void GiveUp(Entry entry) => watch.GiveUp(entry.Batch);

    /// <summary>A batch, with its number among all that were added.</summary>
    private sealed record Entry(long Position, ISizedBatch Batch);

    /// <summary>The batches of one stream, of which the first ones are reported, and the cursors that are reading them.</summary>
    private sealed class StreamLog(StreamId stream)
    {
        public StreamId Stream => stream;

        public List<Entry> Entries { get; } = [];

        public HashSet<Cursor> Busy { get; } = [];

        public int Reported { get; set; }

        public long FirstNeeded => Busy.Count == 0 ? long.MaxValue : Busy.Min(static cursor => cursor.Needed);

        public int IndexOf(long position) => FirstWith(entry => entry.Position >= position);

        // The test must hold for all entries after the first one for which it holds.
        public int FirstWith(Predicate<Entry> test)
        {
            var (low, high) = (0, Entries.Count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = test(Entries[middle]) ? (low, middle) : (middle + 1, high);
            }

            return low;
        }
    }

    /// <summary>The position of one consumer. After it has passed the last batch, it holds none until it is refreshed.</summary>
    private sealed class Cursor : IQueueCacheCursor
    {
        private readonly BatchCache _cache;
        private readonly StreamId _stream;
        private StreamLog? _log;
        private Entry? _current;
        private long _next;

        public Cursor(BatchCache cache, StreamId stream, StreamSequenceToken? token)
        {
            (_cache, _stream) = (cache, stream);
            var log = Hold();
            var first = token is null ? log.Entries.Count : log.FirstWith(entry => entry.Batch.SequenceToken.CompareTo(token) >= 0);
            _next = first < log.Entries.Count ? log.Entries[first].Position : cache._end;
        }

        /// <summary>The batch that is being delivered, or else the next one to look at.</summary>
        public long Needed => _current?.Position ?? _next;

        public IBatchContainer? GetCurrent(out Exception? exception)
        {
            exception = null;
            return _current?.Batch;
        }

        bool IQueueCacheCursor.MoveNext()
        {
            var log = Hold();
            if (_current is not null)
            {
                _cache.Leave(log, _current);
            }

            _current = log.Entries.ElementAtOrDefault(log.IndexOf(_next));
            if (_current is null)
            {
                Dispose();
                return false;
            }

            _next = _current.Position + 1;
            return true;
        }

        public void Refresh(StreamSequenceToken token) => Hold();

        public void RecordDeliveryFailure()
        {
            if (_current is not null)
            {
                _cache.GiveUp(_current);
            }
        }

        public void Dispose()
        {
            if (_log is { } log)
            {
                (_log, _current) = (null, null);
                log.Busy.Remove(this);
                _cache.RemoveIfUnused(log);
            }
        }

        private StreamLog Hold()
        {
            _log ??= _cache.LogOf(_stream);
            _log.Busy.Add(this);
            return _log;
        }
    }
}
