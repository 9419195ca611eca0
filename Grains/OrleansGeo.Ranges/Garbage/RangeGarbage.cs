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

    /// <summary>Test builds only: versions are removed that were listed before the data of the replica was exchanged.</summary>
    public const string BugUsesOldPage = "garbage.uses-old-page";

    // A late step removes up to 4,000 versions, or 1 MiB of keys, on the node's thread.
    private const int VersionWorkPerStep = 2_000;
    private const int RecordsPerStep = 500;
    private const int LateFactor = 4;
    private const int IntervalsMax = 64;

    private readonly GarbageCollectionState _versions = new();
    private readonly GarbageCollectionState _requests = new();
    private MvccGarbagePoint? _versionPoint;
    private byte[]? _requestPoint;
    private HlcTimestamp _searchUpTo;
    private HlcTimestamp _sweepUpTo;
    private MonoTime _versionsBegan;
    private MonoTime _requestsBegan;
    private long _keptMs = host.Options.VersionRetentionMs;
    private long _removedBytes;

    // Changes whenever a step that is being read must be dropped.
    private int _generation;

    // The threshold up to which all garbage was removed here.
    private HlcTimestamp _swept;

    /// <summary>True while the replica waits for its next step of garbage collection.</summary>
    public bool IsQueued { get; set; }

    public bool IsSwept => _swept >= data.Threshold;

    public bool HasWork => !IsSwept || _versions.IsRunning || _requests.IsRunning;

    // A small part of the time for which versions are kept. So the garbage of one interval is little beside the versions that must be kept.
    private long VersionIntervalMicros => Math.Max(host.Options.HousekeepingMicros, _keptMs * 1_000 / IntervalsMax);

    // Called by housekeeping, which visits an idle range every few seconds. Only compares numbers in memory.
    public void StartIfDue()
    {
        var now = host.Clock.Mono();
        var upTo = CollectableUpTo();
        if (IsSwept && !_versions.IsRunning && upTo > data.Threshold && _versions.IsDue(upTo, now))
        {
            _searchUpTo = upTo;
            BeginVersions();
        }

        if (!_requests.IsRunning && _requests.IsDue(host.Clock.Peek(), now))
        {
            _requestsBegan = now;
            _requests.Begin();
            host.QueueGarbageCollection();
        }
    }

    /// <summary>True if a round of garbage collection has taken longer than the time between two of them.</summary>
    public bool IsLate(MonoTime now) =>
        !IsSwept || _versions.IsRunning ? now.MicrosSince(_versionsBegan) > VersionIntervalMicros
        : now.MicrosSince(_requestsBegan) > host.Options.CollectMicros;

    /// <summary>Returns the next step, which is larger if it is late; null if there is nothing to do.</summary>
    public GarbageStep? NextStep(bool isLate)
    {
        if (log.Descriptor is not { } descriptor || !HasWork || (IsSwept && !ContinuesAsLeader()))
        {
            return null;
        }

        var factor = isLate ? LateFactor : 1;
        if (IsSwept && !_versions.IsRunning)
        {
            var records = RequestRecordKey.SpanBounds(descriptor.Span);
            var (start, now) = (_requestPoint ?? records.Start, host.Clock.Peek());
            return StepOf(
                records, cursor => RequestRecordExpiry.List(cursor, start, now, RecordsPerStep * factor),
                (page, _, _) => RemoveRequests(page));
        }

        var (bounds, point, upTo) = (MvccKey.SpanBounds(descriptor.Span), _versionPoint, IsSwept ? _searchUpTo : data.Threshold);
        return StepOf<MvccGarbagePage>(
            bounds, cursor => MvccGarbage.List(cursor, bounds, upTo, VersionWorkPerStep * factor, point),
            IsSwept ? (page, _, _) => SearchVersions(page) : RemoveVersions);
    }

    // A sweep that is running continues. If it began again, a replica that is slower than its leader would never reach its last rows.
    public void ApplyThreshold(HlcTimestamp to, GroupCommitBatch turn)
    {
        if (to > data.Threshold)
        {
            var isSweeping = !IsSwept;
            data.Threshold = to;
            host.Clock.Raise(to);
            PutThreshold(log.Descriptor!.Span.Start, turn);
            if (!isSweeping)
            {
                BeginSweep();
            }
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
    public void Rewind() => (_versionPoint, _requestPoint, _generation) = (null, null, _generation + 1);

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
            BeginSweep();
        }
    }

    // The highest threshold that is possible now.
    private HlcTimestamp CollectableUpTo()
    {
        var before = _keptMs;
        (_keptMs, var neededFrom) = host.Retention();
        if (_keptMs < before)
        {
            // The next search was planned for the longer time.
            _versions.PutOff(host.Clock.Mono());
        }

        return HlcTimestamp.Earlier(neededFrom, data.BelowIntents(timestamps.Resolved().Resolved));
    }

    private void BeginSweep()
    {
        (_sweepUpTo, _versionPoint) = (data.Threshold, null);
        _generation++;
        BeginVersions();
    }

    private void BeginVersions()
    {
        _versionsBegan = host.Clock.Mono();
        _versions.Begin();
        host.QueueGarbageCollection();
    }

    // Only the leaseholder searches.
    private bool ContinuesAsLeader()
    {
        if (log.Core.MayServe(host.Clock.Mono()) && !mergeState.IsFrozen)
        {
            return true;
        }

        _versions.Abandon();
        _requests.Abandon();
        Rewind();
        return false;
    }

    // The page is dropped if the data was exchanged while it was read: a snapshot may bring back the versions below a listed tombstone.
    private GarbageStep StepOf<TPage>(StorageBounds bounds, Func<IOrderedCursor, TPage> list, Action<TPage, WriteBatch, CodecWriter> finish)
    {
        var generation = _generation;
        return new(bounds, cursor =>
        {
            var page = list(cursor);
            return (batch, buffer) =>
            {
                if ((generation == _generation || PlantedBug.Is(BugUsesOldPage)) && (!IsSwept || ContinuesAsLeader()))
                {
                    finish(page, batch, buffer);
                }
            };
        });
    }

    private void RemoveVersions(MvccGarbagePage page, WriteBatch batch, CodecWriter buffer)
    {
        foreach (var key in page.StorageKeys)
        {
            batch.Delete(key);
        }

        host.Counters.VersionsCollected += page.StorageKeys.Count;
        _removedBytes += page.Bytes;
        _versions.Count(page.Checked, page.StorageKeys.Count, page.Newest);
        _versionPoint = page.Resume;
        if (page.Resume is null)
        {
            _swept = _sweepUpTo;
            ReplicaStore.PutSwept(batch, log.Id, _swept, buffer);
            EndVersions(_swept);
            _removedBytes = host.TryCompact(log.Descriptor!.Span, _removedBytes) ? 0 : _removedBytes;
            if (!IsSwept)
            {
                BeginSweep();
            }
        }
    }

    // One piece of garbage is enough to raise the threshold.
    private void SearchVersions(MvccGarbagePage page)
    {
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

    private void RemoveRequests(RequestExpiryPage page)
    {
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
            _requests.End(HlcTimestamp.Max, host.Clock.Mono(), host.Options.CollectMicros);
        }
    }
}
