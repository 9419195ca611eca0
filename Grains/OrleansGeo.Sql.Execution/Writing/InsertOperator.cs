using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Inserts rows, and decides their conflicts one after the other. The input has the stored rows with the same keys. These count only
/// while the statement has not changed them; the rows that it has written count in their place.
/// </summary>
internal sealed class InsertOperator(Operator input, InsertNode node, Func<IEnumerable<Expression>, Calculation> compile)
    : WriteOperator(input), IRunState
{
    private readonly Calculation _values = compile(node.Values);
    private readonly Calculation _handles = compile(node.Arbiters.Select(arbiter => arbiter.Row));
    private readonly Calculation _condition = compile([node.OnConflict?.Condition ?? Constant.False]);
    private readonly RowUpdater? _updater = node.OnConflict is null ? null : new(node.Table, node.OnConflict.Update, compile);
    private WrittenKeys[]? _written;

    public void Reset() => _written = null;

    public override async ValueTask PrepareAsync(Frame frame)
    {
        _written ??= node.Arbiters.IsEmpty ? [] : CreateKeys(frame.Run);
        foreach (var keys in _written)
        {
            while (keys.AddNextRow())
            {
                await frame.Run.SpendAsync();
            }
        }
    }

    public override SqlValue[]? Write(Frame frame, SqlValue[] row)
    {
        var (values, changes) = (_values.Evaluate(frame, row), frame.Run.Changes);
        var (meetsWritten, stored) = FindConflict(values, _handles.Evaluate(frame, row), changes);
        if (!meetsWritten && stored.IsNull)
        {
            changes.Insert(node, values);
            return _updater is null ? row : [.. row, SqlValue.False];
        }

        frame.Run.Sink.Check(node.Table, values);
        if (meetsWritten && _updater is not null)
        {
            throw new SqlException(
                SqlStates.CardinalityViolation, "ON CONFLICT DO UPDATE cannot affect a row a second time; remove the rows with equal keys");
        }

        if (_condition.Test(frame, row))
        {
            return _updater!.TryUpdate(frame, row) ? [.. row, SqlValue.True] : null;
        }

        // DO UPDATE locks the row also if its WHERE is false.
        if (_updater is not null)
        {
            changes.Lock(node.Table, stored);
        }

        return null;
    }

    // The first key with a conflict decides. The other row is one that the statement has written, or a stored one.
    private (bool IsWritten, SqlValue Stored) FindConflict(SqlValue[] values, SqlValue[] handles, PendingChanges changes)
    {
        for (var i = 0; i < handles.Length; i++)
        {
            var isWritten = _written![i].Contains(values);
            if (isWritten || (!handles[i].IsNull && !changes.IsChanged(node.Table, handles[i])))
            {
                return (isWritten, handles[i]);
            }
        }

        return default;
    }

    private WrittenKeys[] CreateKeys(StatementRun run) =>
        [.. node.Arbiters.Select(arbiter => new WrittenKeys(run, node.Table, arbiter.Key))];

    /// <summary>The values of a unique key in the rows that the statement has inserted or updated.</summary>
    private sealed class WrittenKeys
    {
        private readonly StatementRun _run;
        private readonly MemoryBudget.Reservation _memory;
        private readonly IReadOnlyList<SqlValue[]> _rows;
        private readonly Evaluator[] _parts;
        private readonly Evaluator _isIndexed;
        private readonly bool _nullsConflict;
        private readonly HashSet<SqlValue[]> _keys;
        private int _added;

        public WrittenKeys(StatementRun run, SqlTable table, SqlIndex key)
        {
            var parts = key.Columns.Select(part => part.KeyOf(part.ValueIn(table))).ToList();
            (_run, _memory, _rows) = (run, run.Memory.Reserve(), run.Changes.NewRowsOf(table));
            _parts = [.. parts.Select(part => ExpressionCompiler.Compile(part, position => position))];
            _isIndexed = ExpressionCompiler.Compile(key.Predicate ?? Constant.True, position => position);
            (_keys, _nullsConflict) = (new(new KeyComparer(parts.Select(part => part.Type))), key.NullsNotDistinct);
        }

        /// <summary>Returns false if it has the keys of all written rows.</summary>
        public bool AddNextRow()
        {
            if (_added == _rows.Count)
            {
                return false;
            }

            if (KeyOf(_rows[_added++]) is { } key && _keys.Add(key))
            {
                _memory.Add((KeyComparer.EntryBytes / 2) + MemoryBudget.BytesOf(key));
            }

            return true;
        }

        public bool Contains(SqlValue[] row)
        {
            while (AddNextRow())
            {
                _run.Spend();
            }

            return KeyOf(row) is { } key && _keys.Contains(key);
        }

        // Null if the row conflicts with nothing.
        private SqlValue[]? KeyOf(SqlValue[] row)
        {
            if (_run.Context.EvaluateBounded(_isIndexed, row) is not { IsNull: false, IsTrue: true })
            {
                return null;
            }

            var key = new SqlValue[_parts.Length];
            for (var i = 0; i < key.Length; i++)
            {
                key[i] = _run.Context.EvaluateBounded(_parts[i], row);
            }

            return _nullsConflict || Array.TrueForAll(key, static value => !value.IsNull) ? key : null;
        }
    }
}

/// <summary>Answers an <see cref="UnchangedRow"/>.</summary>
internal sealed class UnchangedRowRunner(SqlTable table) : IDeferredValues
{
    public Outcome? Shared => null;

    public Outcome? Recall(SqlValue[] arguments) => null;

    public ValueTask AnswerAsync(Frame frame, List<SubqueryRequest> requests, MemoryBudget.Reservation memory)
    {
        foreach (var (_, handle, row, slot) in requests)
        {
            row.Known[slot] = new(SqlValue.Boolean(!handle[0].IsNull && !frame.Run.Changes.IsChanged(table, handle[0])));
        }

        return default;
    }
}
