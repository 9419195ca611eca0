using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Scans for the changes between two timestamps. They are admitted like every scan at the later timestamp, so no version at or below it can
/// appear afterwards. The answer comes from the stored versions, so it is the same on every replica, before and after a split or a move.
/// </summary>
internal sealed class ChangeScans(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: the recent writes lack those of transactions.</summary>
    public const string BugMissesTransactions = "changes.misses-transactions";

    /// <summary>Test builds only: the recent writes count as complete after a snapshot or a merge.</summary>
    public const string BugKeepsRecentWrites = "changes.keeps-recent-writes";

    // A search of so many versions takes the node about a millisecond.
    private const int VersionsPerSearch = 4_000;

    // The recent writes begin this long before the end of the first window, so that readers which start together need only one search.
    private const long RecentWritesMarginMs = 3_000;
    private const long RecentWritesIdleMicros = RecentWrites.KeptMs * 1_000;

    // Fewer keys are read sooner than another thread wakes up.
    private const int BesideKeysMin = 8;

    // Further scans are read on the scheduler, where their callers take turns. In a long queue, they would time out.
    private const int ScansBesideMax = 8;

    private RecentWrites? _recent;

    // Most feeds come here, because they read at timestamps that the replica has resolved.
    public void Answer(Caller caller, RangeOperation.Scan scan, HlcTimestamp upTo)
    {
        var changed = FindChangedKeys(scan, upTo);
        if (changed.Keys.Count < BesideKeysMin || node.ScansBeside >= ScansBesideMax)
        {
            node.Reply(caller, ReadChanges(changed));
            return;
        }

        var (start, end) = changed.Bounds;
        _ = AnswerBesideAsync(caller, changed, node.Storage.OpenDetachedCursor(start, end, isBulk: false));
    }

    public RangeOutcome.Scanned Read(RangeOperation.Scan scan, HlcTimestamp upTo) => ReadChanges(FindChangedKeys(scan, upTo));

    public void NoteWritten(Key key, HlcTimestamp at) => _recent?.Add(key, at);

    public void NoteCommitted(Key key, HlcTimestamp at) => (PlantedBug.Is(BugMissesTransactions) ? null : _recent)?.Add(key, at);

    public void ForgetRecentWrites() => _recent = PlantedBug.Is(BugKeepsRecentWrites) ? _recent : null;

    // Called by housekeeping.
    public void DropUnusedRecentWrites()
    {
        if (_recent is not null && node.Clock.Mono().MicrosSince(_recent.LastRead) > RecentWritesIdleMicros)
        {
            _recent = null;
        }
    }

    // The cursor shows storage as it was when the scan was admitted, whatever happens to the replica meanwhile.
    private async Task AnswerBesideAsync(Caller caller, ChangedKeys changed, DetachedCursor cursor)
    {
        node.ScansBeside++;
        try
        {
            node.Reply(caller, await node.RunBesideAsync(ReadBeside));
        }
        catch (Exception failure) when (!node.IsStopped && !replica.Stopped)
        {
            node.Supervisor.Fail(replica, failure);
        }
        catch (Exception)
        {
            node.Reply(caller, new RangeOutcome.NoReplica());
        }
        finally
        {
            node.ScansBeside--;
        }

        RangeOutcome ReadBeside()
        {
            using (cursor)
            {
                return cursor.Use(changed.Read);
            }
        }
    }

    private RangeOutcome.Scanned ReadChanges(ChangedKeys changed)
    {
        if (changed.Keys.Count == 0)
        {
            return changed.Read(null);
        }

        var (start, end) = changed.Bounds;
        using var cursor = node.Storage.OpenCursor(start, end);
        return changed.Read(cursor);
    }

    private ChangedKeys FindChangedKeys(RangeOperation.Scan scan, HlcTimestamp upTo)
    {
        var (span, after) = (replica.Data.Prepared.ReadablePart(scan, replica.Descriptor!.Span), scan.ChangesAfter!.Value);
        if (after >= upTo)
        {
            return new(scan, upTo, [], span.End, replica.Core.Leader);
        }

        _recent ??= new(HlcTimestamp.Later(
            upTo.AddMillis(-RecentWritesMarginMs), replica.Timestamps.Resolved().Resolved.AddMillis(-RecentWrites.KeptMs)));
        _recent.LastRead = node.Clock.Mono();
        var (keys, end) = _recent.Find(span, after, upTo) is { } known ? (known, span.End) : SearchChangedKeys(_recent, span, after);
        return new(scan, upTo, keys, end, replica.Core.Leader);
    }

    // Returns the keys with a version above a timestamp in the first part of a span, and the end of that part.
    private (List<Key> Keys, Key End) SearchChangedKeys(RecentWrites recent, KeySpan span, HlcTimestamp after)
    {
        var keys = new List<Key>();
        var above = HlcTimestamp.Earlier(after, recent.Floor);
        var end = node.Rows.Mvcc.FindVersionsAbove(node.Storage, span, above, VersionsPerSearch, (key, version) =>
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
}
