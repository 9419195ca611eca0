using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds calls. It decides whether a name is a function, an aggregate, a window function or a table function.</summary>
internal static class CallBinder
{
    public static Expression Bind(CallSyntax call, Scope scope)
    {
        if (RoutineBinder.TryBind(call, scope) is { } routine)
            return routine;
        if ((SequenceBinder.TryBind(call, scope) ?? MergeBinder.TryBindAction(call, scope)) is { } special)
        {
            RequirePlain(call);
            return special;
        }

        // Nodes of version 3 cannot read VARIADIC in an expression that is stored as a string.
        if (call.Arguments is [.. var before, ArgumentSyntax { Name: null } array] && scope.Statement.Catalog is not null)
        {
            RequirePlain(call);
            return VariadicCalls.Resolve(scope.Resolver, call.Name, ExpressionBinder.BindAll([.. before, array.Value], scope));
        }

        // No value has the type cstring. Migrations use it only to read a text as a uuid.
        if (call is { Name: "uuid_in", Arguments: [CastSyntax { Type: { Name: "cstring", IsArray: false }, Operand: var operand }] })
        {
            RequirePlain(call);
            var text = scope.Resolver.Convert(ExpressionBinder.Bind(operand, scope), SqlType.Text, CastContext.Explicit);
            return scope.Resolver.Convert(text, SqlType.Uuid, CastContext.Explicit);
        }

        var arguments = RowArguments.BindAll(call, scope);
        if (call.IsWithinGroup)
            return OrderedSetBinder.Bind(call, arguments, scope);
        var isAggregate = Resolver.IsAggregate(call.Name);
        var isWindowFunction = WindowBinder.IsWindowFunction(call.Name);
        if (isAggregate || isWindowFunction)
        {
            var result = call.Over switch
            {
                { } over => WindowBinder.Bind(call, over, arguments, scope),
                null when !isWindowFunction => AggregateBinder.Bind(call, arguments, scope),
                null => throw new SqlException(SqlStates.WrongObjectType, $"window function {call.Name} requires an OVER clause"),
            };
            return CollationRules.Inherit(result, DerivedCollation.Of(arguments));
        }
        if (Resolver.IsTableFunction(call.Name))
        {
            var column = AddSetFunction(call, scope.Resolver.Table(call.Name, arguments), scope);
            return CollationRules.Inherit(column, DerivedCollation.Of(arguments));
        }
        var function = BindBuiltIn(call, arguments, scope);
        RequirePlain(call);

        if (function is GatewayCall && !scope.Statement.IsForPlan)
            throw SqlException.Unsupported($"{call.Name} in {scope.Clause.Name}");
        return function;
    }

    /// <summary>Binds a table function in FROM. There, unnest of several arrays is one call for each.</summary>
    public static ImmutableArray<TableCall> BindTableCalls(CallSyntax call, Scope scope)
    {
        var arguments = ExpressionBinder.BindAll(call.Arguments, scope);
        try
        {
            RequirePlain(call);
            BindingBudget.CheckListLength(arguments.Length, call.Offset);
            return call.Name == "unnest" && arguments.Length > 1
                ? [.. arguments.Select(array => scope.Resolver.Table(call.Name, array))]
                : [scope.Resolver.Table(call.Name, arguments)];
        }
        catch (SqlException error)
        {
            throw error.At(call.Offset);
        }
    }

