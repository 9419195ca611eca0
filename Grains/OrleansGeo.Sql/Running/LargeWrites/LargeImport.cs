using OrleansGeo.Sql.Reading;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Takes the place of the query of a <see cref="LargeWrite"/> whose COPY has <see cref="SqlCopyData.Rows"/>. These are completed and mapped
/// as the rows of any import, so no value passes a type of SQL. Errors are thrown.
/// </summary>
/// <param name="write">Stores the rows.</param>
/// <param name="run">The COPY.</param>
/// <param name="table">Its table.</param>
internal sealed class LargeImport(LargeWrite write, PartRun run, TableDescriptor table)
{
    private readonly QueryThread _thread = new(run.Core.Host, isLight: false);

    /// <summary>Call it on the gateway's thread.</summary>
    public ValueTask<SqlResult> RunAsync(ImmutableArray<RowWrite> rows) => _thread.RunAsync(rows, StoreAsync);

    private async ValueTask<SqlResult> StoreAsync(ImmutableArray<RowWrite> rows)
    {
        foreach (var chunk in rows.Index().Chunk(LargeWriteRules.ChunkRowsOf(run.Request)))
        {
            var completed = new List<ImportedRow>(chunk.Length);
            foreach (var batch in chunk.Chunk(GeoLimits.BatchWritesMax))
            {
                completed.AddRange(await CompleteAsync(batch));
            }

            await write.InsertAsync(table, completed, _thread, Map, WriteAsync);
        }

        return new([], []) { Command = "COPY", RowCount = rows.Length };
    }

    private async Task<IEnumerable<ImportedRow>> CompleteAsync((int Index, RowWrite Item)[] batch)
    {
        ImmutableArray<RowWrite> given = [.. batch.Select(static row => row.Item)];
        var (writes, seed) = await OnGatewayAsync(async () =>
        {
            // The counters of the sequences have moved to the successor.
            var (completed, error) = await run.Core.Defaults.CompleteBatchAsync(run.Scope, write.CurrentOf(table), given);
            SqlErrors.ThrowIf(error);
            return (completed, Convert.ToHexString(run.Core.RandomId().AsSpan()));
        });
        var generates = table.Spec.Columns.Any(static column => column.HasRandomUuid);
        var rows = writes.Select((row, i) =>
            new ImportedRow(batch[i].Index, row, generates ? RequestIds.FromKey(table.Database, seed, i) : []));
        if (!RowLayout.Of(table).HasCallingRules)
        {
            return rows;
        }

        return await OnGatewayAsync(() => ApplyCallingRulesAsync([.. rows]));
    }

    // The plan of the COPY has these rules too, but an import does not run it.
    private async Task<ImportedRow[]> ApplyCallingRulesAsync(ImportedRow[] rows)
    {
        var (layout, position, refusal) = (RowLayout.Of(write.CurrentOf(table)), 0, default(GeoError));
        var called = layout.Table.Spec.Columns.Index().Where(static one => CallingRules.IsGenerated(one.Item)).ToList();
        var error = await CalledDefaults.EvaluateAloneAsync(run.Core, run.Scope, table, rows.Length, async sql =>
        {
            for (var i = 0; i < rows.Length && refusal is null; i++)
            {
                position = rows[i].Position;
                var (given, mapped) = (rows[i].Write, Map([rows[i]])[0]);
                var row = layout.Decode(mapped.Row.Key.AsSpan(), mapped.Write.Value.Span);
                refusal = (await layout.Constraints.Calling!.CompleteAsync(row, sql))?.ToError(table);
                var others = given.Values.Where(value => !called.Exists(one => one.Index == layout.PositionOf(value.Key)));
                var computed = called.Select(one => KeyValuePair.Create(one.Item.Name, row[one.Index]));
                rows[i] = rows[i] with { Write = given with { Values = [.. others, .. computed] } };
            }
        });
        if ((error ?? refusal) is { } failure)
        {
            throw new StoreFailedException(SqlErrors.With(failure, SqlCopyData.RowFact, $"{position}"));
        }

        return rows;
    }

    private StepWrite[] Map(IEnumerable<ImportedRow> rows)
    {
        var (target, region) = (write.CurrentOf(table), run.Prepared.Plan.CallerRegion);
        return
        [
            .. rows.Select(row =>
            {
                if (StepWrite.TryMap(target, row.Write, row.Id.AsSpan(), region, out var mapped) is { } error)
                {
                    throw new StoreFailedException(SqlErrors.With(error, SqlCopyData.RowFact, $"{row.Position}"));
                }

                return mapped;
            }),
        ];
    }

    private async ValueTask WriteAsync(TransactionAccess chunk, ImportedRow[] rows)
    {
        foreach (var step in Map(await PlaceFollowersAsync(chunk, rows)).Chunk(StoreSink.FarStepRows))
        {
            await OnGatewayAsync(() => chunk.WriteAsync(step).AsTask());
        }
    }

    // A chunk must not move the rows that it has written, so each gets the region of its parent first.
    private async ValueTask<ImportedRow[]> PlaceFollowersAsync(TransactionAccess chunk, ImportedRow[] rows)
    {
        var layout = RowLayout.Of(write.CurrentOf(table));
        if (layout.References.Following is not { } key)
        {
            return rows;
        }

        var (columns, name) = (RowReferences.PositionsOf(layout.Table, key.Link!.ColumnIds), layout.Regions!.Name);
        var parents = Map(rows).Select(one => layout.Decode(one.Row.Key.AsSpan(), one.Write.Value.Span))
            .Select(row => Array.ConvertAll(columns, column => row[column])).ToList();
        var regions = await OnGatewayAsync(() => chunk.LocateParentsAsync(layout.Table, parents));
        return [.. rows.Zip(regions, (row, region) => region is null ? row : row with { Write = InRegion(row.Write, region) })];

        RowWrite InRegion(RowWrite given, string region) =>
            given with { Values = [.. given.Values.Where(value => value.Key != name), new(name, Datum.FromString(region))] };
    }

    private Task<T> OnGatewayAsync<T>(Func<Task<T>> work) => _thread.OnGatewayAsync(() =>
    {
        SqlErrors.ThrowIf(run.Scope.IsOver ? SqlErrors.OutOfTime : null);
        return work();
    });

    /// <summary>An insert with its defaults.</summary>
    /// <param name="Position">Its position in the piece of the COPY.</param>
    /// <param name="Write">The insert.</param>
    /// <param name="Id">The id from which its random UUIDs are derived.</param>
    private sealed record ImportedRow(int Position, RowWrite Write, ImmutableArray<byte> Id);
}
