using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The coordinator of a transaction that writes, once all its writes are known, or of one that only reads and has to lock what it reads. It
/// retries until the transaction is committed or refused, or the deadline passes. Each attempt is decided before the next one begins.
/// <para>
/// <b>One range:</b> the transaction is one write, evaluated and committed like any other, in one round. If rows have changed since they
/// were read, it runs as over several ranges, because intents carry the age of the request. <b>Several ranges:</b> the rows that are read
/// and not written are read first, at a timestamp that the writes then try to keep. All ranges write their intents at once, and the range
/// of the anchor stages the record with them. If every intent is at or below the staged timestamp, the transaction is committed and the
/// client gets its answer; the record and the intents are finished afterwards. If an intent is above it, the reads are refreshed to that
/// timestamp and the record is committed explicitly, one round later. See <see cref="RecordRules"/>.
/// </para>
/// <para>
/// <b>Locks instead of reads.</b> Rows may change between the read and the writes, and again at every retry. So after two such conflicts,
/// and from the first attempt on for a strict transaction, the rows that are only read get shared locks in the same round as the writes,
/// and are read there. Shared locks queue by age, as writes do, so the oldest transaction succeeds whatever others do. Once everything is
/// locked, there is one moment at which all that was read is the newest state; strict transactions need exactly that. Spans cannot be
/// locked, so they are refreshed. So are keys that must not be stored elsewhere (<see cref="Domicile"/>). If a refresh and an explicit
/// commit would each cross regions, the rows that were read are locked instead, provided that they are unchanged, while the record is
/// staged for the later timestamp. This takes one round instead of two.
/// </para>
/// <para>
/// <b>The outcome of an attempt.</b> An attempt is certainly not committed if a range answered a request to write intents with anything
/// else, and no earlier copy of that request can still be in flight: then an intent is permanently missing. In every other case the record
/// decides. If the record cannot be reached, the outcome is unknown and is reported as unknown.
/// </para>
/// <para>
/// <b>Exactly once.</b> A request with an idempotency key is recorded beside the anchor, which is its first write: with its outcome once
/// there is one, and with the attempt until then. Any later request with that key finds the outcome, or has the attempt decided first. A
/// request without an idempotency key is tried by this coordinator alone. Its attempts in one range have a request id too, because one of
/// them may still be in flight when it turns out that there are several ranges.
/// </para>
/// </summary>
internal sealed class TransactionCoordinator
{
    /// <summary>Test builds only: rows that are read are never locked, however often others change them.</summary>
    public const string BugNeverHolds = "transactions.never-holds";

    /// <summary>Test builds only: a transaction commits after a row that it has read has expired.</summary>
    public const string BugCommitsExpired = "expiry.commits-expired";

    private const int ConflictsMax = 2;

    private readonly GatewayServices _core;
    private readonly TransactionRecovery _recovery;
    private readonly IntentResolver _resolver;
    private readonly TransactionReads _transactionReads;
    private readonly RequestState _scope;
    private readonly ITransactionBody _body;
    private readonly RequestName _name;
    private readonly bool _isNamed;
    private HlcTimestamp _priority;
    private HlcTimestamp _atLeast;
    private bool _wasTriedInOneRange;

    public TransactionCoordinator(
        GatewayServices core, IntentResolver resolver, TransactionReads transactionReads, RequestState scope, ITransactionBody body,
        RequestName name, bool isNamed)
    {
        (_core, _resolver, _transactionReads) = (core, resolver, transactionReads);
        (_scope, _body, _name, _isNamed) = (scope, body, name, isNamed);
        _recovery = resolver.Recovery;
        _priority = scope.Began;
    }

    // Identifies the request in transactions over several ranges.
    private RequestName Request => _isNamed || _wasTriedInOneRange ? _name : RequestName.None;

    private HlcTimestamp ExpiresAt => PlantedBug.Is(BugCommitsExpired) ? HlcTimestamp.Max : _body.ExpiresAt;

    public async Task<GeoResult<TransactionResult>> RunAsync()
    {
        for (var round = 0; !_scope.IsOver; round++)
        {
            if (await AttemptAsync() is { } ended)
            {
                return ended;
            }

            _core.Host.Metrics?.Retried("transaction");
            await _core.BackOffAsync(_scope, round);
        }

        return Fail(GatewayServices.Deadline("the transaction conflicted with other transactions until its deadline; nothing was written"));
    }

    /// <summary>Makes no attempt. Returns the outcome of an earlier attempt of the request, or else records a refusal.</summary>
    public async Task<GeoResult<TransactionResult>> RefuseUnlessCommittedAsync(RangeOutcome.Refused refusal)
    {
        for (var round = 0; !_scope.IsOver; round++)
        {
            if (await RefuseAsync(refusal) is { } ended)
            {
                return ended;
            }

            await _core.BackOffAsync(_scope, round);
        }

        return Fail(Unknown());
    }

