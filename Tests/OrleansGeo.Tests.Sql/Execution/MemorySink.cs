using OrleansGeo.Primitives;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Writes to <see cref="MemoryTables"/>. It enforces the constraints, and checks the contract of <see cref="IRowSink"/>.</summary>
internal sealed class MemorySink(MemoryTables tables) : IRowSink
{
    private readonly List<(string Table, Evaluator Condition)> _checks = [];
    private readonly Dictionary<(string Table, int Column), long> _lastValues = [];

    /// <summary>The changes of the last statement, or null if it has not written.</summary>
    public IReadOnlyList<RowChange>? Changes { get; private set; }

    /// <summary>The calls of the last statement for the values of sequences.</summary>
    public int SequenceCalls { get; private set; }

    /// <summary>Whether valid changes are dropped, as by a rollback.</summary>
    public bool Discards { get; set; }

    public void AddCheck(SqlTable table, string text)
    {
        var condition = SchemaExpressions.Bind(
            SchemaExpressions.Parse(text), new(PlaceKind.Check, table.Name, table.Columns), new EvaluationContext());
        _checks.Add((table.Name, ExpressionCompiler.Compile(condition, position => position)));
    }

    public ValueTask<bool[]> LockAsync(SqlTable table, IReadOnlyList<SqlValue> rows, RowLocking locking, LockStrength strength) =>
        new([.. rows.Select(static row => !row.IsNull)]);

    public void SetLastValue(SqlTable table, int column, long value) => _lastValues[(table.Name, column)] = value;

    public void ResetCounts() => (Changes, SequenceCalls) = (null, 0);

    public async ValueTask WriteAsync(IReadOnlyList<RowChange> changes)
    {
        Assert.True(Changes is null && changes.Count > 0 && tables.OpenCursors == 0);
        Changes = changes;
        await PauseAsync();
        var results = changes.GroupBy(change => change.Table.Name).Select(group => (group.First().Table, Rows: Apply([.. group]))).ToList();
        foreach (var (table, rows) in Discards ? [] : results)
        {
            tables.Add(table, rows);
        }
    }

    public void Check(SqlTable table, SqlValue[] row)
    {
        Assert.Equal(table.Columns.Length, row.Length);
        foreach (var (column, value) in table.Columns.Zip(row))
        {
            Assert.True(value.IsNull || column.Type.Fit(value, truncates: false) == value, $"{column.Name} lacks its modifiers");
            if (value.IsNull && !column.IsNullable)
            {
                throw new SqlException(SqlStates.NotNullViolation, column.Name);
            }
        }

        if (_checks.Exists(check => check.Table == table.Name && check.Condition(row, new()).IsFalse))
        {
            throw new SqlException(SqlStates.CheckViolation, table.Name);
        }
    }

    public async ValueTask<long[]> NextValuesAsync(SqlTable table, int column, int count)
    {
        SequenceCalls++;
        await PauseAsync();
        var last = _lastValues.GetValueOrDefault((table.Name, column));
        SetLastValue(table, column, last + count);
        return [.. Enumerable.Range(1, count).Select(step => last + step)];
    }

    public async ValueTask SetSequenceAsync(SqlTable table, int column, long? value, bool isCalled)
    {
        await PauseAsync();
        var given = value < 1 ? throw new SqlException(SqlStates.NumericOutOfRange, "setval") : value ?? 1;
        SetLastValue(table, column, isCalled ? given : given - 1);
    }

    private static void RequireUnique(SqlTable table, SqlIndex? index, List<SqlValue[]> rows)
    {
        if (!rows.All(MemoryIndexes.UniquenessOf(table, index)))
        {
            throw new SqlException(SqlStates.UniqueViolation, index?.Name ?? table.PrimaryKeyName);
        }
    }

    private async ValueTask PauseAsync()
    {
        if (tables.IsAsynchronous)
        {
            await Task.Yield();
        }
    }

    // Taking a row out of the dictionary fails if the statement changes it twice.
    private List<SqlValue[]> Apply(List<RowChange> changes)
    {
        var table = changes[0].Table;
        var stored = tables.RowsOf(table).ToDictionary(row => row[table.RowHandle], row => row[..table.Columns.Length]);
        SqlValue[] Take(SqlValue handle) => stored.Remove(handle, out var row) ? row : throw new InvalidOperationException("No such row.");
        var written = new List<SqlValue[]>();
        foreach (var change in changes)
        {
            switch (change)
            {
                case RowChange.Insert insert:
                    written.Add(insert.Values);
                    break;
                case RowChange.Update update:
                    var assigned = update.Columns.Zip(update.Values).ToDictionary();
                    written.Add([.. Take(update.Row).Select((old, column) => assigned.GetValueOrDefault(column, old))]);
                    break;
                case RowChange.Delete delete:
                    Take(delete.Row);
                    break;
            }
        }

        written.ForEach(row => Check(table, row));
        List<SqlValue[]> rows = [.. stored.Values, .. written];
        foreach (var index in table.Indexes.Where(index => index.IsUnique).Prepend(null))
        {
            RequireUnique(table, index, rows);
        }

        return rows;
    }
}
