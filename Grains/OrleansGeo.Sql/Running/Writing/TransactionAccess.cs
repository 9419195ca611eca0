using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// The access of statements to a <see cref="TransactionState"/>, which sees its own writes and checks its reads when it commits. It is one
/// attempt at the statements of a request, or one statement of an <see cref="OpenBlock"/>. Runs on the gateway's thread. Each method throws
/// a <see cref="StoreFailedException"/> where it has no error to return.
/// </summary>
internal sealed class TransactionAccess : IStoreReads, IFragmentReads
{
    /// <summary>Planted bug: TRUNCATE deletes only the rows that are not expired.</summary>
    public const string BugLeavesExpiredRows = "sql.truncate-leaves-expired-rows";

    private readonly GatewayServices _core;
    private readonly RowServices _rows;
    private readonly RequestState _scope;
    private readonly OpenReads _reads;
    private readonly TransactionState _state;
    private readonly string _caller;
    private readonly ImmutableArray<TableDescriptor> _truncated;
    private readonly bool _mayFollowCascade;
    private readonly bool _insertsByMerge;
    private bool _mayLeave;

    /// <summary>Begins an attempt.</summary>
    /// <param name="run">The request.</param>
    /// <param name="mayAssume">See <see cref="TransactionState.MayAssume"/>.</param>
    public TransactionAccess(PartRun run, bool mayAssume)
        : this(run, NewTransactions.Begin(run.Core, run.Request.Whole.Database, mayAssume))
    {
    }

    /// <summary>Continues a transaction.</summary>
    public TransactionAccess(PartRun run, TransactionState state)
    {
        (_core, _rows, _scope, _caller, _mayLeave) = (run.Core, run.Rows, run.Scope, run.Prepared.Plan.CallerRegion, run.MayLeave);
        _mayFollowCascade = run.MayLeave && !run.Prepared.Plan.UsesSequences;
        _insertsByMerge = run.Prepared.Plan.InsertsByMerge;
        IsBlind = state.MayAssume && run.Prepared.Plan.IsBlindUpdate;
        (_reads, _state, _truncated) = (new(_core, _rows.TransactionReads), state, run.Prepared.Plan.Truncated);
        _state.Fence ??= run.Request.Advisory is { } advisory ? advisory.ConfirmAsync : null;
        _scope.Schema.UseTablesOf(_state);
        foreach (var table in run.Prepared.Plan.Tables)
        {
            _scope.AddTable(table);
        }
    }

    /// <summary>The transaction ends as if with a conflict when it has read more rows.</summary>
    public long RowsReadMax { get; init; } = long.MaxValue;

    /// <summary>The locks of the transaction, whose statement has begun; null if it takes none.</summary>
    public StatementLocks? Locks { get; init; }

    /// <summary>
    /// Set only for a <see cref="LargeResult"/>. The run with <see cref="Locks"/> adds the rows that it locks. The run without skips all
    /// others.
    /// </summary>
    public HashSet<Key>? LockedRows { get; init; }

    /// <summary>Null unless its block has snapshot isolation.</summary>
    public SnapshotReads? Snapshot { get; init; }

    /// <summary>True if it executes a <see cref="BlindUpdate"/>, and so reads nothing.</summary>
    public bool IsBlind { get; }

    /// <summary>True if the statement needs <see cref="ConcurrentInserts"/>.</summary>
    public bool RefusesNewMatches => _insertsByMerge && Snapshot is null && _state.Reads.Statement is { ForgetsQueries: true };

    public bool FindsRegions => true;

    public TransactionState State => _state;

    public WriteBuffer Writes => _state.Writes;

    /// <summary>True if <see cref="EndStatementAsync"/> has work to do.</summary>
    public bool HasUncheckedWrites => !_state.Writes.Unchecked.IsEmpty;

    /// <inheritdoc cref="WriteBuffer.Deferred"/>
    public DeferredChecks Deferred => _state.Writes.Deferred;

