using System.Runtime.CompilerServices;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>Questions about whole plans and expressions, and rewrites of them. All of them include subqueries.</summary>
internal static class PlanTraversal
{
    private const int StepsPerNode = 4;

    /// <summary>
    /// Refuses a statement before it overflows the stack, and lets it be interrupted. Each function that recurses over a plan calls this.
    /// </summary>
    public static void CheckStack()
    {
        Interrupts.Check(StepsPerNode);
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new SqlException(SqlStates.TooComplex, "the statement is nested too deeply");
        }
    }

    /// <summary>Returns the expressions of the node itself.</summary>
    public static List<Expression> Expressions(this PlanNode node)
    {
        var found = new List<Expression>();
        node.Map(input => input, expression =>
        {
            found.Add(expression);
            return expression;
        });
        Interrupts.Check(StepsPerNode + found.Count);
        return found;
    }

    /// <summary>True if an expression has at most so many nodes. It visits no further ones.</summary>
    public static bool HasAtMostNodes(this Expression root, int count) => !root.Descendants().Skip(count).Any();

    /// <summary>Returns the expression and all below it, parents first. It does not enter the plans of subqueries.</summary>
    public static IEnumerable<Expression> Descendants(this Expression root)
    {
        var pending = new Stack<Expression>([root]);
        while (pending.TryPop(out var expression))
        {
            Interrupts.Check();
            yield return expression;
            var children = expression.Children;
            for (var i = children.Length - 1; i >= 0; i--)
            {
                pending.Push(children[i]);
            }
        }
    }

    /// <summary>Returns the subqueries in the expressions of the node itself.</summary>
    public static IEnumerable<Subquery> Subqueries(this PlanNode node) => node.Expressions().SelectMany(Descendants).OfType<Subquery>();

    /// <summary>Returns the node and all below it, parents first.</summary>
    public static IEnumerable<PlanNode> Descendants(this PlanNode root, bool entersSubqueries = true)
    {
        // A filter and the spans of its scan can share a subquery.
        var (pending, seen) = (new Stack<PlanNode>([root]), new HashSet<PlanNode>(ReferenceEqualityComparer.Instance));
        while (pending.TryPop(out var node))
        {
            if (!seen.Add(node))
            {
                continue;
            }

            Interrupts.Check(StepsPerNode);
            yield return node;
            foreach (var child in node.Inputs.Concat(entersSubqueries ? node.Subqueries().Select(query => query.Plan) : []).Reverse())
            {
                pending.Push(child);
            }
        }
    }

    public static bool HasSubquery(this Expression expression) => expression.Contains(node => node is Subquery);

    public static bool IsVolatile(this PlanNode plan) =>
        plan.Descendants(entersSubqueries: false).Any(node => node.Expressions().Exists(expression => expression.IsVolatile));

    /// <summary>Returns the columns that an expression reads from its row or from outer rows. One may occur several times.</summary>
    public static List<ColumnRef> FindColumns(this Expression expression)
    {
        var found = new List<ColumnRef>();
        CollectColumns(expression, found);
        return found;
    }

    /// <summary>Returns the columns that a plan reads and does not produce.</summary>
    public static ImmutableArray<ColumnRef> FindOuterColumns(this PlanNode plan)
    {
        // An id can be both read from outside and produced, if a projection passes an outer column on. So each node is asked by itself.
        CheckStack();
        var found = new List<ColumnRef>();
        foreach (var expression in plan.Expressions())
        {
            CollectColumns(expression, found);
        }

        if (found.Count > 0)
        {
            var available = plan.Inputs.SelectMany(input => input.Columns).Select(column => column.Id).ToHashSet();
            found.RemoveAll(column => available.Contains(column.Column));
        }

        var inputs = plan.Inputs;
        for (var i = 0; i < inputs.Length; i++)
        {
            var left = i == 1 && plan is ApplyNode or LookupJoinNode ? inputs[0].ColumnIds() : [];
            found.AddRange(inputs[i].FindOuterColumns().Where(column => !left.Contains(column.Column)));
        }

        return [.. found.DistinctBy(column => column.Column)];
    }

    public static HashSet<int> ColumnIds(this PlanNode plan)
    {
        var columns = plan.Columns;
        Interrupts.Check(1 + columns.Length);
        return [.. columns.Select(column => column.Id)];
    }

    /// <summary>Replaces the inputs of a node and the plans of its subqueries.</summary>
    public static PlanNode MapChildren(this PlanNode node, Func<PlanNode, PlanNode> map)
    {
        CheckStack();
        return node.Map(map, expression => expression.MapSubqueries(query => query.WithPlan(map(query.Plan))));
    }

    /// <summary>Replaces the subqueries of an expression, also those in the test of another.</summary>
    public static Expression MapSubqueries(this Expression expression, Func<Subquery, Expression> map) =>
        !expression.HasSubquery() ? expression : expression.Rewrite(node => node is not Subquery query ? null
            : map((Subquery)query.WithChildren([.. query.Children.Select(test => test.MapSubqueries(map))])));

    /// <summary>Replaces references to columns. Where <paramref name="replace"/> returns null, the reference stays.</summary>
    public static Expression ReplaceColumns(this Expression expression, Func<ColumnRef, Expression?> replace) =>
        expression.Rewrite(node => node switch
        {
            ColumnRef column => replace(column) ?? column,
            Subquery query => ReplaceOuterColumns(query, replace),
            _ => null,
        });

    private static Subquery ReplaceOuterColumns(Subquery query, Func<ColumnRef, Expression?> replace)
    {
        var outer = query.OuterColumns.Where(column => replace(column) is not null).Select(column => column.Column).ToHashSet();
        var own = query.Plan.ColumnIds();
        var test = query.Test?.ReplaceColumns(column => own.Contains(column.Column) ? null : replace(column));
        return new(query.Kind, outer.Count == 0 ? query.Plan : Replace(query.Plan), query.Type, test);

        PlanNode Replace(PlanNode node)
        {
            CheckStack();
            var inner = node.Inputs.SelectMany(input => input.Columns).Select(column => column.Id).ToHashSet();
            return node.Map(Replace, expression => expression.ReplaceColumns(
                column => outer.Contains(column.Column) && !inner.Contains(column.Column) ? replace(column) : null));
        }
    }

    private static void CollectColumns(Expression expression, List<ColumnRef> found)
    {
        Interrupts.Check();
        if (expression is ColumnRef column)
        {
            found.Add(column);
        }
        else if (expression is Subquery query)
        {
            found.AddRange(query.OuterColumns);
            if (query.Test is { } test)
            {
                var own = query.Plan.ColumnIds();
                found.AddRange(test.FindColumns().Where(read => !own.Contains(read.Column)));
            }
        }
        else
        {
            foreach (var child in expression.Children)
            {
                CollectColumns(child, found);
            }
        }
    }
}
