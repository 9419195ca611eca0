namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Writes the definition of a routine in the layout of pg_get_functiondef.</summary>
internal static class RoutinePrinter
{
    /// <summary>Returns the statement that creates a routine.</summary>
    /// <param name="routine">The definition.</param>
    /// <param name="schema">Null for a name without one.</param>
    public static string Print(RoutineSyntax routine, string? schema)
    {
        var name = (schema is null ? "" : $"{Identifiers.Quote(schema)}.") + Identifiers.Quote(routine.Name);
        if (routine.Aggregate is { } aggregate)
        {
            var parameters = routine.Parameters.IsEmpty ? "*" : ParametersOf(routine, withDefaults: false);
            return $"CREATE OR REPLACE AGGREGATE {name}({parameters}) ({OptionsOf(aggregate)}) RETURNS {ResultOf(routine)}";
        }

        string?[] lines =
        [
            $"CREATE OR REPLACE {routine.Kind.ToUpperInvariant()} {name}({ParametersOf(routine, withDefaults: true)})",
            routine.IsProcedure ? null : $" RETURNS {ResultOf(routine)}",
            $" LANGUAGE {routine.Language}",
            string.Concat(OptionsOf(routine).OfType<string>().Select(static option => $" {option}")),
            routine.SearchPath is { } path ? $" SET search_path TO {string.Join(", ", SchemasOf(path))}" : null,
            .. routine.Settings.Select(static one =>
                $" SET {Identifiers.Quote(one.Name)} TO '{one.Value.Replace("'", "''", StringComparison.Ordinal)}'"),
            $"AS {Quote(routine.Body, routine.Kind)}",
        ];
        return string.Concat(lines.Where(static line => !string.IsNullOrEmpty(line)).Select(static line => $"{line}\n"));
    }

    public static string ParametersOf(RoutineSyntax routine, bool withDefaults) => string.Join(", ", routine.Parameters
        .Where(static one => one.Mode != ParameterMode.Table)
        .Select(one => (one.Mode == ParameterMode.In && !routine.IsProcedure ? "" : $"{one.Mode.ToString().ToUpperInvariant()} ")
            + NameAndTypeOf(one) + (withDefaults && one.DefaultText is { } value ? $" DEFAULT {value}" : "")));

    public static string ResultOf(RoutineSyntax routine)
    {
        var columns = routine.Parameters.RemoveAll(static one => one.Mode != ParameterMode.Table);
        return columns.IsEmpty ? (routine.ReturnsSet ? "SETOF " : "") + routine.Result!.Text
            : $"TABLE({string.Join(", ", columns.Select(NameAndTypeOf))})";
    }

    private static string NameAndTypeOf(RoutineParameter parameter) =>
        parameter.Name is { } name ? $"{Identifiers.Quote(name)} {parameter.Type.Text}" : parameter.Type.Text;

    private static IEnumerable<string> SchemasOf(string path) =>
        (SearchPath.TrySplit(path) ?? []).DefaultIfEmpty("").Select(Identifiers.QuoteText);

    private static string OptionsOf(AggregateSyntax aggregate) => $"SFUNC = {TextOf(aggregate.Step)}, STYPE = {aggregate.State.Text}"
        + (aggregate.Final is { } final ? $", FINALFUNC = {TextOf(final)}" : "")
        + (aggregate.Initial is { } initial ? $", INITCOND = {Identifiers.QuoteText(initial)}" : "");

    private static string TextOf(RoutineReference function) =>
        $"{Identifiers.Quote(function.RoutineName.Schema!)}.{Identifiers.Quote(function.Name.Name.Text)}"
        + (function.Parameters is { } inputs ? $"({string.Join(", ", inputs.Select(static one => one.Type.Text))})" : "");

    private static string?[] OptionsOf(RoutineSyntax routine) =>
    [
        routine.Volatility == Volatility.Volatile ? null : routine.Volatility.ToString().ToUpperInvariant(),
        routine.Parallel == "unsafe" ? null : $"PARALLEL {routine.Parallel.ToUpperInvariant()}",
        routine.IsStrict ? "STRICT" : null,
        routine.IsSecurityDefiner ? "SECURITY DEFINER" : null,
        routine.IsLeakproof ? "LEAKPROOF" : null,
        routine.Cost is null or "100" ? null : $"COST {routine.Cost}",
        routine.Rows is null or "1000" ? null : $"ROWS {routine.Rows}",
    ];

    private static string Quote(string body, string tag)
    {
        var longest = body.Split($"${tag}").Skip(1).Select(static rest => rest.TakeWhile(static c => c == 'x').Count() + 1);
        tag += new string('x', longest.DefaultIfEmpty().Max());
        return $"${tag}${body}${tag}$";
    }
}
