using System.Diagnostics;
using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

// Writes: latched, evaluated against the newest versions, proposed as their result, answered when applied.
internal sealed partial class RangeReplica
{
    private const long FarAheadMs = 300_000;

    private void HandleWrite(Caller caller, RangeOperation.Write write)
    {
        if (MustGoElsewhere(caller, write))
        {
            return;
        }

        var pending = new PendingWrite(caller, write);
        foreach (var check in write.Checks)
        {
            pending.Latch.Add(check.Key, LatchAccess.Read);
        }

        Admit(pending);
    }

    private void Admit(PendingChange pending)
    {
        if (_proposed.Count >= _node.Options.ProposalsMax)
        {
            _node.Reply(pending.Caller, new RangeOutcome.Overloaded("proposals of the range"));
            return;
        }

        if (!JoinsWaitingCopy(pending))
        {
            Acquire(pending);
        }
    }

    public void Evaluate(PendingWrite pending)
    {
        var write = pending.Write;
        if (OutOfRange(write.Writes, write.Checks) is { } moved)
        {
            Finish(pending, moved);
            return;
        }

        if (!_core.MayServe(_node.Clock.Mono()))
        {
            Finish(pending, NotLeaseholder(false));
            return;
        }

        var known = Remembered(write);
        if (known is not null)
        {
            FinishIfLeased(pending, known);
            return;
        }

        if ((OutdatedWriter(pending.Caller) ?? _node.Space.Refuse(this, write.Writes)) is { } refused)
        {
            FinishIfLeased(pending, refused);
            return;
        }

        if (LockAgainst(pending) is { } locked)
        {
            AwaitLock(pending, locked);
            return;
        }

        pending.Result = EvaluateWrites(write.Writes, write.Checks);
        pending.Timestamp = WriteTimestamps.Choose(
            pending.Result.Newest, NewestRead(write.Writes), WriteFloorInOrder, _node.Clock.Now());
        _lastWrite = pending.Timestamp;
        if ((write.Expiry is not null || write.Before != HlcTimestamp.Max) && !TryApplyExpiry(pending))
        {
            return;
        }

        if (pending.Result.Refusal is { } refusal)
        {
            if (!write.MayRepeat || !IsAboutRequest(write, refusal))
            {
                FinishIfLeased(pending, refusal);
                return;
            }

            // An earlier attempt may still arrive. The refusal is the request's outcome only once that attempt would meet it.
            pending.Refusal = refusal;
        }
        else if (!write.Checks.IsEmpty)
        {
            if (pending.Timestamp > _core.Bound)
            {
                Release(pending);
                Park(pending.Caller, write, pending.Timestamp);
                return;
            }

            RecordChecks(write.Checks, pending.Timestamp);
        }

        if (!MustWaitForClock(pending, write))
        {
            Propose(pending);
        }
    }

    // A replica that applies a write raises its clock to the write's timestamp. The first writes of a leader lie a little above its bound.
    // A write that lies far above it comes from a clock that other nodes may reject, and would carry their clocks along. So it waits.
    private bool MustWaitForClock(PendingChange pending, RangeOperation operation)
    {
        if (pending.Timestamp <= _core.Bound.AddMillis(FarAheadMs))
        {
            return false;
        }

        Release(pending);
        Park(pending.Caller, operation, pending.Timestamp);
        return true;
    }

    private RangeOutcome.Moved? OutOfRange(ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks)
    {
        foreach (var check in checks)
        {
            if (!Descriptor!.Span.Contains(check.Key))
            {
                return _node.MovedFrom(this, check.Key);
            }
        }

        foreach (var write in writes)
        {
            if (!Descriptor!.Span.Contains(write.Key))
            {
                return _node.MovedFrom(this, write.Key);
            }
        }

        return null;
    }

    // A gateway that planned several writes for a request orders them itself. So their positions are not those of the request.
    private static bool IsAboutRequest(RangeOperation.Write write, RangeOutcome.Refused refusal) =>
        !write.ChecksAreGuards || (refusal.Reason != RefusalReason.Check && write.Writes.Length == 1);

    // The lease is checked after the evaluation, so a process that was paused in the middle of it answers nothing.
    private void FinishIfLeased(LatchedRequest request, RangeOutcome outcome) =>
        Finish(
            request,
            _core.MayServe(_node.Clock.Mono()) ? outcome : NotLeaseholder(false));

    private RangeOutcome? Remembered(RangeOperation.Write write)
    {
        return RecordOf(write.Writes[0].Key, write.RequestId.AsSpan(), write.BodyHash.AsSpan()) switch
        {
            RequestDecision.Replay replay => Replayed(write, RecordedOutcome.Read(replay.Outcome)),
            RequestDecision.Mismatch => new RangeOutcome.RequestMismatch(),
            _ => null,
        };
    }

