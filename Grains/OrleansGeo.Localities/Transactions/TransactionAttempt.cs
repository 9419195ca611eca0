using System.Runtime.CompilerServices;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// One attempt of a transaction over several ranges: the state of its intents and its record, as far as its coordinator knows.
/// </summary>
internal sealed class TransactionAttempt(
    GatewayServices core, IntentResolver resolver, RequestState scope, WritePlan plan, TransactionTag tag, RequestName request)
{
    /// <summary>Test builds only: the repeat of a committed transaction needs a turn in an oversized range.</summary>
    public const string BugSlowsRepeats = "transactions.slows-repeats";

    // A write that passes announced intents resolves them in its own entry, which must stay small.
    private const int AnnouncedBytesMax = 32 << 10;

    private static readonly TimeSpan s_reportInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_reportTimeout = TimeSpan.FromSeconds(5);

    private readonly LargePlan? _large = LargePlan.Of(plan, core.Host.TransactionPartBytes);
    private readonly SortedDictionary<RangeId, KeySpan>? _spans = ListsKeys(core, plan.Keys.Length) ? null : [];
    private readonly bool[] _created = new bool[plan.Keys.Length];
    private readonly bool[] _isWritten = new bool[plan.Keys.Length];
    private readonly List<FoundValue> _found = [];
    private readonly List<(KeyPart Part, FinishBatch Cleanup)> _carried = [];
    private ImmutableArray<Key>? _listed;
    private long _reportedAt = core.Host.Time.GetTimestamp();

    public TransactionTag Tag => tag;

    /// <summary>All keys that it writes or locks.</summary>
    public ImmutableArray<Key> Keys { get; private set; } = plan.Keys;

    /// <summary>Null if all its keys have the same goal.</summary>
    public MixedGoals? Goals { get; } = MixedGoals.Of(core.View, plan.KeysOfPartitions);

    /// <summary>Its keys as its record lists them.</summary>
    public ImmutableArray<Key> Listed => _listed ??= ConcealedKeys.List(core, plan);

    /// <summary>
    /// Null if its record lists its keys. Else spans that contain all intents that were sent. Such an attempt is never staged, because no
    /// recovery could tell whether it is complete.
    /// </summary>
    public ImmutableArray<KeySpan>? Spans => _spans is null ? null : [.. _spans.Values];

    /// <summary>The highest timestamp of its intents.</summary>
    public HlcTimestamp Latest { get; private set; }

    /// <summary>The timestamp for which the record is staged; null when it is not staged.</summary>
    public HlcTimestamp? StagedAt { get; private set; }

    /// <summary>The record is staged for a time at or above every intent.</summary>
    public bool IsStaged => StagedAt is { } staged && staged >= Latest;

    /// <summary>An intent was not written, and no message in flight can still write it.</summary>
    public bool IsIntentMissing { get; private set; }

    /// <summary>The transaction record, if a range answered that the attempt is already decided.</summary>
    public TransactionRecord? Decided { get; private set; }

    /// <summary>The answer of a range that has an outcome for the whole request, and therefore wrote no intents.</summary>
    public CallEnd? RequestOutcome { get; private set; }

    /// <summary>The refusal of a range, with the position among all checks or all writes.</summary>
    public RangeOutcome.Refused? Refusal { get; private set; }

    /// <summary>The error of a range that did not answer.</summary>
    public GeoError? Error { get; private set; }

    /// <summary>The ranges that have written its intents.</summary>
    public List<RangeId> Ranges { get; } = [];

    /// <summary>
    /// True if an announcement of its commit frees all its keys. It frees no shared lock and no intent that carries a request, and it does
    /// not reach the replicas that serve a global range in other regions.
    /// </summary>
    public bool MayBeAnnounced { get; private set; } =
        plan is { Requests: null, Bytes: <= AnnouncedBytesMax } && !plan.Writes.Any(static write => write.IsSharedLock);

    public IReadOnlyList<FoundValue> Found => _found;

    public IReadOnlyList<bool> Created => plan.AddedAnchors == 0 ? _created : _created[plan.AddedAnchors..];

    /// <summary>True if a record with so many keys lists them.</summary>
    public static bool ListsKeys(GatewayServices core, int keys) => keys <= core.Host.ListedKeysMax;

    /// <summary>
    /// Writes all intents and waits for every answer, so that no message is in flight when the attempt is decided. Returns true
    /// when every intent was written.
    /// </summary>
    /// <param name="at">The timestamp to commit at.</param>
    /// <param name="mayMove">The record may be staged for a later one.</param>
    /// <param name="stages">The record is staged together with the intents in its range.</param>
    public ValueTask<bool> WriteIntentsAsync(HlcTimestamp at, bool mayMove, bool stages)
    {
        stages &= _spans is null && (Goals is null || (Goals.HasRegionGoal(tag.Anchor) && core.View.Version >= ClusterVersion.Fourth));
        return Goals is { } goals && (stages || !goals.HasRegionGoal(tag.Anchor))
            ? WriteByGoalAsync(goals, at, mayMove, stages)
            : WriteAsync(at, stages ? new Staging(Listed, mayMove, request) : null, goal: null);
    }

    /// <summary>
    /// Takes shared locks on rows that were read, and stages the record for the latest intent at the same time. Returns false if a lock was
    /// not taken. A row that has changed since it was read does not refuse the transaction: it is read again.
    /// </summary>
    public async Task<bool> LockUnchangedAsync(IEnumerable<FoundValue> rows)
    {
        RequestState[] parts = [scope.Fork(), scope.Fork()];
        var locks = new TransactionAttempt(core, resolver, parts[0], WritePlan.LockUnchanged(rows), tag, request);
        var stage = new RangeOperation.UpdateTransactionRecord(
            tag, TransactionVerdict.StageLater, Latest, [.. Keys, .. locks.Keys], request);
        var locking = parts[0].FinishAsync(locks.WriteIntentsAsync(Latest, mayMove: false, stages: false).AsTask());
        var staging = parts[1].FinishAsync(resolver.Recovery.UpdateRecordAsync(parts[1], stage));
        var (isLocked, record) = (await locking, await staging);
        scope.Join(parts);
        _listed = Keys = [.. Keys, .. locks.Keys];
        MayBeAnnounced = false;
        Latest = HlcTimestamp.Later(Latest, locks.Latest);
        StagedAt = record is { Status: TransactionStatus.Staging } ? record.Timestamp : StagedAt;
        IsIntentMissing |= locks.IsIntentMissing;
        Decided ??= locks.Decided;
        RequestOutcome ??= locks.RequestOutcome;
        Error ??= locks.Error;
        return isLocked;
    }

    /// <summary>Returns the operation that commits the record, once every intent is written.</summary>
    public RangeOperation CommitAt(HlcTimestamp at) => Spans is { } spans
        ? new RangeOperation.CommitSpans(tag, at, spans, request)
        : new RangeOperation.UpdateTransactionRecord(tag, TransactionVerdict.Commit, at, Listed, request);

    /// <summary>Handles an answer that did not commit the record. The request may already have an outcome.</summary>
    public void NoteUncommitted(CallEnd end)
    {
        if (end.Outcome is RangeOutcome.Written or RangeOutcome.Refused or RangeOutcome.Claimed or RangeOutcome.RequestMismatch)
        {
            RequestOutcome ??= end;
        }
    }

    /// <summary>
    /// Looks for <see cref="RequestOutcome"/> if an oversized range has refused intents, which it does without a look at the record. A
    /// request that has its outcome needs no turn.
    /// </summary>
    public async ValueTask FindOutcomeIfSlowedAsync()
    {
        if (RequestOutcome is null && request.IsSome && GatewayServices.IsSlowed(Error) && !PlantedBug.Is(BugSlowsRepeats))
        {
            var end = await core.AskAsync(scope, tag.Anchor, IdempotencyLookup.FindRecord(tag.Anchor, request));
            RequestOutcome = end.Outcome is RangeOutcome.Written or RangeOutcome.Refused { IsRecorded: true } ? end : null;
        }
    }

    private async ValueTask<bool> WriteByGoalAsync(MixedGoals goals, HlcTimestamp at, bool mayMove, bool stages)
    {
        if (!await WriteAsync(at, stage: null, SurvivalGoal.Zone))
        {
            IsIntentMissing = true;
            if (stages && request.IsSome && Error is not null)
            {
                RequestOutcome ??= await FindEarlierOutcomeAsync();
            }

            return false;
        }

        // A recovery commits at the staged timestamp, and does not see that an intent with the zone goal is above it.
        var latest = PlantedBug.Is(MixedGoals.BugStagesBelowZone) ? at : HlcTimestamp.Later(at, Latest);
        var stage = stages && (mayMove || latest == at) ? new Staging(goals.ListAfterZoneIntents(core, plan), mayMove, request) : null;
        return await WriteAsync(latest, stage, SurvivalGoal.Region);
    }

    // The error of this attempt says that nothing was written. But an earlier attempt of the request may have committed.
    private async Task<CallEnd?> FindEarlierOutcomeAsync()
    {
        var end = await core.AskAsync(scope, tag.Anchor, IdempotencyLookup.FindRecord(tag.Anchor, request));
        return end.Outcome switch
        {
            null => new(null, TransactionRefusals.Unknown),
            RangeOutcome.Refused { IsRecorded: false } => null,
            _ => end,
        };
    }

    // Writes the intents with one goal, or all of them.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> WriteAsync(HlcTimestamp at, Staging? stage, SurvivalGoal? goal)
    {
        IEnumerable<LargePlan?> waves = [_large];
        foreach (var wave in _spans is null || _large is null ? waves : _large.Waves(core.Host.ListedKeysMax))
        {
            var all = wave?.Positions ?? Range.All;
            var positions = goal is { } only ? Goals!.PositionsOf(plan.Keys, all, only) : null;
            var error = await KeysByRange.AskAsync(core, scope, plan.Keys, Ask, Note, wave, positions: positions);
            Error ??= error;
            _carried.ForEach(carried => resolver.EndCarried(carried.Cleanup, answer: null));
            _carried.Clear();
            if (positions?.Any(position => !_isWritten[position]) ?? _isWritten.AsSpan(all).Contains(false))
            {
                return false;
            }
        }

        return true;

        RangeOperation Ask(KeyPart part)
        {
            Cover(part);
            var listsKeys = _spans is null && part.Positions.Contains(0);
            return new RangeOperation.WriteIntents(tag, at, part.Of(plan.Writes), plan.ChecksOf(part), listsKeys ? stage : null)
            {
                IsHeavy = part.IsHeavy,
                IsSizeChecked = plan.IsSizeChecked,
                Requests = plan.RequestsOf(part),
                Cleanup = Carry(part)?.Operation(),
                UnstagedKeys = stage is null && listsKeys && part.Positions.Count < plan.Keys.Length ? Listed : [],
            };
        }
    }

    private FinishBatch? Carry(KeyPart part)
    {
        var cleanup = _large is null ? resolver.TakeWaiting(part.Range.Id) : null;
        if (cleanup is not null)
        {
            _carried.Add((part, cleanup));
        }

        return cleanup;
    }

    private void EndCarried(KeyPart part, RangeOutcome.Finished? answer)
    {
        for (var i = 0; i < _carried.Count; i++)
        {
            if (ReferenceEquals(_carried[i].Part, part))
            {
                var cleanup = _carried[i].Cleanup;
                _carried.RemoveAt(i);
                resolver.EndCarried(cleanup, answer);
                return;
            }
        }
    }

    private void Cover(KeyPart part)
    {
        if (_spans is not null)
        {
            var (start, end) = ConcealedKeys.Cover(core, part.Range, part.Of(plan.Keys), tag.Anchor);
            _spans[part.Range.Id] = _spans.TryGetValue(part.Range.Id, out var known)
                ? new(known.Start < start ? known.Start : start, known.End > end ? known.End : end)
                : new(start, end);
        }
    }

    // Only progress counts. A coordinator that is cut off from one of its ranges must not keep the keys of the others locked.
    private void ReportProgress()
    {
        if (_large is not null && core.Host.Time.GetElapsedTime(_reportedAt) >= s_reportInterval)
        {
            _reportedAt = core.Host.Time.GetTimestamp();
            _ = core.AskAsync(core.Host.NewRequest(s_reportTimeout), tag.Anchor, new RangeOperation.ReportProgress(tag));
        }
    }

    private void Note(KeyPart part, CallEnd end)
    {
        EndCarried(part, (end.Outcome as RangeOutcome.IntentsWritten)?.Cleaned);
        if (end.Outcome is RangeOutcome.IntentsWritten written)
        {
            Note(part, written);
            return;
        }

        IsIntentMissing |= !end.IsOpen && end.Outcome is not RangeOutcome.CurrentRecord;
        switch (end.Outcome)
        {
            case RangeOutcome.Refused { IsRecorded: false } refused:
                Refusal ??= plan.Whole(refused, part);
                break;
            case RangeOutcome.CurrentRecord current:
                Decided ??= current.Record;
                break;
            case null:
                Error ??= end.Error;
                break;
            default:
                // An outcome of the whole request makes it needless to wait for a lock.
                RequestOutcome = RequestOutcome is null or { Outcome: RangeOutcome.RowsLocked } ? end : RequestOutcome;
                break;
        }
    }

    private void Note(KeyPart part, RangeOutcome.IntentsWritten written)
    {
        Latest = HlcTimestamp.Later(Latest, written.Timestamp);
        MayBeAnnounced &= _large is null && _spans is null && !part.Range.IsGlobal;
        Ranges.Add(part.Range.Id);
        for (var i = 0; i < part.Positions.Count; i++)
        {
            _isWritten[part.Positions[i]] = true;
            _created[part.Positions[i]] = written.Keys[i].Created;
        }

        _found.AddRange(plan.WantsRows ? written.Checked.AsSpan() : []);
        ReportProgress();

        // Only the part with the anchor has the timestamp of the record.
        if (written.Staged && (part.Positions[0] == 0 || PlantedBug.Is(RecordRules.BugAnyPartIsStaged)))
        {
            StagedAt = written.Timestamp;
        }
    }
}
