using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Gives each expression of an operator a slot in its input rows. A projection below the operator computes those that are not columns. So
/// sorts, aggregates and windows evaluate nothing themselves.
/// </summary>
internal sealed class SlottedInput(
    Operator input, ImmutableArray<PlanColumn> columns, ImmutableArray<int> outer, CalculationCompiler compiler)
{
    private readonly List<PlanColumn> _columns = [.. columns];
    private readonly List<Expression> _added = [];
    private readonly Dictionary<Expression, int> _slots = [];
    private Scope _scope = new(columns, outer);
    private Operator _input = input;

    public int SlotOf(Expression expression)
    {
        if (expression is ColumnRef column && _scope.SlotOf(column.Column) is >= 0 and var slot)
        {
            return slot;
        }

        if (expression.IsVolatile || !_slots.TryGetValue(expression, out slot))
        {
            _slots[expression] = slot = _columns.Count;
            _columns.Add(compiler.CreateColumn(expression.Type));
            _added.Add(expression);
        }

        return slot;
    }

    public int[] SlotsOf(IEnumerable<Expression> expressions) => [.. expressions.Select(SlotOf)];

    public SortSlot[] SlotsOf(IEnumerable<SortKey> keys) =>
        [.. keys.Select(key => new SortSlot(SlotOf(key.Value), key.Value.Type.Behavior, key.Descending, key.NullsFirst))];

    /// <summary>Returns an expression that is evaluated only for the rows that pass a filter. The filter's slot must be built.</summary>
    public Expression Guard(Expression expression, int filter) => filter < 0 || expression is ColumnRef or Constant ? expression
        : new Case(null, [new(_columns[filter].Reference, expression)], new Constant(default, expression.Type), expression.Type);

    /// <summary>Returns the input with all slots so far.</summary>
    public Operator Build()
    {
        if (_added.Count > 0)
        {
            var kept = _columns.Take(_columns.Count - _added.Count).Select(column => column.Reference);
            _input = new CalculateOperator(_input, compiler.Compile([.. kept, .. _added], _scope), isFilter: false);
            _scope = new(_columns, outer);
            _added.Clear();
        }

        return _input;
    }

    /// <summary>Removes the added slots from the result of an operator that returns its input rows.</summary>
    public Operator Trim(Operator result) => _columns.Count == columns.Length ? result
        : new CalculateOperator(result, compiler.Compile(columns.Select(column => column.Reference), _scope), isFilter: false);
}
