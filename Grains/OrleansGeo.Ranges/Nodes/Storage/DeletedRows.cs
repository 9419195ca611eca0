using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Remembers where scans have met many deleted rows, so that later scans skip them. It is only in memory: after a start, the first scan
/// finds them again. <see cref="RowStorage.NoteWritten"/> passes every change of versions to it. Not thread-safe.
/// </summary>
/// <param name="keysMin">Fewer deleted rows are remembered only if they extend a span.</param>
internal sealed class DeletedRows(int keysMin)
{
    /// <summary>Test builds only: a row that is written among deleted ones is skipped with them.</summary>
    public const string BugSkipsNewRows = "scans.skips-new-rows";

    /// <summary>Test builds only: the same for a row that is written while a scan steps over the deleted ones.</summary>
    public const string BugMissesConcurrentRows = "scans.misses-concurrent-rows";

    // After so many writes to its span, a scan adds no more spans.
    private const int WatchedKeysMax = 4_096;

    private readonly List<Watch> _watches = [];

    public DeletedSpans Spans { get; private set; } = DeletedSpans.Empty;

    /// <summary>False if no write can concern it.</summary>
    public bool FollowsWrites => Spans.Count > 0 || _watches.Count > 0;

    /// <summary>Collects the keys that are written from now on, for a scan whose cursor does not see them.</summary>
    public Watch BeginWatch(KeySpan span)
    {
        _watches.Add(new(this, span));
        return _watches[^1];
    }

    /// <summary>Adds what the last piece of a scan has found. Without a watch, its cursor must show storage as it is now.</summary>
    public void Learn(RowScan scan, Watch? watch = null)
    {
        if (watch is { Written: null })
        {
            return;
        }

        foreach (var (deleted, keys) in scan.Runs)
        {
            if (keys >= keysMin || Spans.Touches(deleted.Span))
            {
                Spans = Spans.With(deleted, scan.At);
                foreach (var key in watch?.Written?.GetViewBetween(deleted.Span.Start, deleted.Span.End) ?? [])
                {
                    Spans = PlantedBug.Is(BugMissesConcurrentRows) ? Spans : Spans.Without(key);
                }
            }
        }
    }

    /// <summary>Follows the removal of all versions in some span.</summary>
    public void NoteRemoved()
    {
        Spans = DeletedSpans.Empty;
        _watches.ForEach(static watch => watch.Written = null);
    }

    /// <summary>Follows a new version. The removal of one changes nothing: a deletion is removed after all that it hides.</summary>
    public void NoteWritten(Key key)
    {
        Spans = PlantedBug.Is(BugSkipsNewRows) ? Spans : Spans.Without(key);
        foreach (var watch in _watches)
        {
            if (watch.Written is { } written && watch.Span.Contains(key) && written.Add(key) && written.Count > WatchedKeysMax)
            {
                watch.Written = null;
            }
        }
    }

    /// <summary>The writes to a span, until it is disposed.</summary>
    public sealed class Watch(DeletedRows owner, KeySpan span) : IDisposable
    {
        public KeySpan Span => span;

        /// <summary>Null when they are not all known.</summary>
        public SortedSet<Key>? Written { get; set; } = [];

        public void Dispose() => owner._watches.Remove(this);
    }
}