    /// <summary>True if the client gets the results of the statement before the commit.</summary>
    public bool ShowsResults => _state.RandomKeys is { AreResultsHeld: false } && !PlantedBug.Is(RandomKeys.BugTrustsShown);

    /// <summary>True if it may rely on <see cref="ShownUuids"/>. Nodes of the previous release do not wait for these locks.</summary>
    public bool LocksShownUuids => Locks is not null && _state.Nearby is null && _core.View.Version >= ClusterVersion.Fourth;

    public bool HasAssumed => IsBlind || _state.Reads.HasAssumed;

    /// <summary>The estimated memory of its reads and writes.</summary>
    public long Bytes => _state.Bytes;

    /// <summary>A key of each partition, at least, from which its results may show a row.</summary>
    public IEnumerable<Key> KeysSeen => _state.Writes.Select(static write => write.Key)
        .Concat(_state.Reads.Rows.Where(static row => row.Value.Version != HlcTimestamp.Zero).Select(static row => row.Key))
        .Concat(_state.Reads.Spans.All.Select(static span => span.Start));

    private ForeignKeyEnforcer Enforcer => new(_core, _rows.TransactionReads, _rows.Reads);

    private bool HasReadTooMuch => _state.Reads.ScannedRows + _state.Reads.Rows.Count > RowsReadMax;

    /// <summary>True if an error has ended only this attempt.</summary>
    public static bool IsConflict(GeoError error) => error.Code == OpenTransactionErrors.ConflictCode;

    /// <summary>The error for a row that a scan has shown, but whose key was taken as free.</summary>
    public static StoreFailedException WrongAssumption() => new(OpenTransactionErrors.Conflict("a key that seemed free has a row"));

    /// <summary>Returns a transaction that sees the newest rows and some earlier writes of this one. It must not commit.</summary>
    public TransactionAccess Beside(PartRun run, WriteBuffer writes)
    {
        var state = NewTransactions.BeginBeside(_state, mayAssume: false);
        state.Writes = writes;
        return new(run, state) { _mayLeave = false };
    }

    /// <summary>Returns the calls for one read of a plan.</summary>
    public IStoreReads ReadsOf(TableRead read)
    {
        // A read that waited for the lock of an absent key would find the row that its holder inserts.
        var strengthOfSpan = read.Spans.Count == 1 && !RefusesNewMatches ? read.Strength : (LockStrength?)null;
        IStoreReads newest = Locks is null ? this : new LockingReads(this, Locks, read.Locking, strengthOfSpan);
        return Snapshot?.ReadsOf(read, newest) ?? newest;
    }

    /// <summary>Locks rows that the statement has seen, if it takes locks. Returns for each whether it was not skipped.</summary>
    public async Task<bool[]> LockAsync(TableDescriptor table, ImmutableArray<Datum>[] keys, RowLocking locking, LockStrength strength)
    {
        var rows = KeyLocations.Of(table, keys);
        if (Locks is null && LockedRows is { } locked)
        {
            return [.. rows.Select(static row => row!.Name).Select(locked.Contains)];
        }

        var isTaken = await LockAsync(rows, locking, strength);
        if (Snapshot is not null && strength == LockStrength.KeyShare)
        {
            await RequireSameKeysAsync(table, rows.Where((_, i) => isTaken[i]));
        }
        else if (Snapshot is not null)
        {
            await RequireUnchangedAsync(table, rows.Where((_, i) => isTaken[i]));
        }

        LockedRows?.UnionWith(rows.Zip(isTaken).Where(static one => one.Second).Select(static one => one.First!.Name));
        return isTaken;
    }

    /// <summary>Locks rows that the statement has seen, and returns the stored form of each, or null.</summary>
    public async ValueTask<FoundValue?[]> FindToUpdateAsync(TableDescriptor table, ImmutableArray<Datum>[] keys)
    {
        var rows = KeyLocations.Of(table, keys);
        await LockAsync(rows, RowLocking.Wait, LockStrength.NoKeyUpdate);
        if (Snapshot is not null)
        {
            await RequireUnchangedAsync(table, rows);
        }

        return await FindAsync(table, rows);
    }

