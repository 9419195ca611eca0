namespace OrleansGeo.Sql.Running;

/// <summary>
/// Frees a block of its reads and row locks in tables that it has closed. No other transaction can change these, so one check is enough.
/// The timestamp of the block must be above their closing. Errors are thrown.
/// </summary>
internal sealed class ClosedReads(SqlServices sql, OpenBlock block, RequestState scope)
{
    /// <summary>Test builds only: the locks in a closed table are released without a check that they were kept.</summary>
    public const string BugTrustsLocks = "large-writes.trusts-locks";

    private readonly GatewayServices _core = sql.Core;
    private readonly TransactionState _state = block.State;

    /// <summary>Checks the reads that a move of the timestamp leaves to the commit: locked rows, and keys taken as free.</summary>
    public async Task CheckAsync(Func<Key, bool> isClosed)
    {
        if (_state.RandomKeys is { HasShown: true } random)
        {
            SqlErrors.ThrowIf(await random.ReadShownAsync(_core, sql.Drafts.Reads, scope, _state));
        }

        SqlErrors.ThrowIf(await new KeyBlockReads(_core, sql.Drafts.Reads, scope, _state).ConfirmGrantsAsync());
        var unrefreshed = await _core.Host.ScanBesideAsync(() => _state.Reads.Rows
            .Where(row => isClosed(row.Key) && (row.Value.IsAssumed || _state.Reads.LockedRows.Contains(row.Key)))
            .Select(static row => row.Key).Order().ToArray());
        foreach (var keys in PlantedBug.Is(BugTrustsLocks) ? [] : unrefreshed.Chunk(LockCalls.KeysPerCall))
        {
            var (found, error) = await sql.Drafts.Reads.ReadStoredAsync(scope, _state, keys);
            SqlErrors.ThrowIf(error ?? keys.Where(key => found![key].Version != _state.Reads.Rows[key].Version)
                .Select(key => OpenTransactionErrors.RowChanged(_core.View, _state, key)).FirstOrDefault());
        }

        var locks = block.Holder.Locks;
        var granted = await _core.Host.ScanBesideAsync(() => locks.All.Select(static one => one.Key)
            .Where(key => isClosed(key) && locks.HasGrant(key) && !PlantedBug.Is(BugTrustsLocks)).Distinct().Order().ToImmutableArray());
        if (!granted.IsEmpty)
        {
            SqlErrors.ThrowIf(await block.Locks.Transaction.ConfirmAsync(scope, granted));
        }
    }

    /// <summary>Releases the locks and forgets the reads, except those to which a savepoint can return.</summary>
    /// <param name="isClosed">Tells the keys of the closed tables.</param>
    /// <param name="isRewritten">Tells those whose stored rows the block changes, so that no commit could confirm what it has seen.</param>
    public async Task ForgetAsync(Func<Key, bool> isClosed, Func<Key, bool> isRewritten)
    {
        var (_, mark, locks) = _state.Savepoints.All.LastOrDefault();
        block.Locks.Transaction.ReleaseAfter(locks, isClosed);
        await _core.Host.ScanBesideAsync(() =>
        {
            Array.ForEach([.. _state.Reads.Rows.Keys.Where(key => isClosed(key) && !IsOfSavepoint(key))], _state.Reads.ForgetRow);
            var remaining = new ScannedSpans();
            var byTable = _state.Reads.Spans.All.ToLookup(span => isClosed(span.Start));
            Array.ForEach([.. byTable[false]], remaining.Add);
            _state.Reads.ForgetSpans([.. byTable[true]], remaining);
            _state.FirstReads.Forget();
            _state.RandomKeys?.Forget(isClosed);
            _state.Parents.ForgetAfter(mark.Parents, isRewritten);
            _state.LocatedParents?.ForgetAfter(0, isClosed);
            _state.ChildSearches = _state.ChildSearches.RemoveAll(search => Array.Exists(search.Spans, span => isRewritten(span.Start)));
            return true;
        });
    }

    // The commit of a write needs the read of its row.
    private bool IsOfSavepoint(Key key) => _state.Savepoints.Count > 0
        && (block.Holder.Locks.FindGranted(key, LockStrength.KeyShare) is not null
            || _state.Savepoints.All.Exists(one => one.Mark.Writes.ContainsKey(key)));
}
