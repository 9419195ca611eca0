using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Answers a <see cref="RangeOperation.ReadHistory"/>. It reads one page beside the node's thread.</summary>
internal sealed class HistoryRead(RangeOperation.ReadHistory request, KeySpan span, HlcTimestamp threshold)
{
    private const int ItemsMax = 2_000;
    private const int BytesMax = 1 << 20;
    private const int StepsMax = 50_000;

    private readonly List<FoundValue> _versions = [];
    private readonly List<RequestStamp> _requests = [];
    private long _bytes;

    public static void Handle(Node node, RangeReplica replica, Caller caller, RangeOperation.ReadHistory request)
    {
        if (replica.Requests.MustGoElsewhere(caller, request))
        {
            return;
        }

        var (range, newest) = (replica.Descriptor!.Span, replica.Data.BelowIntents(replica.Timestamps.Resolved().Resolved));
        if (!range.Contains(request.Span.Start))
        {
            node.Reply(caller, node.Overlaps.MovedFrom(replica, request.Span.Start));
        }
        else if (request.At > newest)
        {
            node.Reply(caller, new RangeOutcome.TooFresh(newest));
        }
        else
        {
            var read = new HistoryRead(request, request.Span.Intersect(range), replica.Data.Threshold);
            _ = node.Supervisor.WatchAsync(replica, read.AnswerAsync(node, caller));
        }
    }

    private async Task AnswerAsync(Node node, Caller caller)
    {
        var bounds = request.Kind == HistoryKind.Requests ? RequestRecordKey.SpanBounds(span) : MvccKey.SpanBounds(span);
        using var cursor = node.Storage.OpenDetachedCursor(bounds.Start, bounds.End, isBulk: true);
        node.Reply(caller, await node.RunBesideAsync(() => cursor.Use(open => Read(open, request.From ?? bounds.Start))));
    }

    private RangeOutcome.History Read(IOrderedCursor cursor, byte[] from)
    {
        cursor.SeekAtOrAfter(from);
        for (var i = 0; cursor.IsValid && i < StepsMax && _versions.Count + _requests.Count < ItemsMax && _bytes < BytesMax; i++)
        {
            if (request.Kind == HistoryKind.Requests)
            {
                AddRequest(cursor);
            }
            else
            {
                AddVersion(cursor);
            }
        }

        var next = !cursor.IsValid ? span.End
            : request.Kind == HistoryKind.Requests ? RequestRecordKey.Decode(cursor.Key).Anchor
            : MvccKey.Decode(cursor.Key).Key;
        return new([.. _versions], [.. _requests], next, cursor.IsValid ? cursor.Key.ToArray() : null, threshold);
    }

    private void AddRequest(IOrderedCursor cursor)
    {
        var ((anchor, id), record) = (RequestRecordKey.Decode(cursor.Key), RequestRecord.Decode(cursor.Value));
        _requests.Add(new(anchor, [.. id], [.. record.BodyHash], record.KeepUntil, record.Outcome));
        _bytes += cursor.Key.Length + cursor.Value.Length;
        cursor.MoveNext();
    }

    private void AddVersion(IOrderedCursor cursor)
    {
        var (key, at) = MvccKey.Decode(cursor.Key);
        var value = MvccValue.IsStoredTombstone(cursor.Value) ? null : MvccValue.StoredBytes(cursor.Value).ToArray();
        var hasOlder = cursor.MoveNext() && MvccKey.Decode(cursor.Key).Key == key;

        // The previous page may have had newer versions of the first key.
        var hasNewer = key == span.Start || (_versions is [.., var last] && last.Key == key);
        if (at <= request.At && (request.Kind == HistoryKind.All || value is null || hasOlder || hasNewer))
        {
            _versions.Add(new(key, at, value));
            _bytes += key.Length + (value?.Length ?? 0);
        }
    }
}