    public bool FindsStoredRows(TableDescriptor table, bool isOnlyCall) => true;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<FoundValue?> FindAsync(RowSearch search)
    {
        var (table, index, values, name) = search;
        if (index is null)
        {
            return (await FindAsync(table, [new RowLocations(table, values, name)]))[0];
        }

        NoteRead(table);
        CheckIndex(index.State.ReadableFrom);
        LeaveIfElsewhere(table, [name]);
        var unique = new OpenUniqueReads(_core, _reads, _state) { BeforeLookUp = CandidateLocker() };
        var (row, error) = await unique.FindAsync(_scope, table, index, name);
        Check(error);
        return row;
    }

    public async Task<FoundValue?[]> FindAllAsync(TableDescriptor table, List<RowSearch> searches) =>
        await FindAsync(table, [.. searches.Select(search => new RowLocations(table, search.Values, search.Name))]);

    public async Task<ImmutableArray<VersionedRow>> ReadAsync(
        TableDescriptor table, ImmutableArray<ImmutableArray<Datum>> keys, bool isOnlyCall)
    {
        var found = await FindAsync(table, KeyLocations.Of(table, keys.AsSpan()));
        return [.. keys.Zip(found, (key, row) => row is null ? null : RowMapper.ToRow(table, key, row)).OfType<VersionedRow>()];
    }

    public async Task<ScanPage[]> ScanAsync(TableDescriptor table, IReadOnlyList<ScanRequest> scans, bool isOnlyCall)
    {
        NoteRead(table);
        if (scans.All(scan => KeyLocations.IsOfKey(table, scan)))
        {
            var rows = await FindAsync(table, [.. scans.Select(scan => KeyLocations.Of(table, scan.Prefix))], scans[0].Region);
            return [.. scans.Zip(rows, (scan, row) => new ScanPage(row is null ? [] : [RowMapper.ToRow(table, scan.Prefix, row)!], null))];
        }

        var planned = scans.Select(scan => Plan(table, scan)).ToArray();
        LeaveIfElsewhere(table, planned.SelectMany(static one => one.Page.PlacesOf(one.Span)).Select(static place => place.Start));
        var here = _core.Host.Self.Region;
        if (!Array.TrueForAll(planned, one => one.Page.MayEndIn(here)))
        {
            return await FillAsync(planned);
        }

        // A unique value is in one partition. The others are asked only if this region does not have it.
        var near = await FillAsync([.. scans.Select(scan => Plan(table, scan with { Region = here }))]);
        var far = new Queue<ScanPage>(await FillAsync([.. planned.Where((_, i) => near[i].Rows.IsEmpty)]));
        return Array.ConvertAll(near, page => page.Rows.IsEmpty ? far.Dequeue() : page with { Next = null });
    }

    public async Task<bool> TryBeginAsync(FragmentScan scan, ScanRequest first, bool isOnlyCall)
    {
        // The replicas nearby do not have the commits that an optimistic transaction sees on top of their rows.
        var table = scan.Table;
        if (_state.Nearby is not null || KeyLocations.IsOfKey(table, first) || !StoreFragments.AreSentInTransaction(table))
        {
            return false;
        }

        var (page, _) = Plan(table, first);
        if (page.Expired is not null || page.MayEndIn(_core.Host.Self.Region))
        {
            return false;
        }

        NoteRead(table);
        LeaveIfElsewhere(table, scan.Partitions.Select(static partition => partition.Hull.Start));
        _rows.Fragments.Divide(scan);
        await ContinueAsync(scan, page.ReadableFrom);
        return true;
    }

    public Task ContinueAsync(FragmentScan scan) => ContinueAsync(scan, readableFrom: HlcTimestamp.Zero);

