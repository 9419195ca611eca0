using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Some changes of a <see cref="LargeWrite"/>, in a transaction that takes no locks and never commits. It sees the writes of the block.
/// Errors are thrown.
/// </summary>
internal sealed class Chunk
{
    private readonly PartRun _run;
    private readonly WriteBuffer _before;
    private readonly ForeignKeyName[] _postponed;

    /// <summary>Begins a chunk.</summary>
    /// <param name="run">The statement.</param>
    /// <param name="state">Its transaction.</param>
    /// <param name="tables">The private tables in which it is stored.</param>
    /// <param name="postponesOwnReferences">It does not check its <see cref="OwnReferences"/>.</param>
    public Chunk(PartRun run, TransactionState state, TableDescriptor[] tables, bool postponesOwnReferences)
    {
        OwnReferences = [.. tables.SelectMany(table => OwnReferencesOf(state.Draft!.View, table)).Select(ForeignKeyName.Of)];
        _postponed = postponesOwnReferences ? OwnReferences : [];
        state.Writes = state.Writes.With(state.Writes.Deferred.WithPending([]).WithPostponed(_postponed));
        (_run, _before, State, Tables, Transaction) = (run, state.Writes, state, tables, new(run, state));
        Array.ForEach(tables, run.Scope.AddTable);
    }

    public TransactionState State { get; }

    public TableDescriptor[] Tables { get; }

    public TransactionAccess Transaction { get; }

    /// <summary>The <see cref="OwnReferencesOf"/> its tables.</summary>
    public ForeignKeyName[] OwnReferences { get; }

    /// <summary>Returns the foreign keys from a table to itself that can be tested for all its rows.</summary>
    public static IEnumerable<ForeignKey> OwnReferencesOf(SystemView view, TableDescriptor table) => table.Spec.ForeignKeys
        .Where(key => key.Valid && key.Link!.Parent == table.Id).Select(key => ForeignKey.Of(view, table, key)!);

    /// <summary>Executes the actions, and makes all checks that are not postponed.</summary>
    public async Task EnforceForeignKeysAsync(PrivateTables tables)
    {
        if (!Transaction.HasUncheckedWrites)
        {
            return;
        }

        var planned = State.Writes;
        await Transaction.EndStatementAsync();
        await tables.CheckDeferredAsync(State, key => !_postponed.Contains(ForeignKeyName.Of(key)));

        // The later chunks were computed without these actions. That does no harm only if they delete their rows.
        var query = _run.Prepared.Queries[0];
        var own = LargeWrite.TablesWrittenBy(_run.Prepared.Plan).Select(static table => table.Identity).ToHashSet();
        if (query is not { Command: "DELETE", WritesOnce: true }
            && Array.Find(Tables, table => own.Contains(table.Identity) && HasChanged(table, planned)) is { } changed)
        {
            throw LargeWriteRules.Refusal($"the action of a foreign key changes \"{changed.Spec.Name}\", which the statement writes too");
        }
    }

    /// <summary>Returns the tables that it writes, and that are not among its <see cref="Tables"/>.</summary>
    public TableDescriptor[] FindOtherTables(SystemView view) =>
    [
        .. State.Tables.All.Where(table => !Array.Exists(Tables, one => one.Id == table.Id) && HasChanged(table, _before))
            .Select(table => view.TableOf(table.Id)!.Info),
    ];

    /// <summary>Returns the error for a row or an index entry whose key is taken.</summary>
    public StoreFailedException Duplicate(Key taken)
    {
        var (table, key, _, _) = State.Writes.Find(taken)!;
        TableKeys.TryDecodeRow(taken.Span, out var partition, out var indexId, out _);
        var index = RowLayout.Of(table).Indexes.FirstOrDefault(one => one.State.Id == indexId);
        var row = State.Writes.In(TableKeys.Span(partition, TableKeys.PrimaryIndex)).First(one => one.Value.Key.SequenceEqual(key));
        return new(RowErrors.Duplicate(table, index?.Spec, key, row.Value.Value));
    }

    private bool HasChanged(TableDescriptor table, WriteBuffer since) =>
        (State.Writes.Count, State.Writes.ReplacedHeapBytes) != (since.Count, since.ReplacedHeapBytes)
        && table.Partitions.SelectMany(one => State.Writes.In(TableKeys.Span(one.Id)))
            .Any(write => !ReferenceEquals(write.Value, since.Find(write.Key)));
}
