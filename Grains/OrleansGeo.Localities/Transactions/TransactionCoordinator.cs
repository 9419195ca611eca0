using System.Runtime.CompilerServices;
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
/// timestamp and the record is committed explicitly, one round later. See <see cref="RecordRules"/>. A <b>large transaction</b> takes this
/// way even in one range, and writes its intents in parts. So does one whose stored rows the range finds too large. With thousands of
/// keys it is not staged, and its record lists <see cref="TransactionAttempt.Spans"/>. See also <see cref="MixedGoals"/>.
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
/// <b>Row locks.</b> A range checks the lock of a row when it writes it. Other locks are checked after all intents are written, and the
/// record is then committed explicitly. So a transaction that takes such a lock after its check meets the intents, and waits for them.
/// </para>
/// <para>
/// <b>The outcome of an attempt.</b> An attempt is certainly not committed if a range answered a request to write intents with anything
/// else, and no earlier copy of that request can still be in flight: then an intent is permanently missing. In every other case the record
/// decides. If it cannot be reached, and may have been staged or committed, the outcome is reported as unknown.
/// </para>
/// <para>
/// <b>Exactly once.</b> A request with an idempotency key is recorded beside the anchor, which is its first write: with its outcome once
/// there is one, and with the attempt until then. Any later request with that key finds the outcome, or has the attempt decided first. A
/// request without an idempotency key is tried by this coordinator alone. Its attempts in one range have a request id too, because one of
/// them may still be in flight when it turns out that there are several ranges.
/// </para>
/// </summary>
internal sealed partial class TransactionCoordinator(
    GatewayServices core, IntentResolver resolver, TransactionReads transactionReads, RequestState scope, ITransactionBody body,
    RequestName name, bool isNamed)
{
    /// <summary>Test builds only: rows that are read are never locked, however often others change them.</summary>
    public const string BugNeverHolds = "transactions.never-holds";

    /// <summary>Test builds only: a transaction commits after a row that it has read has expired.</summary>
    public const string BugCommitsExpired = "expiry.commits-expired";

    /// <summary>Test builds only: the locks of rows that are not written are checked before the intents are written.</summary>
    public const string BugChecksLocksEarly = "locks.checks-before-intents";

    /// <summary>Test builds only: a transaction that has been open for longer than versions are kept cannot commit.</summary>
    public const string BugKeepsOldAge = "transactions.keeps-old-age";

    private const int ConflictsMax = 2;

    private static readonly Refreshed s_holds = new(Holds: true, MayHoldLater: true, Error: null);

    private readonly TransactionRecovery _recovery = resolver.Recovery;
    private HlcTimestamp _priority = scope.Began;
    private WritePlan _intents = body.Plan;
    private HlcTimestamp _atLeast;
    private bool _wasTriedInOneRange;
    private bool _isHeavy;
    private bool _hasRestartedAge;

    /// <summary>The timestamp and the recorded answer of an earlier attempt that has committed; null if none was found.</summary>
    public (HlcTimestamp At, ImmutableArray<byte> Answer)? Earlier { get; private set; }

    // Identifies the request in transactions over several ranges.
    private RequestName Request => isNamed || _wasTriedInOneRange ? name : RequestName.None;

    // A staged record would commit the transaction before its locks are checked.
    private bool MayStage => body.LockedKeys.IsEmpty && body.Fence is null && body.Switch is null;

    private HlcTimestamp ExpiresAt => PlantedBug.Is(BugCommitsExpired) ? HlcTimestamp.Max : body.ExpiresAt;

    public async Task<GeoResult<TransactionResult>> RunAsync()
    {
        // Every attempt of a named request must find its record, so its anchor is fixed.
        if (!isNamed)
        {
            _intents = await TransactionAnchors.AddAsync(core, body.Plan);
        }

        if (PlantedBug.Is(BugChecksLocksEarly) && !MayStage && !(await scope.Holder!.CheckAsync(scope, body.LockedKeys)).Holds)
        {
            return Refused(OpenBody.Changed);
        }

        for (var round = 0; !scope.IsOver; round++)
        {
            scope.Whole.Answers.NoteDropped();
            GeoResult<TransactionResult>? result;
            if (await WriteTurn.AwaitChildrenAsync(core, scope, body.Plan.Writes) is { } unlocked)
            {
                result = Fail(unlocked);
            }
            else
            {
                result = await AttemptAsync();
            }

            if (result is { } ended)
            {
                scope.Turn?.End(ended.IsOk);
                return ended;
            }

            core.Host.Metrics?.Retried("transaction");
            scope.Whole.Statistics.AddRetry();
            await core.BackOffAsync(scope, round);
        }

        scope.Turn?.End(isDone: true);
        return Fail(GatewayServices.Deadline("the transaction conflicted with other transactions until its deadline; nothing was written"));
    }

    /// <summary>Makes no attempt. Returns the outcome of an earlier attempt of the request, or else records a refusal.</summary>
    public async Task<GeoResult<TransactionResult>> RefuseUnlessCommittedAsync(RangeOutcome.Refused refusal)
    {
        for (var round = 0; !scope.IsOver; round++)
        {
            if (await RefuseAsync(refusal) is { } ended)
            {
                return ended;
            }

            await core.BackOffAsync(scope, round);
        }

        return Fail(TransactionRefusals.Unknown);
    }

    // Null when another attempt is needed.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoResult<TransactionResult>?> AttemptAsync()
    {
        if (_isHeavy || !body.Spans.IsEmpty || body.Plan.Keys.IsEmpty || body.Plan.Requests is not null || body.References is not null
            || body.Fence is not null || body.Switch is not null || LargePlan.Of(body.Plan, core.Host.TransactionPartBytes) is not null)
        {
            return await WriteOverRangesAsync();
        }

        Key[] all = [.. body.Plan.Keys, .. body.ReadOnlyKeys];
        var (parts, error) = await KeysByRange.ByRangeAsync(core, scope, all, Enumerable.Range(0, all.Length));
        if (parts is null)
        {
            return Fail(error!);
        }

        // The next holder of a lock might read a global range at a replica that has not yet received the write.
        var isOneWrite = parts is [var only] && scope.Conflicts == 0 && (body.LockedKeys.IsEmpty || !only.Range.IsGlobal);
        if (isOneWrite)
        {
            return await WriteInOneRangeAsync();
        }

        return await WriteOverRangesAsync();
    }

    private async Task<GeoResult<TransactionResult>?> WriteInOneRangeAsync()
    {
        var mayRepeat = isNamed || _wasTriedInOneRange;
        _wasTriedInOneRange = true;
        var write = new RangeOperation.Write(body.Plan.Writes, name.Id, name.BodyHash, name.RetainMs, mayRepeat)
        {
            Checks = body.Plan.Checks,
            ChecksAreGuards = isNamed && body.ChecksAreGuards,
            Before = ExpiresAt,
            IsDivisible = true,
            Answer = name.Answer,
        };
        var end = await core.AskAsync(scope, Anchor, write);

        // An earlier message may still be executed if this range has not evaluated all keys, or if only a guard has failed.
        scope.HasOpenWrite |= end.IsOpen && (end.Outcome is RangeOutcome.Moved or RangeOutcome.TooHeavy
            || (write.ChecksAreGuards && end.Outcome is RangeOutcome.Refused { IsRecorded: false }));
        switch (end.Outcome)
        {
            case RangeOutcome.Written { Replayed: false } written:
                var before = new Dictionary<Key, FoundValue>();
                for (var i = 0; i < written.Checked.Length; i++)
                {
                    if (body.Plan.Checks[i].IsWanted)
                    {
                        before[written.Checked[i].Key] = written.Checked[i];
                    }
                }

                return Ok(body.Result(written.Version, before, [.. written.Keys.Select(key => key.Created)]));
            case RangeOutcome.Refused refused:
                return Refused(refused);
            case RangeOutcome.Moved:
                return null;
            case RangeOutcome.TooHeavy:
                _isHeavy = true;
                return await WriteOverRangesAsync();
            default:
                return await AnswerFromOutcomeAsync(end);
        }
    }

    private Task<GeoResult<TransactionResult>?> WriteOverRangesAsync()
    {
        var at = Later(core.TimeToWrite(body.Plan.KeysOfPartitions));
        if (at >= ExpiresAt)
        {
            return RefuseAsync(RangeOutcome.Refused.RowExpires);
        }

        var isLocked = (body.IsStrict || scope.Conflicts >= ConflictsMax) && CanLockReads && !PlantedBug.Is(BugNeverHolds);
        return body.Spans.IsEmpty && ((body.ReadOnlyKeys.IsEmpty && body.References is null) || isLocked)
            ? LockAllAsync(at)
            : ReadFirstAsync(at);
    }

    // The transaction record, which is beside the anchor, also names the keys of shared locks. So the keys must be allowed there.
    private bool CanLockReads => Domicile.IsOne(core, [.. body.Plan.KeysOfPartitions, .. body.ReadOnlyKeys]);

    // Locks everything that is read or written in one round. The locks determine the commit timestamp. If a row expires,
    // they must not commit the transaction at a later timestamp before this node has compared the two.
    private async Task<GeoResult<TransactionResult>?> LockAllAsync(HlcTimestamp at)
    {
        if (body.References is { } references && await references.ShareAsync(core, scope) is { } error)
        {
            return Fail(error);
        }

        var plan = Request.IsSome ? _intents : TransactionAnchors.AddForLocks(core, _intents, body.ReadOnlyKeys);
        var attempt = Begin(plan.WithSharedLocks(body.ReadOnlyKeys));
        if (!await attempt.WriteIntentsAsync(at, mayMove: ExpiresAt == HlcTimestamp.Max, stages: body.References is null && MayStage))
        {
            return await EndFailedAttemptAsync(attempt);
        }

        return await CommitAsync(attempt, null, []);
    }

    private async Task<GeoResult<TransactionResult>?> ReadFirstAsync(HlcTimestamp from)
    {
        var hopsBefore = scope.Cost.Hops;
        var read = await body.LoadReadOnlyRowsAsync(scope, from);
        if (read.Error is { } error)
        {
            return Fail(error);
        }

        if ((read.Refused ?? (read.At >= ExpiresAt ? RangeOutcome.Refused.RowExpires : null)) is { } failed)
        {
            return await RefuseAsync(failed);
        }

        if (body.Plan.Keys.IsEmpty)
        {
            return await ReadAsync(read);
        }

        // The transaction may commit at the time of a read that was made before it began, and none of its writes may be older than itself.
        // So make its start time earlier.
        if (read.At < _priority)
        {
            scope.Began = _priority = core.AgeBefore(read.At);
        }

        // A parent may be newer than the reads. The transaction then commits later, and explicitly.
        var parents = s_holds;
        if (body.References is { } references)
        {
            parents = await references.PrepareAsync(core, scope, scope, read.At);
        }

        if (parents.Error is not null)
        {
            return EndOrRetry(parents.Error);
        }

        var hasParents = parents.Holds;
        var at = hasParents ? read.At : HlcTimestamp.Later(read.At, body.References!.SeenFrom);
        var (hopsAfterReads, attempt) = (scope.Cost.Hops, Begin(_intents));
        if (!await attempt.WriteIntentsAsync(at, mayMove: false, stages: !body.IsStrict && hasParents && MayStage))
        {
            return await EndFailedAttemptAsync(attempt);
        }

        var areBothFar = hopsAfterReads > hopsBefore && scope.Cost.Hops > hopsAfterReads && body.References is null && MayStage;
        if (areBothFar && body.Spans.IsEmpty && !attempt.IsStaged && CanLockReads && attempt.Latest < ExpiresAt
            && attempt.Spans is null && TransactionAttempt.ListsKeys(core, body.Plan.Keys.Length + body.ReadOnlyKeys.Length)
            && MixedGoals.Of(core.View, [.. body.Plan.Keys, .. body.ReadOnlyKeys]) is null)
        {
            return await LockReadsAsync(attempt, read.Found);
        }

        return await CommitAsync(attempt, read.At, read.Found);
    }

    // The transaction only reads, and cannot lock its reads. They were all valid at one moment if none has changed since.
    private async Task<GeoResult<TransactionResult>?> ReadAsync(ReadOnlyRows read)
    {
        var refresh = await transactionReads.RefreshAsync(
            scope, new(body.ReadOnlyKeys, body.Spans, null), read.At, read.At, body.IsStrict);
        return refresh.Error is null && refresh.Holds ? Ok(body.Result(read.At, read.Found, [])) : EndOrRetry(refresh.Error);
    }

    private TransactionAttempt Begin(WritePlan plan)
    {
        var tag = new TransactionTag(TransactionId.Draw(core.Host.Prng), plan.Keys[0], _priority, core.Host.Self.Id);
        return new(core, resolver, scope, plan, tag, Request);
    }

    // The writes got a later timestamp than the reads, so lock the rows that were read.
    private async Task<GeoResult<TransactionResult>?> LockReadsAsync(TransactionAttempt attempt, Dictionary<Key, FoundValue> before)
    {
        if (await attempt.LockUnchangedAsync(body.ReadOnlyKeys.Select(key => before[key])))
        {
            return await CommitAsync(attempt, null, before);
        }

        scope.Conflicts++;
        return await EndFailedAttemptAsync(attempt);
    }

    // The reads are valid at readAt; it is null when all of them are locked.
    private async Task<GeoResult<TransactionResult>?> CommitAsync(
        TransactionAttempt attempt, HlcTimestamp? readAt, Dictionary<Key, FoundValue> before)
    {
        var commitAt = attempt.Latest;
        if (attempt.IsStaged)
        {
            await resolver.CommitAsync(attempt, commitAt, Request);
        }
        else
        {
            var refresh = commitAt >= ExpiresAt ? new(false, false, null) : s_holds;
            if (refresh.Holds && readAt is { } from && (commitAt > from || body.IsStrict))
            {
                refresh = await transactionReads.RefreshAsync(
                    scope, new(body.KeysToRefresh(commitAt), body.Spans, attempt.Tag.Id), from, commitAt, body.IsStrict);
            }

            var isRefreshed = refresh is { Holds: true, Error: null };
            if (isRefreshed && body.References is { } references)
            {
                refresh = await references.ConfirmAsync(core, scope, commitAt);
            }

            if (!refresh.Holds || refresh.Error is not null)
            {
                var isParentGone = isRefreshed && refresh is { MayHoldLater: false, Error: null } && commitAt >= body.References!.SeenFrom;
                return await EndOutdatedAttemptAsync(attempt, commitAt, isParentGone, refresh.Error);
            }

            if (await FindObstacleAsync(commitAt) is { } forbidden)
            {
                resolver.Abandon(attempt);
                return Fail(forbidden);
            }

            if (!body.LockedKeys.IsEmpty && !PlantedBug.Is(BugChecksLocksEarly)
                && await scope.Holder!.CheckAsync(scope, body.LockedKeys) is not { Holds: true, Error: null } and var locks)
            {
                resolver.Abandon(attempt);
                if (locks.Error is not null)
                {
                    return EndOrRetry(locks.Error);
                }

                return await RefuseAsync(body.Plan.FailedCheckOf(locks.Changed));
            }

            var end = await core.AskAsync(scope, attempt.Tag.Anchor, attempt.CommitAt(commitAt));
            if (end.Outcome is not RangeOutcome.CurrentRecord { Record: { Status: TransactionStatus.Committed } record })
            {
                attempt.NoteUncommitted(end);
                return await EndFailedAttemptAsync(attempt, isCommitSent: true);
            }

            commitAt = record.Timestamp;
            if (!await resolver.ResolveAsync(scope, attempt, commitAt))
            {
                return Fail(TransactionRefusals.Unknown);
            }
        }

        foreach (var found in attempt.Found)
        {
            before[found.Key] = found;
        }

        return Ok(body.Result(commitAt, before, attempt.Created));
    }

    private async ValueTask<GeoError?> FindObstacleAsync(HlcTimestamp commitAt)
    {
        if (body.Switch is { } prepared && await prepared.ConfirmAsync(scope, commitAt) is { } changed)
        {
            return changed;
        }

        return await (body.Fence?.Invoke(scope) ?? Task.FromResult<GeoError?>(null));
    }

    // The reads or the parents of the attempt are not known to be valid at the timestamp of its commit.
    private async Task<GeoResult<TransactionResult>?> EndOutdatedAttemptAsync(
        TransactionAttempt attempt, HlcTimestamp commitAt, bool isParentGone, GeoError? error)
    {
        scope.Conflicts++;
        _atLeast = commitAt;
        resolver.Abandon(attempt);
        if (isParentGone)
        {
            return await RefuseAsync(OpenBody.Changed);
        }

        return EndOrRetry(error);
    }

    // Ends an attempt that has not written all its intents, or whose record was not committed.
    private async Task<GeoResult<TransactionResult>?> EndFailedAttemptAsync(TransactionAttempt attempt, bool isCommitSent = false)
    {
        _atLeast = attempt.Latest;
        if (!attempt.IsIntentMissing)
        {
            var record = attempt.Decided ?? await _recovery.DecideAsync(scope, attempt.Tag, mustEnd: true);
            switch (record?.Status)
            {
                case TransactionStatus.Committed when await resolver.ResolveAsync(scope, attempt, record.Timestamp):
                    return await ReplayAsync(record.Timestamp, name.Answer);
                case TransactionStatus.Aborted:
                case null when !MayStage && !isCommitSent:
                    break;
                default:
                    resolver.Abandon(attempt);
                    return Fail(TransactionRefusals.Unknown);
            }
        }

        if (attempt.Refusal is { } refusal)
        {
            // Until this attempt is decided, it claims the request, and a refusal is not recorded over a claim.
            if (Request.IsSome && attempt.StagedAt is { } staged)
            {
                await _recovery.UpdateRecordAsync(
                    scope, new(attempt.Tag, TransactionVerdict.RefuteStaged, staged, [], RequestName.None));
            }

            resolver.Abandon(attempt);
            return await RefuseAsync(refusal);
        }

        resolver.Abandon(attempt);
        await attempt.FindOutcomeIfSlowedAsync();
        if (attempt.RequestOutcome is { } outcome)
        {
            return await AnswerFromOutcomeAsync(outcome);
        }

        return EndOrRetry(attempt.Error);
    }
}