    // Null if the request has no record.
    private RequestDecision? RecordOf(Key anchor, ReadOnlySpan<byte> request, ReadOnlySpan<byte> bodyHash)
    {
        RequestRecordKey.Encode(_node.Scratch, anchor, request);
        return _node.Storage.TryGet(_node.Scratch.Written, out var stored) && !PlantedBug.Is("engine.no-dedupe")
            ? RequestDecision.Decide(RequestRecord.Decode(stored), bodyHash)
            : null;
    }

    private RangeOutcome? Replayed(RangeOperation.Write write, RecordedOutcome recorded)
    {
        switch (recorded)
        {
            case RecordedOutcome.Refused refused:
                return refused.Refusal with { IsRecorded = true };
            case RecordedOutcome.Claimed claimed:
                return IsOver(claimed.By.Id) ? null : new RangeOutcome.Claimed(claimed.By);
            default:
                var (version, created) = (RecordedOutcome.Made)recorded;

                // The writes of a repeated request follow from the current row. There may be fewer than at first, if index entries changed
                // with it.
                var both = Math.Min(created.Length, write.Writes.Length);
                var keys = ImmutableArray.CreateBuilder<KeyWritten>(both);
                for (var i = 0; i < both; i++)
                {
                    // Return exactly this version, and no older one: it may have been overwritten and collected since.
                    var found = _node.Mvcc.TryGet(_node.Storage, write.Writes[i].Key, version, out var value)
                        && value.Timestamp == version && !value.IsTombstone;
                    keys.Add(new(created[i], found ? value.Bytes : null));
                }

                return new RangeOutcome.Written(version, keys.MoveToImmutable(), true, _applied, null);
        }
    }

    // The new value of each key, or the reason why the write is refused. If there is only one key, its row can be given as missing.
    private Evaluation EvaluateWrites(
        ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks, FoundValue? missing = null, int extraBytesEach = 0)
    {
        var newest = HlcTimestamp.Zero;
        var last = missing;
        var found = ImmutableArray.CreateBuilder<FoundValue>(checks.Length);
        for (var i = 0; i < checks.Length; i++)
        {
            var check = checks[i];
            var (_, version, row) = ReadNewest(check.Key, ref last, ref newest);
            if (!WriteRules.Holds(check, version, row))
            {
                return Evaluation.Nothing with { Refusal = new(i, RefusalReason.Check, version), Newest = newest };
            }

            found.Add(new(check.Key, version, check.IsWanted ? row : null));
        }

        var values = new byte[]?[writes.Length];
        var created = new bool[writes.Length];
        long bytes = 0;
        for (var i = 0; i < writes.Length; i++)
        {
            var write = writes[i];
            var (_, version, row) = ReadNewest(write.Key, ref last, ref newest);
            var reason = WriteRules.Refuses(write, row is not null, version);
            if (reason is null)
            {
                created[i] = row is null;
                (values[i], reason) = WriteRules.Result(write, row);
            }

            if (reason is { } refused)
            {
                return Evaluation.Nothing with { Refusal = new(i, refused, version), Newest = newest };
            }

            bytes += write.Key.Length + (values[i]?.Length ?? 0) + extraBytesEach;
            if (LogEntryLimit.IsExceeded(bytes))
            {
                return Evaluation.Nothing with { Refusal = LogEntryLimit.Refusal(_node.System.Version), Newest = newest };
            }
        }

        return new(null, values, created, found.MoveToImmutable(), newest);
    }

    // Reads the newest version of a key, and includes its timestamp in the newest of all keys, even if it is a deletion. A key is mostly
    // written right after it was checked, and then not read again.
    private FoundValue ReadNewest(Key key, ref FoundValue? last, ref HlcTimestamp newest)
    {
        if (last is { } known && known.Key == key)
        {
            return known;
        }

        var row = new FoundValue(key, HlcTimestamp.Zero, null);
        if (_node.Newest.TryGet(key, HlcTimestamp.Max, out var current))
        {
            newest = HlcTimestamp.Later(newest, current.Timestamp);
            row = current.IsTombstone ? row : new(key, current.Timestamp, current.Bytes);
        }

        last = row;
        return row;
    }

    private HlcTimestamp NewestRead(ImmutableArray<KeyWrite> writes)
    {
        var read = HlcTimestamp.Zero;
        foreach (var write in writes)
        {
            // This includes shared locks: a lock that a search did not find must not appear afterwards.
            read = HlcTimestamp.Later(read, _reads.MaxRead(write.Key));
        }

        return read;
    }

    private void RecordChecks(ImmutableArray<KeyCheck> checks, HlcTimestamp at)
    {
        foreach (var check in checks)
        {
            _reads.Record(check.Key, at);
        }
    }

