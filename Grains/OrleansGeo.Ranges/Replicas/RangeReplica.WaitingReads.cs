using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Reads that wait for intents. Each waits for one key at a time, and for a bounded time in all: see RangeReplica.Locks.cs.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: a read also waits for intents that came after it.</summary>
    public const string BugReadsAwaitAll = "reads.await-later-intents";

    /// <summary>Test builds only: a read does not move up to the commit of an intent that was there before it.</summary>
    public const string BugReadsStayBelow = "reads.stay-below-commits";

    // The waiting reads, by the key of their intent.
    private readonly SortedDictionary<Key, List<PendingRead>> _waitingReads = [];
    private int _waitingReadCount;

    // The highest timestamp at which a read may be answered. Intents above it do not matter.
    private static HlcTimestamp HighestOf(RangeOperation operation, HlcTimestamp latest) => operation switch
    {
        RangeOperation.Get { At: { } at } => at,
        RangeOperation.Scan { At: { } at } => at,
        RangeOperation.Refresh refresh => refresh.To,
        RangeOperation.FindIntents find => find.At,
        RangeOperation.TransactionalScan scan => HlcTimestamp.Later(scan.AtLeast, HlcTimestamp.Earlier(scan.UpTo, latest)),

        // A read of a deleted row is answered just above the deletion.
        RangeOperation.TransactionalGet get => HlcTimestamp.Later(get.AtLeast, HlcTimestamp.Earlier(get.UpTo, latest).Next),
        _ => latest,
    };

    private void AwaitIntent(PendingRead read, HlcTimestamp latest, Intent intent)
    {
        read.Start ??= new(
            latest, TouchedBy(read.Operation), read.Operation switch
            {
                RangeOperation.TransactionalGet get => SettledAround(get.Keys[0]),
                RangeOperation.TransactionalScan scan => SettledAround(scan.Span.Intersect(Descriptor!.Span).Start),
                _ => default,
            })
        {
            Generation = Descriptor!.Generation,
        };
        var highest = HighestOf(read.Operation, read.Start.Latest);
        if (highest > _core.Bound)
        {
            Release(read);
            Park(read.Caller, read.Operation, highest);
            return;
        }

        if (_waitingReadCount >= _node.Options.LatchWaitersMax)
        {
            Finish(read, new RangeOutcome.Overloaded("reads waiting for locks of the range"));
            return;
        }

        // From now on, new intents lie above the read.
        foreach (var span in read.Start.Spans)
        {
            _reads.Record(span, highest);
        }

        if (!_waitingReads.TryGetValue(intent.Key, out var reads))
        {
            _waitingReads.Add(intent.Key, reads = []);
        }

        reads.Add(read);
        _waitingReadCount++;
        ReleaseLatches(read);
        _node.QueueHousekeeping(this);
        Watch(intent.By);
    }

    private void WakeReads(Key key)
    {
        if (!_waitingReads.Remove(key, out var reads))
        {
            return;
        }

        _waitingReadCount -= reads.Count;
        foreach (var read in reads)
        {
            if (HasGivenUp(read))
            {
                Expire(read);
                continue;
            }

            var latest = read.Start!.Latest;
            if (FirstLock(read.Operation, HighestOf(read.Operation, latest)) is { } next)
            {
                AwaitIntent(read, latest, next);
            }
            else
            {
                Resume(read);
            }
        }
    }

    // The read need not wait for writes above its timestamp, and they need not wait for it.
    private void Resume(PendingRead read)
    {
        read.Latch.ReadAtOrBelow = HighestOf(read.Operation, read.Start!.Latest);
        Acquire(read);
    }

    // An intent was committed above its own timestamp. The commit may have been acknowledged before the waiting reads began that found the
    // intent.
    private void RaiseWaitingReads(Intent intent, HlcTimestamp committedAt)
    {
        if (_waitingReads.Count == 0 || committedAt == intent.Timestamp || PlantedBug.Is(BugReadsStayBelow))
        {
            return;
        }

        foreach (var start in _waitingReads.Values.SelectMany(static reads => reads).Select(static read => read.Start!))
        {
            // One intent of a transaction is enough, however many it has here.
            if (committedAt > start.Latest && intent.Timestamp <= start.At && start.Spans.Any(span => span.Contains(intent.Key)))
            {
                start.Latest = committedAt;
            }
        }
    }

    private List<PendingRead> TakeWaitingReads()
    {
        List<PendingRead> reads = [.. _waitingReads.Values.SelectMany(static reads => reads)];
        _waitingReads.Clear();
        _waitingReadCount = 0;
        return reads;
    }

    // A read whose intent is still here keeps waiting: only waiting reads learn the timestamp at which the intent is committed.
    private void WakeAllReads()
    {
        foreach (var key in _waitingReads.Keys.ToArray())
        {
            WakeReads(key);
        }
    }

    private void DropExpiredReads()
    {
        // An answer may bring the next read at once. So remove all expired reads before the first is answered.
        var expired = new List<PendingRead>();
        foreach (var (key, reads) in _waitingReads.ToArray())
        {
            reads.RemoveAll(read =>
            {
                if (!HasGivenUp(read))
                {
                    return false;
                }

                expired.Add(read);
                return true;
            });
            if (reads.Count == 0)
            {
                _waitingReads.Remove(key);
            }
        }

        _waitingReadCount -= expired.Count;
        expired.ForEach(Expire);
    }
}
