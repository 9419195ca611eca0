namespace OrleansGeo.Expressions;

/// <summary>
/// A row as a value. It has its own shape, because one column can hold rows of different shapes, as after a UNION. Its depth is bounded,
/// so that recursion over it is safe. Equality compares representations.
/// </summary>
internal sealed class RecordValue : ISizedValue, IEquatable<RecordValue>
{
    private const int DepthMax = 100;
    private const int OwnBytes = 72;

    private readonly int _depth;

    private RecordValue(RecordShape shape, SqlValue[] values)
    {
        (Shape, Values, Bytes) = (shape, values, OwnBytes);
        for (var i = 0; i < values.Length; i++)
        {
            Bytes += values[i].Bytes;
            _depth = shape.Fields[i].Type.HasRecords ? Math.Max(_depth, DepthOf(values[i])) : _depth;
        }

        if (++_depth > DepthMax)
        {
            throw new SqlException(SqlStates.TooComplex, $"the row is nested deeper than the limit of {DepthMax} levels");
        }
    }

    public RecordShape Shape { get; }

    public SqlValue[] Values { get; }

    public long Bytes { get; }

    public IEnumerable<(RecordField Field, SqlValue Value)> Members => Shape.Fields.Zip(Values);

    public static RecordValue Of(SqlValue value) => value.As<RecordValue>();

    /// <summary>Returns a record with one value for each field. It keeps the array.</summary>
    public static SqlValue Create(RecordShape shape, SqlValue[] values) => SqlValue.Object(new RecordValue(shape, values));

    public bool Equals(RecordValue? other) =>
        other is not null && Shape.Equals(other.Shape) && Values.AsSpan().SequenceEqual(other.Values);

    public override bool Equals(object? obj) => Equals(obj as RecordValue);

    public override int GetHashCode() => Values.Aggregate(0, HashCode.Combine);

    private static int DepthOf(SqlValue value) => value.Reference switch
    {
        RecordValue record => record._depth,
        SqlValue[] { Length: > 0 } elements => elements.Max(DepthOf),
        _ => 0,
    };
}