    // Null when another attempt is needed.
    private async Task<GeoResult<TransactionResult>?> AttemptAsync()
    {
        if (!_body.Spans.IsEmpty || _body.Plan.Keys.IsEmpty)
        {
            return await WriteOverRangesAsync();
        }

        Key[] all = [.. _body.Plan.Keys, .. _body.ReadOnlyKeys];
        var (parts, error) = await KeysByRange.ByRangeAsync(_core, _scope, all, Enumerable.Range(0, all.Length));
        return parts is null ? Fail(error!)
            : parts.Count == 1 && _scope.Conflicts == 0 ? await WriteInOneRangeAsync()
            : await WriteOverRangesAsync();
    }

    private async Task<GeoResult<TransactionResult>?> WriteInOneRangeAsync()
    {
        var mayRepeat = _isNamed || _wasTriedInOneRange;
        _wasTriedInOneRange = true;
        var write = new RangeOperation.Write(_body.Plan.Writes, _name.Id, _name.BodyHash, _name.RetainMs, mayRepeat)
        {
            Checks = _body.Plan.Checks,
            ChecksAreGuards = _isNamed && _body.ChecksAreGuards,
            Before = ExpiresAt,
        };
        var end = await _core.AskAsync(_scope, Anchor, write);

        // An earlier message may still be executed if this range does not have all keys, or if only a guard has failed.
        _scope.HasOpenWrite |= end.IsOpen
            && (end.Outcome is RangeOutcome.Moved || (write.ChecksAreGuards && end.Outcome is RangeOutcome.Refused { IsRecorded: false }));
        switch (end.Outcome)
        {
            case RangeOutcome.Written { Replayed: false } written:
                var before = new Dictionary<Key, FoundValue>();
                for (var i = 0; i < written.Checked.Length; i++)
                {
                    if (_body.Plan.Checks[i].IsWanted)
                    {
                        before[written.Checked[i].Key] = written.Checked[i];
                    }
                }

                return Ok(_body.Result(written.Version, before, [.. written.Keys.Select(key => key.Created)]));
            case RangeOutcome.Refused refused:
                return Refused(refused);
            case RangeOutcome.Moved:
                return null;
            default:
                return await AnswerFromOutcomeAsync(end);
        }
    }

    private Task<GeoResult<TransactionResult>?> WriteOverRangesAsync()
    {
        var at = Later(_core.TimeToWrite(_body.Plan.Keys));
        if (at >= ExpiresAt)
        {
            return RefuseAsync(RangeOutcome.Refused.RowExpires);
        }

        var isLocked = (_body.IsStrict || _scope.Conflicts >= ConflictsMax) && CanLockReads && !PlantedBug.Is(BugNeverHolds);
        return _body.Spans.IsEmpty && (_body.ReadOnlyKeys.IsEmpty || isLocked)
            ? LockAllAsync(_body.Plan.WithSharedLocks(_body.ReadOnlyKeys), at)
            : ReadFirstAsync(at);
    }

    // The transaction record, which is beside the anchor, also names the keys of shared locks. So the keys must be allowed there.
    private bool CanLockReads => Domicile.IsOne(_core, [.. _body.Plan.Keys, .. _body.ReadOnlyKeys]);

    // Locks everything that is read or written in one round. The locks determine the commit timestamp. If a row expires,
    // they must not commit the transaction at a later timestamp before this node has compared the two.
    private async Task<GeoResult<TransactionResult>?> LockAllAsync(WritePlan plan, HlcTimestamp at)
    {
        var attempt = Begin(plan);
        return await attempt.WriteIntentsAsync(at, mayMove: ExpiresAt == HlcTimestamp.Max, stages: true)
            ? await CommitAsync(attempt, null, [])
            : await EndFailedAttemptAsync(attempt);
    }

    private async Task<GeoResult<TransactionResult>?> ReadFirstAsync(HlcTimestamp from)
    {
        var hopsBefore = _scope.Hops;
        var read = await _body.LoadReadOnlyRowsAsync(_scope, from);
        if (read.Error is { } error)
        {
            return Fail(error);
        }

        if ((read.Refused ?? (read.At >= ExpiresAt ? RangeOutcome.Refused.RowExpires : null)) is { } failed)
        {
            return await RefuseAsync(failed);
        }

        if (_body.Plan.Keys.IsEmpty)
        {
            return await ReadAsync(read);
        }

        // The transaction may commit at the time of a read that was made before it began, and none of its writes may be older than itself.
        // So make its start time earlier.
        if (read.At < _priority)
        {
            _scope.Began = _priority = _core.AgeBefore(read.At);
        }

        var (hopsAfterReads, attempt) = (_scope.Hops, Begin(_body.Plan));
        if (!await attempt.WriteIntentsAsync(read.At, mayMove: false, stages: !_body.IsStrict))
        {
            return await EndFailedAttemptAsync(attempt);
        }

        var areBothFar = hopsAfterReads > hopsBefore && _scope.Hops > hopsAfterReads;
        return areBothFar && _body.Spans.IsEmpty && !attempt.IsStaged && CanLockReads && attempt.Latest < ExpiresAt
            ? await LockReadsAsync(attempt, read.Found)
            : await CommitAsync(attempt, read.At, read.Found);
    }

