namespace OrleansGeo.Localities;

/// <summary>
/// The commit of writes that were planned from earlier reads. The ranges only check that the rows on which the plan depends have not
/// changed. If a check fails, the request is not refused: its rows are read again and a new plan is made.
/// </summary>
internal sealed class GuardedBody : ITransactionBody
{
    private readonly TransactionReads _transactionReads;
    private readonly IReadOnlyDictionary<Key, FoundValue> _found;
    private readonly HlcTimestamp _foundAt;
    private readonly long _freshMs;
    private readonly HlcTimestamp _scannedAt;
    private bool _wasCalled;

    /// <summary>Makes a body.</summary>
    /// <param name="core">The gateway.</param>
    /// <param name="transactionReads">Reads rows again.</param>
    /// <param name="plan">The writes and checks.</param>
    /// <param name="found">Rows that were read at one timestamp. While that is recent, they are not read again.</param>
    /// <param name="foundAt">That timestamp.</param>
    /// <param name="enforced">The transaction with the spans and parents that foreign keys have read; null for none.</param>
    public GuardedBody(
        GatewayServices core, TransactionReads transactionReads, WritePlan plan, IReadOnlyDictionary<Key, FoundValue> found,
        HlcTimestamp foundAt, TransactionState? enforced = null)
    {
        Invariant.Holds(enforced is not { UsesKeyBlocks: true });
        (_transactionReads, Plan, _found, _foundAt, _freshMs) = (transactionReads, plan, found, foundAt, core.Host.ClosedTargetMs / 2);
        ReadOnlyKeys = [.. plan.Checks.Select(static check => check.Key).Except(plan.Keys)];
        (Spans, _scannedAt) = (enforced?.SpansToCommit() ?? [], enforced?.ReadAt ?? HlcTimestamp.Zero);
        References = ReferenceChecks.Of(enforced, plan.Keys);
    }

    public WritePlan Plan { get; }

    public bool IsStrict { get; init; }

    public HlcTimestamp ExpiresAt { get; init; } = HlcTimestamp.Max;

    public ImmutableArray<Key> ReadOnlyKeys { get; }

    public ImmutableArray<KeySpan> Spans { get; }

    public ReferenceChecks? References { get; }

    public bool ChecksAreGuards => true;

    /// <summary>A row on which the plan depends has changed.</summary>
    public bool HasConflict { get; private set; }

    /// <summary>A refusal that no new plan changes, such as the recorded one of an earlier attempt; null without one.</summary>
    public RangeOutcome.Refused? FinalRefusal { get; private set; }

    public async Task<ReadOnlyRows> LoadReadOnlyRowsAsync(RequestState scope, HlcTimestamp at)
    {
        // The second call follows a failed attempt: read the rows again to find out why it failed.
        var isFirst = !_wasCalled;
        _wasCalled = true;
        if (ReadOnlyKeys.IsEmpty)
        {
            // At the timestamp at which the parents were read, they need not be checked again. A key that was read is written above that.
            var seenAt = References?.SeenUntil ?? HlcTimestamp.Zero;
            var isUsable =
                isFirst && Spans.IsEmpty && at.WallMillis - seenAt.WallMillis < _freshMs && (_found.Count == 0 || seenAt > _foundAt);
            return await WithSpansAsync(scope, new(isUsable ? seenAt : HlcTimestamp.Later(at, _scannedAt), [], null, null));
        }

        if (isFirst && !IsStrict && Spans.IsEmpty && at.WallMillis - _foundAt.WallMillis < _freshMs && ReadOnlyKeys.All(_found.ContainsKey))
        {
            return new(_foundAt, ReadOnlyKeys.ToDictionary(key => key, key => _found[key]), null, null);
        }

        var (found, readAt, error) = await _transactionReads.ReadAsync(scope, ReadOnlyKeys, HlcTimestamp.Later(at, _scannedAt), false);
        if (found is null)
        {
            return new(readAt, [], null, error);
        }

        if (Plan.FirstFailed(found) is { } failed)
        {
            return new(readAt, [], failed, null);
        }

        return await WithSpansAsync(scope, new(readAt, found, null, null));
    }

    public GeoError Refusal(RangeOutcome.Refused refused)
    {
        (HasConflict, FinalRefusal) = refused is { IsRecorded: true } or { Reason: RefusalReason.EntryTooLarge }
            ? (false, refused)
            : (true, null);
        return TransactionRefusals.Overtaken;
    }

    private async Task<ReadOnlyRows> WithSpansAsync(RequestState scope, ReadOnlyRows read)
    {
        if (Spans.IsEmpty || read.At == _scannedAt)
        {
            return read;
        }

        var refresh = await _transactionReads.RefreshAsync(scope, new([], Spans, null), _scannedAt, read.At, isNewest: false);
        return read with { Refused = refresh.Holds || refresh.Error is not null ? null : OpenBody.Changed, Error = refresh.Error };
    }
}
