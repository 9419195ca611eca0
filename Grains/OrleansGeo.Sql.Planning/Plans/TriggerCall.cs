using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>One kind of change that a statement makes in a table which has triggers for it.</summary>
/// <param name="Columns">The positions of the columns that an UPDATE names.</param>
internal sealed record TriggeredWrite(SqlTable Table, TriggerEvent Event, ImmutableArray<int> Columns);

/// <summary>
/// Passes a row to its triggers. Before the write, its value is an array with the columns of the row, or null to skip that row. After the
/// write, it is true.
/// </summary>
/// <param name="Arguments">The handle of the stored row or a null, the old columns if there are any, and the new ones.</param>
internal sealed record TriggerCall(TriggeredWrite Write, bool IsBefore, ImmutableArray<Expression> Arguments, SqlType Type)
    : WaitingCall(Arguments, Type)
{
    public override bool HasEffects => true;

    public bool Equals(TriggerCall? other) => Write == other?.Write && IsBefore == other.IsBefore && HasSameChildren(other);

    public override int GetHashCode() => HashCode.Combine(IsBefore, HashOfChildren());

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => throw SqlException.Unsupported("a trigger in this place");
}
