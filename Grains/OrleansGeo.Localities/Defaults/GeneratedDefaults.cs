using System.Buffers.Binary;
using System.Runtime.InteropServices;
using OrleansGeo.Expressions;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Adds the values of sequences and of expressions such as now() to the writes of a request, before it is mapped or forwarded. Everything
/// afterwards treats them as values that the client has sent. Each sequence is asked once for the whole request.
/// </summary>
internal sealed class GeneratedDefaults(GatewayServices core)
{
    // The defaults of more rows are computed beside the gateway's thread.
    private const int FewRows = 32;

    // No single write of a batch has this position, and neither have its runs.
    private const int BatchPosition = -2;

    /// <summary>The source of now() in defaults and in statements.</summary>
    public StatementClock Clock { get; } = new(core);

    /// <summary>True if a write lacks values that must be generated.</summary>
    public static bool AreMissing(TableDescriptor table, RowWrite write) => RowLayout.Of(table).Defaults.MissingIn(write).Length > 0;

    /// <summary>True if a write of a transaction does.</summary>
    public static bool AreMissing(Dictionary<string, TableDescriptor> tables, ImmutableArray<TransactionWrite> writes) =>
        writes.Any(write => tables.TryGetValue(write.Table, out var table) && AreMissing(table, write.Write));

    /// <summary>Returns a transaction with the values of <see cref="RowDefaults.WithExamples"/>.</summary>
    public static TransactionRequest WithExamples(
        TransactionRequest request, Dictionary<string, TableDescriptor> tables, HlcTimestamp now) =>
        request with
        {
            Writes =
            [
                .. request.Writes.Select(write => !tables.TryGetValue(write.Table, out var table) ? write
                    : write with { Write = RowLayout.Of(table).Defaults.WithExamples(write.Write, now) }),
            ],
        };

    /// <summary>Completes the writes of a batch or import.</summary>
    public Task<(ImmutableArray<RowWrite> Writes, GeoError? Error)> CompleteBatchAsync(
        RequestState scope, TableDescriptor table, ImmutableArray<RowWrite> writes) =>
        CompleteAsync(
            scope, table, writes, scope.Options.IdempotencyKey is { } key ? RequestIds.FromKey(table.Database, key, BatchPosition) : null);

    /// <summary>Completes the writes of a step of an open transaction. The step itself reports a table that does not exist.</summary>
    public async ValueTask<(ImmutableArray<TransactionWrite> Writes, GeoError? Error)> CompleteStepAsync(
        RequestState scope, string database, ImmutableArray<TransactionWrite> writes)
    {
        var (catalog, tables) = (new CatalogReader(core), new Dictionary<string, TableDescriptor>(StringComparer.Ordinal));
        foreach (var name in writes.Select(static write => write.Table).Distinct())
        {
            var (table, error) = await catalog.TableAsync(scope, new(database, name));
            if (table is null)
            {
                return (writes, error!.Kind is GeoErrorKind.NotFound or GeoErrorKind.Unprocessable ? null : error);
            }

            tables[name] = table.Info;
        }

        if (AreMissing(tables, writes))
        {
            return await CompleteAsync(scope, tables, writes, null);
        }

        return (writes, null);
    }

    /// <summary>Completes the writes of a transaction.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="tables">Its tables by name, without those that do not exist. A table may occur under several names.</param>
    /// <param name="given">The writes.</param>
    /// <param name="requestId">The id of the request if it may be repeated; otherwise null.</param>
    public async Task<(ImmutableArray<TransactionWrite> Writes, GeoError? Error)> CompleteAsync(
        RequestState scope, Dictionary<string, TableDescriptor> tables, ImmutableArray<TransactionWrite> given,
        ImmutableArray<byte>? requestId)
    {
        var writes = given.ToArray();
        foreach (var rows in given.Index().Where(row => tables.ContainsKey(row.Item.Table)).GroupBy(row => tables[row.Item.Table].Id))
        {
            var (completed, error) = await CompleteAsync(
                scope, tables[rows.First().Item.Table], [.. rows.Select(static row => row.Item.Write)], requestId);
            if (error is not null)
            {
                return (given, error);
            }

            foreach (var ((position, sent), write) in rows.Zip(completed))
            {
                writes[position] = sent with { Write = write };
            }
        }

        return (ImmutableCollectionsMarshal.AsImmutableArray(writes), null);
    }