    /// <summary>Applies writes to one table. If one is refused, the transaction must not be committed.</summary>
    public async ValueTask<bool> WriteAsync(StepWrite[] writes)
    {
        if (_mayLeave)
        {
            LeaveIfElsewhere(writes[0].Row.Table, PlacesOf(writes));
        }

        if (writes[0].Regional is not null)
        {
            writes = await new NewRowPlaces(_core, _reads, _scope, _state).NarrowAsync(writes, Locks, _caller);
        }

        if (Locks is not null && await Locks.LockRowsAsync(_scope, writes, _caller) is { } notLocked)
        {
            throw RefusalOf(notLocked, write: null);
        }

        if (Snapshot is not null)
        {
            var deleted = writes.Where(static one => one.Write.Kind == WriteKind.Delete);
            await RequireUnchangedAsync(writes[0].Row.Table, deleted.Select(static one => one.Row));
        }

        var fault = await new OpenWriter(_core, _reads, _rows.Reads).WriteAsync(_scope, _state, writes, _caller);
        if ((fault?.Error ?? _state.Limits.Check(_state.Writes) ?? await LockEntriesAsync()) is { } error)
        {
            throw RefusalOf(error, fault?.WriteIn(writes));
        }

        if (Snapshot is not null)
        {
            var isCostly = RowLayout.Of(writes[0].Row.Table).HasCostlyIndexes;
            await _core.RunAsync(isCostly, (Snapshot, writes), static step => step.Snapshot.NoteWritten(step.writes));
        }

        return true;
    }

    /// <inheritdoc cref="FollowedParents.LocateAsync"/>
    public Task<string?[]> LocateParentsAsync(TableDescriptor table, List<Datum[]> parents) => Parents().LocateAsync(table, parents);

    public Task<string?> FindRegionAsync(TableDescriptor table, NamedParents parents) => Parents().FindRegionAsync(table, parents);

    /// <inheritdoc cref="LargeWriteRules.CheckAsync"/>
    public Task<GeoError?> CheckSizeAsync(PartRun run, int changes, long bytes) => LargeWriteRules.CheckAsync(run, _state, changes, bytes);

    /// <summary>Enforces the foreign keys for the writes of a statement. If that fails, its writes must not be committed.</summary>
    public Task<bool> EndStatementAsync() => EnforceAsync(Enforcer, mayDefer: true);

    /// <summary>Does the same for a statement whose actions may fire triggers.</summary>
    public Task<bool> EndWithTriggersAsync(ITriggerRun triggers) =>
        EnforceAsync(new(_core, _rows.TransactionReads, _rows.Reads) { Triggers = triggers }, mayDefer: true);

    /// <summary>Does the same for a TRUNCATE. It has deleted all children too, and so leaves no checks.</summary>
    public Task<bool> EndTruncationAsync() =>
        EnforceAsync(new(_core, _rows.TransactionReads, _rows.Reads) { SkipsTriggers = true }, mayDefer: false);

    /// <summary>Sets the mode of some foreign keys, or with null that of all. IMMEDIATE makes their deferred checks.</summary>
    public async Task SetModeAsync(IReadOnlySet<ForeignKeyName>? keys, bool isDeferred)
    {
        _state.Writes = _state.Writes.With(Deferred.WithMode(keys, isDeferred));
        if (!isDeferred
            && await Enforcer.CheckDeferredAsync(_scope, _state, key => keys?.Contains(ForeignKeyName.Of(key)) != false) is { } fault)
        {
            throw new StoreFailedException(RowErrors.OfRefusal(fault.Whole));
        }
    }

    /// <summary>Returns the <see cref="RowVersion"/> of the rows that this transaction writes, and lets the commit store it.</summary>
    public uint ShowRowVersion(Prng random) => _state.Stamp ??= RowVersion.Draw(random);

    /// <summary>Lets the commit apply the patch of a <see cref="BlindUpdate"/>.</summary>
    public void Patch(KeyWrite patch) => _state.Patch = patch;

    /// <summary>Returns the answer to a transaction that is not committed.</summary>
    public GeoResult<SqlResults> Ok(SqlResults results)
    {
        _scope.AddTimestamp(_state.ReadAt ?? HlcTimestamp.Zero);
        return _scope.Ok(results, "strong", _state.ReadAt);
    }

