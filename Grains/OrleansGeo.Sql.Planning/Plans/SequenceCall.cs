using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>The columns of a sequence in FROM, and the functions that read the session.</summary>
internal enum SequenceField
{
    LastValue,
    IsCalled,
    Currval,
    Lastval,
}

/// <summary>A call of nextval or setval. Like a subquery it waits for the store, so the executor answers many rows together.</summary>
/// <param name="Column">The position of the column that owns the sequence.</param>
/// <param name="Arguments">Empty for nextval. For setval, the value and whether it counts as taken.</param>
/// <param name="Field">The part of the state that it reads instead, without a change; else null.</param>
internal sealed record SequenceCall(SqlTable Table, int Column, ImmutableArray<Expression> Arguments, SequenceField? Field = null)
    : WaitingCall(Arguments, Field == SequenceField.IsCalled ? SqlType.Boolean : SqlType.BigInt)
{
    /// <summary>A call of lastval, which names no sequence.</summary>
    public static SequenceCall Lastval { get; } = new(new("", [], [], []), 0, [], SequenceField.Lastval);

    /// <summary>The name of the sequence, without its schema.</summary>
    public string Name => NameOf(Table, Column);

    public override bool HasEffects => true;

    public static string NameOf(SqlTable table, int column) =>
        table.IsSequence ? table.LocalName : table.Columns[column].SequenceName ?? $"{table.LocalName}_{table.Columns[column].Name}_seq";

    public static bool IsIn(Expression expression) => expression.Contains(node => node is SequenceCall);

    public bool Equals(SequenceCall? other) =>
        Table.Name == other?.Table.Name && Column == other.Column && Field == other.Field && HasSameChildren(other);

    public override int GetHashCode() => HashCode.Combine(Column, HashOfChildren());

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => throw SqlException.Unsupported("a sequence in this place");
}
