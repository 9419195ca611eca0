using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Execution;

/// <summary>An end of a span, as the sign of the direction that leads out of it.</summary>
internal enum SpanEnd
{
    Lower = -1,
    Upper = 1,
}

/// <summary>Compares the bounds of spans in one column of a key or index. A missing bound admits all values.</summary>
internal sealed class BoundOrder(SqlTable table, SqlIndexColumn column)
{
    // Keys have the order of code points.
    private readonly TypeBehavior _values = column.TypeIn(table).InKeyOrder.Behavior;

    public bool Admits(SpanBound? bound, SpanEnd end, SqlValue value) => bound is not { } limit
        || (!value.IsNull && (int)end * Math.Sign(_values.Compare(limit.Value, value)) >= (limit.Inclusive ? 0 : 1));

    /// <summary>True if no value is admitted by both bounds.</summary>
    public bool AreApart(SpanBound? upper, SpanBound? lower) => upper is { } last && lower is { } first
        && Math.Sign(_values.Compare(first.Value, last.Value)) >= (last.Inclusive && first.Inclusive ? 1 : 0);

    /// <summary>Returns the bound that admits more values.</summary>
    public SpanBound? Wider(SpanBound? x, SpanBound? y, SpanEnd end) => Compare(x, y, end) <= 0 ? x : y;

    /// <summary>Returns the bound that admits fewer values.</summary>
    public SpanBound? Narrower(SpanBound? x, SpanBound? y, SpanEnd end) => Compare(x, y, end) >= 0 ? x : y;

    /// <summary>Returns the order in which the bound that admits most values comes first.</summary>
    public Comparer<SpanBound?> WidestFirst(SpanEnd end) => Comparer<SpanBound?>.Create((x, y) => Compare(x, y, end));

    private int Compare(SpanBound? x, SpanBound? y, SpanEnd end)
    {
        if (x is not { } a || y is not { } b)
        {
            return x.HasValue.CompareTo(y.HasValue);
        }

        var order = (int)end * Math.Sign(_values.Compare(b.Value, a.Value));
        return order != 0 ? order : b.Inclusive.CompareTo(a.Inclusive);
    }
}
