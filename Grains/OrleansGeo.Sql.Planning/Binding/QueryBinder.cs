using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A bound query. Its plan has exactly these columns, in this order, and their ids differ.</summary>
internal sealed record BoundRows(PlanNode Plan, ImmutableArray<PlanColumn> Columns)
{
    /// <summary>
    /// Empty, or for each column the literal without a type that it consists of, or null. Such a column is text, unless a set operation
    /// gives the literal another type.
    /// </summary>
    public ImmutableArray<Expression?> Literals { get; init; } = [];

    /// <summary>Empty, or for each column whether its collation comes from a COLLATE in the select list.</summary>
    public ImmutableArray<bool> HasCollate { get; init; } = [];

    public DerivedCollation CollationAt(int index) => new(Columns[index].Type.Collation, HasCollate.ElementAtOrDefault(index));

    public Expression ValueAt(int index) => (Literals.IsEmpty ? null : Literals[index]) ?? Columns[index].Reference;
}

/// <summary>Binds a query of any kind.</summary>
internal static class QueryBinder
{
    /// <summary>Binds a query within the scope.</summary>
    /// <param name="defined">The query of a WITH clause that this one defines, or null.</param>
    public static BoundRows Bind(QuerySyntax query, Scope outer, CommonTable? defined = null, QueryUse use = QueryUse.Rows)
    {
        outer.Budget.Enter(query.Offset);
        try
        {
            return query.With is { } with
                ? CommonTable.BindWith(with, outer, scope => BindBody(query, scope.EnterQuery(use), defined))
                : BindBody(query, outer.EnterQuery(use), defined);
        }
        catch (SqlException error) when (error.Offset is null)
        {
            throw error.At(query.Offset);
        }
        finally
        {
            outer.Budget.Leave();
        }
    }

    private static BoundRows BindBody(QuerySyntax query, Scope scope, CommonTable? defined)
    {
        if (query is SelectSyntax select)
            return SelectBinder.Bind(select, scope);
        if (query is CopyTableSyntax copy)
            return SelectBinder.Bind(CopyBinder.QueryOf(copy, scope), scope);
        if (query is WriteSyntax write)
            return WriteBinder.Bind(write, scope);
        if (query is SetConstraintsSyntax)
            return SelectBinder.Bind(new([], query.Offset), scope);
        Locking.Check(query, scope);
        var rows = query is SetOperationSyntax set ? SetOperationBinder.Bind(set, scope, defined) : BindValues((ValuesSyntax)query, scope);
        if (query is { OrderBy.IsEmpty: true, Limit: null, Skip: null })
            return rows;
        if (defined is { IsRecursive: true })
            throw SqlException.Unsupported("ORDER BY, LIMIT or OFFSET in a recursive query", query.Offset);
        var relation = FromBinder.Expose(null, rows.Columns, null, scope, query.Offset);
        var inner = scope with { Relations = [relation] };
        var targets = new TargetList(relation.Columns, inner);
        var ordering = Ordering.Bind(query, targets);
        if (query is SetOperationSyntax && targets.Count > targets.VisibleCount)
            throw SqlException.Unsupported("an expression in the ORDER BY of a set operation", query.OrderBy[0].Expression.Offset);
        var limit = Ordering.BindLimit(query, query is SetOperationSyntax ? scope : inner);
        return SelectBinder.Finish(rows.Plan, new Grouping(inner, sets: null), having: null, targets, ordering, limit, locked: []);
    }

    private static BoundRows BindValues(ValuesSyntax values, Scope scope)
    {
        var inner = scope with { Clause = Clause.Values };
        var rows = new List<Expression[]>();
        foreach (var row in values.Rows)
        {
            rows.Add([.. row.SelectMany(item => TargetList.BindItem(new(item, null), inner)).Select(item => item.Value)]);
            BindingBudget.CheckListLength(rows[^1].Length, row[0].Offset);
            if (rows[^1].Length != rows[0].Length)
                throw new SqlException(SqlStates.SyntaxError, "VALUES lists must all be the same length", row[0].Offset);
        }
        var types = rows[0].Select((_, index) => Resolver.CommonType(rows.ConvertAll(row => row[index].Type), "VALUES")
            .WithCollation(DerivedCollation.Of(rows.Select(row => row[index])).Collation)).ToList();
        ImmutableArray<PlanColumn> columns = [.. types.Select((type, index) => scope.AddColumn($"column{index + 1}", type))];
        ImmutableArray<Expression> Convert(Expression[] row) =>
            [.. row.Zip(types, (value, type) => scope.Resolver.Cast(value, type, CastContext.Implicit))];
        return new(new ValuesNode(columns, [.. rows.Select(Convert)]), columns);
    }
}
