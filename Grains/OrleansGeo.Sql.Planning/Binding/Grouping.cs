using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The groups of a query. It turns expressions over rows into expressions over groups, or refuses them.</summary>
internal sealed class Grouping
{
    private readonly Scope _scope;
    private readonly GroupingSets? _sets;
    private readonly bool _isGrouped;
    private readonly int _largestKeyNodes;
    private readonly List<Projection> _keys = [];
    private readonly Dictionary<PlanColumn, GroupKey> _origins = [];
    private readonly Dictionary<GroupKey, ColumnRef> _columnsOfKeys = [];

    // The columns that replace the expressions which are equal to a key.
    private readonly Dictionary<Expression, ColumnRef> _computedKeys = [];

    // The columns of the rows that the groups have too, with the same ids.
    private readonly HashSet<int> _keyIds = [];

    // The table functions of the select list that keys need. They run before the grouping.
    private readonly HashSet<int> _earlySetFunctions = [];

    /// <summary>Creates the groups of a query whose clauses are all bound.</summary>
    /// <param name="sets">Null if the query has neither GROUP BY nor HAVING.</param>
    public Grouping(Scope scope, GroupingSets? sets)
    {
        (_scope, _sets) = (scope, sets);
        _isGrouped = sets is not null || scope.Level.Aggregates.Count > 0;
        if (scope.Level.GroupingCalls.Exists(call => call.Keys.Except(sets?.Keys.Select(key => key.Value) ?? []).Any()))
            throw new SqlException(SqlStates.GroupingError, "the arguments of GROUPING must be keys of GROUP BY");

        // An expression that is equal to several keys means the first in the select list.
        foreach (var key in sets is { AreSeveral: true } ? [.. sets.Keys.OrderBy(static key => key.Target)] : sets?.Keys ?? [])
        {
            _largestKeyNodes = Math.Max(_largestKeyNodes, key.Value.Descendants().Count());
            _columnsOfKeys[key] = AddKey(key);
            var calls = key.Value.FindColumns().Where(read => Owns(read) && scope.Columns[read.Column].Role == ColumnRole.SetFunction);
            _earlySetFunctions.UnionWith(calls.Select(call => call.Column));
        }
    }

    /// <summary>Gives each row of the plan the rows of the functions, which run side by side.</summary>
    public static PlanNode Expand(PlanNode plan, ImmutableArray<TableFunctionColumn> functions) =>
        functions.IsEmpty ? plan : new ApplyNode(JoinKind.Inner, plan, new TableFunctionNode(functions, null), null);

    /// <summary>Returns the expression in terms of the keys and aggregates.</summary>
    public Expression Lift(Expression value) => _isGrouped ? value.Rewrite(LiftNode) : value;

    /// <summary>Does the same for the item of the select list with an index.</summary>
    public Expression LiftItem(Expression value, int target) =>
        _sets is { AreSeveral: true } && _columnsOfKeys.TryGetValue(new(value, target), out var column) ? column : Lift(value);

    /// <summary>Does the same for a key of a window, which PostgreSQL takes as an item of the select list.</summary>
    public Expression LiftKey(Expression value) =>
        _sets is { AreSeveral: true } ? LiftItem(value, _sets.KeyOf(value, offset: 0).Target) : Lift(value);

    /// <summary>Returns the table functions of the select list that run after the grouping.</summary>
    public ImmutableArray<TableFunctionColumn> LiftSetFunctions() =>
    [
        .. _scope.Level.SetFunctions.Where(function => !_earlySetFunctions.Contains(function.Column.Id))
            .Select(function => function with { Call = function.Call with { Arguments = [.. function.Call.Arguments.Select(Lift)] } }),
    ];

