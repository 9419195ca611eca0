using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The plan of a write while it grows. Each step keeps all earlier columns; the optimiser removes the unused ones.</summary>
internal sealed class WritePlan(PlanNode start, WriteTarget target)
{
    public PlanNode Root { get; set; } = start;

    /// <summary>Returns an expression that is evaluated only where the guard is true. Without a guard it is always evaluated.</summary>
    public static Expression Guard(Expression value, Expression? guard) =>
        guard is null || value is ColumnRef or Constant ? value : Choose(guard, value, new Constant(default, value.Type));

    public static Expression Choose(Expression condition, Expression then, Expression otherwise) =>
        new Case(null, [new(condition, then)], otherwise, then.Type);

    /// <summary>Evaluates each value once for each row, and returns columns or constants that have the results.</summary>
    public ImmutableArray<Expression> Add(IEnumerable<NamedValue> values)
    {
        var added = new List<Projection>();
        var results = ImmutableArray.CreateBuilder<Expression>();
        foreach (var (name, value) in values)
        {
            if (value is not (ColumnRef or Constant))
                added.Add(new(target.Scope.AddColumn(name, value.Type), value));
            results.Add(value is ColumnRef or Constant ? value : added[^1].Column.Reference);
        }

        if (added.Count > 0)
            Root = new ProjectNode(Root, [.. Root.Columns.Select(Projection.Keep), .. added]);
        return results.DrainToImmutable();
    }

    /// <summary>Evaluates a row of the table.</summary>
    public ImmutableArray<Expression> AddRow(IEnumerable<Expression> row, Expression? guard = null) =>
        Add(target.Table.Columns.Zip(row, (column, value) => new NamedValue(column.Name, Guard(value, guard))));
}