    private void Propose(PendingWrite pending)
    {
        var write = pending.Write;
        if (pending.Refusal is not null)
        {
            pending.Timestamp = _node.Clock.Now();
        }

        RecordedOutcome outcome = pending.Refusal is { } refusal
            ? new RecordedOutcome.Refused(refusal)
            : new RecordedOutcome.Made(pending.Timestamp, pending.Result.Created);
        var stamp = new RequestStamp(
            write.Writes[0].Key, write.RequestId, write.BodyHash, pending.Timestamp.AddMillis(write.RetainMs), outcome.Encode());
        var operations = pending.Refusal is null ? write.Writes.Length : 0;
        RangeCommand.BeginWrite(_node.Scratch, pending.Timestamp, stamp, operations);
        for (var i = 0; i < operations; i++)
        {
            RangeCommand.AddOperation(_node.Scratch, write.Writes[i].Key, pending.Result.Values[i]);
        }

        pending.ProposedAt = _node.Clock.Mono();
        if (!Propose(pending, _node.Scratch.ToArray()))
        {
            return;
        }

        if (pending.Caller.Span is { } span)
        {
            pending.Replication = NodeTraces.Begin("replicate", ActivityKind.Internal, span.Context, _node).About(Id);
        }

        MarkUndecided(pending, operations);
    }

    // Followers need a commit only when they may serve it, and closed timestamps tell them then. They follow the system range at once, and
    // a global range, too: reads at its regional read replicas wait for commits. They also apply a merge at once, to redirect requests.
    private bool MayLag => Id != SystemKeys.RangeId && !Descriptor!.IsGlobal;

    // False if the proposal was refused. The caller then has its answer.
    private bool Propose(LatchedRequest pending, byte[] command)
    {
        var proposed = _core.Propose(command, _node.Clock.Mono(), out var index, MayLag && pending is not PendingMerge);
        if (proposed != ProposeOutcome.Accepted)
        {
            Finish(pending, proposed == ProposeOutcome.TooMuchInFlight
                ? new RangeOutcome.Overloaded("bytes in flight of the range")
                : NotLeaseholder(false));
            return false;
        }

        _node.Counters.Proposals++;
        pending.Term = _core.Term;
        _proposed.Add(index.Value, pending);
        _node.Closed.Touch(this);
        _node.MarkDirty(this);
        return true;
    }

    // Until the write is decided, reads at or above its timestamp wait. Reads below it do not.
    private void MarkUndecided(PendingChange pending, int writes)
    {
        for (var i = 0; i < writes; i++)
        {
            if (!pending.Writes[i].IsSharedLock)
            {
                _inFlight[pending.Writes[i].Key] = pending.Timestamp;
            }
        }

        _latches.Assign(pending.Latch, pending.Timestamp, _granted);
        RunGranted();
    }

    // An entry was applied at an index, so the request that was proposed there is decided.
    private void Decide(in LogEntry entry, WanPath? path, MonoTime now, GroupCommitBatch turn)
    {
        if (!_proposed.Remove(entry.Index.Value, out var request))
        {
            return;
        }

        if (request is PendingChange change)
        {
            foreach (var write in change.Writes)
            {
                if (!write.IsSharedLock)
                {
                    _inFlight.Remove(write.Key);
                }
            }
        }

        switch (request)
        {
            case PendingWrite write:
                var isOwnEntry = write.Term == entry.Term;
                write.Replication.End(_node.Time, isOwnEntry ? "applied" : "lost", !isOwnEntry, CausalPath.RoundTrips(path));
                if (isOwnEntry)
                {
                    _node.Counters.Commits++;
                    _node.Metrics?.Committed(now.MicrosSince(write.ProposedAt));
                }

                turn.AfterWrite(this, write, isOwnEntry ? Made(write, entry.Index, path) : NotLeaseholder(false));
                break;
            case PendingIntentWrite intentWrite:
                turn.AfterWrite(this, intentWrite, intentWrite.Term == entry.Term ? intentWrite.Outcome(path) : NotLeaseholder(false));
                break;
            case PendingDecision decision:
                turn.AfterWrite(this, decision, decision.Term == entry.Term ? decision.Outcome!(path) : NotLeaseholder(false));
                break;
            case PendingSplit split:
                turn.AfterWrite(this, split, split.Term == entry.Term ? SplitOutcome(split) : NotLeaseholder(false));
                break;
            default:
                turn.AfterWrite(this, request, Describe());
                break;
        }
    }

    private static RangeOutcome Made(PendingWrite write, LogIndex index, WanPath? path)
    {
        if (write.Refusal is not null)
        {
            return write.Refusal;
        }

        return new RangeOutcome.Written(write.Timestamp, write.Result.Written(), false, index, path) { Checked = write.Result.Checked };
    }

    /// <summary>Answers a decided request once its changes can be read, and releases its latches.</summary>
    public void Answer(LatchedRequest request, RangeOutcome outcome) => Finish(request, outcome);

    /// <summary>True while writes are proposed and undecided.</summary>
    public bool HasInFlight => _proposed.Count > 0;

    /// <summary>The highest timestamp below every write in flight.</summary>
    public HlcTimestamp ClosedLimit() => EarliestInFlight().Previous;

    private HlcTimestamp EarliestInFlight()
    {
        var earliest = HlcTimestamp.Max;
        foreach (var timestamp in _inFlight.Values)
        {
            earliest = HlcTimestamp.Earlier(earliest, timestamp);
        }

        return earliest;
    }
}