    public static Expression BindKeyword(KeywordCallSyntax call, Scope scope)
    {
        var resolver = scope.Resolver;
        var arguments = ExpressionBinder.BindAll(call.Arguments, scope);
        var value = call.Keyword switch
        {
            "coalesce" => RefuseSetFunction(resolver.Coalesce(arguments), "COALESCE", scope),
            "nullif" => BindNullIf(arguments[0], arguments[1], call.Offset, scope),
            "grouping" => AggregateBinder.BindGrouping(arguments, call.Offset, scope),
            "greatest" => resolver.Greatest(arguments),
            "least" => resolver.Least(arguments),
            "current_date" => Now("date"),
            "current_timestamp" => Now("timestamptz"),
            "localtimestamp" => Now("timestamp"),
            "localtime" => Now("time"),
            "current_user" or "current_role" or "session_user" or "user" => resolver.Function("current_user"),
            "current_catalog" => resolver.Function("current_database"),
            "current_schema" => resolver.Function("current_schema"),
            _ => throw SqlException.Unsupported(call.Keyword.ToUpperInvariant()),
        };
        var isValue = call.Keyword is not ("coalesce" or "nullif" or "grouping" or "greatest" or "least");
        var digits = isValue && arguments is [Constant given] ? $"({given.Value.AsInt64})" : "";
        return isValue && scope.Statement.IsForDefinition ? new KeywordValue(call.Keyword.ToUpperInvariant() + digits, value) : value;

        Expression Now(string type) => resolver.Cast(resolver.Function("now"), WithPrecision(type), CastContext.Explicit);

        SqlType WithPrecision(string type) => arguments switch
        {
            [] => SqlType.Named(type),
            [Constant { Type.Kind: TypeKind.Integer } digits] => SqlType.Named(type, (int)digits.Value.AsInt64),
            _ => throw new SqlException(SqlStates.SyntaxError, "the precision of a time must be a whole number"),
        };
    }

    /// <summary>Returns the expression, unless it has a table function. That would run even if the construct skips it.</summary>
    public static Expression RefuseSetFunction(Expression value, string construct, Scope scope)
    {
        if (scope.Level.SetFunctions.Count > 0 && scope.Columns.Find(value, scope.Level, ColumnRole.SetFunction) is { } column)
            throw SqlException.Unsupported($"a set-returning function in {construct}", scope.Columns.OffsetOf(column));
        return value;
    }

    private static Expression BindBuiltIn(CallSyntax call, ImmutableArray<Expression> arguments, Scope scope)
    {
        try
        {
            return TypeResolution.TryBindAsCast(call, arguments, scope) ?? scope.Resolver.Function(call.Name, arguments);
        }
        catch (SqlException missing) when (missing.State == SqlStates.UndefinedFunction && scope.Statement.Catalog is null)
        {
            throw scope.Statement.LacksRoutine(call.RoutineName)
                ? SqlException.Unsupported($"a function that is not built in, in {scope.Clause.Name},")
                : new(missing.State, $"{missing.Message}; only built-in functions can be used in {scope.Clause.Name}");
        }
    }

    // The result may have its first operand twice.
    private static Expression BindNullIf(Expression left, Expression right, int offset, Scope scope)
    {
        var result = scope.Resolver.NullIf(left, right);
        if (result is Case)
        {
            scope.Budget.Measure(result, offset);
        }

        return result;
    }

    /// <summary>Returns the column that has the values of a table function outside of FROM.</summary>
    public static Expression AddSetFunction(CallSyntax syntax, TableCall call, Scope scope)
    {
        var arguments = call.Arguments;
        RequirePlain(syntax);
        if (!scope.Clause.AllowsSetFunctions)
            throw SqlException.Unsupported($"a set-returning function in {scope.Clause.Name}");
        foreach (var argument in arguments)
            RefuseSetFunction(argument, "the argument of another", scope);
        var isShared = scope.Clause != Clause.Select || !arguments.Any(argument => argument.IsVolatile);
        var column = scope.Level.FindOrAdd([call.Function, .. call.Arguments], isShared, () =>
        {
            var added = scope.AddColumn(syntax.Name, call.Type, ColumnRole.SetFunction);
            scope.Level.SetFunctions.Add(new(added, call));
            return added;
        });
        return scope.Columns.Place(column, syntax.Offset);
    }

    public static void RequirePlain(CallSyntax call)
    {
        var part = call switch
        {
            { HasStar: true } => "*",
            { IsDistinct: true } => "DISTINCT",
            { OrderBy.IsEmpty: false } => "ORDER BY",
            { Filter: not null } => "FILTER",
            { Over: not null } => "OVER",
            _ => null,
        };
        if (part is not null)
            throw new SqlException(SqlStates.WrongObjectType, $"{part} specified, but {call.Name} is not an aggregate function");
    }
}