    /// <summary>Completes writes to one table.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">The table.</param>
    /// <param name="writes">The writes.</param>
    /// <param name="requestId">The id of the request if it may be repeated; otherwise null.</param>
    public async Task<(ImmutableArray<RowWrite> Writes, GeoError? Error)> CompleteAsync(
        RequestState scope, TableDescriptor table, ImmutableArray<RowWrite> writes, ImmutableArray<byte>? requestId)
    {
        var defaults = RowLayout.Of(table).Defaults;
        int[][] missing = [];
        if (!defaults.IsEmpty)
        {
            missing = await RunAsync(writes.Length, () => writes.Select(defaults.MissingIn).ToArray());
        }

        var counts = missing.SelectMany(static positions => positions).CountBy(static position => position).OrderBy(static one => one.Key);
        KeyValuePair<int, int>[] columns = [.. counts];
        if (columns.Length == 0)
        {
            return (writes, null);
        }

        var noteId = Array.Exists(columns, column => defaults.MustRepeat(column.Key)) ? requestId : null;
        RequestName? name = null;
        if (noteId is { } named)
        {
            name = await RunAsync(writes.Length, () => DefaultsNote.NameOf(table, writes, named));
        }

        var (note, error) = await ChooseAsync(scope, table, columns, name);
        var id = noteId ?? core.RandomId();
        if (note is null)
        {
            return (writes, error);
        }

        return await RunAsync(writes.Length, () => Fill(table, writes, missing, note, id));
    }

    /// <summary>
    /// Returns the keys that are written or read to complete some writes, in rounds. Caches and reservations are taken to have enough
    /// values.
    /// </summary>
    public IEnumerable<(Key[] Keys, bool AreWritten)> UsedKeys(
        IEnumerable<(TableDescriptor Table, RowWrite Write)> writes, bool mayRepeat, string? region)
    {
        foreach (var rows in writes.GroupBy(static row => row.Table.Id))
        {
            var (table, defaults) = (rows.First().Table, RowLayout.Of(rows.First().Table).Defaults);
            int[] missing = [.. rows.SelectMany(row => defaults.MissingIn(row.Write)).Distinct()];
            var counters = missing.Where(position => table.Spec.Columns[position].Sequence is not null)
                .Select(position => new SequenceCounter(core, table, position)).Where(static counter => counter.Block == 1);
            if (counters.Select(static counter => counter.Key).ToArray() is [_, ..] keys)
            {
                yield return (keys, !counters.All(core.Reservations.IsAlwaysReserved));
            }

            if (mayRepeat && Array.Exists(missing, defaults.MustRepeat))
            {
                yield return ([DefaultsNote.AnchorOf(table, missing, region, [])], true);
            }
        }
    }

    private ValueTask<T> RunAsync<T>(int rows, Func<T> work) => core.RunAsync(rows > FewRows, work);

    // The columns are positions, each with the number of its missing values.
    private async Task<(DefaultsNote? Note, GeoError? Error)> ChooseAsync(
        RequestState scope, TableDescriptor table, KeyValuePair<int, int>[] columns, RequestName? name)
    {
        var numbered = Array.FindAll(columns, column => SequenceObjects.IsNumbered(table.Spec.Columns[column.Key]));
        var taken = await scope.InParallelAsync(numbered, (part, one) => NumbersAsync(part, table, one.Key, one.Value));
        var error = taken.Select(static one => one.Error).FirstOrDefault(static error => error is not null);
        var numbers = numbered.Zip(taken).Where(static one => one.Second.Values is not null)
            .ToImmutableSortedDictionary(one => table.ColumnIds[one.First.Key], static one => one.Second.Values!);
        var own = new DefaultsNote(Clock.Read(), scope.Options.Region ?? core.Host.Self.Region, numbers);
        var called = Array.FindAll(columns, column => RowDefaults.NeedsSql(table.Spec.Columns[column.Key]));
        if (error is null && called.Length > 0)
        {
            (var computed, error) = await CalledDefaults.ComputeAsync(core, scope, table, called);
            own = own with { Values = computed };
        }

        if (name is null || error is { Kind: not (GeoErrorKind.Unprocessable or GeoErrorKind.StorageFull) })
        {
            return (error is null ? own : null, error);
        }

        // An earlier attempt may have taken the last values of a sequence, or its values before the disks were full.
        var anchor = DefaultsNote.AnchorOf(table, columns.Select(static column => column.Key), scope.Options.Region, name.Id);
        var (first, unknown) = await FindInPredecessorsAsync(scope, table, columns, name);
        if (first is null && unknown is null && error is null)
        {
            // The note may be in another region than the rows, so it has only the values that decide their keys.
            var others = called.Where(column => !RowLayout.Of(table).Defaults.DecidesPlace(column.Key));
            var recorded = own with { Values = own.Values.RemoveRange(others.Select(column => table.ColumnIds[column.Key])) };
            (first, unknown) = await recorded.RecordAsync(core, scope, anchor, name);
        }
        else if (first is null && unknown is null)
        {
            (first, unknown) = await DefaultsNote.FindAsync(core, scope, anchor, name);
        }

        if (first is null)
        {
            return (null, unknown ?? error);
        }

        // A column may have got its sequence after the first attempt.
        var note = first with { Numbers = numbers.SetItems(first.Numbers), Values = own.Values.SetItems(first.Values) };
        var isWhole = Array.TrueForAll(numbered, one => note.Numbers.GetValueOrDefault(table.ColumnIds[one.Key])?.Length == one.Value)
            && Array.TrueForAll(called, one => note.Values.GetValueOrDefault(table.ColumnIds[one.Key])?.Length == one.Value);
        return isWhole ? (note, null) : (null, error ?? IdempotencyTable.Mismatch);
    }

