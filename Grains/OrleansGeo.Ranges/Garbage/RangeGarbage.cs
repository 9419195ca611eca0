using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Removes versions that can no longer be read, and request records that have expired. <see cref="GarbageCollectionPacer"/> decides which
/// replica works when, and how much at a time.
/// <para>
/// Versions. The range has a threshold, the oldest timestamp at which it can be read. Log entries raise it. A replica that has applied such
/// an entry refuses every read below the threshold. Only then it removes, on its own and without the log, the versions that no read at or
/// above the threshold can see. A read is evaluated in one go, outside of turns, so it either finds all versions or is refused. Replicas
/// may have removed different versions, but all their answers are the same. The threshold lies below the closed timestamp and below every
/// intent and write in flight. No leader ever writes at or below it, because a leader writes above everything that its predecessors let
/// others read.
/// </para>
/// <para>
/// The leaseholder raises the threshold, as far as the time for which versions are kept allows, when it has found something to collect.
/// While nothing was written since it last found nothing, it does not search again. So an idle range costs nothing.
/// </para>
/// <para>
/// Request records. Whether a request is remembered must not depend on which replica answers. The leaseholder checks a few records at a
/// time and proposes their removal, so that every replica removes the same ones at the same index. It does not search before the first of
/// them may expire.
/// </para>
/// <para>
/// The less a search found, the later the next one begins; but it begins soon if as much was added since as there was before. So under any
/// load the work is a few times what is removed, and the stored data is a few times what must be kept.
/// </para>
/// </summary>
internal sealed class RangeGarbage(
    IReplicaHost host, DurableLog log, RangeData data, ResolvedTimestamps timestamps, MergeStateChanges mergeState)
{
    /// <summary>Test builds only: a replica forgets the threshold when it restarts or installs a snapshot.</summary>
    public const string BugForgetsThreshold = "garbage.forgets-threshold";

    private const int VersionsPerSlice = 1_000;
    private const int RecordsPerSlice = 500;
    private const int IntervalsMax = 64;

    private readonly GarbageCollectionState _versions = new();
    private readonly GarbageCollectionState _requests = new();
    private MvccGarbagePoint? _versionPoint;
    private byte[]? _requestPoint;
    private HlcTimestamp _searchUpTo;

    // The threshold up to which all garbage was removed here.
    private HlcTimestamp _swept;

    /// <summary>True while the replica waits for its next step of garbage collection.</summary>
    public bool IsQueued { get; set; }

    public bool IsSwept => _swept >= data.Threshold;

    private long RetentionMs =>
        Math.Max(host.Options.VersionRetentionMs, log.Id == SystemKeys.RangeId ? host.Options.SystemRetentionMsMin : 0);

    // A small part of the time for which versions are kept. So the garbage of one interval is little beside the versions that must be kept.
    private long VersionIntervalMicros => Math.Max(host.Options.HousekeepingMicros, RetentionMs * 1_000 / IntervalsMax);

    // Called by housekeeping, which visits an idle range every few seconds. Only compares numbers in memory.
    public void StartIfDue()
    {
        var now = host.Clock.Mono();
        var upTo = CollectableUpTo();
        if (IsSwept && !_versions.IsRunning && upTo > data.Threshold && _versions.IsDue(upTo, now))
        {
            _searchUpTo = upTo;
            _versions.Begin();
            host.QueueGarbageCollection();
        }

        if (!_requests.IsRunning && _requests.IsDue(host.Clock.Peek(), now))
        {
            _requests.Begin();
            host.QueueGarbageCollection();
        }
    }

    /// <summary>Runs one bounded step, into the batch of the node's next turn. True if there is more to do.</summary>
    public bool Step(WriteBatch batch, CodecWriter buffer)
    {
        if (log.Descriptor is not { } descriptor)
        {
            return false;
        }

        if (!IsSwept)
        {
            RemoveVersions(descriptor, batch, buffer);
        }
        else if (!log.Core.MayServe(host.Clock.Mono()) || mergeState.IsFrozen)
        {
            _versions.Abandon();
            _requests.Abandon();
            Rewind();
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

    public void ApplyThreshold(HlcTimestamp to, GroupCommitBatch turn)
    {
        if (to > data.Threshold)
        {
            data.Threshold = to;
            host.Clock.Raise(to);
            _versions.Abandon();
            _versions.Begin();
            _versionPoint = null;
            PutThreshold(log.Descriptor!.Span.Start, turn);
            host.QueueGarbageCollection();
        }
    }

    public void PutThreshold(Key start, GroupCommitBatch turn)
    {
        VersionThreshold.EncodeKey(turn.Key, start);
        VersionThreshold.Encode(turn.Buffer, data.Threshold);
        turn.Batch.Put(turn.Key.Written, turn.Buffer.Written);
    }

    // Notes a new version. Nothing is written at or below a threshold, because versions there may have been collected.
    public void NoteVersion(HlcTimestamp at)
    {
        Invariant.Holds(at > data.Threshold || PlantedBug.Is(BugForgetsThreshold));
        _versions.Note(at);
    }

    public void NoteRequestRecord(HlcTimestamp keepUntil) => _requests.Note(keepUntil);

    /// <summary>Continues a running search from the first key, for example after a split.</summary>
    public void Rewind() => (_versionPoint, _requestPoint) = (null, null);

    // The content of this replica is unknown, or was exchanged during a search. Start from the beginning.
    public void Restart(HlcTimestamp threshold, HlcTimestamp swept)
    {
        (data.Threshold, _swept) = (PlantedBug.Is(BugForgetsThreshold) ? HlcTimestamp.Zero : threshold, swept);
        Rewind();
        _versions.Forget();
        _requests.Forget();

        // A node should not begin by searching all the data that it holds.
        _versions.PutOff(host.Clock.Mono().AddMicros(VersionIntervalMicros));
        if (!IsSwept)
        {
            _versions.Begin();
            host.QueueGarbageCollection();
        }
    }

    // The highest threshold that is possible now.
    private HlcTimestamp CollectableUpTo() =>
        HlcTimestamp.Earlier(host.Clock.Peek().AddMillis(-RetentionMs), data.BelowIntents(timestamps.Resolved().Resolved));

    private void RemoveVersions(RangeDescriptor descriptor, WriteBatch batch, CodecWriter buffer)
    {
        var page = MvccGarbage.List(data.Storage, descriptor.Span, data.Threshold, VersionsPerSlice, _versionPoint);
        foreach (var key in page.StorageKeys)
        {
            batch.Delete(key);
        }

        host.Counters.VersionsCollected += page.StorageKeys.Count;
        _versions.Count(page.Checked, page.StorageKeys.Count, page.Newest);
        _versionPoint = page.Resume;
        if (page.Resume is null)
        {
            _swept = data.Threshold;
            ReplicaStore.PutSwept(batch, log.Id, _swept, buffer);
            EndVersions(data.Threshold);
        }
    }

    // One piece of garbage is enough to raise the threshold.
    private void SearchVersions(RangeDescriptor descriptor)
    {
        var page = MvccGarbage.List(data.Storage, descriptor.Span, _searchUpTo, VersionsPerSlice, _versionPoint);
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
        var now = host.Clock.Mono();
        if (log.TryPropose(RangeCommand.Advance(to), out _))
        {
            // Do not start again before it is known what this round leaves.
            _versions.PutOff(now.AddMicros(VersionIntervalMicros));
        }
    }

    private void EndVersions(HlcTimestamp threshold)
    {
        var isClean = _versions.Newest <= threshold;
        _versions.End(isClean ? HlcTimestamp.Max : threshold, host.Clock.Mono(), VersionIntervalMicros);
        _versionPoint = null;
    }

    private void RemoveRequests(RangeDescriptor descriptor)
    {
        var now = host.Clock.Mono();
        var page = RequestRecordExpiry.List(data.Storage, descriptor.Span, host.Clock.Peek(), RecordsPerSlice, _requestPoint);
        if (page.StorageKeys.Count > 0)
        {
            if (!log.TryPropose(RangeCommand.Collect(page.StorageKeys), out _))
            {
                // Try again from here a little later: other work of the range goes first.
                return;
            }

            host.Counters.RequestRecordsCollected += page.StorageKeys.Count;
        }

        _requests.Count(page.Checked, page.StorageKeys.Count, HlcTimestamp.Zero);
        _requests.Keep(page.NextExpiry);
        _requestPoint = page.Resume;
        if (page.Resume is null)
        {
            _requests.End(HlcTimestamp.Max, now, host.Options.CollectMicros);
        }
    }
}
