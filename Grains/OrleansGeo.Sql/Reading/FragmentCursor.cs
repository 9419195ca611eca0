using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql;

/// <summary>Reads the spans of one read of a plan with a fragment, and decodes their stored rows beside the node's thread.</summary>
internal sealed class FragmentCursor
{
    private const int BatchRows = 1_024;
    private const int FirstLookups = 64;
    private const long BatchBytes = 8 << 20;

    private readonly TableRead _read;
    private readonly StoreFragments _plan;
    private readonly FragmentScan _scan;
    private readonly QueryThread _thread;
    private readonly IFragmentReads _reads;
    private readonly EvaluationContext _context;
    private readonly (StoredColumns Columns, Evaluator?[] Readers)?[] _decoders;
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
        // A fragment has one limit for all spans, not one for each. And only a page moves its timestamp for the rows of an index.
        var plan = new StoreFragments(read);
        if ((read is { LimitHint: not null, Fragment: null } && scans.Count > 1)
            || (plan.NeedsRows && (isOnlyCall || reads is not IIndexedRowReads)) || plan.Plan(scans) is not { } partitions)
        {
            return null;
        }

        var scan = new FragmentScan(plan.Layout.Table, partitions, read.Order == ReadOrder.Backward, read.LimitHint);
        return await thread.OnNodeAsync(() => reads.TryBeginAsync(scan, scans[0], isOnlyCall))
            ? new(read, plan, scan, thread, reads, context)
            : null;
    }

    /// <inheritdoc cref="IRowCursor.NextAsync"/>
    public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
    {
        Groups = [];
        if (_scan.TakeGroups() is { } groups)
        {
            Groups = _read.Fragment!.Grouping!.Decode(groups);
            _context.WorkBytes += groups.Length;
            return [];
        }

        if (_scan.TakeRows(_plan.NeedsRows ? _lookups : BatchRows) is { Count: > 0 } rows)
        {
            rows = _plan.NeedsRows ? await LookUpAsync(rows) : rows;
            if (rows.Sum(static one => (long)one.Row.Key.Length + one.Row.Value!.Length) > StoreCursor.LightBytesMax)
            {
                await _thread.LeaveNodeAsync();
            }

            return rows.ConvertAll(Decode);
        }

        return _scan.IsDone ? null : await _thread.OnNodeAsync(async () =>
        {
            await _reads.ContinueAsync(_scan);
            return Array.Empty<SqlValue[]>();
        });
    }

    // Returns the rows in the order of their entries.
    private async Task<List<(int Partition, FoundValue Row)>> LookUpAsync(List<(int Partition, FoundValue Row)> entries)
    {
        var index = _plan.Index!;
        var keys = entries.ConvertAll(entry => index.RowOf(entry.Row.Key, index.Decode(entry.Row.Key, entry.Row.Value)));
        Key[] sorted = [.. keys.Distinct().Order()];
        var found = await _thread.OnNodeAsync(() => ((IIndexedRowReads)_reads).LookUpAsync(_scan, sorted));
        var bytes = found.Values.Sum(static row => (long)(row.Value?.Length ?? 0));
        var lookupsMax = _scan.ReadsAll ? BatchRows : Math.Min(4 * _lookups, BatchRows);
        _lookups = (int)Math.Clamp(keys.Count * BatchBytes / (bytes + 1), 1, lookupsMax);
        return
        [
            .. entries.Select((entry, i) => (entry.Partition, Row: found[keys[i]]))
                .Where(one => one.Row.Value is not null && _plan.Layout.Expiry?.IsExpired(one.Row, _scan.Pin.At) != true),
        ];
    }

    private SqlValue[] Decode((int Partition, FoundValue Row) found)
    {
        var (row, index) = (found.Row, _plan.NeedsRows ? null : _plan.Index);
        var (columns, readers) = _decoders[found.Partition] ??= CreateDecoder(index, row.Key);
        columns.Load(row.Key.Span, row.Value);
        _context.WorkBytes += row.Value!.Length;
        var values = new SqlValue[readers.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = readers[i]?.Invoke([], _context) ?? RowHandles.Of(index?.KeyOf(row.Key, row.Value) ?? RowMapper.KeyOf(row.Key));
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
