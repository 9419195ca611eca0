using OrleansGeo.Schema.Drafts;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes a write of any size in bounded memory. Its query has <see cref="FrozenReads"/>, and its changes go to
/// <see cref="PrivateTables"/> in chunks. Each <see cref="Chunk"/> is planned like a small transaction, so all rules for rows apply; only
/// <see cref="PlainInserts"/> need none. The statement never begins again. Errors are thrown, and the block can then continue only at a
/// savepoint.
/// </summary>
internal sealed class LargeWrite(SqlServices sql, OpenBlock block, CatalogDraft draft, PartRequest request)
{
    /// <summary>Test builds only: the rows of a table that refers to itself are not tested at the end of the statement.</summary>
    public const string BugSkipsOwnReferences = "large-writes.skips-own-references";

    /// <summary>Test builds only: a chunk reads indexes that lack the entries of earlier chunks.</summary>
    public const string BugKeepsEntries = "large-writes.keeps-entries";

    // Only the rows of open tables can change, and only where a chunk looks for children or parents.
    private const int ConflictsMax = 16;

    private readonly RequestState _scope = request.Scope;
    private readonly PrivateTables _tables = new(sql, block, draft, request.Scope);
    private readonly FrozenReads _reads = new(sql, block);

    // By their identities. The query's thread reads them.
    private readonly SortedDictionary<long, TableDescriptor> _written = [];
    private HashSet<long> _read = [];
    private PartRun _run = null!;
    private PlainInserts _inserts = null!;
    private bool _hasRowsWithoutStamp;

    /// <summary>Null unless the statement is one of several steps of a COPY.</summary>
    public OpenCopy? Copy { get; init; }

    /// <summary>The transaction of the block, which knows the sequences that it has restarted.</summary>
    public TransactionAccess OfBlock { get; private set; } = null!;

    private LargeWriteProgress Progress => field ??= Copy?.Progress ?? new();

    /// <summary>Returns the ids of the tables whose rows a plan reads.</summary>
    public static HashSet<long> TablesReadBy(PartPlan plan) =>
        [.. plan.Queries[0].Plan.Descendants().OfType<ScanNode>().Select(static scan => StoreCatalog.InfoOf(scan.Table).Id)];

    public static TableDescriptor[] TablesWrittenBy(PartPlan plan) => [.. plan.Queries[0].WrittenTables.Select(StoreCatalog.InfoOf)];

    /// <summary>Returns the table that gets the changes of one of the plan.</summary>
    public TableDescriptor CurrentOf(TableDescriptor table) => _written.GetValueOrDefault(table.Identity) ?? table;

    /// <summary>Executes the statement, which first uses some <see cref="SqlLargeWrite.Unused"/> values.</summary>
    public async Task<SqlResult> RunAsync(PartPlan admitted, string unused)
    {
        var (before, meter) = (block.State.Definitions, new WorkMeter(sql.Core, _scope));
        _read = TablesReadBy(admitted);
        await TakeAsync(TablesWrittenBy(admitted));
        var prepared = await PrepareAsync(before, admitted);
        prepared.Context.CopyInput = Copy?.Input ?? prepared.Context.CopyInput;

        using var memory = sql.Memory.Open(_scope);
        using var memoryOfEntries = sql.Memory.Open(_scope);
        _run = new(sql, request, prepared, memory);
        _run.Taken.Import(unused);
        (OfBlock, _inserts) = (new(_run, block.State), new(_tables, _run, memoryOfEntries));
        await _reads.BeginAsync(_scope, draft, prepared.Plan);
        SqlResult result;
        if (request.Whole.Sql.Connection!.CopyData?.Rows is { } imported)
        {
            result = await new LargeImport(this, _run, TablesWrittenBy(prepared.Plan)[0]).RunAsync(imported);
        }
        else
        {
            result = (await new RequestRun(_run, new TransactionAccess(_run, _reads.State)) { Large = this }.RunAsync()).Items[0];
        }

        if (_hasRowsWithoutStamp && _reads.State.Stamp is not null)
        {
            throw LargeWriteRules.Refusal("the statement returns their xmin");
        }

        await _inserts.StoreEntriesAsync();
        block.State.Stamp = _reads.State.Stamp;
        await _reads.EndAsync(_scope, draft);
        var mustTest = Progress.PostponesOwnReferences && Copy is not { Input.HasMore: true } && !PlantedBug.Is(BugSkipsOwnReferences);
        foreach (var table in mustTest ? _written.Values.ToArray() : [])
        {
            await TestOwnReferencesAsync(table);
        }

        SqlErrors.ThrowIf(await sql.Rows.Removal.RemoveFoundAsync(_scope));
        meter.CountTables(request, prepared, block.Use);
        return result;
    }

    /// <summary>Stores changes. Call it on the thread of the query.</summary>
    /// <param name="changes">The changes.</param>
    /// <param name="thread">That thread.</param>
    /// <param name="apply">Applies some of them to a transaction.</param>
    public async Task WriteAsync(
        IReadOnlyList<RowChange> changes, QueryThread thread, Func<TransactionAccess, RowChange[], ValueTask> apply)
    {
        _reads.Compact();
        if (!await TryStorePlainAsync(changes, thread))
        {
            await WriteInChunksAsync(changes, thread, apply, static change => change is RowChange.Insert);
        }
    }

