using OrleansGeo.Consensus;
using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Removing versions that can no longer be read, and request records that have expired. GarbageCollectionPacer decides which replica works
// when, and how much at a time.
//
// Versions. The range has a threshold, the oldest timestamp at which it can be read. Log entries raise it. A replica that has applied such
// an entry refuses every read below the threshold. Only then it removes, on its own and without the log, the versions that no read at or
// above the threshold can see. A read is evaluated in one go, outside of turns, so it either finds all versions or is refused. Replicas may
// have removed different versions, but all their answers are the same. The threshold lies below the closed timestamp and below every intent
// and write in flight. No leader ever writes at or below it, because a leader writes above everything that its predecessors let others
// read.
//
// The leaseholder raises the threshold, as far as the time for which versions are kept allows, when it has found something to collect.
// While nothing was written since it last found nothing, it does not search again. So an idle range costs nothing.
//
// Request records. Whether a request is remembered must not depend on which replica answers. The leaseholder checks a few records at a time
// and proposes their removal, so that every replica removes the same ones at the same index. It does not search before the first of them
// may expire.
//
// The less a search found, the later the next one begins; but it begins soon if as much was added since as there was before. So under any
// load the work is a few times what is removed, and the stored data is a few times what must be kept.
internal sealed partial class RangeReplica
{
    /// <summary>Test builds only: reads below the threshold are answered.</summary>
    public const string BugReadsBelow = "garbage.reads-below-threshold";

    /// <summary>Test builds only: a replica forgets the threshold when it restarts or installs a snapshot.</summary>
    public const string BugForgetsThreshold = "garbage.forgets-threshold";

    private const int VersionsPerSlice = 1_000;
    private const int RecordsPerSlice = 500;
    private const int IntervalsMax = 64;

    // The oldest timestamp at which the range can be read, and the threshold up to which all garbage was removed here.
    private HlcTimestamp _threshold;
    private HlcTimestamp _swept;
    private readonly GarbageCollectionState _versions = new();
    private readonly GarbageCollectionState _requests = new();
    private MvccGarbagePoint? _versionPoint;
    private byte[]? _requestPoint;
    private HlcTimestamp _searchUpTo;

    /// <summary>True while the replica waits for its next step of garbage collection.</summary>
    public bool AwaitsGarbageCollection { get; set; }

    private bool IsSwept => _swept >= _threshold;

    private long RetentionMs =>
        Math.Max(_node.Options.VersionRetentionMs, Id == SystemKeys.RangeId ? _node.Options.SystemRetentionMsMin : 0);

    private bool IsTooOld(HlcTimestamp at) => at < _threshold && !PlantedBug.Is(BugReadsBelow);

    // Called by housekeeping, which visits an idle range every few seconds. Only compares numbers in memory.
    private void CollectGarbage()
    {
        var now = _node.Clock.Mono();
        var upTo = CollectableUpTo();
        if (IsSwept && !_versions.IsRunning && upTo > _threshold && _versions.IsDue(upTo, now))
        {
            _searchUpTo = upTo;
            _versions.Begin();
            _node.GarbageCollector.Enqueue(this);
        }

        if (!_requests.IsRunning && _requests.IsDue(_node.Clock.Peek(), now))
        {
            _requests.Begin();
            _node.GarbageCollector.Enqueue(this);
        }
    }

    /// <summary>Runs one bounded step, into the batch of the node's next turn. True if there is more to do.</summary>
    public bool CollectGarbageStep(WriteBatch batch, CodecWriter buffer)
    {
        if (_stopped || Descriptor is not { } descriptor)
        {
            return false;
        }

        if (!IsSwept)
        {
            RemoveVersions(descriptor, batch, buffer);
        }
        else if (!_core.MayServe(_node.Clock.Mono()) || IsFrozen)
        {
            _versions.Abandon();
            _requests.Abandon();
            (_versionPoint, _requestPoint) = (null, null);
        }
        else if (_versions.IsRunning)
        {
            SearchVersions(descriptor);
        }
        else if (_requests.IsRunning)
        {
            RemoveRequests(descriptor);
        }

        return !IsSwept || _versions.IsRunning || _requests.IsRunning;
    }

    // The highest threshold that is possible now.
    private HlcTimestamp CollectableUpTo() =>
        HlcTimestamp.Earlier(_node.Clock.Peek().AddMillis(-RetentionMs), BelowIntents(Resolved().Resolved));

