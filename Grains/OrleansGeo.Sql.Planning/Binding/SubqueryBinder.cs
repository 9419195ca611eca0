using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds queries within expressions.</summary>
internal static class SubqueryBinder
{
    public static Expression Bind(SubquerySyntax syntax, Scope scope)
    {
        // Each binding has new columns, so only the text can show that a key is a subquery of the select list.
        var isKey = scope.Clause == Clause.OrderBy || scope.Clause == Clause.GroupBy || scope.Clause == Clause.DistinctOn;
        if (!isKey && scope.Clause != Clause.Select)
            return BindNew(syntax, scope);
        scope.Budget.SpendOnText(syntax.Text.Length, syntax.Offset);
        var key = (syntax.Form, syntax.Text.ToString());
        if (isKey && scope.Level.Subqueries.TryGetValue(key, out var known))
        {
            // Both texts must get the same changes.
            if (scope.Statement.NewView is not null)
                BindNew(syntax, scope);
            scope.Budget.Measure(known, syntax.Offset);
            return known;
        }
        var subquery = BindNew(syntax, scope);
        scope.Level.Subqueries.TryAdd(key, subquery);
        return subquery;
    }

    public static Expression BindQuantified(QuantifiedQuerySyntax syntax, Scope scope)
    {
        var (rows, test) = BindTest(syntax.Symbol, syntax.Left, syntax.Subquery, scope);
        return syntax.IsAll
            ? new Not(new Subquery(SubqueryKind.Any, rows.Plan, SqlType.Boolean, Negate(test)))
            : new Subquery(SubqueryKind.Any, rows.Plan, SqlType.Boolean, test);
    }

    /// <summary>Binds a comparison of a row with the only row of a query.</summary>
    public static Expression BindRowComparison(string symbol, RowSyntax left, SubquerySyntax right, Scope scope)
    {
        var (rows, test) = BindTest(symbol, left, right, scope);
        var column = scope.EnterQuery().AddColumn(ResultNames.Unnamed, SqlType.Boolean);
        return new Subquery(SubqueryKind.Scalar, new ProjectNode(rows.Plan, [new(column, test)]), SqlType.Boolean);
    }

    // So that <> ALL has the same plan as NOT IN.
    private static Expression Negate(Expression test) => test switch
    {
        Comparison { Operator: ComparisonOperator.NotEqual } unequal => unequal with { Operator = ComparisonOperator.Equal },
        _ => new Not(test),
    };

    private static Subquery BindNew(SubquerySyntax syntax, Scope scope)
    {
        var rows = BindQuery(syntax, scope);
        if (syntax.Form == SubqueryForm.Exists)
            return new(SubqueryKind.Exists, rows.Plan, SqlType.Boolean);
        if (rows.Columns is not [var column])
            throw new SqlException(SqlStates.SyntaxError, "subquery must return only one column");
        scope.Statement.ResolvedNames[syntax.Offset] = column.Name;
        if (syntax.Form == SubqueryForm.Scalar)
            return new(SubqueryKind.Scalar, rows.Plan, column.Type);
        if (column.Type.Element is not null)
            throw SqlException.Unsupported("an array of more than one dimension");
        return new(SubqueryKind.Array, rows.Plan, column.Type.ToArray());
    }

    private static (BoundRows Rows, Expression Test) BindTest(string symbol, ExpressionSyntax left, SubquerySyntax right, Scope scope)
    {
        var rows = BindQuery(right, scope);
        var fields = left is RowSyntax row ? RowBinder.BindFields(row, scope) : [ExpressionBinder.Bind(left, scope)];
        if (fields.Length != rows.Columns.Length)
            throw new SqlException(SqlStates.SyntaxError, $"subquery has {rows.Columns.Length} columns, but needs {fields.Length}");
        return (rows, RowComparison.Build(symbol, fields, [.. rows.Columns.Select(column => column.Reference)], scope, right.Offset));
    }

    public static BoundRows BindQuery(SubquerySyntax syntax, Scope scope)
    {
        if (scope.Clause == Clause.AsOfSystemTime)
            throw SqlException.Unsupported("a subquery in AS OF SYSTEM TIME");
        var use = syntax.Form == SubqueryForm.Exists ? QueryUse.Existence : QueryUse.Rows;
        var rows = QueryBinder.Bind(syntax.Query, scope with { RecursionBarrier = "a subquery" }, use: use);
        scope.Budget.Measure(rows.Plan, syntax.Offset);
        return rows;
    }
}
