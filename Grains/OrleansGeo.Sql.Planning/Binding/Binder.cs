using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Resolves the names and types of a statement, and builds its logical plan. Errors have PostgreSQL's SQLSTATE and an offset.
/// </summary>
internal static class Binder
{
    /// <summary>Binds a query. The plan holds only for these parameters and this time, because literals are read now.</summary>
    /// <param name="parameterTypes">
    /// The types of the parameters of <paramref name="context"/>. One of the type unknown is read like a quoted literal with its text.
    /// </param>
    public static BoundQuery Bind(
        QueryStatement statement, ISqlCatalog catalog, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context) =>
        Bind(statement, catalog, parameterTypes, context, markedItems: null);

    /// <summary>Binds the argument of AS OF SYSTEM TIME, which may have neither columns nor subqueries.</summary>
    public static Expression BindAsOfSystemTime(ExpressionSyntax time, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context) =>
        ExpressionBinder.Bind(time, Scope.Outermost(new(catalog: null, parameterTypes, context)) with { Clause = Clause.AsOfSystemTime });

    private static BoundQuery Bind(
        QueryStatement statement, ISqlCatalog catalog, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context,
        HashSet<int>? markedItems)
    {
        var binding = new BindingContext(catalog, parameterTypes, context)
        {
            AsOfSystemTime = statement.AsOfSystemTime,
            Writes = statement.Writes,
            MarkedItems = markedItems,
            Variables = statement.Variables,
        };
        var query = QueryBinder.Bind(statement.Query, Scope.Outermost(binding));

        // FROM is bound before the expressions that use its rows. A marker for every item would hide scans from the optimiser.
        if (binding.MissingMarkers is { } missing)
        {
            if (markedItems is not null)
                throw SqlException.Unsupported("this use of a whole row after an outer join", statement.Offset);
            return Bind(statement, catalog, parameterTypes, context, missing);
        }

        binding.Budget.Measure(query.Plan, statement.Offset);
        return new(query.Plan, query.Columns, binding.Columns.Count)
        {
            SequenceTables = [.. binding.SequenceTables.Values],
            Sources = [.. query.Columns.Select(column => binding.Columns.SourceOf(column.Reference))],
            ChangesSequences = binding.ChangesSequences,
            SetsSequences = binding.SetsSequences,
            ReadsChangedValue = SequenceBinder.ReadsChangedValue(binding, statement.Offset),
            LocksRows = binding.LocksRows,
            Routines = [.. binding.Routines],
            ViewWrites = binding.ViewWrites,
            ReadsDefinitions = binding.Resolver.UsedTraits.HasFlag(FunctionTraits.ReadsDefinitions),
        };
    }

    /// <summary>Binds an argument of EXECUTE, which may have neither columns nor subqueries.</summary>
    public static Expression BindArgument(
        ExpressionSyntax value, SqlType type, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context) => ExpressionBinder.BindAs(
        value,
        Scope.Outermost(new(catalog: null, parameterTypes, context)) with
        {
            Clause = new("EXECUTE parameters") { Types = (schema, name) => context.Catalog?.FindType(schema, name) },
        },
        type, "EXECUTE");
}
