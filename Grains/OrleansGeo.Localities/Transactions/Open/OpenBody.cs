namespace OrleansGeo.Localities;

/// <summary>
/// The commit of an open transaction. Rows that it has read and writes must be unchanged when they are written. Its other reads are
/// refreshed to the commit timestamp.
/// </summary>
internal sealed class OpenBody : ITransactionBody
{
    /// <summary>Test builds only: the commit does not check the reads that were answered nearby.</summary>
    public const string BugTrustsNearbyReads = "optimistic.trusts-reads";

    private readonly GatewayServices _core;
    private readonly OpenReads _reads;
    private readonly TransactionState _transaction;
    private readonly bool _writesReadRow;
    private bool _wasCalled;
    private GeoError? _conflict;

    public OpenBody(GatewayServices core, OpenReads reads, TransactionState transaction, Key? anchor = null)
    {
        (_core, _reads, _transaction) = (core, reads, transaction);
        Invariant.Holds(transaction is { Writes: { Unchecked.IsEmpty: true, Deferred.Pending.IsEmpty: true }, UsesKeyBlocks: false });
        Plan = transaction.Plan(anchor);
        References = ReferenceChecks.Of(transaction, Plan.Keys);
        ReadOnlyKeys = Plan.KeyCount == Plan.Keys.Length ? [] : [.. Plan.Checks.Select(static check => check.Key).Except(Plan.Keys)];
        Spans = transaction.SpansToCommit();
        _writesReadRow = Plan.Keys.Any(key => transaction.Reads.Rows.GetValueOrDefault(key) is { IsAssumed: false });
    }

    public WritePlan Plan { get; }

    public bool IsStrict => _transaction.IsStrict;

    public HlcTimestamp ExpiresAt => _transaction.Reads.ExpiresAt;

    public ImmutableArray<Key> ReadOnlyKeys { get; }

    public ImmutableArray<KeySpan> Spans { get; }

    public ReferenceChecks? References { get; }

    public ImmutableArray<Key> LockedKeys { get; init; } = [];

    public Func<RequestState, Task<GeoError?>>? Fence => _transaction.Fence;

    public ICommittedSwitch? Switch => _transaction.Switch;

    /// <summary>True for statements of SQL, which run again after a conflict.</summary>
    public bool ChecksAreGuards { get; init; }

    public async Task<ReadOnlyRows> LoadReadOnlyRowsAsync(RequestState scope, HlcTimestamp at)
    {
        // If the reads are recent, the writes can probably commit at the same timestamp, so skip the refresh. This fails if a row that is
        // written was also read, because the read keeps it from being written at that timestamp, and if the timestamp is about to be
        // closed. A strict transaction checks its reads again in any case once the writes are locked. If that has failed, find out why.
        var readAt = _transaction.ReadAt ?? at;
        var isNow = at.WallMillis - readAt.WallMillis < _core.Host.ClosedTargetMs / 2 && !_writesReadRow;
        var found = ReadOnlyKeys.ToDictionary(key => key, key => new FoundValue(key, _transaction.Reads.Rows[key].Version, null));

        // Writes at the timestamp of old reads would be refused by a range that has collected its versions up to there.
        var isFirst = !_wasCalled && at.WallMillis - readAt.WallMillis < GeoLimits.KeepVersionsMin.TotalMilliseconds / 2;
        _wasCalled = true;

        // After a conflict the writes go first too. Only a refused write gives the next attempt a position in the queue of its row.
        // Row locks and a switch need an explicit commit, before which the reads are refreshed.
        var isExplicit = !LockedKeys.IsEmpty || Switch is not null;
        var mayWriteFirst = (isFirst && (IsStrict || isExplicit || (scope.Conflicts > 0 && Plan.Keys.Length > 0))) || isNow;
        if (mayWriteFirst && _transaction.Nearby is null)
        {
            return new(readAt, found, null, null);
        }

        GeoError? error;
        if (_transaction.Nearby is null)
        {
            error = await _reads.RefreshAsync(scope, _transaction, new(ReadOnlyKeys, Spans, null), readAt, at, false);
        }
        else
        {
            error = await ValidateAsync(scope, at);
        }

        _conflict = error is { Kind: GeoErrorKind.Conflict } ? error : null;
        return _conflict is null ? new(at, found, null, error) : new(at, [], Changed, null);
    }

    public ImmutableArray<Key> KeysToRefresh(HlcTimestamp to) => KeyClaims.Unclaimed(_transaction, ReadOnlyKeys, to);

