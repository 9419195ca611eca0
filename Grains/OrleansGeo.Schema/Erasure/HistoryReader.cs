using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Erasure;

/// <summary>Reads the stored versions of a span, key by key. It rests between its pages, so that requests get through.</summary>
internal sealed class HistoryReader(ErasureCalls calls, KeySpan span, HlcTimestamp at, HistoryKind kind)
{
    private readonly Queue<FoundValue> _versions = [];
    private RangeOperation.ReadHistory _next = new(span, null, at, kind);

    /// <summary>The versions up to this timestamp may have been collected in one of the ranges so far.</summary>
    public HlcTimestamp Threshold { get; private set; }

    public bool HasMorePages => !_next.Span.IsEmpty;

    /// <summary>Returns the next key with a version; null at the end.</summary>
    public async ValueTask<Key?> PeekAsync()
    {
        while (_versions.Count == 0 && HasMorePages)
        {
            foreach (var version in (await ReadPageAsync()).Versions)
            {
                _versions.Enqueue(version);
            }
        }

        return _versions.TryPeek(out var first) ? first.Key : null;
    }

    /// <summary>Passes the versions of the next key to a callback, from the newest to the oldest.</summary>
    public async ValueTask TakeAsync(Action<FoundValue> take)
    {
        for (var key = _versions.Peek().Key; await PeekAsync() == key;)
        {
            take(_versions.Dequeue());
        }
    }

    /// <summary>Continues at a later key.</summary>
    public void SkipTo(Key key)
    {
        while (_versions.TryPeek(out var version) && version.Key < key)
        {
            _versions.Dequeue();
        }

        _next = _next.Span.Start >= key ? _next : _next with { Span = _next.Span with { Start = key }, From = null };
    }

    public async Task<RangeOutcome.History> ReadPageAsync()
    {
        var throttle = new JobThrottle(calls.Core);
        var page = await calls.ReadAsync(_next);
        _next = _next with { Span = _next.Span with { Start = page.Next }, From = page.From };
        Threshold = HlcTimestamp.Later(Threshold, page.Threshold);
        if (HasMorePages)
        {
            await throttle.RestAsync();
        }

        return page;
    }
}
