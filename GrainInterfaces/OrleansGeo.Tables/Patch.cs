using System.Linq.Expressions;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>
/// Changes of some columns of a row. The other columns stay unchanged. The object is immutable and can be used for many rows.
/// </summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed class Patch<TRow>
    where TRow : class
{
    internal Patch(ImmutableArray<KeyValuePair<string, Datum>> values) => Values = values;

    /// <summary>Creates an empty patch. Add changes with <see cref="Set"/>.</summary>
    public Patch()
        : this([])
    {
    }

    internal ImmutableArray<KeyValuePair<string, Datum>> Values { get; }

    /// <summary>
    /// Sets the column of a property; null clears it. An object is merged into a JSON column as a merge patch (RFC 7396): given members are
    /// changed, and null removes one.
    /// </summary>
    /// <exception cref="GeoMappingException">The lambda does not name a column, or the column cannot store the value.</exception>
    public Patch<TRow> Set<TValue>(Expression<Func<TRow, TValue>> property, TValue value)
    {
        var column = RowMap<TRow>.Instance.ColumnOf(property);
        return new(Values.RemoveAll(one => one.Key == column.Column).Add(new(column.Column, column.Write(value))));
    }
}