    /// <summary>See <see cref="SqlCommit.RunAsync"/>.</summary>
    public ValueTask<(HlcTimestamp At, ImmutableArray<byte> Answer, GeoError? Error)> CommitAsync(RequestName name, Key? anchor) =>
        new SqlCommit(_core, _rows, _scope, _state) { Locks = Locks?.Transaction }.RunAsync(name, anchor);

    private async Task<bool> EnforceAsync(ForeignKeyEnforcer enforcer, bool mayDefer)
    {
        // Only now is it known where the deleted rows are. Each level of their cascade would cost round trips from here.
        if (_mayFollowCascade && Locks is null && NearCascade.IsCausedBy(_scope.View, _state.Writes)
            && _core.Homes.OfKeys(_state.Writes.Select(static write => write.Key)) is { } home)
        {
            throw new RowsElsewhereException(home);
        }

        var firstCascaded = _state.Writes.NextOrder;
        var fault = await enforcer.EnforceAsync(_scope, _state, _caller, isStatement: true, mayDefer);
        if ((fault?.Whole ?? await LockEntriesAsync()) is { } error)
        {
            throw new StoreFailedException(RowErrors.OfRefusal(error));
        }

        Snapshot?.RequireCascadesSeen(firstCascaded);
        return true;
    }

    private FollowedParents Parents()
    {
        (var mayLeave, _mayLeave) = (_mayLeave, false);
        return new(_core, _rows, _scope, _state) { MayLeave = mayLeave };
    }

    private ValueTask<GeoError?> LockEntriesAsync() => Locks?.LockEntriesAsync(_scope) ?? default;

