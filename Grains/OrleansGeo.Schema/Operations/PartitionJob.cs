namespace OrleansGeo.Schema;

/// <summary>
/// Continues changes of tables that are regional by row, which take several steps. The leader of the system range runs it. The records
/// determine the next step.
/// <para>
/// A key exists in one region only, because a request that inserts a row requires that the key is missing in all other partitions. So a new
/// partition accepts no rows before every node looks there. And rows are moved to one region only when no request inserts them elsewhere
/// any more. The ranges of the table enforce this: they reject requests that use an older record.
/// </para>
/// </summary>
internal sealed class PartitionJob(
    GatewayServices core, CatalogReader catalog, CatalogCommit commit, SchemaFences fences, IGeoStore store)
{
    private const int RowsPerStep = 200;
    private const int ParallelMoves = 20;
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);
    private string _last = string.Empty;
    private bool _isBusy;

    /// <summary>Starts the next step if there is one. Called regularly by the node.</summary>
    public void Run()
    {
        if (!_isBusy && Next() is { } table)
        {
            _last = NameOf(table.Info);
            _isBusy = true;
            _ = StepAsync(table);
        }
    }

    /// <summary>Opens the new partitions of a database's tables right after a change that every live node has applied.</summary>
    public async Task OpenAsync(RequestState scope, string database)
    {
        var view = core.View;
        foreach (var table in view.Tables.Values.Where(table => table.Info.Database == database))
        {
            if (view.Databases.TryGetValue(database, out var owner) && TableLocalityChanges.Opened(table.Info, owner.Spec) is not null
                && await fences.RaiseAsync(scope, table.Info) is null)
            {
                await WriteAsync(scope, table);
            }
        }
    }

    // Take turns, so that a table whose change is blocked does not delay the others.
    private TableRecord? Next()
    {
        TableRecord? first = null;
        foreach (var (_, table) in core.View.Tables)
        {
            if (core.View.Databases.TryGetValue(table.Info.Database, out var database)
                && (table.Info.Becomes is null ? NextRecord(table.Info, database.Spec) is not null : !IsPaused(table.Info)))
            {
                if (string.CompareOrdinal(NameOf(table.Info), _last) > 0)
                {
                    return table;
                }

                first ??= table;
            }
        }

        return first;
    }

    // Returns the next record of a table. It may be written once the ranges reject requests that use a record older than the current one.
    private TableInfo? NextRecord(TableInfo table, DatabaseSpec database)
    {
        var settled = TableHistory.Settled(table, core.Host.Clock);
        var step = table.Becomes is null
            ? TableLocalityChanges.Opened(settled ?? table, database)
            : PartitionMerge.Next(settled ?? table, database);
        return step is null ? settled : TableHistory.Keep(table, step);
    }

    private static string NameOf(TableInfo table) => $"{table.Database}\0{table.Spec.Name}";

    private bool IsPaused(TableInfo table) => core.View.Operations.Values.Any(
        operation => operation is { State: OperationState.Paused, MovesData: true }
            && operation.Database == table.Database && (operation.Table ?? table.Spec.Name) == table.Spec.Name);

    private async Task StepAsync(TableRecord table)
    {
        var scope = new RequestState(core.Host, new(s_stepTimeout), HlcTimestamp.Zero, CancellationToken.None);
        try
        {
            // The ranges do not reject requests of a node that learns of the change in time.
            await commit.AwaitEverywhereAsync(scope.Fork(s_announceTimeout), core.View.Applied);
            if (await fences.RaiseAsync(scope, table.Info) is null && (table.Info.Becomes is null || await MergeAsync(scope, table.Info)))
            {
                await WriteAsync(scope, table);
            }
        }
        finally
        {
            _isBusy = false;
        }
    }

    // The write replaces the very record that the ranges enforce, so nothing has changed since.
    private async Task WriteAsync(RequestState scope, TableRecord table)
    {
        var key = SystemKeys.Database(table.Info.Database);
        if (await catalog.ReadAsync(scope, key) is { Found.Values: [{ Value: { } owner } found] })
        {
            var database = SystemRecords.DecodeDatabase(owner, found.Version).Spec;
            if (NextRecord(table.Info, database) is { } next)
            {
                var end = await commit.WriteOnceAsync(
                    scope,
                    new(
                        WriteKind.Put, SystemKeys.Table(next.Database, next.Spec.Name), SystemRecords.Encode(next),
                        Precondition.VersionIs(table.Version)),
                    CatalogChanges.Touch(key, found));
                if (end.Outcome is RangeOutcome.Written written)
                {
                    await commit.AwaitEverywhereAsync(scope, written.Index);
                }
            }
        }
    }

    // Moves each row like a client that changes its region, so reads and writes continue. Returns true when no row is left to move.
    private async Task<bool> MergeAsync(RequestState scope, TableInfo table)
    {
        scope.AddTable(table);
        foreach (var partition in table.Partitions.Where(partition => partition.Id != table.Id))
        {
            KeySpan? rest = TableKeys.Span(partition.Id, TableKeys.PrimaryIndex);
            while (rest is { IsEmpty: false } todo)
            {
                var end = await core.AskAsync(
                    scope, todo.Start, new RangeOperation.Scan(todo, null, false, RowsPerStep, GeoLimits.PageBytesMax));
                if (end.Outcome is not RangeOutcome.Scanned scanned)
                {
                    return false;
                }

                if (!scanned.Rows.IsEmpty)
                {
                    await MoveAsync(table, scanned.Rows);
                    return false;
                }

                rest = scanned.Resume;
            }
        }

        return true;
    }

    private async Task MoveAsync(TableInfo table, ImmutableArray<FoundValue> rows)
    {
        var region = KeyValuePair.Create(
            ((TableLocality.RegionalByRow)table.Spec.Locality).Column, Datum.FromString(table.HomeOf(table.Id)!));
        foreach (var some in rows.Chunk(ParallelMoves))
        {
            // A row that cannot be moved now, because it was deleted or is being written, is read again by the next run.
            await Task.WhenAll(some.Select(row => TableKeys.TryDecodeRow(row.Key.Span, out _, out _, out var key)
                ? store.WriteRowAsync(
                    new(table.Database, table.Spec.Name), new(WriteKind.Merge, [.. key], [region], Precondition.None),
                    new(s_stepTimeout), CancellationToken.None)
                : Task.CompletedTask));
        }
    }
}
