using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds a user's aggregate as a <see cref="FoldCall"/>.</summary>
internal static class FoldBinder
{
    /// <summary>Binds a call, given the aggregate with the casts of its arguments.</summary>
    public static Expression Bind(CallSyntax syntax, RoutineCall call, Scope scope)
    {
        var (routine, state) = (call.Target.Routine, call.Target.State!);
        if (syntax.IsWithinGroup || syntax is { HasStar: false, Arguments: [] })
            throw new SqlException(SqlStates.WrongObjectType, $"the aggregate {routine.Syntax.Name} has no such form");

        // The columns of the functions are not those of the statement, and a view does not record them.
        var inner = new BindingContext(scope.Statement.Catalog, [], new());
        var fold = Bind(routine.Syntax.Aggregate!, call.Target.ParameterTypes.Insert(0, state), inner);
        scope.Statement.Routines.AddRange(inner.Routines);
        var collects = syntax with { Name = CollectedArguments.Function.Name };
        var rows = syntax.Over is { } over ? WindowBinder.Bind(collects, over, call.Arguments, scope)
            : AggregateBinder.Bind(collects, call.Arguments, scope);
        var initial = routine.Syntax.Aggregate!.Initial is not { } text ? new Constant(SqlValue.Null, state)
            : scope.Resolver.Cast(Constant.Unknown(text), state, CastContext.Assignment);
        return new FoldCall(routine, fold, [rows, initial]) { IsOfWindow = syntax.Over is not null };
    }

    /// <summary>Binds the functions for the types of the state and the arguments.</summary>
    public static Fold Bind(AggregateSyntax aggregate, ImmutableArray<SqlType> types, BindingContext statement)
    {
        var columns = types.Select(static (type, i) => new SqlColumn($"{i}", type, IsNullable: true)).ToList();
        var scope = new ExpressionPlace(PlaceKind.Conversion, Table: "", columns).ScopeIn(statement);
        var step = BindFunction(aggregate.Step, types.Length, scope);
        if (!AreAlike(step.Type, types[0]))
            throw new SqlException(SqlStates.DatatypeMismatch, $"SFUNC must return {types[0].Name}, the type of the state");
        return new(types, step, aggregate.Final is { } final ? BindFunction(final, 1, scope) : new ColumnRef(0, types[0]));
    }

    /// <summary>True if a value of one type can be a state of another without a cast.</summary>
    public static bool AreAlike(SqlType value, SqlType state) =>
        value.Plain == state.Plain || (value.Kind == TypeKind.VarChar && state.Kind == TypeKind.Text);

    private static Expression BindFunction(RoutineReference function, int count, Scope scope)
    {
        var name = function.RoutineName;
        var isBuiltIn = name.Schema is null || SearchPath.IsBuiltIn(name.Schema);
        var arguments = Enumerable.Range(0, count).Select(static i => new ColumnSyntax([], new($"{i}", IsQuoted: true, 0), 0));
        var syntax = new CallSyntax(isBuiltIn ? name.Name : $"{name}", [.. arguments], function.Name.Offset) { Schema = name.Schema };
        var pinned = function.Parameters is null ? null : RoutineLookup.Find(function, scope.Statement.Catalog!);
        if (RoutineBinder.TryResolve(syntax, scope, pinned) is not { } call)
        {
            var builtIn = scope.Resolver.Function(syntax.Name, ExpressionBinder.BindAll(syntax.Arguments, scope));
            if (builtIn is not Call)
                throw SqlException.Unsupported($"the function {name} in an aggregate");
            return builtIn;
        }

        if (call.Target.Routine.Syntax is not { ReturnsSet: false, Aggregate: null })
            throw new SqlException(SqlStates.DatatypeMismatch, $"the function {name} of an aggregate must return one value for a row");
        return call with { Target = call.Target with { IsOfAggregate = true } };
    }
}
