namespace OrleansGeo.Expressions;

/// <summary>Keeps the value of the first row of a group, for a selected column that is not in GROUP BY.</summary>
internal sealed class FirstValue : AggregateState
{
    private SqlValue? _value;

    /// <summary>No statement can name it.</summary>
    public static AggregateFunction Function { get; } = new("first", [SqlType.Any], SqlType.Any, static _ => new FirstValue());

    public override long Bytes => base.Bytes + Result().Bytes;

    public override void Add(ReadOnlySpan<SqlValue> arguments) => _value ??= arguments[0];

    public override SqlValue Result() => _value ?? SqlValue.Null;
}
