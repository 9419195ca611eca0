using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The arguments of LIMIT and OFFSET.</summary>
internal readonly record struct RowLimit(Expression? Count, Expression? Skip, bool HasTies = false);

/// <summary>ORDER BY and DISTINCT of a query, as indexes into its <see cref="TargetList"/>.</summary>
internal sealed record Ordering(ImmutableArray<(int Target, OrderSyntax Syntax)> Keys, ImmutableArray<int> Distinct, bool IsDistinctOn)
{
    public static Ordering Bind(QuerySyntax query, TargetList targets)
    {
        var keys = query.OrderBy.Select(key => (Target: targets.FindOrAdd(key.Expression, Clause.OrderBy), Syntax: key));
        var ordering = new Ordering([.. keys.DistinctBy(key => key.Target)], [], IsDistinctOn: false);
        return query switch
        {
            SelectSyntax { IsDistinct: true } => ordering.WithDistinct(targets),
            SelectSyntax { DistinctOn.IsEmpty: false } select => ordering.WithDistinctOn(select.DistinctOn, targets),
            _ => ordering,
        };
    }

    public static RowLimit BindLimit(QuerySyntax query, Scope scope) => new(
        Skip: BindCount(query.Skip, scope with { Clause = Clause.Offset }),
        Count: BindCount(query.Limit is WithTiesSyntax ties ? ties.Count : query.Limit, scope with { Clause = Clause.Limit }),
        HasTies: query.Limit is WithTiesSyntax);

    /// <summary>Sorts the rows, and removes duplicates. As in PostgreSQL, nextval and its like follow the sort, except in a key.</summary>
    /// <param name="targets">Computes each target.</param>
    public PlanNode Apply(ProjectNode targets)
    {
        foreach (var key in Keys)
            RowVersion.RefuseOrder([targets.Items[key.Target].Value]);
        var late = targets.Items.Where((item, target) => !Keys.IsEmpty && item.Value.Contains(Effects.IsCall)
            && !Keys.Any(key => key.Target == target) && !Distinct.Contains(target)).Select(item => item.Column.Id).ToHashSet();
        if (late.Count == 0)
            return Apply(targets, targets.Columns);
        var early = targets.Items.Where(item => !late.Contains(item.Column.Id)).Concat(targets.Input.Columns.Select(Projection.Keep));
        return new ProjectNode(
            Apply(targets with { Items = [.. early.DistinctBy(item => item.Column.Id)] }, targets.Columns),
            [.. targets.Items.Select(item => late.Contains(item.Column.Id) ? item : Projection.Keep(item.Column))]);
    }

    /// <summary>Applies LIMIT and OFFSET to the sorted rows.</summary>
    /// <param name="columns">The column of each target.</param>
    public PlanNode Limit(PlanNode plan, RowLimit limit, ImmutableArray<PlanColumn> columns)
    {
        if (limit.HasTies && Keys.IsEmpty)
            throw new SqlException(SqlStates.SyntaxError, "WITH TIES needs ORDER BY");
        if (limit is { HasTies: true, Count: Constant { Value.IsNull: true } })
            throw new SqlException(SqlStates.InvalidLimit, "the count of WITH TIES must not be null");
        return limit is { Count: null, Skip: null } ? plan
            : new LimitNode(plan, limit.Count, limit.Skip) { Ties = limit.HasTies ? SortKeysOf(columns) : [] };
    }

    private ImmutableArray<SortKey> SortKeysOf(ImmutableArray<PlanColumn> columns) =>
        [.. Keys.Select(key => new SortKey(columns[key.Target].Reference, key.Syntax.IsDescending, key.Syntax.NullsFirst))];

    private PlanNode Apply(PlanNode plan, ImmutableArray<PlanColumn> columns)
    {
        PlanNode Sort(PlanNode input) => Keys.IsEmpty ? input : new SortNode(input, SortKeysOf(columns));
        PlanNode Deduplicate(PlanNode input) =>
            Distinct.IsEmpty ? input : new DistinctNode(input, [.. Distinct.Select(target => columns[target].Reference)]);
        return IsDistinctOn ? Deduplicate(Sort(plan)) : Sort(Deduplicate(plan));
    }

    private static Expression? BindCount(ExpressionSyntax? syntax, Scope scope)
    {
        if (syntax is null)
            return null;
        var count = ExpressionBinder.BindAs(syntax, scope, SqlType.BigInt, scope.Clause.Name);
        if (scope.Columns.Find(count, scope.Level, ColumnRole.Input) is not null)
        {
            throw new SqlException(
                SqlStates.InvalidColumnReference, $"argument of {scope.Clause.Name} must not contain variables", syntax.Offset);
        }

        return count;
    }

    private Ordering WithDistinct(TargetList targets)
    {
        if (Keys.FirstOrDefault(key => key.Target >= targets.VisibleCount).Syntax is { Expression.Offset: var offset })
        {
            throw new SqlException(
                SqlStates.InvalidColumnReference, "for SELECT DISTINCT, ORDER BY expressions must appear in select list", offset);
        }
        var count = targets.VisibleCount - (targets.Scope.Level.Traversed?.Columns.Length ?? 0);
        return this with { Distinct = [.. Enumerable.Range(0, count).Select(targets.MakeKnown)] };
    }

    private Ordering WithDistinctOn(ImmutableArray<ExpressionSyntax> keys, TargetList targets)
    {
        ImmutableArray<int> distinct = [.. keys.Select(key => targets.FindOrAdd(key, Clause.DistinctOn)).Distinct()];
        if (!Keys.Take(distinct.Length).All(key => distinct.Contains(key.Target)))
        {
            throw new SqlException(
                SqlStates.InvalidColumnReference, "SELECT DISTINCT ON expressions must match initial ORDER BY expressions", keys[0].Offset);
        }
        return this with { Distinct = distinct, IsDistinctOn = true };
    }
}
