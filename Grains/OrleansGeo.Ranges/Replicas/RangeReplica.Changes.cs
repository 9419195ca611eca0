using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Scans for the changes between two timestamps. They are admitted like every scan at the later timestamp, so no version at or below it can
// appear afterwards. The answer comes from the stored versions, so it is the same on every replica, before and after a split or a move.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: changes are returned although some of them were collected.</summary>
    public const string BugChangesBelowThreshold = "changes.below-threshold";

    /// <summary>Test builds only: the recent writes lack those of transactions.</summary>
    public const string BugMissesTransactions = "changes.misses-transactions";

    /// <summary>Test builds only: the recent writes count as complete after a snapshot or a merge.</summary>
    public const string BugKeepsRecentWrites = "changes.keeps-recent-writes";

    // A search of so many versions takes the node about a millisecond.
    private const int VersionsPerSearch = 4_000;

    // The recent writes begin this long before the end of the first window, so that readers which start together need only one search.
    private const long RecentWritesMarginMs = 3_000;
    private const long RecentWritesIdleMicros = RecentWrites.KeptMs * 1_000;
    private RecentWrites? _recent;

    // The span is the part of the scan in this range.
    private RangeOutcome.Scanned ScanChanges(RangeOperation.Scan scan, KeySpan span, HlcTimestamp after, HlcTimestamp upTo, bool record)
    {
        Record(record, span, upTo);
        var page = new MvccHistory(after, upTo, new(scan.RowsMax, scan.BytesMax));
        var end = after < upTo ? ReadChanges(page, span, after, upTo) : span.End;
        return new(
            [.. page.Versions.Select(static one => new FoundValue(one.Key, one.Timestamp, one.IsTombstone ? null : one.Bytes))],
            end < scan.Span.End ? new(end, scan.Span.End) : null, upTo, false, _core.Leader);
    }

    // Returns the first key whose changes are not all in the page.
    private Key ReadChanges(MvccHistory page, KeySpan span, HlcTimestamp after, HlcTimestamp upTo)
    {
        _recent ??= new(HlcTimestamp.Later(upTo.AddMillis(-RecentWritesMarginMs), Resolved().Resolved.AddMillis(-RecentWrites.KeptMs)));
        _recent.LastRead = _node.Clock.Mono();
        var (keys, end) = _recent.Find(span, after, upTo) is { } known ? (known, span.End) : SearchChangedKeys(_recent, span, after);
        IOrderedCursor? cursor = null;
        try
        {
            foreach (var key in keys)
            {
                if (page.IsFull || !page.TryAdd(cursor ??= OpenVersions(span), key))
                {
                    return key;
                }
            }

            return end;
        }
        finally
        {
            cursor?.Dispose();
        }
    }

    // Returns the keys with a version above a timestamp in the first part of a span, and the end of that part.
    private (IEnumerable<Key> Keys, Key End) SearchChangedKeys(RecentWrites recent, KeySpan span, HlcTimestamp after)
    {
        var keys = new List<Key>();
        var above = HlcTimestamp.Earlier(after, recent.Floor);
        var end = _node.Mvcc.FindVersionsAbove(_node.Storage, span, above, VersionsPerSearch, (key, version) =>
        {
            if (version > after && (keys.Count == 0 || keys[^1] != key))
            {
                keys.Add(key);
            }

            if (recent.Covered.Contains(key))
            {
                return false;
            }

            recent.Add(key, version);
            return version > recent.Floor;
        });
        recent.Cover(new(span.Start, end));
        return (keys, end);
    }

    private IOrderedCursor OpenVersions(KeySpan span)
    {
        var bounds = MvccKey.SpanBounds(span);
        return _node.Storage.OpenCursor(bounds.Start, bounds.End);
    }

    private void ForgetRecentWrites() => _recent = PlantedBug.Is(BugKeepsRecentWrites) ? _recent : null;

    // Called by housekeeping.
    private void DropUnusedRecentWrites()
    {
        if (_recent is not null && _node.Clock.Mono().MicrosSince(_recent.LastRead) > RecentWritesIdleMicros)
        {
            _recent = null;
        }
    }
}
