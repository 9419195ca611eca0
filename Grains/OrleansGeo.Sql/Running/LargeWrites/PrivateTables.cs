using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Definitions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Gives a block tables that no other transaction can see, and that no savepoint needs unchanged. Its rows can be stored there at once, as
/// sorted runs, because a rollback removes the whole table. Any other table is first closed, and copied to a successor. Errors are thrown.
/// </summary>
internal sealed class PrivateTables(SqlServices sql, OpenBlock block, CatalogDraft draft, RequestState scope)
{
    /// <summary>Test builds only: rows are stored in a table to which a savepoint can return.</summary>
    public const string BugIgnoresSavepoints = "large-writes.ignores-savepoints";

    /// <summary>Test builds only: the parent of a new foreign key stays open, although its deletions do not look for these rows.</summary>
    public const string BugLeavesParentOpen = "large-writes.leaves-parent-open";

    /// <summary>Test builds only: rows leave the transaction before their deferred checks are made.</summary>
    public const string BugSkipsDeferred = "large-writes.skips-deferred-checks";

    // The runs of so many keys are sent at once.
    private const int KeysAtOnce = 32_000;

    private readonly GatewayServices _core = sql.Core;
    private readonly TransactionState _state = block.State;

    /// <summary>True if the rows of a table can be stored before the commit.</summary>
    public static bool IsPrivate(TransactionState state, TableDescriptor table) =>
        state.Draft is CatalogDraft own && own.Has(table.Id) && own.IsNew(table.Id)
        && (!state.Savepoints.All.Exists(one => one.Mark.Definitions.ContainsKey(table.Id)) || PlantedBug.Is(BugIgnoresSavepoints));

    /// <summary>Returns a test for the keys of some tables.</summary>
    public static Func<Key, bool> KeysOf(IEnumerable<TableDescriptor> tables)
    {
        var partitions = tables.SelectMany(static table => table.Partitions).Select(static one => one.Id).ToHashSet();
        return key => partitions.Contains(TableKeys.TableOf(key.Span));
    }

    /// <summary>Returns the error for a deferred foreign key that does not hold yet.</summary>
    public static SqlException TooEarly(string violation) =>
        LargeWriteRules.Refusal($"a deferred foreign key does not hold yet ({violation})");

    /// <summary>Makes the deferred checks of some foreign keys now, because their rows are about to leave the memory.</summary>
    public async Task CheckDeferredAsync(TransactionState transaction, Predicate<ForeignKey> isDue)
    {
        var enforcer = new ForeignKeyEnforcer(_core, sql.Rows.TransactionReads, sql.Rows.Reads);
        if (await enforcer.CheckDeferredAsync(scope, transaction, isDue) is { } fault)
        {
            throw fault.IsViolation
                ? TooEarly(fault.Whole.Detail)
                : new StoreFailedException(RowErrors.OfRefusal(fault.Whole));
        }
    }

    /// <summary>Returns the table that has the name of one of the block now.</summary>
    public TableDescriptor CurrentOf(TableDescriptor table) => FindIn(draft.View, table);

    /// <summary>Moves writes out of the transaction until it is at most half full. Returns false if none could be moved.</summary>
    public async Task<bool> MakeRoomAsync()
    {
        var before = _state.Writes.Count;
        await TakeAsync([.. (await FindWrittenAsync()).Where(table => IsPrivate(_state, table) || IsGone(table))], mustStay: []);
        foreach (var table in (await FindWrittenAsync()).Where(table => !DroppedTables.IsKeptName(table.Spec.Name)))
        {
            if (_state.Limits.IsHalfUsedBy(_state.Writes))
            {
                await TakeAsync([CurrentOf(table)], mustStay: []);
            }
        }

        return _state.Writes.Count < before;
    }

    /// <summary>Makes tables private, and stores the writes that the transaction has for them.</summary>
    /// <param name="tables">The tables.</param>
    /// <param name="mustStay">The ids of the tables that a running statement reads. They get a successor in any case.</param>
    public async Task TakeAsync(TableDescriptor[] tables, HashSet<long> mustStay)
    {
        if (tables.Select(LargeWriteRules.RefusalOf).FirstOrDefault(static one => one is not null) is { } refusal)
        {
            throw refusal;
        }

        var isTaken = KeysOf(tables);
        await MoveUpAsync();
        await CheckDeferredAsync(_state, key => !PlantedBug.Is(BugSkipsDeferred)
            && Array.Exists(tables, table => table.Id == key.Child.Id || table.Id == key.Parent.Table.Id));
        var named = Array.FindAll(tables, table => !IsGone(table));
        var copied = Array.FindAll(named, table => !IsPrivate(_state, table) || mustStay.Contains(table.Id));
        foreach (var table in copied)
        {
            await new DraftRun(sql, draft).RunAsync(scope, view => new() { Subcommands = [CopyOf(FindIn(view, table))] });
        }

        var current = Array.ConvertAll(named, CurrentOf);
        await new DraftRun(sql, draft).MakeExclusiveAsync(scope, current.SelectMany(table => UnguardedParentsOf(table).Append(table.Id)));
        await MoveUpAsync();
        var reads = new ClosedReads(sql, block, scope);
        await reads.CheckAsync(KeysOf(tables.Where(table => !draft.IsNew(table.Id))));
        if (await StoreAsync(_state, [.. named.Except(copied)]) is { } duplicate)
        {
            throw new StoreFailedException(OpenTransactionErrors.RowChanged(scope.View, _state, duplicate));
        }

        var writes = _state.Writes;
        _state.Writes = await _core.Host.ScanBesideAsync(() => writes.Without(isTaken));
        await reads.ForgetAsync(isTaken, isRewritten: KeysOf(named.Except(copied)));
    }