    private async Task<(long[]? Values, GeoError? Error)> NumbersAsync(RequestState scope, TableDescriptor table, int position, int count)
    {
        var column = table.Spec.Columns[position];
        if (SequenceObjects.NameIn(column) is not { } name)
        {
            return await core.Sequences.NextAsync(scope, table, position, count);
        }

        if (column.UsedSequence is { } id && TemporaryTables.HasId(id) && scope.View.TableOf(id) is { } temporary)
        {
            return await core.Sequences.NextAsync(scope, temporary.Info, 0, count);
        }

        // The text of the default finds a sequence that this node does not know yet.
        var current = ObjectGraph.Of(core.View, table.Database).FindSequence(column.UsedSequence)?.Spec.Name ?? name;
        var (found, error) = await new CatalogReader(core).TableAsync(scope, new(table.Database, current));
        if (found is not null && found.Info.Id == column.UsedSequence)
        {
            return await core.Sequences.NextAsync(scope, found.Info, 0, count);
        }

        return error is { Kind: not GeoErrorKind.NotFound } ? (null, error)
            : (null, new RowViolation(SqlStates.UndefinedTable, column.Name, null) { Message = $"its sequence {name} does not exist" }
                .ToError(table));
    }

    private async Task<(DefaultsNote? Note, GeoError? Error)> FindInPredecessorsAsync(
        RequestState scope, TableDescriptor table, KeyValuePair<int, int>[] columns, RequestName name)
    {
        foreach (var then in TableSuccession.WithOutcomes(table))
        {
            var positions = columns.Select(column => then.ColumnIds.IndexOf(table.ColumnIds[column.Key])).Where(static at => at >= 0);
            var anchor = DefaultsNote.AnchorOf(then, positions, scope.Options.Region, name.Id);
            var found = await FormerOutcomes.AskAsync(core, scope, then, part => DefaultsNote.FindAsync(core, part, anchor, name));
            if (found is not (null, null))
            {
                return found;
            }
        }

        return default;
    }

    private (ImmutableArray<RowWrite> Writes, GeoError? Error) Fill(
        TableDescriptor table, ImmutableArray<RowWrite> given, int[][] missing, DefaultsNote note, ImmutableArray<byte> id)
    {
        var (defaults, writes, used) = (RowLayout.Of(table).Defaults, given.ToArray(), new int[table.ColumnIds.Length]);
        var inputs = new DefaultInputs(note.Now, note.Region, Seed: 0) { Secret = core.Host.TokenSecret };
        for (var i = 0; i < writes.Length; i++)
        {
            foreach (var position in missing[i])
            {
                var (column, columnId) = (table.Spec.Columns[position], table.ColumnIds[position]);
                try
                {
                    writes[i] = defaults.With(writes[i], position, SequenceObjects.IsNumbered(column)
                        ? Datum.FromInt64(note.Numbers[columnId][used[position]++])
                        : RowDefaults.NeedsSql(column) ? note.Values[columnId][used[position]++]
                        : defaults.Evaluate(position, inputs with { Seed = SeedOf(id, table.Identity, i, columnId) }));
                }
                catch (SqlException failure)
                {
                    var message = $"its default fails: {failure.Message}";
                    return (given, new RowViolation(failure.State, column.Name, null) { Message = message }.ToError(table));
                }
            }
        }

        return (ImmutableCollectionsMarshal.AsImmutableArray(writes), null);
    }

    private static ulong SeedOf(ImmutableArray<byte> requestId, long table, int row, int columnId)
    {
        var text = new CodecWriter(48);
        text.WriteBytes(requestId.AsSpan());
        text.WriteInt64(table);
        text.WriteInt32(row);
        text.WriteInt32(columnId);
        return BinaryPrimitives.ReadUInt64LittleEndian(RequestIds.Hash(text.Written).AsSpan());
    }
}
