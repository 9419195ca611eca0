using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Procedures;

/// <summary>Checks the body of a new routine: its syntax, and for a function in SQL also its names and its result.</summary>
internal static class BodyCheck
{
    /// <summary>Throws the first mistake. Returns a notice for each unsupported feature, which fails when a call reaches it.</summary>
    public static IEnumerable<string> Run(RoutineSyntax routine, ISqlCatalog catalog, EvaluationContext context)
    {
        var (code, types) = (CodeParser.Parse(routine), DeclaredTypes.OfParameters(routine, catalog));
        foreach (var declaration in code.Body.Declarations.Where(static one => one.Like is null))
        {
            At(routine, () => DeclaredTypes.Bind(declaration.Type, catalog));
        }

        // The catalog does not have the routine yet.
        var isRecursive = CodeOutline.Of(routine.Body).Calls.Any(call => call.Name == routine.Name);
        if (routine.Language == RoutineSyntax.Sql && !types.Any(DeclaredTypes.IsPolymorphic) && !isRecursive)
        {
            At(routine, () => BindSql(code, types, DeclaredTypes.OfResult(routine, types, catalog), catalog, context));
        }

        var missing = code.Statements.SelectMany(static sql => sql.Parsed).OfType<QueryStatement>().SelectMany(static query => query.Calls)
            .Where(call => call.Schema is null or "pg_catalog" && call.Name != routine.Name)
            .Where(call => Overloads.IsUnsupported(call.Name) && !RoutineBinder.Find(call, catalog, catalog.Path).Any())
            .Select(static call => Alternatives.Refusal($"the function {call.Name}"));
        return code.Statements.Select(static sql => sql.Refusal).OfType<SqlException>().Concat(missing)
            .Select(static refusal => NoticeOf(refusal.Message)).Distinct(StringComparer.Ordinal);
    }

    /// <summary>Returns the notice for a reason why a call can fail.</summary>
    public static string NoticeOf(string reason) => $"a call can fail: {reason}";

    private static void At(RoutineSyntax routine, Action check)
    {
        try
        {
            check();
        }
        catch (SqlException failure)
        {
            throw new SqlException(failure.State, failure.Message, routine.BodyOffset);
        }
    }

    private static void BindSql(Code code, ImmutableArray<SqlType> types, SqlType result, ISqlCatalog catalog, EvaluationContext context)
    {
        using var frame = new Frame(code, new(context));
        foreach (var (variable, type) in code.Given.Zip(types))
        {
            frame.Define(variable, type);
        }

        foreach (var step in code.Body.Steps)
        {
            var sql = step is Step.ReturnRows last ? last.Query : ((Step.Run)step).Command.Sql;
            var query = sql.Require()[0] as QueryStatement;

            // A sequence that a parameter names needs the value.
            if (query is { SequenceCalls.IsEmpty: false })
            {
                continue;
            }

            SqlType[] parameters = [.. sql.Uses.Select(use => frame.Read(use).Type)];
            var columns = query is null ? [] : Binder.Bind(query, catalog, parameters, context).Columns;
            if (step is Step.ReturnRows)
            {
                if (columns.IsEmpty)
                {
                    throw ResultRules.NoRows();
                }

                ResultRules.CheckSql([.. columns.Select(static one => one.Type)], result);
            }
        }
    }
}
