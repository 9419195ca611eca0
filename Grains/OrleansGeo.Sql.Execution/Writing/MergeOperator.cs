namespace OrleansGeo.Sql.Execution;

/// <summary>Lets one of the operators of INSERT, UPDATE and DELETE write each row. These do not read their input themselves.</summary>
internal sealed class MergeOperator(Operator input, Calculation choice, WriteOperator[] actions) : WriteOperator(input)
{
    public override async ValueTask PrepareAsync(Frame frame)
    {
        foreach (var action in actions)
        {
            await action.PrepareAsync(frame);
        }
    }

    public override SqlValue[] Write(Frame frame, SqlValue[] row) =>
        actions[choice.Evaluate(frame, row)[0].AsInt64 - 1].Write(frame, row) ?? throw new SqlException(
            SqlStates.CardinalityViolation, "MERGE cannot affect a row a second time; at most one row of the source may match it");
}
