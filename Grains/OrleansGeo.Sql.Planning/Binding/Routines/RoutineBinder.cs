using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the calls of users' functions and procedures.</summary>
internal static class RoutineBinder
{
    /// <summary>Returns the routines that a name can mean, in the order of a search path.</summary>
    public static IEnumerable<SqlRoutine> Find(RoutineName name, ISqlCatalog catalog, SearchPath path) =>
        (name.Schema is null ? path.Listed.Where(one => !path.MeansTemporary(one)) : path.For(name.Schema))
        .Where(static schema => !SearchPath.IsBuiltIn(schema)).SelectMany(schema => catalog.FindRoutines(schema, name.Name));

    /// <summary>Binds a call in an expression. Returns null unless it means a routine.</summary>
    public static Expression? TryBind(CallSyntax syntax, Scope scope)
    {
        if (TryResolve(syntax, scope) is not { } call)
            return null;
        if (call.Target.State is not null)
            return FoldBinder.Bind(syntax, call, scope);
        if (call.Target.Routine.Syntax.ReturnsSet)
            return CallBinder.AddSetFunction(syntax, RowsOf(call), scope);
        if (scope.Statement.IsForDefinition)
            return call;
        if (call.HasEffects || call.Arguments.Any(static one => one.IsVolatile || one.FindColumns().Count > 0))
            return InlinedFunction.Expand(call, scope.Statement.Catalog!);

        // GROUP BY and ORDER BY find an equal expression only if it has the same plan.
        if (!scope.Level.StableCalls.TryGetValue(call, out var value))
        {
            var column = scope.EnterQuery().AddColumn(syntax.RoutineName.Name, call.Type);
            var plan = new ProjectNode(ValuesNode.OneRow, [new(column, call with { IsSubquery = true })]);
            scope.Level.StableCalls[call] = value = new(SubqueryKind.Scalar, plan, call.Type);
        }

        return value;
    }

    /// <summary>Does the same for a call in FROM.</summary>
    public static TableCall? TryBindTable(CallSyntax syntax, Scope scope)
    {
        try
        {
            if (TryResolve(syntax, scope) is not { } call)
                return null;
            if (call.Target.State is not null)
                throw AggregateBinder.NotAllowed(Clause.From, syntax.Offset);
            return RowsOf(call);
        }
        catch (SqlException error)
        {
            throw error.At(syntax.Offset);
        }
    }

    /// <summary>Returns the call of a routine with its arguments; null if the name means none.</summary>
    /// <param name="call">The call.</param>
    /// <param name="scope">Its place.</param>
    /// <param name="only">The routine that it must mean; null for any with its name.</param>
    public static RoutineCall? TryResolve(CallSyntax call, Scope scope, SqlRoutine? only = null)
    {
        if (scope.Statement.Catalog is not { } catalog)
            return null;
        if (call is { Schema: { } schema, IsBuiltIn: false } && !SearchPath.IsBuiltIn(schema) && !catalog.HasSchema(schema))
            throw TableResolution.NoSchema(new(schema, IsQuoted: true, call.Offset));
        var routines = only is null ? Find(call.RoutineName, catalog, catalog.Path).ToList() : [only];
        if (scope.Statement.View is { } view)
            routines = routines.FindAll(one => view.MayCall(one, call.Offset));
        if (routines.Count == 0 && !call.IsOfProcedure)
            return null;

        var arguments = call.Arguments.Select(one => ExpressionBinder.Bind((one as ArgumentSyntax)?.Value ?? one, scope)).ToArray();
        var types = Array.ConvertAll(arguments, static one => one.Type.Plain);
        var candidates = routines.Select(one => RoutineCandidate.TryMatch(one, call, catalog)).OfType<RoutineCandidate>().ToList();
        var chosen = Choose(call, candidates, types);
        if (call.IsOfProcedure != (chosen?.Routine.Syntax.IsProcedure ?? false))
        {
            var advice = call.IsOfProcedure ? "is not a procedure; use SELECT" : "is a procedure; use CALL";
            throw new SqlException(SqlStates.WrongObjectType, $"{call.RoutineName} {advice}");
        }

        if (chosen is null)
            return null;
        if (chosen.Routine.Syntax.Aggregate is null)
            CallBinder.RequirePlain(call);
        scope.Statement.NewView?.NoteObject(call.Offset, storedName: null, chosen.Routine);
        var binding = PolymorphicBinding.Find(chosen, types)!.WithDomains(chosen, Array.ConvertAll(arguments, static one => one.Type));
        return Build(chosen, binding, arguments, scope);
    }

