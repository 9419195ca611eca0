namespace OrleansGeo.Expressions;

/// <summary>A value that its owner computes when an expression needs it, such as a column of a row that is not decoded yet.</summary>
internal sealed record InputValue(Evaluator Read, SqlType Type) : Expression(Type)
{
    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => Read;
}

/// <summary>The decision of a fragment about a row.</summary>
internal enum RowDecision
{
    /// <summary>The query does not need the row, or a group has taken it.</summary>
    Drop,

    /// <summary>The query must get the row.</summary>
    Return,

    /// <summary>The row is among the top rows so far. The caller passes it to <see cref="FragmentRun{TRow}.Keep"/>.</summary>
    Keep,
}

/// <summary>
/// Applies a fragment to rows, one at a time. It never fails: a row for which an expression fails is returned. The query evaluates
/// the row again, and reports the error only if the row is needed.
/// </summary>
/// <typeparam name="TRow">The caller's form of a row.</typeparam>
internal sealed class FragmentRun<TRow>
{
    // An exception costs as much as hundreds of rows. After this many, all rows are returned.
    private const int FailuresMax = 8;

    // A row with a larger key or argument is returned. That bounds the memory of a group, and no partial sum can overflow.
    private const int ValueBytesMax = 4 << 10;
    private const int NodeWorkBytes = 24;

    private readonly EvaluationContext _context = new();
    private readonly FragmentGrouping? _grouping;
    private readonly Evaluator? _filter;
    private readonly Evaluator[] _keys;
    private readonly SqlValue[] _key;
    private readonly (Evaluator? Filter, Evaluator? Argument)[] _aggregates;
    private readonly SqlValue[] _arguments;
    private readonly OrderedDictionary<SqlValue[], AggregateState[]> _groups;
    private readonly PriorityQueue<(TRow Row, long Bytes), (SqlValue[] Key, long Number)>? _top;
    private readonly SortSlot[] _order;
    private readonly int _topRows;
    private readonly long _rowWorkBytes;
    private AggregateState[]? _onlyGroup;
    private long _rowNumber;
    private int _failures;

    /// <summary>Compiles a fragment.</summary>
    /// <param name="fragment">The fragment.</param>
    /// <param name="readerOf">Returns the function that reads a column of the current row.</param>
    public FragmentRun(Fragment fragment, Func<int, Evaluator> readerOf)
    {
        var (uses, nodes) = (new int[fragment.Inputs.Length], 0);
        fragment.Expressions().ForEach(Count);
        var inputs = new Evaluator?[uses.Length];
        (_grouping, _topRows, _rowWorkBytes) = (fragment.Grouping, fragment.TopRows, (long)nodes * NodeWorkBytes);
        var keys = _grouping?.Keys ?? [.. fragment.Order.Select(static key => key.Value)];
        (_filter, _keys, _key) = (Compile(fragment.Filter), [.. keys.Select(key => Compile(key)!)], new SqlValue[keys.Length]);
        _aggregates = [.. (_grouping?.Aggregates ?? []).Select(one => (Compile(one.Filter), Compile(one.Call.Arguments.FirstOrDefault())))];
        (_arguments, _groups) = (new SqlValue[_aggregates.Length], new(new KeyComparer(keys.Select(static key => key.Type))));
        _order = [.. fragment.Order.Select(static (key, i) => new SortSlot(i, key.Value.Type.Behavior, key.Descending, key.NullsFirst))];

        // The first of the queue is the last of the top rows. Of equal rows the earlier one stays, as in a stable sort.
        _top = _order.Length == 0 ? null : new(Comparer<(SqlValue[] Key, long Number)>.Create((x, y) =>
            SortSlot.Compare(_order, y.Key, x.Key) is not 0 and var order ? order : y.Number.CompareTo(x.Number)));

        void Count(Expression node)
        {
            nodes += node is Constant ? 0 : 1;
            if (node is ColumnRef column)
            {
                uses[column.Column]++;
            }

            foreach (var child in node.Children)
            {
                Count(child);
            }
        }

        Evaluator? Compile(Expression? expression) => expression is null ? null : ExpressionCompiler.Compile(
            expression.Rewrite(node => node is ColumnRef { Column: var id }
                ? new InputValue(inputs[id] ??= uses[id] > 1 ? Remembered(readerOf(id)) : readerOf(id), node.Type)
                : null),
            static _ => -1);
    }

    /// <summary>The work for all rows so far, as <see cref="EvaluationContext.WorkBytes"/> counts it.</summary>
    public long WorkBytes => _context.WorkBytes;

    /// <summary>True if it has built the automaton of a regular expression.</summary>
    public bool HasBuiltPattern => _context.SetupBytes > 0;

    /// <summary>An estimate of the memory of the groups and top rows.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if the filter has dropped the last row, so that the result does not depend on it.</summary>
    public bool IsFilteredOut { get; private set; }

    /// <summary>True if a row was returned instead of joining a group. No later row may join one.</summary>
    public bool HasEndedGroups { get; private set; }

    /// <summary>The top rows, in the order in which they came.</summary>
    public IEnumerable<TRow> TopRows =>
        _top?.UnorderedItems.OrderBy(static item => item.Priority.Number).Select(static item => item.Element.Row) ?? [];