    public PlanNode Apply(PlanNode plan)
    {
        if (!_isGrouped)
            return plan;
        var early = _scope.Level.SetFunctions.FindAll(function => _earlySetFunctions.Contains(function.Column.Id));
        foreach (var argument in early.SelectMany(function => function.Call.Arguments))
        {
            if (_scope.Columns.Find(argument, _scope.Level, ColumnRole.Aggregate) is { } aggregate)
                throw AggregateBinder.NotAllowed(Clause.GroupBy, _scope.Columns.OffsetOf(aggregate));
            if (_scope.Columns.Find(argument, _scope.Level, ColumnRole.Window) is { } window)
                throw WindowBinder.NotAllowed(Clause.GroupBy, _scope.Columns.OffsetOf(window));
        }
        plan = Expand(plan, [.. early]);
        return _sets?.Apply(plan, _keys, _origins) ?? new AggregateNode(plan, [], [.. _scope.Level.Aggregates]);
    }

    private bool Owns(ColumnRef column) => _scope.Columns[column.Column].Level == _scope.Level;

    private ColumnRef AddKey(GroupKey key)
    {
        var value = key.Value;
        if (value is ColumnRef column && Owns(column) && !_sets!.IsOptional(key))
        {
            AddKey(column);
            return column;
        }

        var computed = _scope.AddColumn(ResultNames.Unnamed, value.Type);
        _keys.Add(new(computed, value));
        _origins[computed] = key;

        // A constant keeps its value wherever else the query has it, also in the groups of a set that lacks the key.
        var isConstant = _sets!.IsOptional(key) && value.IsImmutable() && value.FindColumns().Count == 0;
        if (!isConstant && !(value is ColumnRef plain && _keyIds.Contains(plain.Column)))
            _computedKeys.TryAdd(value, computed.Reference);
        return computed.Reference;
    }

    private void AddKey(ColumnRef column)
    {
        if (_keyIds.Add(column.Column))
            _keys.Add(Projection.Keep(_scope.Columns[column.Column].Column));
    }

    private Expression? LiftNode(Expression node)
    {
        if (_computedKeys.Count > 0 && node is not Constant && node.HasAtMostNodes(_largestKeyNodes))
        {
            // The hash of an expression costs its size.
            _scope.Budget.Measure(node, offset: 0);
            if (_computedKeys.TryGetValue(node, out var key))
                return key;
        }
        if (node is ColumnRef column)
            RequireGrouped(column);
        return node is Subquery query ? LiftSubquery(query) : null;
    }

    private Expression? LiftSubquery(Subquery query)
    {
        foreach (var column in query.OuterColumns.Where(column => !_computedKeys.ContainsKey(column)))
            RequireGrouped(column);
        return !query.OuterColumns.Any(_computedKeys.ContainsKey) ? null
            : query.WithChildren([.. query.Children.Select(Lift)]).ReplaceColumns(_computedKeys.GetValueOrDefault);
    }

    private void RequireGrouped(ColumnRef column)
    {
        if (!Owns(column) || _keyIds.Contains(column.Column))
            return;
        var origin = _scope.Columns[column.Column];
        var offset = _scope.Columns.OffsetOf(column);
        if (_earlySetFunctions.Contains(column.Column))
            throw SqlException.Unsupported("a set-returning function both inside and outside of a key of GROUP BY", offset);
        if (origin.Role != ColumnRole.Input)
            return;
        if (_scope.Level.Traversed?.Columns.Any(added => added.Id == column.Column) == true)
        {
            TakeFirst(origin.Column);
            return;
        }

        if (origin.PrimaryKey.IsEmpty || !origin.PrimaryKey.All(_keyIds.Contains))
        {
            throw new SqlException(
                SqlStates.GroupingError,
                $"column \"{origin.Label}\" must appear in the GROUP BY clause or be used in an aggregate function",
                offset);
        }

        _scope.Statement.NewView?.NoteKey(origin.PrimaryKey[0]);

        // If the primary key determines the column, one more key leaves the groups as they are.
        if (origin.HasUniqueKey)
            AddKey(column);
        else
            TakeFirst(origin.Column);
    }

    private void TakeFirst(PlanColumn column)
    {
        _keyIds.Add(column.Id);
        _scope.Level.Aggregates.Add(new(column, new(FirstValue.Function, [column.Reference], column.Type), false, Filter: null, Order: []));
    }
}
