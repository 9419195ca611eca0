using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Passes the changes of a statement to its transaction. It encodes them beside the gateway's thread, and the node applies them in steps.
/// </summary>
/// <param name="run">The request.</param>
/// <param name="thread">The thread of the statement.</param>
/// <param name="transaction">Null for statements that change only sequences.</param>
/// <param name="statements">The execution to which the statement belongs.</param>
internal sealed class StoreSink(PartRun run, QueryThread thread, TransactionAccess? transaction, RequestRun statements) : IRowSink
{
    /// <summary>The rows of a step that may have to ask other regions for its rows, keys and unique values.</summary>
    public const int FarStepRows = 1_000;

    private const int StepRows = 128;

    // The number of changes of the statement that are applied already.
    private int _applied;

    /// <summary>See <see cref="SqlResult.Sequences"/>. With code, its <see cref="CallStack"/> has the values instead.</summary>
    public SqlSequenceValues? Taken { get; private set; }

    public bool IsRowByRow { get; init; }

    public int ChunkRows => LargeWriteRules.ChunkRowsOf(run.Request);

    private StatementSequences Sequences => field ??= new(run, statements.Large?.OfBlock ?? transaction);

    public async ValueTask<bool> TryWriteChunkAsync(IReadOnlyList<RowChange> changes, long bytes)
    {
        if (statements.Large is null)
        {
            SqlErrors.ThrowIf(await OnGatewayAsync(() => transaction!.CheckSizeAsync(run, changes.Count, bytes)));
            return false;
        }

        await WriteAsync(changes);
        return true;
    }

    public ValueTask WriteAsync(IReadOnlyList<RowChange> changes)
    {
        if (statements.Large is { } large)
        {
            return new(large.WriteAsync(changes, thread, ApplyToChunkAsync));
        }

        statements.ShowWritesOfCalls();
        return transaction!.RefusesNewMatches ? ApplyMergeAsync(changes) : ApplyAsync(changes);
    }

    public async ValueTask<bool[]> LockAsync(SqlTable table, IReadOnlyList<SqlValue> rows, RowLocking locking, LockStrength strength)
    {
        ImmutableArray<Datum>[] keys = [.. rows.Select(RowHandles.KeyOf)];
        return await OnGatewayAsync(() => transaction!.LockAsync(StoreCatalog.InfoOf(table), keys, locking, strength));
    }

    public async ValueTask<SqlValue[]> FindParentsAsync(SqlTable table, List<SqlValue[]> parents)
    {
        var (info, (region, columns)) = (InfoOf(table), table.Following!.Value);
        var types = RowLayout.Of(info).Types;
        var stored = parents.ConvertAll(values => columns.Zip(values, (column, value) => types[column].Store(value)).ToArray());
        run.Prepared.Plan.Parents.Note(run.Scope.Whole, info, stored);

        // The chunks of a large write check their parents themselves, so its transaction must not collect them all.
        var regions = await OnGatewayAsync(() =>
            (statements.Large is { OfBlock: var block } ? block.Beside(run, block.Writes) : transaction!).LocateParentsAsync(info, stored));
        return [.. regions.Select(one => types[region].ToSql(one is null ? Datum.Null : Datum.FromString(one), run.Prepared.Context))];
    }

    public void Check(SqlTable table, SqlValue[] row) =>
        new TableWrites(table, InfoOf(table), run.Prepared, isDivided: false).Check(row);

    public async ValueTask<long[]> NextValuesAsync(SqlTable table, int column, int count)
    {
        var values = await OnGatewayAsync(() => Sequences.NextAsync(InfoOf(table), column, count));
        Note(table, column, values is [.., var last] ? last : null, isNext: true);
        return values;
    }

    public async ValueTask SetSequenceAsync(SqlTable table, int column, long? value, bool isCalled)
    {
        await OnGatewayAsync(() => Sequences.SetAsync(InfoOf(table), column, value, isCalled));
        Note(table, column, isCalled ? value : null, isNext: false);
    }

    public async ValueTask<long> CurrentValueAsync(SqlTable? table, int column)
    {
        var (view, info) = (await OnGatewayAsync(() => Task.FromResult(run.Scope.View)), table is null ? null : StoreCatalog.InfoOf(table));
        return CurrentValues.Find(run.Request, view, (info, column), statements.Stack?.Session.Taken ?? Taken);
    }

    public async ValueTask<(long Last, bool IsCalled)> ReadSequenceAsync(SqlTable table, int column) =>
        await OnGatewayAsync(() => Sequences.ReadAsync(InfoOf(table), column));

