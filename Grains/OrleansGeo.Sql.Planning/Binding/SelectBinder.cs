using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds a SELECT. It binds the clauses in PostgreSQL's order, so that the same one of several mistakes is reported.</summary>
internal static class SelectBinder
{
    public static BoundRows Bind(SelectSyntax select, Scope scope)
    {
        if (select.AsOfSystemTime is { Offset: var place } && !scope.Statement.Writes.IsEmpty)
            throw new SqlException(SqlStates.ReadOnlyTransaction, "a statement that writes cannot have AS OF SYSTEM TIME", place);
        if (select.AsOfSystemTime is { } time && !ReferenceEquals(time, scope.Statement.AsOfSystemTime))
            throw SqlException.Unsupported("AS OF SYSTEM TIME anywhere but in the first SELECT of the main query", time.Offset);
        PlanNode plan = ValuesNode.OneRow;
        var locked = new List<ScanNode>();
        if (select.From is not null)
        {
            var from = FromBinder.Bind(Locking.Inherit(select.From, select.Locks, scope), scope);
            (plan, scope) = (Locking.Mark(from.Plan, select.Locks, scope, locked), scope with { Relations = from.Relations });
        }
        WindowBinder.Define(select.Windows, scope);
        var targets = TargetList.Bind(select.Items, scope);
        if (select.Where is { } where)
            plan = new FilterNode(plan, ExpressionBinder.BindCondition(where, scope with { Clause = Clause.Where }, "WHERE"));
        var having = select.Having is null
            ? null
            : ExpressionBinder.BindCondition(select.Having, scope with { Clause = Clause.Having }, "HAVING");
        var ordering = Ordering.Bind(select, targets);
        var sets = select.GroupBy.IsEmpty && having is null ? null : new GroupingSets(select, targets);
        var limit = Ordering.BindLimit(select, scope);
        if (scope.Level is { SelfReferenceOffset: { } offset, Aggregates.Count: > 0 })
            throw new SqlException(SqlStates.InvalidRecursion, "aggregate functions are not allowed in a recursive term", offset);
        if (ordering.IsDistinctOn && scope.Level.SetFunctions.Count > 0)
            throw SqlException.Unsupported("a set-returning function in a query with DISTINCT ON", select.DistinctOn[0].Offset);
        Locking.Check(select, scope);

        // As in PostgreSQL, a row that follows a cycle must not be the one that stands for its duplicates.
        if (scope.Level is { Traversed.IsBeforeCycle: { } isBeforeCycle, WindowCalls.Count: 0 } && limit is { Count: null, Skip: null }
            && !ordering.IsDistinctOn && (sets is { AreSeveral: false } || (sets is null && select.IsDistinct)))
            plan = new FilterNode(plan, isBeforeCycle);
        var grouping = new Grouping(scope, sets);
        var rows = Finish(plan, grouping, having, targets, ordering, limit, locked);
        return sets is not ({ AreSeveral: true } or { Keys: [] }) && SkipsEffects(select, targets, limit)
            ? new(new ProjectNode(plan, []), [])
            : rows;
    }

    /// <summary>Builds the plan from the filtered rows of FROM to the result.</summary>
    /// <param name="locked">The scans whose rows are locked. The last column of each is the handle.</param>
    public static BoundRows Finish(
        PlanNode plan, Grouping grouping, Expression? having, TargetList targets, Ordering ordering, RowLimit limit, List<ScanNode> locked)
    {
        // All expressions are lifted first, because lifting can add keys to the grouping.
        var scope = targets.Scope;
        Func<Expression, Expression> known = scope.Level.Use == QueryUse.UntypedRows ? scope.Resolver.KnownForNow : scope.Resolver.Known;
        var values = targets.Items.Select((item, target) => grouping.LiftItem(known(item.Value), target)).ToList();
        having = having is null ? null : grouping.Lift(having);
        var windows = WindowBinder.Lift(scope.Level, grouping);
        var setFunctions = grouping.LiftSetFunctions();

        plan = grouping.Apply(plan);
        plan = having is null ? plan : new FilterNode(plan, having);
        plan = windows.Aggregate(plan, (input, window) => window with { Input = input });
        plan = Grouping.Expand(plan, setFunctions);
        var items = Project(targets, values).AddRange(locked.Select(scan => Projection.Keep(scan.Output[^1])));
        ImmutableArray<PlanColumn> columns = [.. items.Select(item => item.Column)];
        plan = ordering.Apply(new ProjectNode(plan, items));
        foreach (var scan in locked)
            plan = new LockNode(plan, scan.Table, scan.Output[^1].Reference, scan.Locking, scan.Strength) { IsBelowTies = limit.HasTies };
        plan = ordering.Limit(plan, limit, columns);
        var visible = columns[..targets.VisibleCount];
        if (visible.Length < columns.Length)
            plan = new ProjectNode(plan, [.. visible.Select(Projection.Keep)]);
        var literals =
            targets.Items.Select(item => item.Value is (Constant or Parameter) and { Type.Kind: TypeKind.Unknown } ? item.Value : null);
        var hasCollate = targets.Items.Select(item => DerivedCollation.Of(item.Value).IsExplicit);
        return new(plan, visible) { Literals = [.. literals.Take(visible.Length)], HasCollate = [.. hasCollate.Take(visible.Length)] };
    }

    // PostgreSQL does not evaluate the select list of a simple query under EXISTS.
    private static bool SkipsEffects(SelectSyntax select, TargetList targets, RowLimit limit) =>
        targets.Scope.Level is { Use: QueryUse.Existence, Aggregates.Count: 0, WindowCalls.Count: 0, SetFunctions.Count: 0 }
        && select is { Having: null, Locks.IsEmpty: true }
        && limit is { Skip: null, Count: null or Constant { Value: { IsNull: true } or { AsInt64: > 0 } } }
        && targets.Items.Any(item => item.Value.HasEffects());

    private static ImmutableArray<Projection> Project(TargetList targets, List<Expression> values)
    {
        var scope = targets.Scope;
        var kept = new HashSet<int>();
        PlanColumn ColumnOf(string name, Expression value) =>
            value is ColumnRef column && scope.Columns[column.Column].Level == scope.Level && kept.Add(column.Column)
                ? new(column.Column, column.Type, name)
                : scope.AddColumn(name, value.Type);
        return [.. targets.Items.Zip(values, (item, value) =>
            new Projection(scope.Columns.WithSource(ColumnOf(item.Name, value), scope.Columns.SourceOf(item.Value)), value))];
    }
}
