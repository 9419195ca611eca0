using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Checks the parameters, the result and the options of a new routine.</summary>
internal static class RoutineRules
{
    private const int ParametersMax = 100;

    /// <summary>Returns the definition as it is stored: each type has its one name, and each function has a result.</summary>
    public static RoutineSyntax Normalize(RoutineSyntax routine, ISqlCatalog catalog, EvaluationContext context)
    {
        DeclaredType Normal(DeclaredType type) => TypeOf(DeclaredTypes.TextOf(type, catalog));
        routine = routine with
        {
            Parameters = [.. routine.Parameters.Select(one => one with { Type = Normal(one.Type) })],
            Result = routine.Result is { } result ? Normal(result) : null,
        };
        routine = routine.Aggregate is { } aggregate ? NormalizeAggregate(routine, aggregate, catalog, context) : routine;
        routine = routine.IsProcedure ? routine : routine with { Result = ResultOf(routine) };
        var types = DeclaredTypes.OfParameters(routine, catalog);
        CheckOptions(routine);
        CheckParameters(routine, types);
        CheckPolymorphism(routine, types, DeclaredTypes.OfResult(routine, types, catalog));
        var scope = Scope.Outermost(new(catalog, [], context)) with { Clause = new("DEFAULT expressions") };
        foreach (var (parameter, type) in routine.Parameters.Zip(types).Where(static one => one.First.Default is not null))
        {
            if (DeclaredTypes.IsPolymorphic(type))
                throw SqlException.Unsupported("a default of a polymorphic parameter");
            ExpressionBinder.BindAs(parameter.Default!, scope, type, "DEFAULT");
        }

        return routine;
    }

    public static void CheckOptions(RoutineSyntax routine)
    {
        Require(
            !routine.IsProcedure || routine is { Volatility: Volatility.Volatile, IsStrict: false, IsLeakproof: false, Cost: null },
            "a procedure cannot have the options of a function");
        if (new[] { routine.Cost, routine.Rows }.Any(static text => text is not null && SqlType.Real.Parse(text, new()).AsDouble <= 0))
            throw new SqlException(SqlStates.InvalidParameterValue, "COST and ROWS must be positive");
        if (routine is { Rows: not null, ReturnsSet: false })
            throw new SqlException(SqlStates.InvalidParameterValue, "ROWS needs a function that returns a set");
    }

    /// <summary>Refuses a replacement that would break the callers of a routine.</summary>
    public static void CheckReplacement(RoutineSyntax before, RoutineSyntax after)
    {
        const string Advice = "; drop it first";
        if (before.Kind != after.Kind)
            throw new SqlException(SqlStates.WrongObjectType, $"the {before.Kind} \"{before.Name}\" has these arguments{Advice}");
        Require(
            before.ReturnsSet == after.ReturnsSet && ColumnsOf(before).SequenceEqual(ColumnsOf(after)),
            $"cannot change the return type of an existing {before.Kind}{Advice}");
        foreach (var (one, other) in before.Parameters.Where(IsInput).Zip(after.Parameters.Where(IsInput)))
        {
            Require((one.Name ?? other.Name) == other.Name, $"cannot change the name of the parameter \"{one.Name}\"{Advice}");
            Require(one.Default is null || other.Default is not null, $"cannot remove the default of a parameter{Advice}");
        }
    }

    // The functions of a polymorphic aggregate are tried with uuid, which converts to no other type.
    private static RoutineSyntax NormalizeAggregate(
        RoutineSyntax routine, AggregateSyntax aggregate, ISqlCatalog catalog, EvaluationContext context)
    {
        var (types, state) = (DeclaredTypes.OfParameters(routine, catalog), TypeOf(DeclaredTypes.TextOf(aggregate.State, catalog)));
        var (stateType, sample) = (DeclaredTypes.Bind(state, catalog), new PolymorphicBinding(SqlType.Uuid, SqlType.Uuid));
        CheckPolymorphism(routine, types, stateType);

        // pg_type lacks the rows of tables, so a dump could not name one.
        if (stateType.HasRecords)
            throw SqlException.Unsupported("a row as the state of an aggregate");
        var tried = types.Insert(0, stateType).Select(type => DeclaredTypes.IsPolymorphic(type) ? sample.Replace(type) : type);
        var fold = FoldBinder.Bind(aggregate, [.. tried], new(catalog, [], context));
        Require(
            !fold.SkipsNulls || aggregate.Initial is not null || (!types.IsEmpty && FoldBinder.AreAlike(types[0], stateType)),
            "a strict SFUNC needs INITCOND, unless the first argument has the type of the state");
        _ = aggregate.Initial is null || DeclaredTypes.IsPolymorphic(stateType) ? default : stateType.Parse(aggregate.Initial, context);
        var final = aggregate.Final is null ? null : Pin(aggregate.Final, fold.Final);
        var declared = (fold.Final as RoutineCall)?.Target.Routine.Syntax.Result;
        var isOpen = types.Any(DeclaredTypes.IsPolymorphic) && (fold.Final.Type.Element ?? fold.Final.Type).Kind == TypeKind.Uuid;
        return routine with
        {
            Aggregate = new(Pin(aggregate.Step, fold.Step), state, final, aggregate.Initial),
            Result = final is null ? state
                : isOpen ? PolymorphicLike(types.First(DeclaredTypes.IsPolymorphic), isArray: fold.Final.Type.Element is not null)
                : fold.Final.Type.HasRecords && declared is not null ? declared
                : TypeOf(fold.Final.Type.Definition is null ? fold.Final.Type.Plain.Name : fold.Final.Type.QualifiedName),
        };
    }