    private static ImmutableArray<Datum>[] UpdatedKeys(ReadOnlySpan<(int Index, RowChange Item)> changes)
    {
        if (changes is [(_, RowChange.Update only)])
        {
            return [RowHandles.KeyOf(only.Row)];
        }

        var keys = new List<ImmutableArray<Datum>>();
        foreach (var (_, change) in changes)
        {
            if (change is RowChange.Update update)
            {
                keys.Add(RowHandles.KeyOf(update.Row));
            }
        }

        return [.. keys];
    }

    private static (int, RowChange)[] Numbered(IEnumerable<(int Index, RowChange Item)> changes, int first) =>
        [.. changes.Select(one => (first + one.Index, one.Item))];

    private TableDescriptor InfoOf(SqlTable table) => statements.Large?.CurrentOf(StoreCatalog.InfoOf(table)) ?? StoreCatalog.InfoOf(table);

    private ValueTask ApplyToChunkAsync(TransactionAccess chunk, RowChange[] changes) =>
        new StoreSink(run, thread, chunk, statements).ApplyAsync(changes);

    private async ValueTask ApplyMergeAsync(IReadOnlyList<RowChange> changes)
    {
        var before = transaction!.Writes;
        try
        {
            await ApplyAsync(changes);
        }
        catch (StoreFailedException failure) when (TransactionAccess.IsConflict(failure.Error))
        {
            var newest = await OnGatewayAsync(() => Task.FromResult(transaction.Beside(run, before)));
            await new ConcurrentInserts(thread, newest, new(run, thread, newest, statements)).CheckAsync(changes);
            throw;
        }
    }

    private async ValueTask ApplyAsync(IReadOnlyList<RowChange> changes)
    {
        if (transaction!.IsBlind)
        {
            var update = (RowChange.Update)changes.Single();
            transaction.Patch(new TableWrites(update.Table, InfoOf(update.Table), run.Prepared, isDivided: false).PatchOf(update));
            return;
        }

        var first = _applied;
        _applied += changes.Count;
        if (changes is [var only])
        {
            await WriteToTableAsync([(first, only)]);
            return;
        }

        foreach (var table in TableOrder.Of(changes))
        {
            await WriteToTableAsync(Numbered(table, first));
        }
    }

    private void Note(SqlTable table, int column, long? value, bool isNext)
    {
        if (value is { } known && run.Request.Whole.Sql.Connection is not null)
        {
            var info = StoreCatalog.InfoOf(table);
            var taken = new SqlSequenceValue(info.Identity, info.ColumnIds[column], known, isNext);
            if (statements.Stack is { } stack)
            {
                stack.Session.NoteTaken(taken);
            }
            else
            {
                Taken = CurrentValues.Note(run.Scope.Whole, Taken, taken);
            }
        }
    }

    private async ValueTask WriteToTableAsync((int Index, RowChange Item)[] changes)
    {
        var (described, target) = (changes[0].Item.Table, InfoOf(changes[0].Item.Table));
        var stepRows = target.Spec.Locality is TableLocality.RegionalByRow || statements.Large is not null ? FarStepRows : StepRows;
        var writes = new TableWrites(described, target, run.Prepared, isDivided: changes.Length > stepRows / 2)
        {
            ShowsResults = transaction!.ShowsResults,
            LocksShownUuids = transaction.LocksShownUuids,
        };
        for (var first = 0; first < changes.Length; first += stepRows)
        {
            var some = changes.AsMemory(first, Math.Min(stepRows, changes.Length - first));
            var keys = UpdatedKeys(some.Span);
            FoundValue?[] stored = [];
            if (keys.Length > 0 || writes.IsDivided)
            {
                stored = await thread.OnGatewayAsync(
                    (Sink: this, writes.Table, Keys: keys), static call => call.Sink.FindToUpdateAsync(call.Table, call.Keys));
            }

            writes.Add(some.Span, keys, stored);
        }

        var all = writes.InOrder();
        for (var first = 0; first < all.Length; first += stepRows)
        {
            var step = all.Length <= stepRows ? all : all[first..Math.Min(first + stepRows, all.Length)];
            await thread.OnGatewayAsync((Sink: this, Step: step), static call => call.Sink.Unobstructed().WriteAsync(call.Step));
        }
    }

    private async ValueTask<FoundValue?[]> FindToUpdateAsync(TableDescriptor table, ImmutableArray<Datum>[] keys)
    {
        var unobstructed = Unobstructed();
        if (keys.Length == 0)
        {
            return [];
        }

        return await unobstructed.FindToUpdateAsync(table, keys);
    }

    private TransactionAccess Unobstructed()
    {
        SqlErrors.ThrowIf(statements.Obstacle());
        return transaction!;
    }

    private Task<T> OnGatewayAsync<T>(Func<Task<T>> work) => thread.OnGatewayAsync(() =>
    {
        SqlErrors.ThrowIf(statements.Obstacle());
        return work();
    });
}
