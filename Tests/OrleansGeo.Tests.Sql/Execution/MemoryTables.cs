using OrleansGeo.Primitives;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Tables in memory. They count reads and rows, check the contract of <see cref="TableRead"/>, and use its freedoms: they apply each hint,
/// so that a wrong hint loses rows, they add rows that were not asked for, and they scramble an order that was not asked for.
/// </summary>
internal sealed class MemoryTables : NoPlanFacts, ISqlCatalog, IRowSource
{
    private readonly Dictionary<string, (SqlTable Table, List<SqlValue[]> Rows)> _tables = [];

    public List<TableRead> Reads { get; } = [];

    public int RowsRead { get; private set; }

    public int OpenCursors { get; private set; }

    /// <summary>Whether reads also return rows outside their spans, and have no useful order unless they ask for one.</summary>
    public bool ReturnsSupersets { get; set; }

    /// <summary>Whether the catalog shows the secondary indexes.</summary>
    public bool HasIndexes { get; set; } = true;

    /// <summary>Whether each call of a cursor completes later, as a call over the network does.</summary>
    public bool IsAsynchronous { get; set; }

    /// <summary>False to return, and so to count, all rows of the spans.</summary>
    public bool AppliesHints { get; set; } = true;

    /// <summary>Whether reads evaluate their fragments.</summary>
    public bool AppliesFragments { get; set; }

    public int BatchRowsMax { get; set; } = 1024;

    /// <summary>The most rows in the sample of a table; zero for no statistics.</summary>
    public int SampledRowsMax { get; set; }

    /// <summary>The statistics claim so many times the true number of rows.</summary>
    public Func<string, double> Exaggeration { get; set; } = static _ => 1;

    /// <summary>Adds or replaces a table. Each row gets a null as its version, and its handle.</summary>
    public void Add(SqlTable table, IEnumerable<SqlValue[]> rows) => _tables[table.Name] =
        (table, [.. rows.Select(SqlValue[] (row, index) => [.. row, SqlValue.Null, SqlValue.Bytea(BitConverter.GetBytes(index))])]);

    public List<SqlValue[]> RowsOf(SqlTable table) => _tables[table.Name].Rows;

    public SqlTable? FindTable(string name) =>
        !_tables.TryGetValue(name, out var entry) ? null : HasIndexes ? entry.Table : entry.Table with { Indexes = [] };

    public override TableStatistics? StatisticsOf(SqlTable table)
    {
        var (rows, random) = (RowsOf(table), new Prng(1));
        return SampledRowsMax == 0 ? null
            : new(rows.Count * Exaggeration(table.Name), [.. rows.OrderBy(_ => random.NextUInt64()).Take(SampledRowsMax)]);
    }

    public void ResetCounts()
    {
        Reads.Clear();
        RowsRead = 0;
    }

    public IRowCursor Open(TableRead read)
    {
        Reads.Add(read);
        OpenCursors++;
        var cursor = new Cursor(this, read, Select(read));
        return AppliesFragments && read.Fragment is { } fragment ? new Fragments.ReplicaCursor(cursor, fragment) : cursor;
    }

    private static int Compare(SqlType type, PartOrder order, SqlValue x, SqlValue y) =>
        x.IsNull || y.IsNull ? y.IsNull.CompareTo(x.IsNull) * (order.HasNullsLast ? -1 : 1)
        : order.IsDescending ? type.Compare(y, x) : type.Compare(x, y);

    private static bool Holds(SqlType type, SqlValue value, ColumnCondition hint) =>
        !value.IsNull && hint.Values.Any(other => (hint.Comparison, type.Compare(value, other)) is (KeyComparison.Equal, 0)
            or (KeyComparison.Less, < 0) or (KeyComparison.LessOrEqual, <= 0)
            or (KeyComparison.Greater, > 0) or (KeyComparison.GreaterOrEqual, >= 0));

    private static bool IsWithin(SqlType type, SqlValue value, SpanBound? bound, int direction) => bound is not { } limit
        || (!value.IsNull && direction * Math.Sign(type.Compare(value, limit.Value)) >= (limit.Inclusive ? 0 : 1));

    /// <summary>Returns the rows of each span. Rows that no span asks for go to the last.</summary>
    private Queue<SqlValue[]>[] Select(TableRead read)
    {
        var (table, key, length) = (read.Table, read.Table.KeyOf(read.Index), read.Spans[0].Prefix.Length);
        var (types, keyOf) = (key.Select(column => column.TypeIn(table)).ToList(), MemoryIndexes.KeysOf(table, read.Index));
        Assert.All(read.Spans, span => Assert.Equal(length, span.Prefix.Length));
        var spans = read.Spans.Index().ToLookup(static span => span.Item.Prefix.ToArray(), new KeyComparer(types.Take(length)));

        var found = read.Spans.Select(_ => new List<(SqlValue[] Key, SqlValue[] Row)>()).ToList();
        var others = new List<SqlValue[]>();
        foreach (var row in _tables[table.Name].Rows)
        {
            if (keyOf(row) is not { } values)
            {
                continue;
            }

            // This fails if two spans overlap at the row.
            var (index, holder) = spans[values].SingleOrDefault(span => length == key.Length
                || (!(span.Item.SkipsNulls && values[length].IsNull) && IsWithin(types[length], values[length], span.Item.Lower, 1)
                    && IsWithin(types[length], values[length], span.Item.Upper, -1)));
            if (holder is not null
                && (!AppliesHints || read.Hints.All(hint => Holds(table.Columns[hint.Column].Type, row[hint.Column], hint))))
            {
                found[index].Add((values, row));
            }
            else if (ReturnsSupersets && others.Count < 3)
            {
                others.Add(row);
            }
        }

        var order = Comparer<SqlValue[]>.Create((x, y) =>
            types.Select((type, i) => Compare(type, read.Index?.OrderAt(i) ?? default, x[i], y[i])).FirstOrDefault(c => c != 0));
        var isReversed = read.Order == ReadOrder.Backward || (ReturnsSupersets && read.Order == ReadOrder.Any);
        var sorted = found.Select(rows => isReversed ? rows.OrderBy(row => row.Key, order).Reverse() : rows.OrderBy(row => row.Key, order));
        return [.. sorted.Select(rows => rows.Select(entry => entry.Row)).Append(others).Select(rows => new Queue<SqlValue[]>(rows))];
    }

    private sealed class Cursor(MemoryTables tables, TableRead read, Queue<SqlValue[]>[] spans) : IRowCursor
    {
        private int _rowsPerSpan = read.LimitHint ?? int.MaxValue;
        private bool _isDisposed;

        public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
        {
            Assert.False(_isDisposed);
            if (tables.IsAsynchronous)
            {
                await Task.Yield();
            }

            var batch = new List<SqlValue[]>();
            foreach (var span in tables.ReturnsSupersets ? Enumerable.Reverse(spans) : spans)
            {
                for (var taken = 0; taken < _rowsPerSpan && batch.Count < tables.BatchRowsMax && span.TryDequeue(out var row); taken++)
                {
                    batch.Add([.. read.Columns.Select(column => row[column])]);
                }
            }

            _rowsPerSpan = (int)Math.Min(4L * _rowsPerSpan, int.MaxValue);
            tables.RowsRead += batch.Count;
            return batch.Count == 0 ? null : batch;
        }

        public void Abandon(int span) => spans[span].Clear();

        public ValueTask DisposeAsync()
        {
            Assert.False(_isDisposed);
            _isDisposed = true;
            tables.OpenCursors--;
            return default;
        }
    }
}