    private static DeclaredType PolymorphicLike(SqlType input, bool isArray) => TypeOf(
        input.Kind >= TypeKind.AnyCompatible ? (isArray ? "anycompatiblearray" : "anycompatible") : isArray ? "anyarray" : "anyelement");

    // Later overloads and other search paths must not change the function of an aggregate.
    private static RoutineReference Pin(RoutineReference written, Expression call)
    {
        var own = (call as RoutineCall)?.Target.Routine;
        var schema = new Identifier(own?.Schema ?? BuiltInObjects.CatalogSchema, IsQuoted: true, Offset: 0);
        return written with { Name = written.Name with { Schema = schema }, Parameters = own?.Syntax.Parameters.RemoveAll(IsNoInput) };

        static bool IsNoInput(RoutineParameter parameter) => !parameter.IsInput;
    }

    private static bool IsInput(RoutineParameter parameter) => parameter.IsInput;

    private static DeclaredType TypeOf(string text) => DeclaredTypeParser.Parse(new(text));

    private static void Require(bool holds, string message)
    {
        if (!holds)
            throw new SqlException(SqlStates.InvalidFunctionDefinition, message);
    }

    private static IEnumerable<(string? Name, string Type)> ColumnsOf(RoutineSyntax routine)
    {
        var outputs = routine.Parameters.RemoveAll(static one => !one.IsOutput);
        return routine.IsProcedure || outputs.Length > 1 ? outputs.Select(static one => (one.Name, one.Type.Text))
            : [(null, ResultOf(routine).Text)];
    }

    private static DeclaredType ResultOf(RoutineSyntax function)
    {
        var implied = function.Parameters.RemoveAll(static one => !one.IsOutput) switch
        {
            [] => function.Result,
            [var only] => only.Type,
            _ => TypeOf("record"),
        };
        Require(implied is not null, "the function needs RETURNS, or an OUT parameter");
        Require((function.Result ?? implied!).Text == implied!.Text, $"the function must return {implied.Text}, as its OUT parameters do");
        Require(
            !implied.IsTrigger || function is { Language: RoutineSyntax.PlPgSql, Parameters: [] },
            "a trigger function needs the language plpgsql, and cannot have parameters");
        return implied;
    }

    private static void CheckParameters(RoutineSyntax routine, ImmutableArray<SqlType> types)
    {
        if (routine.Parameters.Count(IsInput) > ParametersMax)
            throw new SqlException(SqlStates.TooManyArguments, $"a {routine.Kind} can have {ParametersMax} arguments");
        BindingBudget.CheckListLength(types.Length, routine.BodyOffset);
        foreach (var (i, parameter) in routine.Parameters.Index())
        {
            var (earlier, isArgument) = (routine.Parameters[..i], parameter.IsInput || routine.IsProcedure);
            Require(parameter.IsInput || parameter.Default is null, "only an input parameter can have a default");
            Require(
                !isArgument || parameter.Default is not null || earlier.All(static one => one.Default is null),
                "the parameters after one with a default need defaults too");
            Require(!isArgument || earlier.All(static one => one.Mode != ParameterMode.Variadic), "VARIADIC must be the last input");
            Require(
                parameter.Mode != ParameterMode.Variadic
                || types[i].Kind is TypeKind.Array or TypeKind.AnyArray or TypeKind.AnyCompatibleArray,
                "a VARIADIC parameter must be an array");
            Require(
                parameter.Name is null || !earlier.Any(one =>
                    one.Name == parameter.Name && ((one.IsInput && parameter.IsInput) || (one.IsOutput && parameter.IsOutput))),
                $"parameter name \"{parameter.Name}\" used more than once");
        }
    }

    private static void CheckPolymorphism(RoutineSyntax routine, ImmutableArray<SqlType> types, SqlType result)
    {
        static IEnumerable<bool> FamiliesOf(IEnumerable<SqlType> some) =>
            some.Where(DeclaredTypes.IsPolymorphic).Select(static type => type.Kind >= TypeKind.AnyCompatible);
        Require(
            !FamiliesOf(types.Add(result)).Except(FamiliesOf(types.Where((_, i) => routine.Parameters[i].IsInput))).Any(),
            "a polymorphic result needs an input of its family of types");
    }
}
