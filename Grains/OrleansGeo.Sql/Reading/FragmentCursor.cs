using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Reading;

/// <summary>Reads the spans of one read of a plan with a fragment, and decodes their stored rows beside the gateway's thread.</summary>
internal sealed class FragmentCursor
{
    private const int BatchRows = 1_024;
    private const int FirstLookups = 64;

    // The gateway's thread may turn so many bytes of index entries into keys.
    private const int FewEntryBytesMax = 64 << 10;

    private readonly TableRead _read;
    private readonly StoreFragments _plan;
    private readonly FragmentScan _scan;
    private readonly QueryThread _thread;
    private readonly IFragmentReads _reads;
    private readonly EvaluationContext _context;
    private readonly (StoredColumns Columns, Evaluator?[] Readers)?[] _decoders;
    private readonly Queue<(List<int> Partitions, FoundValue[] Rows, long Bytes)> _found = new();
    private int _lookups = FirstLookups;

    private FragmentCursor(
        TableRead read, StoreFragments plan, FragmentScan scan, QueryThread thread, IFragmentReads reads, EvaluationContext context)
    {
        (_read, _plan, _scan, _thread, _reads, _context) = (read, plan, scan, thread, reads, context);
        _decoders = new (StoredColumns, Evaluator?[])?[scan.Partitions.Count];
    }

    /// <summary>The groups of the last <see cref="NextAsync"/>.</summary>
    public PartialGroup[] Groups { get; private set; } = [];

    /// <summary>Makes the first calls. Returns null if the scans must be read as pages.</summary>
    public static async ValueTask<FragmentCursor?> TryOpenAsync(
        TableRead read, List<ScanRequest> scans, bool isOnlyCall, QueryThread thread, IFragmentReads reads, EvaluationContext context)
    {
        // Only a page moves its timestamp for the rows of an index.
        var plan = new StoreFragments(read);
        if ((plan.NeedsRows && (isOnlyCall || reads is not IIndexedRowReads)) || plan.Plan(scans) is not { } partitions)
        {
            return null;
        }

        var scan = new FragmentScan(plan.Layout.Table, partitions, read.Order == ReadOrder.Backward, read.LimitHint);
        var cursor = new FragmentCursor(read, plan, scan, thread, reads, context);
        var hasBegun = await thread.ReadAsync(() => cursor.TryBeginAsync(scans[0], isOnlyCall));
        return hasBegun ? cursor : null;
    }

    /// <inheritdoc cref="IRowCursor.NextAsync"/>
    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        Groups = [];
        await LeaveGatewayIfHeavyAsync(_scan.HeldRows, _scan.HeldBytes);
        if (_scan.TakeGroups() is { } groups)
        {
            Groups = _read.Fragment!.Grouping!.Decode(groups);
            _context.WorkBytes += groups.Length;
            return [];
        }

        if (_plan.NeedsRows && await DecodeFoundAsync() is { } found)
        {
            return found;
        }

        if (!_plan.NeedsRows && DecodeRows() is { } rows)
        {
            return rows;
        }

        if (_scan.IsDone)
        {
            return null;
        }