    // Of routines with the same parameters, the first schema hides the others, and one that is not variadic hides those that are.
    private static RoutineCandidate? Choose(CallSyntax call, List<RoutineCandidate> candidates, SqlType[] types)
    {
        List<RoutineCandidate> RivalsOf(Routine one)
        {
            var same = candidates.FindAll(other => other.Parameters.SequenceEqual(one.Parameters));
            var nearest = same.FindAll(other => other.Routine.Schema == same[0].Routine.Schema);
            return nearest.FindAll(static other => other.Spread is null) is [_, ..] plain ? plain : nearest;
        }

        var visible = candidates.Where(one => RivalsOf(one)[0] == one);
        if (Overloads.Choose(call.Name, types, isOperator: false, visible).Routine is not RoutineCandidate chosen)
            return null;
        if (RivalsOf(chosen).Count != 1)
            throw new SqlException(SqlStates.AmbiguousFunction, $"function {call.RoutineName} with these arguments is not unique");
        return chosen;
    }

    private static RoutineCall Build(RoutineCandidate chosen, PolymorphicBinding binding, Expression[] arguments, Scope scope)
    {
        var syntax = chosen.Routine.Syntax;
        if (syntax.Result is { IsTrigger: true })
            throw new SqlException(SqlStates.FeatureNotSupported, "a trigger function can only be called by a trigger");

        // The parameters take the collation of the arguments.
        var collation = DerivedCollation.Of(arguments).Collation;
        SqlType Concrete(SqlType type) => (DeclaredTypes.IsPolymorphic(type) ? binding.Replace(type) : type).WithCollation(collation);
        var types = ImmutableArray.CreateRange(chosen.Types, Concrete);
        var result = Concrete(DeclaredTypes.OfResult(syntax, types, scope.Statement.Catalog!));
        var target = new BoundRoutine(chosen.Routine, types, result)
        {
            Positions = [.. types.Select((_, i) => chosen.Targets.IndexOf(i))],
            State = syntax.Aggregate is { } aggregate ? Concrete(DeclaredTypes.Bind(aggregate.State, scope.Statement.Catalog!)) : null,
        };
        ImmutableArray<Expression> inputs =
        [
            .. syntax.Parameters.Index().Where(static one => one.Item.IsInput)
                .Select(one => scope.Resolver.Cast(ArgumentOf(one.Index), types[one.Index], CastContext.Assignment)),
        ];
        scope.Statement.Routines.Add(target);
        var given = target.Positions.Where((_, i) => syntax.Parameters[i].IsInput);
        return new(target, inputs, syntax.ReturnsSet ? SqlType.Record.ToArray() : result)
        {
            Defaults = [.. given.Index().Where(static one => one.Item < 0).Select(static one => one.Index)],
        };

        Expression ArgumentOf(int parameter)
        {
            var position = target.Positions[parameter];
            if (position < 0 && syntax.Parameters[parameter].BoundDefault is { } tree)
                return DefinitionLinker.LinkParameter(tree, scope.Statement);
            if (position < 0)
                return ViewBinder.Within(scope, offset: 0, inner => ExpressionBinder.Bind(syntax.Parameters[parameter].Default!, inner));
            return parameter == chosen.Spread ? scope.Resolver.Array([.. arguments[position..]], types[parameter]) : arguments[position];
        }
    }

    private static TableCall RowsOf(RoutineCall call)
    {
        var (syntax, type) = (call.Target.Routine.Syntax, call.Target.Result);
        var traits = syntax.ReturnsSet ? FunctionTraits.None : FunctionTraits.AcceptsNulls;
        var function = new TableFunction(syntax.Name, [call.Type], type, traits, Read)
        {
            ColumnName = syntax.Parameters.RemoveAll(static one => !one.IsOutput) is [var only] ? only.Name : null,
        };
        return new(function, [call], type);

        IEnumerable<SqlValue> Read(Invocation rows) => (syntax.ReturnsSet ? rows[0].AsArray : [rows[0]])
            .Select(row => type == SqlType.Record && rows.ResultType.Shape is { } listed && !row.IsNull ? As(listed, row) : row);
    }

    // Gives a row the names of a column definition list.
    private static SqlValue As(RecordShape listed, SqlValue row)
    {
        var record = RecordValue.Of(row);
        if (!record.Shape.Fields.Select(static one => one.Type.Plain).SequenceEqual(listed.Fields.Select(static one => one.Type.Plain)))
            throw new SqlException(SqlStates.DatatypeMismatch, "the rows of the function do not have the types of the list");
        return RecordValue.Create(listed, record.Values);
    }
}
