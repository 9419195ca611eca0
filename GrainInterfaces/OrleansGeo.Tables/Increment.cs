using System.Linq.Expressions;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>
/// Numbers to add to columns of a row. The cluster adds them to the current values, so the caller need not read the row first, and
/// concurrent increments are all counted. The object is immutable and can be used for many rows.
/// </summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed class Increment<TRow>
    where TRow : class
{
    private Increment(ImmutableArray<KeyValuePair<string, Datum>> values) => Values = values;

    /// <summary>Creates an empty increment. Add numbers with <see cref="By"/>.</summary>
    public Increment()
        : this([])
    {
    }

    internal ImmutableArray<KeyValuePair<string, Datum>> Values { get; }

    /// <summary>
    /// Adds a number, which may be negative, to the column of a property. A null column counts as zero. If a column is named twice, the
    /// last number applies.
    /// </summary>
    /// <exception cref="GeoMappingException">The lambda does not name a numeric column.</exception>
    public Increment<TRow> By<TValue>(Expression<Func<TRow, TValue>> property, TValue value)
    {
        var column = RowMap<TRow>.Instance.ColumnOf(property);
        if (ColumnType.Find(column.Type) is not { IsNumber: true })
        {
            throw column.Wrong("is not numeric, so it cannot be incremented");
        }

        return new(Values.RemoveAll(one => one.Key == column.Column).Add(new(column.Column, column.Write(value))));
    }
}