        // The scan is long, even if it finds few rows. Only beside the gateway's thread does its progress prolong the deadline.
        await _thread.LeaveGatewayAsync();
        return await _thread.ReadAsync(async () =>
        {
            await _reads.ContinueAsync(_scan);
            return Array.Empty<SqlValue[]>();
        });
    }

    private static SqlValue HandleOf(RowIndex? index, Key key, ReadOnlySpan<byte> value) =>
        RowHandles.Of(index?.KeyOf(key, value) ?? RowMapper.KeyOf(key));

    private Task LeaveGatewayIfHeavyAsync(long rows, long bytes) =>
        _context.WorkBytes + (rows * StatementRun.RowWorkBytes) + bytes > StoreCursor.LightBytesMax
            ? _thread.LeaveGatewayAsync()
            : Task.CompletedTask;

    // Returns null if the next row is not known.
    private List<SqlValue[]>? DecodeRows()
    {
        List<SqlValue[]>? rows = null;
        while (rows?.Count != BatchRows && _scan.TakeRow(out var key, out var value) is >= 0 and var partition)
        {
            (rows ??= []).Add(Decode(partition, _plan.Index, key, value));
        }

        return rows;
    }

    // Runs on the gateway's thread. It also reads the rows of the first entries, because each further call would change threads twice.
    private async Task<bool> TryBeginAsync(ScanRequest first, bool isOnlyCall)
    {
        if (!await _reads.TryBeginAsync(_scan, first, isOnlyCall))
        {
            return false;
        }

        if (_plan.NeedsRows && await LookUpAsync(TakeEntries())
            && _scan is { ReadsAll: true, HeldBytes: <= FewEntryBytesMax } && _lookups == BatchRows)
        {
            await LookUpAsync(TakeEntries());
        }

        return true;
    }

    // Runs on the gateway's thread. Returns false if there are no entries.
    private async Task<bool> LookUpAsync((List<int> Partitions, Key[] Rows) entries)
    {
        if (entries.Rows.Length == 0)
        {
            return false;
        }

        var (rows, bytes) = (await ((IIndexedRowReads)_reads).LookUpAsync(_scan, entries.Rows), 0L);
        foreach (var row in rows)
        {
            bytes += row.Value?.Length ?? 0;
        }

        _lookups = StoreCursor.NextCallSize(rows.Length, bytes, _scan.ReadsAll ? BatchRows : Math.Min(4 * _lookups, BatchRows));
        _found.Enqueue((entries.Partitions, rows, bytes));
        return true;
    }

    // Returns the rows in the order of their entries; null if the next entry is not known.
    private async ValueTask<List<SqlValue[]>?> DecodeFoundAsync()
    {
        if (_found.Count == 0 && TakeEntries() is { Rows.Length: > 0 } entries)
        {
            await _thread.ReadAsync(() => LookUpAsync(entries));
        }

        if (!_found.TryDequeue(out var found))
        {
            return null;
        }

        await LeaveGatewayIfHeavyAsync(found.Rows.Length, found.Bytes);
        return Decode(found.Partitions, found.Rows);
    }

    private (List<int> Partitions, Key[] Rows) TakeEntries()
    {
        var expected = Math.Min(_lookups, _scan.HeldRows);
        var (index, partitions, rows) = (_plan.Index!, new List<int>(expected), new List<Key>(expected));
        while (rows.Count < _lookups && _scan.TakeRow(out var key, out var value) is >= 0 and var partition)
        {
            partitions.Add(partition);
            rows.Add(index.RowOf(key, value));
        }

        return (partitions, [.. rows]);
    }

    private List<SqlValue[]> Decode(List<int> partitions, FoundValue[] found)
    {
        var rows = new List<SqlValue[]>(found.Length);
        for (var i = 0; i < found.Length; i++)
        {
            if (found[i].Value is { } value && _plan.Layout.Expiry?.IsExpired(found[i], _scan.Pin.At) != true)
            {
                rows.Add(Decode(partitions[i], index: null, found[i].Key.Span, value));
            }
        }

        return rows;
    }

    private SqlValue[] Decode(int partition, RowIndex? index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var (columns, readers) = _decoders[partition] ??= CreateDecoder(index, new(key.ToArray()));
        columns.Load(key, value);
        _context.WorkBytes += value.Length;
        var values = new SqlValue[readers.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = readers[i] is { } read ? read([], _context) : HandleOf(index, new(key.ToArray()), value);
        }

        return values;
    }

    // The handle of the row has no reader.
    private (StoredColumns, Evaluator?[]) CreateDecoder(RowIndex? index, Key stored)
    {
        var columns = new StoredColumns(_plan.SourcesOf(index, stored));
        return (columns, [.. _read.Columns.Select((column, slot) =>
            column == _read.Table.RowHandle ? null : columns.ReaderOf(slot, _plan.Layout.Types[column]))]);
    }
}
