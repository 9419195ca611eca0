namespace OrleansGeo.Expressions;

/// <summary>Chooses among the overloads of a name, by the steps in sections 10.2 and 10.3 of PostgreSQL's manual.</summary>
internal static class Overloads
{
    private const int ArgumentsMax = 100;

    /// <summary>True for a function or operator that PostgreSQL has, and OrleansGeo lacks.</summary>
    public static bool IsUnsupported(string name) =>
        FunctionCatalog.BuiltIn.Find(name).Count == 0 && (PostgresNames.Contains(name) || DigestFunctions.IsMissing(name));

    /// <summary>Returns the overload, and its parameters and result with polymorphic types replaced.</summary>
    public static (Routine Routine, SqlType[] Parameters, SqlType Result) Choose(
        string name, SqlType[] given, bool isOperator, IEnumerable<Routine>? ofUsers = null)
    {
        if (given.Length > ArgumentsMax)
        {
            throw new SqlException(SqlStates.TooManyArguments, $"cannot pass more than {ArgumentsMax} arguments to a function");
        }

        var arguments = Array.ConvertAll(given, type => type.Plain);
        var candidates = FunctionCatalog.BuiltIn.Find(name).Where(routine => routine.IsOperator == isOperator
            && !LacksEnum(routine, arguments)
            && (routine.Parameters.Length == arguments.Length || (routine.IsVariadic && routine.Parameters.Length < arguments.Length)))
            .ToList();
        candidates.AddRange([.. (ofUsers ?? []).Where(own => !candidates.Exists(other => other.Parameters.SequenceEqual(own.Parameters)))]);
        var chosen = FindExact(candidates, arguments, isOperator);
        if (chosen is null)
        {
            candidates.RemoveAll(routine => !Accepts(routine, arguments));
            if (candidates.Count == 0)
            {
                throw Missing(name, arguments, isOperator);
            }

            chosen = FindBest(candidates, arguments)
                ?? throw new SqlException(SqlStates.AmbiguousFunction, $"{Describe(name, arguments, isOperator)} is not unique");
        }

        if (chosen is UnsupportedRoutine)
        {
            throw SqlException.Unsupported(Describe(name, arguments, isOperator));
        }

        var binding = PolymorphicBinding.Find(chosen, arguments)!.WithDomains(chosen, given);
        var parameters = arguments.Select((type, i) => chosen.ParameterAt(i) == SqlType.Any ? type
            : binding.Replace(chosen.ParameterAt(i)) is var parameter && type.IsVector && type.Element == parameter.Element ? type
            : parameter);
        return (chosen, [.. parameters], binding.Replace(chosen.Result));
    }

    private static Routine? FindExact(List<Routine> candidates, SqlType[] arguments, bool isOperator)
    {
        var sought = isOperator && arguments is [var left, var right] && IsUnknown(left) != IsUnknown(right)
            ? IsUnknown(left) ? [right, right] : [left, left] : arguments;
        return candidates.Find(routine => routine.Parameters.SequenceEqual(sought));
    }

    private static bool Accepts(Routine routine, SqlType[] arguments) =>
        Count(routine, arguments, (argument, parameter) =>
            parameter.Category() == TypeCategory.Pseudo
                || Conversions.Exists(argument, parameter, CastContext.Implicit)) == arguments.Length
        && PolymorphicBinding.Find(routine, arguments) is not null;

    private static Routine? FindBest(List<Routine> candidates, SqlType[] arguments)
    {
        KeepMost(candidates, arguments, (argument, parameter) => argument == parameter);
        KeepMost(candidates, arguments, (argument, parameter) =>
            argument == parameter || (parameter.IsPreferred() && parameter.Category() == argument.Category()));
        candidates = NarrowByUnknowns(candidates, arguments);
        if (candidates.Count > 1 && arguments.Where(type => !IsUnknown(type)).Distinct().ToList() is [var known])
        {
            var assumed = Array.ConvertAll(arguments, _ => known);
            candidates.RemoveAll(routine => !Accepts(routine, assumed));
        }

        // PostgreSQL cannot choose between json and jsonb for an unknown literal. Programs rely on jsonb here.
        if (candidates.Count > 1 && !arguments.Contains(SqlType.Json))
        {
            candidates.RemoveAll(routine => routine.Parameters.Contains(SqlType.Json));
        }

        return candidates is [var single] ? single : null;
    }

    /// <summary>An unknown literal prefers strings, or else the only category that is offered, and then its preferred type.</summary>
    private static List<Routine> NarrowByUnknowns(List<Routine> candidates, SqlType[] arguments)
    {
        var kept = candidates.ToList();
        foreach (var i in Enumerable.Range(0, arguments.Length).Where(i => IsUnknown(arguments[i])))
        {
            var offered = candidates.ConvertAll(routine => routine.ParameterAt(i));
            var category = offered.Exists(type => type.IsString) ? TypeCategory.String : offered[0].Category();
            if (category != TypeCategory.String && offered.Exists(type => type.Category() != category))
            {
                return candidates;
            }

            var hasPreferred = offered.Exists(type => type.Category() == category && type.IsPreferred());
            kept.RemoveAll(routine =>
                routine.ParameterAt(i).Category() != category || (hasPreferred && !routine.ParameterAt(i).IsPreferred()));
        }

        return kept.Count > 0 ? kept : candidates;
    }

    private static void KeepMost(List<Routine> candidates, SqlType[] arguments, Func<SqlType, SqlType, bool> matches)
    {
        var most = candidates.Max(routine => Count(routine, arguments, matches));
        candidates.RemoveAll(routine => Count(routine, arguments, matches) < most);
    }

    private static int Count(Routine routine, SqlType[] arguments, Func<SqlType, SqlType, bool> matches) =>
        arguments.Where((argument, i) => matches(argument, routine.ParameterAt(i))).Count();

    // Unknown literals alone choose no enum.
    private static bool LacksEnum(Routine routine, SqlType[] arguments) =>
        routine.Parameters is [{ Kind: TypeKind.AnyEnum }, ..] && !Array.Exists(arguments, static type => type.Kind == TypeKind.Enum);

    private static bool IsUnknown(SqlType type) => type.Kind == TypeKind.Unknown;

    private static SqlException Missing(string name, SqlType[] arguments, bool isOperator) =>
        IsUnsupported(name)
            ? Alternatives.Refusal($"the {(isOperator ? "operator" : "function")} {name}")
            : new(SqlStates.UndefinedFunction, $"{Describe(name, arguments, isOperator)} does not exist");

    private static string Describe(string name, SqlType[] arguments, bool isOperator) =>
        !isOperator ? $"function {name}({string.Join(", ", arguments.Select(type => type.Name))})"
        : arguments is [var left, var right] ? $"operator {left.Name} {name} {right.Name}" : $"operator {name} {arguments[0].Name}";
}
