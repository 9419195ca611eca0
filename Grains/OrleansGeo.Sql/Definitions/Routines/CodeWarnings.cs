using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Finds the statements of a function or trigger that would fail when a call reaches them. A connection asks for these notices with
/// <c>plpgsql.extra_warnings</c>, because an ordinary migration creates a function before the tables that it uses. Pure.
/// </summary>
internal sealed class CodeWarnings(DefinitionCatalog catalog, EvaluationContext context)
{
    private const string Setting = "plpgsql.extra_warnings";

    private bool AreWanted => catalog.Connection?.Settings.GetValueOrDefault(Setting) == "all";

    /// <summary>Returns the notices of a function. Those of a trigger function need its table, so they come with each trigger.</summary>
    public IEnumerable<string> OfRoutine(string schema, RoutineSyntax routine)
    {
        if (!AreWanted || routine.Result is { IsTrigger: true })
        {
            return [];
        }

        var names = catalog.ForRoutine(routine);
        var types = DeclaredTypes.OfParameters(routine, names);
        return Distinct(ReasonsOf(Bind(new(new(schema, 0, routine), types, DeclaredTypes.OfResult(routine, types, names)), null)));
    }

    /// <summary>Returns the notices of a trigger, also for the functions that it calls.</summary>
    public IEnumerable<string> OfTrigger(TableDescriptor table, TriggerSpec trigger)
    {
        if (!AreWanted)
        {
            return [];
        }

        var first = new BoundTrigger(new(table, trigger.Events[0], []), StoredTriggers.Describe(table), trigger, catalog.Objects);
        var (calls, reasons) = (new List<BoundRoutine> { first.CallFor(null, null) }, new List<string>());
        for (var i = 0; i < calls.Count; i++)
        {
            var code = Bind(calls[i], i == 0 ? new(table, trigger.OldTable, trigger.NewTable) : null);
            var own = ReasonsOf(code).Concat(code.Statements.Select(one => ReasonInTrigger(one, table, trigger)).OfType<string>());
            reasons.AddRange(own.Select(reason => $"{reason} (in {calls[i].Routine.Syntax.Name})"));
            calls.AddRange(code.Calls.DistinctBy(KeyOf).ExceptBy([.. calls.Select(KeyOf)], KeyOf)
                .Where(static call => call.Routine.Syntax.Aggregate is null));
        }

        return Distinct(reasons);

        static (string, string, int) KeyOf(BoundRoutine call) => (call.Routine.Schema, call.Routine.Syntax.Name, call.Routine.Id);
    }

    private static IEnumerable<string> Distinct(IEnumerable<string> reasons) =>
        reasons.Distinct(StringComparer.Ordinal).Select(BodyCheck.NoticeOf);

    private static IEnumerable<string> ReasonsOf(CodeBinding code)
    {
        var createsTables = code.HasDynamicStatements || code.Statements.Exists(static one => one is DefinitionStatement);
        foreach (var error in code.Errors.Concat(code.Statements.Select(CodeRules.RefusalOf).OfType<SqlException>()))
        {
            yield return createsTables && error.State == SqlStates.UndefinedTable
                ? "it may create some of its tables, so the statements that use those were not checked"
                : error.Message;
        }

        if (code.HasUnknownTypes && code.Errors is [] && !code.HasDynamicStatements)
        {
            yield return "only a call tells the types of some variables, so the statements that use those were not checked";
        }

        if (code.HasDynamicStatements)
        {
            yield return "the statements of EXECUTE are known only when it runs, so they were not checked";
        }
    }

    private CodeBinding Bind(BoundRoutine call, TransitionNames? transitions) =>
        CodeBinding.Of(call, catalog.ForRoutine(call.Routine.Syntax, transitions), context);

    private bool Writes(QueryStatement query, TableDescriptor table) =>
        query.Writes.Any(write => CalledRoutines.Find(write.Table, catalog.Path, catalog.ForQueries())?.Identity == table.Identity);

    private string? ReasonInTrigger(SqlStatement statement, TableDescriptor table, TriggerSpec trigger) => statement switch
    {
        QueryStatement query when trigger.IsBefore && table.Spec.View is null && Writes(query, table) =>
            "a BEFORE trigger can write its own table only for the rows of a plain INSERT, UPDATE or DELETE; use an AFTER trigger",
        _ => null,
    };
}
