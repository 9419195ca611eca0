using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds a call of an aggregate, and adds it to the query that computes it.</summary>
internal static class AggregateBinder
{
    public static Expression Bind(CallSyntax syntax, ImmutableArray<Expression> arguments, Scope scope)
    {
        var filter = BindFilter(syntax, scope);
        var call = Resolve(syntax, arguments, scope);
        var order = WindowBinder.BindOrder(syntax.OrderBy, scope);
        if (syntax.IsDistinct && order.Any(key =>
            !arguments.Select(value => scope.Resolver.Known(CollationRules.ForSorting(value))).Contains(key.Value)))
        {
            throw new SqlException(
                SqlStates.InvalidColumnReference, "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list");
        }
        ImmutableArray<Expression> inputs = [.. call.Arguments, .. order.Select(key => key.Value), filter ?? Constant.True];
        var owner = FindOwner(inputs, scope);
        if (!owner.Clause.AllowsAggregates)
            throw NotAllowed(owner.Clause, syntax.Offset);
        var parts = ImmutableArray.Create<object?>(call, syntax.IsDistinct, filter).AddRange(order);
        var column = owner.Level.FindOrAdd(parts, isShared: !inputs.Any(input => input.IsVolatile), () =>
        {
            var added = owner.AddColumn(syntax.Name, call.Type, ColumnRole.Aggregate);
            owner.Level.Aggregates.Add(new(added, call, syntax.IsDistinct, filter, order));
            return added;
        });
        return scope.Columns.Place(column, syntax.Offset);
    }

    /// <summary>Binds GROUPING, which belongs to a query as an aggregate does.</summary>
    public static Expression BindGrouping(ImmutableArray<Expression> keys, int offset, Scope scope)
    {
        if (keys.Length > 31)
            throw new SqlException(SqlStates.TooManyArguments, "GROUPING must have fewer than 32 arguments", offset);
        var owner = FindOwner(keys, scope);
        if (!owner.Clause.AllowsAggregates)
            throw new SqlException(SqlStates.GroupingError, $"GROUPING is not allowed in {owner.Clause.Name}", offset);
        var column = owner.Level.FindOrAdd(["grouping", .. keys], isShared: true, () =>
        {
            var added = owner.AddColumn("grouping", SqlType.Integer, ColumnRole.Aggregate);
            owner.Level.GroupingCalls.Add((added, [.. keys.Select(key => scope.Resolver.Known(CollationRules.ForSorting(key)))]));
            return added;
        });
        return scope.Columns.Place(column, offset);
    }

    public static AggregateCall Resolve(CallSyntax syntax, ImmutableArray<Expression> arguments, Scope scope)
    {
        var collects = CollectedArguments.Function;
        var call = syntax.Name == collects.Name ? new(collects, arguments, collects.Result)
            : scope.Resolver.Aggregate(syntax.Name, arguments);
        if (arguments.IsEmpty && !syntax.HasStar)
            throw new SqlException(SqlStates.WrongObjectType, $"{syntax.Name}(*) must be used to call a parameterless aggregate function");
        return call with { Arguments = [.. call.Arguments.Select(scope.Resolver.Known)] };
    }

    public static Expression? BindFilter(CallSyntax syntax, Scope scope) =>
        syntax.Filter is null ? null : ExpressionBinder.BindCondition(syntax.Filter, scope with { Clause = Clause.Filter }, "FILTER");

    public static SqlException NotAllowed(Clause clause, int? offset) =>
        new(SqlStates.GroupingError, $"aggregate functions are not allowed in {clause.Name}", offset);

    // An aggregate belongs to the innermost query whose columns it reads. That can be an enclosing one.
    private static Scope FindOwner(ImmutableArray<Expression> inputs, Scope scope)
    {
        var columns = inputs.SelectMany(input => input.FindColumns()).ToList();

        // The columns of an inserted row may be those of the query that has made it, which encloses nothing.
        var levels = columns.ConvertAll(column => scope.Columns[column.Column].Level);
        var level = levels.Count == 0 ? scope.Level
            : scope.Outwards().FirstOrDefault(outer => levels.Contains(outer.Level))?.Level
                ?? throw new SqlException(SqlStates.GroupingError, "aggregate functions are not allowed on the row that is written");
        foreach (var column in columns.Where(column => scope.Columns[column.Column].Level == level))
        {
            var offset = scope.Columns.OffsetOf(column);
            switch (scope.Columns[column.Column].Role)
            {
                case ColumnRole.Aggregate:
                    throw new SqlException(SqlStates.GroupingError, "aggregate function calls cannot be nested", offset);
                case ColumnRole.Window:
                    throw new SqlException(SqlStates.GroupingError, "an aggregate cannot contain a window function", offset);
                case ColumnRole.SetFunction:
                    throw SqlException.Unsupported("a set-returning function in an aggregate", offset);
            }
        }

        // The enclosing query could not see a query of a WITH clause that stands between the two.
        if (level != scope.Level && inputs.Any(input => input.HasSubquery()))
            throw SqlException.Unsupported("a subquery in an aggregate of an enclosing query");
        return scope.Outwards().First(outer => outer.Level == level);
    }
}
