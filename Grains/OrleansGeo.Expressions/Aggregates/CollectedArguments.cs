namespace OrleansGeo.Expressions;

/// <summary>
/// Collects the arguments of all rows in one array, for a user's aggregate or a rank. They can have any types, so no other function may
/// get it. A row without arguments adds a null.
/// </summary>
internal sealed class CollectedArguments : AggregateState
{
    private readonly List<SqlValue> _values = [];
    private long _bytes;

    /// <summary>No statement can name it.</summary>
    public static AggregateFunction Function { get; } =
        new("arguments_agg", [SqlType.Any], SqlType.Record.ToArray(), static _ => new CollectedArguments());

    public override long Bytes => base.Bytes + _bytes;

    public override void Add(ReadOnlySpan<SqlValue> arguments)
    {
        foreach (var value in arguments.IsEmpty ? [SqlValue.Null] : arguments)
        {
            _values.Add(value);
            _bytes += value.Bytes;
        }
    }

    public override SqlValue Result() => SqlValue.Array([.. _values]);
}