    private void RemoveVersions(RangeDescriptor descriptor, WriteBatch batch, CodecWriter buffer)
    {
        var page = MvccGarbage.List(_node.Storage, descriptor.Span, _threshold, VersionsPerSlice, _versionPoint);
        foreach (var key in page.StorageKeys)
        {
            batch.Delete(key);
        }

        _node.Counters.VersionsCollected += page.StorageKeys.Count;
        _versions.Count(page.Checked, page.StorageKeys.Count, page.Newest);
        _versionPoint = page.Resume;
        if (page.Resume is null)
        {
            _swept = _threshold;
            ReplicaStore.PutSwept(batch, Id, _swept, buffer);
            EndVersions(_threshold);
        }
    }

    // One piece of garbage is enough to raise the threshold.
    private void SearchVersions(RangeDescriptor descriptor)
    {
        var page = MvccGarbage.List(_node.Storage, descriptor.Span, _searchUpTo, VersionsPerSlice, _versionPoint);
        _versions.Count(page.Checked, 0, page.Newest);
        _versionPoint = page.Resume;
        if (page.StorageKeys.Count > 0)
        {
            RaiseThreshold(CollectableUpTo());
        }
        else if (page.Resume is null)
        {
            EndVersions(_searchUpTo);
        }
    }

    private void RaiseThreshold(HlcTimestamp to)
    {
        _versions.Abandon();
        _versionPoint = null;
        var now = _node.Clock.Mono();
        if (_core.Propose(RangeCommand.Advance(to), now, out _) == ProposeOutcome.Accepted)
        {
            // Do not start again before it is known what this round leaves.
            _versions.PutOff(now.AddMicros(VersionIntervalMicros));
            _node.Closed.Touch(this);
            _node.MarkDirty(this);
        }
    }

    private void EndVersions(HlcTimestamp threshold)
    {
        var isClean = _versions.Newest <= threshold;
        _versions.End(isClean ? HlcTimestamp.Max : threshold, _node.Clock.Mono(), VersionIntervalMicros);
        _versionPoint = null;
    }

    // A small part of the time for which versions are kept. So the garbage of one interval is little beside the versions that must be kept.
    private long VersionIntervalMicros => Math.Max(_node.Options.HousekeepingMicros, RetentionMs * 1_000 / IntervalsMax);

    private void RemoveRequests(RangeDescriptor descriptor)
    {
        var now = _node.Clock.Mono();
        var page = RequestRecordExpiry.List(_node.Storage, descriptor.Span, _node.Clock.Peek(), RecordsPerSlice, _requestPoint);
        if (page.StorageKeys.Count > 0)
        {
            if (_core.Propose(RangeCommand.Collect(page.StorageKeys), now, out _) != ProposeOutcome.Accepted)
            {
                // Try again from here a little later: other work of the range goes first.
                return;
            }

            _node.Counters.RequestRecordsCollected += page.StorageKeys.Count;
            _node.Closed.Touch(this);
            _node.MarkDirty(this);
        }

        _requests.Count(page.Checked, page.StorageKeys.Count, HlcTimestamp.Zero);
        _requests.Keep(page.NextExpiry);
        _requestPoint = page.Resume;
        if (page.Resume is null)
        {
            _requests.End(HlcTimestamp.Max, now, _node.Options.CollectMicros);
        }
    }

    private void ApplyThreshold(HlcTimestamp to, GroupCommitBatch turn)
    {
        if (to > _threshold)
        {
            _threshold = to;
            _node.Clock.Raise(to);
            _versions.Abandon();
            _versions.Begin();
            _versionPoint = null;
            PutThreshold(Descriptor!.Span.Start, turn);
            _node.GarbageCollector.Enqueue(this);
        }
    }

    private void PutThreshold(Key start, GroupCommitBatch turn)
    {
        VersionThreshold.EncodeKey(turn.Key, start);
        VersionThreshold.Encode(turn.Buffer, _threshold);
        turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
    }

    // Notes a new version. Nothing is written at or below a threshold, because versions there may have been collected.
    private void NoteVersion(HlcTimestamp at)
    {
        Invariant.Holds(at > _threshold || PlantedBug.Is(BugForgetsThreshold));
        _versions.Note(at);
    }

    // The content of this replica is unknown, or was exchanged during a search. Start from the beginning.
    private void TakeGarbage(HlcTimestamp threshold, HlcTimestamp swept)
    {
        (_threshold, _swept) = (PlantedBug.Is(BugForgetsThreshold) ? HlcTimestamp.Zero : threshold, swept);
        (_versionPoint, _requestPoint) = (null, null);
        ForgetRecentWrites();
        _versions.Forget();
        _requests.Forget();

        // A node should not begin by searching all the data that it holds.
        _versions.PutOff(_node.Clock.Mono().AddMicros(VersionIntervalMicros));
        if (!IsSwept)
        {
            _versions.Begin();
            _node.GarbageCollector.Enqueue(this);
        }
    }
}