    private async ValueTask<bool[]> LockAsync(RowLocations?[] rows, RowLocking locking, LockStrength strength)
    {
        if (Locks is null)
        {
            return Array.ConvertAll(rows, static _ => true);
        }

        var (isTaken, error) = await Locks.SelectAsync(_scope, rows!, locking, strength);
        Check(error);
        return isTaken;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<FoundValue?[]> FindAsync(TableDescriptor table, RowLocations?[] rows, string? region = null)
    {
        NoteRead(table);
        if (IsBlind)
        {
            return Array.ConvertAll(rows, static row => row is null ? null : BlindUpdate.Assume(row));
        }

        if (_mayLeave && region is null && rows is [{ HasSeveralPlaces: true } parent] && RowLayout.Of(table).References.HasFollowers)
        {
            return await Parents().FindAsync(parent, () => FindAsync(table, rows));
        }

        var possible = Array.IndexOf(rows, null) < 0 ? (RowLocations[])rows! : [.. rows.OfType<RowLocations>()];
        if (_mayLeave && region is null)
        {
            LeaveIfElsewhere(table, possible.SelectMany(static row => row.Places));
        }

        GeoError? error = null;
        if (Locks is { LocksWhileReading: true })
        {
            error = await Locks.LockCandidatesAsync(_scope, possible);
        }

        Check(error);
        var sought = region is null ? rows : rows.Select(row => row?.OnlyIn(region)).ToArray();
        (var seen, error) = await new TransactionRowLocator(_core, _reads).SeeAsync(_scope, _state, sought);
        Check(error);
        _mayLeave &= region is null || seen[0] is null;
        return seen;
    }

    private async Task RequireUnchangedAsync(TableDescriptor table, IEnumerable<RowLocations?> locked)
    {
        var rows = locked.ToArray();
        foreach (var (row, newest) in rows.Zip(await FindAsync(table, rows)))
        {
            Snapshot!.RequireUnchanged(row!, newest);
        }
    }

    // Other columns may change until the commit, so it must not check this read.
    private async Task RequireSameKeysAsync(TableDescriptor table, IEnumerable<RowLocations?> shared)
    {
        var rows = shared.ToArray();
        using var read = Locks?.BeginRead(RowLocking.None, strength: null);
        foreach (var (row, newest) in rows.Zip(await FindAsync(table, rows)))
        {
            await Snapshot!.RequireSameKeysAsync(row!, newest);
        }
    }

    private StoreFailedException RefusalOf(GeoError error, StepWrite? write) => error.Kind == GeoErrorKind.NotFound && HasAssumed
        ? WrongAssumption()
        : new(RowErrors.OfRefusal(error, write));

    private IEnumerable<Key> PlacesOf(StepWrite[] writes) =>
        writes.SelectMany(write => write.Write.Kind == WriteKind.Insert ? [write.NewPlace(_caller)] : write.Row.Places);

    private void NoteRead(TableDescriptor table) => (ShowsResults ? _state.RandomKeys : null)?.NoteRead(table);

    private (ScanPageBuilder Page, KeySpan Span) Plan(TableDescriptor table, ScanRequest scan)
    {
        Check(ScanPageBuilder.TryPlan(table, new(table.Database, table.Spec.Name), scan, _core.Host, out var page, out var span, out _));
        CheckIndex(page.ReadableFrom);
        page.IsTimeUp = () => HasReadTooMuch || _scope.IsOver;

        // A later rule of expiry would show the expired rows that TRUNCATE leaves.
        var isTruncated = table.Spec.Expiry is not null && _truncated.Any(one => one.Id == table.Id);
        page.Expired = isTruncated && !PlantedBug.Is(BugLeavesExpiredRows) ? [] : null;
        return (page, span);
    }

    private void CheckIndex(HlcTimestamp readableFrom) =>
        Check(_state.ReadAt < readableFrom ? OpenTransactionErrors.Conflict("an index is newer than the transaction") : null);

    // Null unless the running read locks the rows that it finds by a unique value.
    private Func<Dictionary<Key, (string Table, ImmutableArray<Datum> Key)>, Task<GeoError?>>? CandidateLocker() =>
        Locks is { LocksWhileReading: true } ? rows => Locks.LockCandidatesAsync(_scope, rows).AsTask() : null;

    private async Task ContinueAsync(FragmentScan scan, HlcTimestamp readableFrom)
    {
        var fragments = new OpenFragments(_core, _reads, _state) { ReadableFrom = readableFrom, RowsMax = RowsReadMax };
        Check(await fragments.ContinueAsync(_scope, scan) ?? (_scope.IsOver ? SqlErrors.OutOfTime : null));
    }

    private async Task<ScanPage[]> FillAsync((ScanPageBuilder Page, KeySpan Span)[] scans)
    {
        var areOfOneRow = Array.TrueForAll(scans, static one => one.Page.IsOfOneRow);
        var open = new OpenScans(_core, _reads) { BeforeLookUp = areOfOneRow ? CandidateLocker() : null };
        var (left, error) = await open.ScanAsync(_scope, _state, scans);
        Check(error ?? (_scope.IsOver ? SqlErrors.OutOfTime : null));
        foreach (var (page, _) in scans)
        {
            foreach (var rows in page.Expired?.Chunk(RowRemoval.BatchRows) ?? [])
            {
                // A replica of this node answers at once. Without a pause, all rows would be one piece of work.
                await Task.Yield();
                Check(await new OpenWriter(_core, _reads, _rows.Reads).RemoveExpiredAsync(_scope, _state, page.Table, rows)
                    ?? _state.Limits.Check(_state.Writes));
            }
        }

        return [.. scans.Zip(left, (scan, rest) => scan.Page.End(rest, _state.ReadAt ?? HlcTimestamp.Zero))];
    }

    // A global table is read everywhere, so it does not show where the transaction belongs.
    private void LeaveIfElsewhere(TableDescriptor table, IEnumerable<Key> places)
    {
        if (_mayLeave && table.Spec.Locality is not TableLocality.Global)
        {
            _mayLeave = false;
            if (_core.Homes.OfKeys(places) is { } home)
            {
                throw new RowsElsewhereException(home);
            }
        }
    }

    private void Check(GeoError? error)
    {
        error ??= HasReadTooMuch || RowRemoval.IsBatchFull(_scope) ? OpenTransactionErrors.Conflict("the attempt has read enough") : null;
        if (error is not null)
        {
            throw new StoreFailedException(RowErrors.OfRefusal(error));
        }
    }
}
