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
    private readonly Dictionary<Expression, PlanColumn> _computedKeys = [];
    private readonly HashSet<int> _keyIds = [];

    // The table functions of the select list that keys need. They run before the grouping.
    private readonly HashSet<int> _earlySetFunctions = [];

    /// <summary>Creates the groups of a query whose clauses are all bound.</summary>
    /// <param name="sets">Null if the query has neither GROUP BY nor HAVING.</param>
    public Grouping(Scope scope, GroupingSets? sets)
    {
        (_scope, _sets) = (scope, sets);
        _isGrouped = sets is not null || scope.Level.Aggregates.Count > 0;
        if (scope.Level.GroupingCalls.Exists(call => call.Keys.Except(sets?.Keys ?? []).Any()))
            throw new SqlException(SqlStates.GroupingError, "the arguments of GROUPING must be keys of GROUP BY");
        foreach (var key in sets?.Keys ?? [])
        {
            _largestKeyNodes = Math.Max(_largestKeyNodes, key.Descendants().Count());
            var isOptional = sets!.IsOptional(key);
            if (isOptional && key is Constant)
                throw SqlException.Unsupported("a constant in a grouping set");
            if (!isOptional && key is ColumnRef column && Owns(column))
                AddKey(column);
            else if (!_computedKeys.ContainsKey(key))
                _keys.Add(new(_computedKeys[key] = scope.AddColumn(ResultNames.Unnamed, key.Type), key));
            var calls = key.FindColumns().Where(read => Owns(read) && scope.Columns[read.Column].Role == ColumnRole.SetFunction);
            _earlySetFunctions.UnionWith(calls.Select(call => call.Column));
        }
    }

    /// <summary>Gives each row of the plan the rows of the functions, which run side by side.</summary>
    public static PlanNode Expand(PlanNode plan, ImmutableArray<TableFunctionColumn> functions) =>
        functions.IsEmpty ? plan : new ApplyNode(JoinKind.Inner, plan, new TableFunctionNode(functions, null), null);

    /// <summary>Returns the expression in terms of the keys and aggregates.</summary>
    public Expression Lift(Expression value) => _isGrouped ? value.Rewrite(LiftNode) : value;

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
        return _sets?.Apply(plan, _keys) ?? new AggregateNode(plan, [], [.. _scope.Level.Aggregates]);
    }

    private bool Owns(ColumnRef column) => _scope.Columns[column.Column].Level == _scope.Level;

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
                return key.Reference;
        }
        foreach (var column in node switch { ColumnRef single => [single], Subquery query => query.OuterColumns, _ => [] })
            RequireGrouped(column);
        return null;
    }

    private void RequireGrouped(ColumnRef column)
    {
        if (!Owns(column) || _keyIds.Contains(column.Column))
            return;
        var origin = _scope.Columns[column.Column];
        var offset = _scope.Columns.OffsetOf(column);
        if (_computedKeys.ContainsKey(column))
            throw SqlException.Unsupported("a subquery that reads a key which some grouping sets lack", offset);
        if (_earlySetFunctions.Contains(column.Column))
            throw SqlException.Unsupported("a set-returning function both inside and outside of a key of GROUP BY", offset);
        if (origin.Role != ColumnRole.Input)
            return;
        if (origin.PrimaryKey.IsEmpty || !origin.PrimaryKey.All(_keyIds.Contains))
        {
            throw new SqlException(
                SqlStates.GroupingError,
                $"column \"{origin.Label}\" must appear in the GROUP BY clause or be used in an aggregate function",
                offset);
        }

        _scope.Statement.NewView?.NoteKey(origin.PrimaryKey[0]);

        // The primary key determines the column, so one more key leaves the groups as they are.
        AddKey(column);
    }
}