    /// <summary>Does the same for new rows of a table that do not come from a query.</summary>
    /// <param name="table">The table of the plan.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="thread">The thread of the caller.</param>
    /// <param name="map">Returns their writes.</param>
    /// <param name="apply">Applies some of them to a transaction.</param>
    public async Task InsertAsync<T>(
        TableDescriptor table, IReadOnlyList<T> rows, QueryThread thread, Func<IReadOnlyList<T>, StepWrite[]> map,
        Func<TransactionAccess, T[], ValueTask> apply)
    {
        if (!PlainInserts.Suits(CurrentOf(table)) || !await _inserts.TryStoreAsync(CurrentOf(table), map(rows), thread))
        {
            await WriteInChunksAsync(rows, thread, apply, static _ => true);
        }
    }

    private async Task WriteInChunksAsync<T>(
        IReadOnlyList<T> changes, QueryThread thread, Func<TransactionAccess, T[], ValueTask> apply, Predicate<T> isInsert)
    {
        for (var (first, count, conflicts) = (0, changes.Count, 0); first < changes.Count;)
        {
            T[] some = [.. changes.Skip(first).Take(count)];
            try
            {
                var chunk = await thread.OnGatewayAsync(() => BeginChunkAsync(Array.TrueForAll(some, isInsert)));
                await apply(chunk.Transaction, some);
                if (await thread.OnGatewayAsync(() => TryStoreAsync(chunk)))
                {
                    first += some.Length;
                }
            }
            catch (StoreFailedException failure) when (StatementRestart.LargeWriteOf(failure.Error) is not null && some.Length > 1)
            {
                count = (some.Length + 1) / 2;
            }
            catch (StoreFailedException failure) when (TransactionAccess.IsConflict(failure.Error) && conflicts < ConflictsMax)
            {
                conflicts++;
            }
        }
    }

    private async Task TakeAsync(TableDescriptor[] tables)
    {
        await _tables.TakeAsync(tables, _read);
        foreach (var table in _written.Values.Concat(tables).ToArray())
        {
            _written[table.Identity] = _tables.CurrentOf(table);
        }
    }

    // The query must not meet its own changes. So it reads the tables that are now closed, and not their successors.
    private async Task<PreparedPart> PrepareAsync(ImmutableSortedDictionary<long, TableDescriptor> before, PartPlan admitted)
    {
        var after = block.State.Definitions;
        block.State.Definitions = before;
        try
        {
            var prepared = await StatementRunner.BindAsync(sql, request);
            if (!prepared.Plan.Tables.Select(static table => table.Id).SequenceEqual(admitted.Tables.Select(static table => table.Id)))
            {
                throw new StoreFailedException(OpenTransactionErrors.TableChanged);
            }

            return prepared;
        }
        finally
        {
            block.State.Definitions = after;
        }
    }

    private async Task<bool> TryStorePlainAsync(IReadOnlyList<RowChange> changes, QueryThread thread)
    {
        var isStored = changes.Count > 0 && _reads.State.Stamp is null && CurrentOf(StoreCatalog.InfoOf(changes[0].Table)) is var table
            && PlainInserts.ArePlain(table, changes) && await _inserts.TryStoreAsync(table, changes, thread);
        _hasRowsWithoutStamp |= isStored;
        return isStored;
    }

    private async Task<Chunk> BeginChunkAsync(bool hasOnlyInserts)
    {
        if (!PlantedBug.Is(BugKeepsEntries))
        {
            await _inserts.StoreEntriesAsync();
        }

        SqlErrors.ThrowIf(draft.FindLoss());
        var state = NewTransactions.BeginBeside(block.State, mayAssume: hasOnlyInserts);
        (state.ReadAt, state.Stamp) = (HlcTimestamp.Later(draft.SettledAt, sql.Core.Host.Clock), _reads.State.Stamp);
        var chunk = new Chunk(_run, state, [.. _written.Values], Progress.PostponesOwnReferences);
        draft.UpdateTransaction();
        return chunk;
    }

    // Returns false if the chunk must be planned again, because it needs other tables or later checks.
    private async Task<bool> TryStoreAsync(Chunk chunk)
    {
        try
        {
            await chunk.EnforceForeignKeysAsync(_tables);
        }
        catch (Exception failure) when (!Progress.PostponesOwnReferences && chunk.OwnReferences.Length > 0
            && request.ErrorOf(failure) is { } error && StatementRestart.LargeWriteOf(error) is null
            && SqlErrors.State(error) is SqlStates.ForeignKeyViolation or SqlStates.LimitExceeded)
        {
            Progress.PostponesOwnReferences = true;
            return false;
        }

        if (chunk.FindOtherTables(draft.View) is [_, ..] others)
        {
            await TakeAsync(others);
            return false;
        }

        _hasRowsWithoutStamp |= chunk.State.Stamp is null;
        if (await _tables.StoreAsync(chunk.State, chunk.Tables) is { } taken)
        {
            throw chunk.Duplicate(taken);
        }

        return true;
    }

    // A row may name a parent of a later chunk, and a parent may be deleted before its children.
    private async Task TestOwnReferencesAsync(TableDescriptor table)
    {
        foreach (var key in Chunk.OwnReferencesOf(draft.View, table))
        {
            var test = new RowWork.TestRows(table, new NewForeignKeys(table, [key], operation: ""));
            var error = await new DraftValidations(sql.Core, sql.Drafts, draft, new(sql.Core, sql.Drafts, draft)).TestAsync(_scope, test);
            if (error is { Code: DraftServices.ViolationCode })
            {
                var violation = error.WithState(SqlStates.ForeignKeyViolation, table, constraint: key.Spec.Name);
                throw block.State.Writes.Deferred.DefersChildren(table, key.Spec)
                    ? PrivateTables.TooEarly(error.Detail)
                    : new StoreFailedException(RowErrors.OfRefusal(violation));
            }

            SqlErrors.ThrowIf(error);
        }
    }
}
