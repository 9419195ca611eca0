using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds windows and the calls over them.</summary>
internal static class WindowBinder
{
    public static bool IsWindowFunction(string name) => WindowKinds.Of(name) != WindowKind.Aggregate;

    public static void Define(ImmutableArray<NamedWindowSyntax> windows, Scope scope)
    {
        foreach (var (name, window) in windows)
        {
            if (!scope.Level.NamedWindows.TryAdd(name.Text, BindWindow(window, scope)))
                throw new SqlException(SqlStates.WindowingError, $"window \"{name.Text}\" is already defined", window.Offset);
        }
    }

    public static Expression Bind(CallSyntax syntax, WindowSyntax over, ImmutableArray<Expression> arguments, Scope scope)
    {
        var filter = AggregateBinder.BindFilter(syntax, scope);
        var aggregate = IsWindowFunction(syntax.Name) ? null : AggregateBinder.Resolve(syntax, arguments, scope);
        var (passed, type) = aggregate is null ? Resolve(syntax.Name, arguments, scope.Resolver) : (aggregate.Arguments, aggregate.Type);
        if (syntax.IsDistinct || !syntax.OrderBy.IsEmpty)
            throw SqlException.Unsupported($"{(syntax.IsDistinct ? "DISTINCT" : "ORDER BY")} in the arguments of a window function");
        if (filter is not null && aggregate is null)
            throw SqlException.Unsupported("FILTER for a window function that is not an aggregate");
        foreach (var argument in passed)
        {
            if (scope.Columns.Find(argument, scope.Level, ColumnRole.Window) is { } nested)
                throw new SqlException(SqlStates.WindowingError, "window function calls cannot be nested", scope.Columns.OffsetOf(nested));
            CallBinder.RefuseSetFunction(argument, "a window function", scope);
        }
        if (!scope.Clause.AllowsWindows)
            throw NotAllowed(scope.Clause, syntax.Offset);
        var window = BindWindow(over, scope);
        var isShared = !passed.Add(filter ?? Constant.True).Any(input => input.IsVolatile);
        var column = scope.Level.FindOrAdd([syntax.Name, window, filter, .. passed], isShared, () =>
        {
            var added = scope.AddColumn(syntax.Name, type, ColumnRole.Window);
            var call = new WindowColumn(added, WindowKinds.Of(syntax.Name), passed, aggregate, filter) { Frame = window.Frame };
            scope.Level.WindowCalls.Add((window with { Frame = BoundFrame.Default }, call));
            return added;
        });
        return scope.Columns.Place(column, syntax.Offset);
    }

    public static ImmutableArray<SortKey> BindOrder(ImmutableArray<OrderSyntax> keys, Scope scope) =>
    [
        .. keys.Select(key =>
            new SortKey(scope.Resolver.Known(ExpressionBinder.BindSortValue(key.Expression, scope)), key.IsDescending, key.NullsFirst)),
    ];

    /// <summary>Returns a node for each window, in terms of the groups. The caller gives them their inputs.</summary>
    public static List<WindowNode> Lift(QueryLevel level, Grouping grouping)
    {
        WindowColumn LiftCall(WindowColumn call) => call with
        {
            Arguments = [.. call.Arguments.Select(grouping.Lift)],
            Filter = call.Filter is null ? null : grouping.Lift(call.Filter),
        };
        return
        [
            .. level.WindowCalls.GroupBy(pair => pair.Window, pair => pair.Call).Select(calls => new WindowNode(
                ValuesNode.OneRow,
                [.. calls.Key.Partition.Select(grouping.LiftKey)],
                [.. calls.Key.Order.Select(key => key with { Value = grouping.LiftKey(key.Value) })],
                [.. calls.Select(LiftCall)])),
        ];
    }

    public static SqlException NotAllowed(Clause clause, int? offset) =>
        new(SqlStates.WindowingError, $"window functions are not allowed in {clause.Name}", offset);

