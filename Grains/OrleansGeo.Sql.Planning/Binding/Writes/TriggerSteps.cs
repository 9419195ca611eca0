using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Adds the triggers for one kind of change to the plan of a write. It adds nothing if the table has none.</summary>
/// <param name="stored">The row before the change; null for an insert.</param>
/// <param name="columns">See <see cref="TriggeredWrite.Columns"/>.</param>
internal sealed class TriggerSteps(SqlTable table, TriggerEvent kind, StoredRow? stored = null, IEnumerable<int>? columns = null)
{
    /// <summary>The value for <see cref="WriteNode.Triggered"/>.</summary>
    public ImmutableArray<TriggeredWrite> Triggered { get; } =
        table.Triggers.Any(one => one.Event == kind) ? [new(table, kind, [.. columns ?? []])] : [];

    public bool MayChangeRow => table.Triggers.Contains((kind, IsBefore: true, IsForRows: true));

    /// <summary>Returns the new row as the triggers leave it. The plan loses the rows that they skip.</summary>
    /// <param name="guard">Tells which rows of the plan have this change, or null for all.</param>
    public ImmutableArray<Expression> AddBefore(WritePlan plan, ImmutableArray<Expression> row, Expression? guard)
    {
        if (!MayChangeRow)
            return row;
        var call = new TriggerCall(Triggered[0], IsBefore: true, ArgumentsOf(row), AssignmentBinder.PackedRow);
        var result = plan.Add([new("triggered", WritePlan.Guard(call, guard))])[0];
        plan.Root = Filter(plan.Root, new Not(new IsNull(result)), guard);
        return plan.AddRow(row.Select((_, column) => AssignmentBinder.Field(result, column, table.Columns[column].Type)));
    }

    /// <summary>Returns the write of a view, given the rows that its INSTEAD OF triggers have written.</summary>
    public PlanNode EndOfView(PlanNode rows) =>
        table.Triggers.Any(one => one.Event == kind && !one.IsForRows) ? new ViewWriteNode(rows, Triggered[0]) : rows;

    /// <summary>Returns a plan that notes the rows of a write for the end of the statement.</summary>
    public PlanNode AddAfter(PlanNode written, ImmutableArray<Expression> row, Expression? guard = null) =>
        table.Triggers.Contains((kind, IsBefore: false, IsForRows: true))
            ? Filter(written, new TriggerCall(Triggered[0], IsBefore: false, ArgumentsOf(row), SqlType.Boolean), guard)
            : written;

    private static FilterNode Filter(PlanNode input, Expression condition, Expression? guard) =>
        new(input, guard is null ? condition : WritePlan.Choose(guard, condition, Constant.True));

    private ImmutableArray<Expression> ArgumentsOf(ImmutableArray<Expression> row) =>
        stored is null ? [new Constant(default, SqlType.Bytea), .. row] : [stored.Handle, .. stored.Values, .. row];
}
