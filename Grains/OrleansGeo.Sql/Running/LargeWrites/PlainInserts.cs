using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Stores new rows of a <see cref="LargeWrite"/> that need no <see cref="Chunk"/>, because no rule reads another row for them. The run that
/// inserts a key or a unique value finds out whether it is free. Index entries are collected over many chunks and sorted together, so that
/// their runs are dense. Errors are thrown.
/// </summary>
internal sealed class PlainInserts(PrivateTables tables, PartRun run, MemoryShare memory)
{
    // The entries leave one of this many parts of the node's budget to statements, which are refused without it.
    private const int PartsOfBudget = 6;

    private readonly List<IndexEntry> _entries = [];
    private TableDescriptor? _table;
    private long _entryBytes;

    /// <summary>True if the new rows of a table are such rows.</summary>
    public static bool Suits(TableDescriptor table) => table.Spec.ForeignKeys.IsEmpty && RowLayout.Of(table) is { Regions: null } layout
        && layout.Indexes.All(static index => index.State.Phase == IndexPhase.Ready);

    /// <summary>True if changes are such rows.</summary>
    /// <param name="table">The table that gets the first change.</param>
    /// <param name="changes">The changes; at least one.</param>
    public static bool ArePlain(TableDescriptor table, IReadOnlyList<RowChange> changes) =>
        Suits(table) && changes.All(change => change is RowChange.Insert && ReferenceEquals(change.Table, changes[0].Table));

    /// <summary>
    /// Stores the rows. Call it on the thread of the query. Returns false, and stores nothing, if two of them have one key or their entries
    /// fail or are too large; a <see cref="Chunk"/> then finds the error.
    /// </summary>
    public Task<bool> TryStoreAsync(TableDescriptor table, IReadOnlyList<RowChange> changes, QueryThread thread)
    {
        var mapping = new TableWrites(changes[0].Table, table, run.Prepared, isDivided: true);
        mapping.Add([.. changes.Index()], [], []);
        return TryStoreAsync(table, mapping.InOrder(), thread);
    }

    /// <summary>Does the same for rows that are mapped already.</summary>
    public async Task<bool> TryStoreAsync(TableDescriptor table, StepWrite[] rows, QueryThread thread)
    {
        if (SortedInserts(rows) is not { } inserts || EntriesOf(RowLayout.Of(table), rows) is not var (entries, bytes))
        {
            return false;
        }

        return await thread.OnGatewayAsync(async () =>
        {
            run.Scope.AddTable(table);
            var taken = await tables.StoreAsync(inserts, [table]);
            if (taken.Count > 0)
            {
                var first = rows.First(row => taken.Contains(row.Write.Key));
                throw new StoreFailedException(RowErrors.Duplicate(table, null, first.Row.Key, first.Write.Value.Span));
            }

            await CollectAsync(table, entries, bytes);
            return true;
        });
    }

    /// <summary>
    /// Stores the index entries that are still in memory. Call it on the gateway's thread, before anything reads the table.
    /// </summary>
    public async Task StoreEntriesAsync()
    {
        if (_entries.Count == 0)
        {
            return;
        }

        var host = run.Core.Host;
        var taken = await tables.StoreAsync(await host.ScanBesideAsync(() => SortedRuns.PutsOf(_entries, insertsSole: true)), [_table!]);
        if (taken.Count > 0)
        {
            throw await DuplicateAsync(await host.ScanBesideAsync(() => _entries.FindLast(entry => taken.Contains(entry.Key))));
        }

        _entries.Clear();
        memory.Record(_entryBytes = 0);
    }

    // Null if two rows have the same key.
    private static KeyWrite[]? SortedInserts(StepWrite[] rows)
    {
        var inserts = Array.ConvertAll(rows, static row => row.Write);
        if (Ascend(inserts))
        {
            return inserts;
        }

        Array.Sort(inserts, static (a, b) => a.Key.CompareTo(b.Key));
        return Ascend(inserts) ? inserts : null;

        static bool Ascend(KeyWrite[] writes) => Enumerable.Range(1, writes.Length - 1).All(i => writes[i - 1].Key < writes[i].Key);
    }

    // Returns the entries and their memory; null if one fails or is too large, or all together are.
    private static (List<IndexEntry> Entries, long Bytes)? EntriesOf(RowLayout layout, StepWrite[] rows)
    {
        var (entries, bytes) = (new List<IndexEntry>(rows.Length * layout.Indexes.Length), 0L);
        foreach (var (row, write, _) in layout.Indexes.IsEmpty ? [] : rows)
        {
            var values = layout.Decode(row.Key.AsSpan(), write.Key, write.Value.Span);
            foreach (var index in layout.Indexes)
            {
                if (index.TryNewEntry(values, layout.Table.Id, out var found) is not null)
                {
                    return null;
                }

                if (found is not { } entry)
                {
                    continue;
                }

                bytes += HeapSize.EntryBytes + HeapSize.Of(entry.Key) + HeapSize.Of(entry.Value);
                if (entry.CheckSize(0, index) is not null || bytes > TransactionLimits.OfStatements.BytesMax)
                {
                    return null;
                }

                entries.Add(entry);
            }
        }

        return (entries, bytes);
    }

    private async Task CollectAsync(TableDescriptor table, List<IndexEntry> entries, long bytes)
    {
        if (table.Id != _table?.Id)
        {
            await StoreEntriesAsync();
        }

        _entries.AddRange(entries);
        (_table, _entryBytes) = (table, _entryBytes + bytes);
        var freeBytesMin = run.Core.Memory.BytesMax / PartsOfBudget;
        var isFull = _entryBytes >= LargeWriteRules.EntryBytesMaxOf(run.Request) || memory.Set(_entryBytes + freeBytesMin) is not null;
        memory.Record(_entryBytes);
        if (isFull)
        {
            await StoreEntriesAsync();
        }
    }

    // An entry may have its values only in a folded form, so this reads its row.
    private async Task<StoreFailedException> DuplicateAsync(IndexEntry entry)
    {
        TableKeys.TryDecodeRow(entry.Key.Span, out _, out var id, out _);
        var index = RowLayout.Of(_table!).Indexes.First(one => one.State.Id == id);
        var key = index.RowOf(entry.Key, entry.Value);
        return new(RowErrors.Duplicate(_table!, index.Spec, RowMapper.KeyOf(key), await tables.ReadAsync(key)));
    }
}