    /// <summary>Decides about the row that the readers now show.</summary>
    /// <exception cref="CodecException">A reader has found damaged data.</exception>
    public RowDecision Evaluate()
    {
        _rowNumber++;
        IsFilteredOut = false;
        _context.WorkBytes += _rowWorkBytes;
        RowDecision decision;
        try
        {
            IsFilteredOut = _failures < FailuresMax && _filter?.Invoke([], _context).IsTrue == false;
            decision = IsFilteredOut ? RowDecision.Drop
                : _failures >= FailuresMax || HasEndedGroups || !TryReadKey() ? RowDecision.Return
                : _grouping is not null ? Aggregate()
                : _top is null ? RowDecision.Return
                : IsKeyInTop() ? RowDecision.Keep
                : RowDecision.Drop;
        }
        catch (Exception failure) when (failure is not CodecException)
        {
            // This includes the bugs of functions, which must not stop a replica.
            (decision, _failures) = (RowDecision.Return, _failures + 1);
        }

        // The query takes the groups before the returned rows. So it sees all rows in their order, which decides between 1.0 and 1.00.
        HasEndedGroups |= decision == RowDecision.Return && _grouping is not null;
        return decision;
    }

    /// <summary>Takes the row for which <see cref="Evaluate"/> has just returned <see cref="RowDecision.Keep"/>.</summary>
    public void Keep(TRow row, long bytes)
    {
        bytes += BytesOf(_key);
        Bytes += bytes - (_top!.Count == _topRows ? _top.Dequeue().Bytes : 0);
        _top.Enqueue((row, bytes), ([.. _key], _rowNumber));
    }

    /// <summary>Adds the groups and top rows of a run of the same fragment over the rows that follow. That run must have ended.</summary>
    public void Absorb(FragmentRun<TRow> later)
    {
        foreach (var (key, states) in later._groups)
        {
            AbsorbGroup(key, states);
        }

        foreach (var ((row, bytes), (key, _)) in later._top?.UnorderedItems.OrderBy(static item => item.Priority.Number).ToList() ?? [])
        {
            key.CopyTo(_key, 0);
            _rowNumber++;
            if (IsKeyInTop())
            {
                Keep(row, bytes - BytesOf(key));
            }
        }

        HasEndedGroups |= later.HasEndedGroups;
    }

    /// <summary>Returns the groups in the order of their first rows, for <see cref="FragmentGrouping.Decode"/>; null for none.</summary>
    public byte[]? EncodeGroups() => _groups.Count == 0 ? null : _grouping!.Encode(
        [.. _groups.Select(static group => new PartialGroup(group.Key, Array.ConvertAll(group.Value, static state => state.Save())))]);

    private static long BytesOf(SqlValue[] key) => KeyComparer.EntryBytes + key.Sum(static value => value.Bytes);

    private static long BytesOf(AggregateState[] states) => states.Sum(static state => state.Bytes);

    private bool IsKeyInTop() =>
        _top!.Count < _topRows || (_top.TryPeek(out _, out var last) && SortSlot.Compare(_order, _key, last.Key) < 0);

    private void AbsorbGroup(SqlValue[] key, AggregateState[] states)
    {
        if (_groups.TryAdd(key, states, out var index))
        {
            Bytes += BytesOf(key) + BytesOf(states);
            return;
        }

        var known = _groups.GetAt(index).Value;
        for (var i = 0; i < known.Length; i++)
        {
            Bytes -= known[i].Bytes;
            known[i].Absorb(states[i]);
            Bytes += known[i].Bytes;
        }
    }

    private Evaluator Remembered(Evaluator read)
    {
        var (value, readFor) = (SqlValue.Null, 0L);
        return (row, context) =>
        {
            if (readFor != _rowNumber)
            {
                (value, readFor) = (read(row, context), _rowNumber);
            }

            return value;
        };
    }

    private bool TryReadKey()
    {
        for (var i = 0; i < _keys.Length; i++)
        {
            if ((_key[i] = _keys[i]([], _context)).Bytes > ValueBytesMax)
            {
                return false;
            }
        }

        return true;
    }

    // No state changes before all arguments are known, because a row that is returned must be in no group.
    private RowDecision Aggregate()
    {
        for (var i = 0; i < _aggregates.Length; i++)
        {
            // Each aggregate with a partial state ignores a null, and count(*) counts any other value.
            var (filter, argument) = _aggregates[i];
            _arguments[i] = filter?.Invoke([], _context).IsTrue == false ? SqlValue.Null : argument?.Invoke([], _context) ?? SqlValue.True;
            if (_arguments[i].Bytes > ValueBytesMax)
            {
                return RowDecision.Return;
            }
        }

        var states = _onlyGroup ?? (_groups.TryGetValue(_key, out var known) ? known : AddGroup());
        for (var i = 0; i < states.Length; i++)
        {
            var before = states[i].Bytes;
            states[i].Add(new(in _arguments[i]));
            var after = states[i].Bytes;
            Bytes += after - before;
            _context.WorkBytes += after / 8;
        }

        return RowDecision.Drop;
    }

    private AggregateState[] AddGroup()
    {
        var states = new AggregateState[_aggregates.Length];
        for (var i = 0; i < states.Length; i++)
        {
            states[i] = _grouping!.Aggregates[i].Call.CreateState();
        }

        _groups.Add([.. _key], states);
        Bytes += BytesOf(_key) + BytesOf(states);
        _onlyGroup = _key.Length == 0 ? states : null;
        return states;
    }
}