    // The transaction only reads, and cannot lock its reads. They were all valid at one moment if none has changed since.
    private async Task<GeoResult<TransactionResult>?> ReadAsync(ReadOnlyRows read)
    {
        var refresh = await _transactionReads.RefreshAsync(
            _scope, new(_body.ReadOnlyKeys, _body.Spans, null), read.At, read.At, _body.IsStrict);
        return refresh.Error is null && refresh.Holds ? Ok(_body.Result(read.At, read.Found, [])) : EndOrRetry(refresh.Error);
    }

    private TransactionAttempt Begin(WritePlan plan)
    {
        var tag = new TransactionTag(TransactionId.Draw(_core.Host.Prng), plan.Keys[0], _priority, _core.Host.Self.Id);
        return new(_core, _scope, plan, tag, Request);
    }

    // The writes got a later timestamp than the reads, so lock the rows that were read.
    private async Task<GeoResult<TransactionResult>?> LockReadsAsync(TransactionAttempt attempt, Dictionary<Key, FoundValue> before)
    {
        RequestState[] parts = [_scope.Fork(), _scope.Fork()];
        var asFound = WritePlan.LockUnchanged(_body.ReadOnlyKeys.Select(key => before[key]));
        var locks = new TransactionAttempt(_core, parts[0], asFound, attempt.Tag, Request);
        var stage = new RangeOperation.UpdateTransactionRecord(
            attempt.Tag, TransactionVerdict.StageLater, attempt.Latest, [.. attempt.Keys, .. locks.Keys], Request);
        var locking = parts[0].FinishAsync(locks.WriteIntentsAsync(attempt.Latest, mayMove: false, stages: false));
        var staging = parts[1].FinishAsync(_recovery.UpdateRecordAsync(parts[1], stage));
        var (isLocked, record) = (await locking, await staging);
        _scope.Join(parts);
        attempt.Add(locks, record);
        if (isLocked)
        {
            return await CommitAsync(attempt, null, before);
        }

        _scope.Conflicts++;
        return await EndFailedAttemptAsync(attempt);
    }

    // The reads are valid at readAt; it is null when all of them are locked.
    private async Task<GeoResult<TransactionResult>?> CommitAsync(
        TransactionAttempt attempt, HlcTimestamp? readAt, Dictionary<Key, FoundValue> before)
    {
        var commitAt = attempt.Latest;
        if (attempt.IsStaged)
        {
            await _resolver.CommitAsync(attempt, commitAt, Request);
        }
        else
        {
            var refresh = commitAt >= ExpiresAt ? new(false, false, null)
                : readAt is { } from && (commitAt > from || _body.IsStrict)
                ? await _transactionReads.RefreshAsync(
                    _scope, new(_body.ReadOnlyKeys, _body.Spans, attempt.Tag.Id), from, commitAt, _body.IsStrict)
                : new(true, true, null);
            if (!refresh.Holds || refresh.Error is not null)
            {
                _scope.Conflicts++;
                _atLeast = commitAt;
                _resolver.Abandon(attempt);
                return EndOrRetry(refresh.Error);
            }

            var commit = new RangeOperation.UpdateTransactionRecord(
                attempt.Tag, TransactionVerdict.Commit, commitAt, attempt.Keys, Request);
            var end = await _core.AskAsync(_scope, attempt.Tag.Anchor, commit);
            if (end.Outcome is not RangeOutcome.CurrentRecord { Record: { Status: TransactionStatus.Committed } record })
            {
                attempt.NoteUncommitted(end);
                return await EndFailedAttemptAsync(attempt);
            }

            commitAt = record.Timestamp;
            _resolver.Resolve(attempt, commitAt);
        }

        foreach (var found in attempt.Found)
        {
            before[found.Key] = found;
        }

        return Ok(_body.Result(commitAt, before, attempt.Created));
    }

