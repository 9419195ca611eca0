namespace OrleansGeo.Sql.Execution;

/// <summary>One execution of a plan that is a single <see cref="FlatOperator"/>, for a caller that reads the row itself.</summary>
internal sealed class FlatRun(CompiledPlans plans, CompiledPlan compiled, FlatOperator flat)
{
    /// <summary>Null if no row can match.</summary>
    public TableRead? Read { get; } = flat.BuildRead(compiled.Run.Root);

    /// <summary>Returns the result for the columns of <see cref="Read"/>; null if a filter removes the row.</summary>
    /// <exception cref="SqlException">An expression fails.</exception>
    public SqlValue[]? Calculate(SqlValue[] row) => flat.Calculate(compiled.Run.Root, row);

    /// <summary>Gives the operator to later executions. Do not call it after a failure.</summary>
    public void End()
    {
        var context = compiled.Run.Context;
        compiled.Run.End();
        plans.Return(compiled, context);
    }
}