    private static BoundWindow BindWindow(WindowSyntax syntax, Scope scope)
    {
        var window = BindKeys(syntax, scope);
        return syntax.Frame is null ? window : window with { Frame = FrameBinder.Bind(syntax.Frame, window.Order, scope, syntax.Offset) };
    }

    private static BoundWindow BindKeys(WindowSyntax syntax, Scope scope)
    {
        var inner = scope with { Clause = Clause.Window };
        var order = BindOrder(syntax.OrderBy, inner);
        var window = new BoundWindow([.. syntax.PartitionBy.Select(key => ExpressionBinder.BindKnown(key, inner))], order);
        if (syntax.Base is not { Text: var name })
            return window;
        var named = scope.Level.NamedWindows.GetValueOrDefault(name)
            ?? throw new SqlException(SqlStates.UndefinedObject, $"window \"{name}\" does not exist", syntax.Offset);
        if (!window.Partition.IsEmpty || (!order.IsEmpty && !named.Order.IsEmpty))
        {
            var clause = window.Partition.IsEmpty ? "ORDER BY" : "PARTITION BY";
            throw new SqlException(SqlStates.WindowingError, $"cannot override {clause} clause of window \"{name}\"", syntax.Offset);
        }
        if (!syntax.IsName && named.Frame != BoundFrame.Default)
            throw new SqlException(SqlStates.WindowingError, $"cannot copy window \"{name}\" because it has a frame clause", syntax.Offset);

        Expression?[] parts = [.. named.Partition, .. named.Order.Select(key => key.Value), named.Frame.Start, named.Frame.End];
        foreach (var key in parts.OfType<Expression>())
            scope.Budget.Measure(key, syntax.Offset);
        return order.IsEmpty ? named : named with { Order = order };
    }

    private static (ImmutableArray<Expression> Arguments, SqlType Type) Resolve(
        string name, ImmutableArray<Expression> arguments, Resolver resolver)
    {
        var kind = WindowKinds.Of(name);
        var fits = kind switch
        {
            WindowKind.Lag or WindowKind.Lead => arguments.Length is >= 1 and <= 3,
            WindowKind.NthValue => arguments.Length == 2,
            WindowKind.FirstValue or WindowKind.LastValue => arguments.Length == 1,
            WindowKind.Ntile => arguments is [var buckets] && Converts(buckets, SqlType.Integer),
            _ => arguments.IsEmpty,
        };
        if (!fits || (arguments is [_, var count, ..] && !Converts(count, SqlType.Integer)))
            throw Missing(name, arguments);
        if (arguments.IsEmpty)
            return ([], kind is WindowKind.PercentRank or WindowKind.CumeDist ? SqlType.Double : SqlType.BigInt);

        var type = kind == WindowKind.Ntile ? SqlType.Integer : arguments[0].Type.WithOnlyDomain;
        if (arguments is [var value, _, var fallback])
        {
            SqlType[] both = [value.Type, fallback.Type];
            var common = TypeCategories.FindSharedDomain(both) ?? TypeCategories.FindCommon(both);
            if (common is null || !Converts(value, common) || !Converts(fallback, common))
                throw Missing(name, arguments);
            type = common.WithCollation(DerivedCollation.Of(arguments).Collation);
        }
        if (type.Kind == TypeKind.Unknown)
            throw new SqlException(SqlStates.DatatypeMismatch, "could not determine polymorphic type because input has type unknown");
        return ([.. arguments.Select((passed, i) => resolver.Cast(passed, i == 1 ? SqlType.Integer : type, CastContext.Implicit))], type);
    }

    private static bool Converts(Expression value, SqlType type) => Conversions.Exists(value.Type, type, CastContext.Implicit);

    private static SqlException Missing(string name, ImmutableArray<Expression> arguments) => new(
        SqlStates.UndefinedFunction, $"function {name}({string.Join(", ", arguments.Select(value => value.Type.Name))}) does not exist");
}