    // Ends an attempt that has not written all its intents, or whose record was not committed.
    private async Task<GeoResult<TransactionResult>?> EndFailedAttemptAsync(TransactionAttempt attempt)
    {
        _atLeast = attempt.Latest;
        if (!attempt.IsIntentMissing)
        {
            var record = attempt.Decided ?? await _recovery.DecideAsync(_scope, attempt.Tag, mustEnd: true);
            switch (record?.Status)
            {
                case TransactionStatus.Committed:
                    _resolver.Resolve(attempt, record.Timestamp);
                    return await ReplayAsync(record.Timestamp);
                case TransactionStatus.Aborted:
                    break;
                default:
                    _resolver.Abandon(attempt);
                    return Fail(Unknown());
            }
        }

        if (attempt.Refusal is { } refusal)
        {
            // Until this attempt is decided, it claims the request, and a refusal is not recorded over a claim.
            if (Request.IsSome && attempt.StagedAt is { } staged)
            {
                await _recovery.UpdateRecordAsync(
                    _scope, new(attempt.Tag, TransactionVerdict.RefuteStaged, staged, [], RequestName.None));
            }

            _resolver.Abandon(attempt);
            return await RefuseAsync(refusal);
        }

        _resolver.Abandon(attempt);

        return attempt.RequestOutcome is { } outcome ? await AnswerFromOutcomeAsync(outcome) : EndOrRetry(attempt.Error);
    }

    // The attempt is certainly not committed. Its error ends the request; without an error, another attempt follows.
    private GeoResult<TransactionResult>? EndOrRetry(GeoError? error) => error is null ? null
        : Fail(error.Kind == GeoErrorKind.OutcomeUnknown ? GatewayServices.Deadline("the transaction was not committed in time") : error);

    // Handles an answer about the whole request.
    private async Task<GeoResult<TransactionResult>?> AnswerFromOutcomeAsync(CallEnd end)
    {
        switch (end.Outcome)
        {
            case RangeOutcome.Written written:
                return await ReplayAsync(written.Version);
            case RangeOutcome.RequestMismatch:
                return Fail(IdempotencyTable.Mismatch);
            case RangeOutcome.Claimed claimed:
                await _recovery.DecideAsync(_scope, claimed.By, mustEnd: true);
                return null;
            case RangeOutcome.Refused refused:
                return Refused(refused);
            case RangeOutcome.Moved:
                return null;
            default:
                return Fail(end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }
    }

    // With an idempotency key, an earlier attempt may have committed. So a refusal counts only once it is recorded.
    private async Task<GeoResult<TransactionResult>?> RefuseAsync(RangeOutcome.Refused refusal)
    {
        if (!Request.IsSome || (_isNamed && _body.ChecksAreGuards))
        {
            return Refused(refusal);
        }

        var end = await _core.AskAsync(_scope, Anchor, new RangeOperation.RefuseRequest(Anchor, Request, refusal));
        return await AnswerFromOutcomeAsync(end);
    }

    // The transaction is committed, but this node does not have the rows for the answer: read them again.
    private async Task<GeoResult<TransactionResult>?> ReplayAsync(HlcTimestamp at)
    {
        if (_body.Replayed(at) is { } known)
        {
            return Ok(known);
        }

        var (here, _) = await _transactionReads.ReadAtAsync(_scope, _body.ReadOnlyKeys, at);
        var (before, _) = await _transactionReads.ReadAtAsync(_scope, _body.Plan.Keys, at.Previous);
        if (here is null || before is null)
        {
            // The transaction is committed, so the error must not say that it is not.
            return Fail(TransactionRefusals.CommittedWithoutResult(at));
        }

        foreach (var (key, found) in before)
        {
            here[key] = found;
        }

        return Ok(_body.Result(at, here, [.. _body.Plan.Keys.Select(key => here[key].Value is null)]));
    }

    private Key Anchor => _body.Plan.Keys[0];

    private HlcTimestamp Later(HlcTimestamp now) => HlcTimestamp.Later(now, HlcTimestamp.Later(_atLeast, _scope.Session));

    private GeoResult<TransactionResult> Ok(TransactionResult result)
    {
        _scope.AddTimestamp(result.CommitTimestamp);
        return _scope.Ok(result, "strong", result.CommitTimestamp);
    }

    private GeoResult<TransactionResult> Fail(GeoError error) => _scope.Fail<TransactionResult>(error);

    // The caller may make a new body from the current rows, and run it with the same age.
    private GeoResult<TransactionResult> Refused(RangeOutcome.Refused refusal)
    {
        _scope.Conflicts += refusal.Reason == RefusalReason.Check ? 1 : 0;
        if (refusal == RangeOutcome.Refused.RowExpires && ExpiresAt != HlcTimestamp.Max)
        {
            // The next plan must find the row expired.
            _core.Host.TryObserve(ExpiresAt);
        }

        // Without an idempotency key, a refusal is recorded only to stop earlier attempts at this plan. The request may get another plan.
        return Fail(_body.Refusal(_isNamed ? refusal : refusal with { IsRecorded = false }));
    }

    private static GeoError Unknown() => new(
        GeoErrorKind.OutcomeUnknown,
        "outcome-unknown",
        "the outcome of the transaction is not known; retry with the same idempotency key to find out");
}