    /// <summary>Stores the writes of a transaction in some private tables. Returns null, or a key that was wrongly taken as free.</summary>
    public async Task<Key?> StoreAsync(TransactionState transaction, TableDescriptor[] tables)
    {
        var spans = tables.SelectMany(static table => table.Partitions).Select(static one => one.Id).Order().Select(TableKeys.Span);
        var writes = spans.SelectMany(transaction.Writes.In).Select(one => RunWriteOf(transaction, one.Key, one.Value));
        var taken = await StoreAsync(writes.OfType<KeyWrite>(), tables);
        return taken.Count == 0 ? null : taken.MinBy(key => transaction.Writes.Find(key)!.Order);
    }

    /// <summary>Stores sorted writes in some private tables, until an insert finds its key taken. Returns such keys.</summary>
    public async Task<HashSet<Key>> StoreAsync(IEnumerable<KeyWrite> sorted, TableDescriptor[] tables)
    {
        SqlErrors.ThrowIf(draft.FindLoss());
        using var steps = sorted.Chunk(KeysAtOnce).GetEnumerator();
        foreach (var table in tables)
        {
            draft.NoteHeld(table.Id, draft.HoldOf(table.Id)! with { IsFilled = true });
        }

        // Only the block itself can have locks there.
        var (taken, passing) = (new HashSet<Key>(), scope.Fork());
        passing.PassesLocks = true;
        while (taken.Count == 0 && await _core.Host.ScanBesideAsync(() => steps.MoveNext() ? steps.Current : null) is { } writes)
        {
            var (newest, error) = await sql.Drafts.PutAsync(passing, writes, taken);
            draft.SettledAt = HlcTimestamp.Later(draft.SettledAt, newest);
            _core.Host.TryObserve(newest);
            SqlErrors.ThrowIf(error);
        }

        return taken;
    }

    /// <summary>Reads a row that was stored.</summary>
    public async Task<byte[]> ReadAsync(Key row)
    {
        var (found, error) = await sql.Drafts.ReadAsync(scope, [row], HlcTimestamp.Later(draft.SettledAt, _core.Host.Clock));
        SqlErrors.ThrowIf(error);
        return found![row].Value!;
    }

    private static TableDescriptor FindIn(SystemView view, TableDescriptor table)
    {
        if (view.FindTable(new(table.Database, table.Spec.Name))?.Info is not { } current || current.Identity != table.Identity)
        {
            throw new StoreFailedException(OpenTransactionErrors.TableChanged);
        }

        return current;
    }

    private static Subcommand.Replace CopyOf(TableDescriptor table)
    {
        var origins = table.Spec.Columns.Select(static (column, i) => new ColumnOrigin(i) { KeepsCounter = column.Sequence is not null });
        return new(new TableReplacement.Rewrite(HeldTables.WithoutHold(table), table.Spec, [.. origins]));
    }

    // Only an insert finds out whether a key is free.
    private static KeyWrite? RunWriteOf(TransactionState transaction, Key key, WrittenRow row) => transaction.WriteOf(key, row) switch
    {
        { Kind: WriteKind.Delete } => KeyWrite.Nothing(key),
        { } put when row.Value is not null && transaction.Reads.Rows.GetValueOrDefault(key) is { IsAssumed: true } =>
            put with { Kind = WriteKind.Insert },
        var other => other,
    };

    // The block has created the table, and has dropped or replaced it again. So no commit needs its rows.
    private bool IsGone(TableDescriptor table) => draft.Has(table.Id) && draft.IsNew(table.Id) && DroppedTables.IsKeptName(table.Spec.Name);

    private async Task MoveUpAsync()
    {
        scope.Schema.UseTablesOf(_state);
        SqlErrors.ThrowIf(await sql.Drafts.MoveTimestampAsync(scope, draft, HlcTimestamp.Later(draft.SettledAt, _core.Host.Clock)));
    }

    // The tables that can be made private, those with the most writes first.
    private Task<TableDescriptor[]> FindWrittenAsync()
    {
        var (writes, view, limits) = (_state.Writes, draft.View, _state.Limits);
        return _core.Host.ScanBesideAsync<TableDescriptor[]>(() =>
        [
            .. writes.AggregateBy(
                    static one => one.Value.Table.Id, 0.0,
                    (share, one) => share + (1.0 / limits.KeysMax) + ((double)(one.Value.Value?.Length ?? 0) / limits.BytesMax))
                .OrderByDescending(static table => table.Value).ThenBy(static table => table.Key)
                .Select(table => view.TableOf(table.Key)?.Info).OfType<TableDescriptor>().Where(static table => table.Spec.Expiry is null),
        ]);
    }

    // The commit does not confirm the parents of stored rows. A deletion of one must look for children in the closed table, and so waits.
    // But other transactions do not know a foreign key that the block has added.
    private IEnumerable<long> UnguardedParentsOf(TableDescriptor table)
    {
        var closed = table.Lineage is { } line ? draft.HoldOf(line.Predecessor)?.Before?.Spec.ForeignKeys ?? [] : [];
        return PlantedBug.Is(BugLeavesParentOpen) ? [] : table.Spec.ForeignKeys.Select(static key => key.Link!)
            .Where(link => !closed.Any(key => HaveSameParent(key.Link!, link))).Select(static link => link.Parent);

        static bool HaveSameParent(ForeignKeyLink one, ForeignKeyLink other) =>
            one.Parent == other.Parent && one.ParentColumnIds.SequenceEqual(other.ParentColumnIds);
    }
}