    /// <summary>Ends a transaction that has read nearby and writes nothing. Returns null if its reads were all valid at one time.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="mustBeCurrent">They must be valid now, because it has tried to write or to lock.</param>
    public async Task<GeoError?> ConfirmNearbyReadsAsync(RequestState scope, bool mustBeCurrent)
    {
        var from = _transaction.ReadAt!.Value;
        if (mustBeCurrent)
        {
            return await ConfirmAtAsync(scope, HlcTimestamp.Later(from, _core.Host.Clock));
        }

        var parts = await _transaction.Nearby!.DivideAsync(new(ReadOnlyKeys, Spans, null), from);
        if (parts.Count == 1)
        {
            return null;
        }

        return await ConfirmAtAsync(scope, parts.Max(static part => part.From));
    }

    public GeoError Refusal(RangeOutcome.Refused refused)
    {
        if (refused with { IsRecorded = false } == RangeOutcome.Refused.RowExpires)
        {
            return OpenTransactionErrors.RowExpired(_core.View, _transaction, _transaction.Reads.FirstToExpire);
        }

        if (refused.Reason is RefusalReason.EntryTooLarge or RefusalReason.TooLarge)
        {
            return refused.Reason == RefusalReason.TooLarge ? TransactionRefusals.RowTooLarge : TransactionRefusals.StoresTooMuch;
        }

        // The refusal of an earlier commit has a position in the plan of that commit, and the transaction may have read more since.
        if (refused is not { Reason: RefusalReason.Check, Position: >= 0, IsRecorded: false })
        {
            return _conflict ?? OpenTransactionErrors.RowChanged(_core.View, _transaction, null);
        }

        var key = Plan.Checks[refused.Position].Key;
        return _transaction.Reads.LockedRows.Contains(key) || LockedKeys.Contains(key)
            ? LockErrors.Lost(_core.View, key)
            : OpenTransactionErrors.RowChanged(_core.View, _transaction, key, new(refused.Current, NodeId.None));
    }

    public TransactionResult Result(HlcTimestamp at, IReadOnlyDictionary<Key, FoundValue> before, IReadOnlyList<bool> created) =>
        new(at, [], ChecksAreGuards ? [] : [.. Plan.Keys
            .Select((key, i) => (Row: _transaction.Writes.Find(key)!, Key: key, Created: created[i] || IsExpired(key)))
            .Where(one => one.Row is { IsEntry: false, IsExpired: false, IsCascaded: false })
            .GroupBy(one => RowLayout.Of(one.Row.Table).Regions?.NameOf(one.Key) ?? one.Key)
            .Select(row => new TransactionWritten(row.First().Row.Key, at, row.All(one => one.Created)))]);

    // The parents remember their confirmation, so the coordinator needs no further round trip for them.
    private async Task<GeoError?> ValidateAsync(RequestState scope, HlcTimestamp at)
    {
        var uuids = _transaction.Nearby!.GivenUuids;
        var holder = uuids.Count == 0 ? null : WriteTurn.HolderOf(_core, scope);
        RequestState[] parts = [scope.Fork(), scope.Fork(), scope.Fork()];
        var awaiting = holder is null ? null : parts[2].FinishAsync(ShownUuids.AwaitAsync(_core, parts[2], holder, uuids));
        var parents = References is null ? null : parts[0].FinishAsync(References.PrepareAsync(_core, scope, parts[0], at));
        var error = await parts[1].FinishAsync(RefreshNearbyReadsAsync(parts[1], at));
        if (parents is not null && (await parents).Error is { } unshared)
        {
            error ??= unshared;
        }

        if (awaiting is not null && await awaiting is var (taken, unlocked))
        {
            error ??= unlocked ?? ShownUuids.FindConflict(_core, _transaction, taken);
        }

        scope.Join(parts);
        return error;
    }

    private async Task<GeoError?> ConfirmAtAsync(RequestState scope, HlcTimestamp at)
    {
        if (at >= ExpiresAt)
        {
            return Refusal(RangeOutcome.Refused.RowExpires);
        }

        return await RefreshNearbyReadsAsync(scope, at);
    }

    // Rows are locked only now, so the transaction must not have missed anything that an earlier holder has written.
    private Task<GeoError?> RefreshNearbyReadsAsync(RequestState scope, HlcTimestamp to) => PlantedBug.Is(BugTrustsNearbyReads)
        ? Task.FromResult<GeoError?>(null)
        : _reads.RefreshAsync(scope, _transaction, new(ReadOnlyKeys, Spans, null), _transaction.ReadAt!.Value, to, !LockedKeys.IsEmpty);

    private bool IsExpired(Key key) => _transaction.Reads.Rows.GetValueOrDefault(key) is { IsExpired: true };

    /// <summary>A refusal of which no single row is known to be the cause.</summary>
    public static RangeOutcome.Refused Changed { get; } = new(-1, RefusalReason.Check, HlcTimestamp.Zero);
}
