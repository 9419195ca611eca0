using System.Linq.Expressions;
using System.Text.Json;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>
/// Creates conditions on the properties of a row type. Combine them with <see cref="ScanCondition.Or"/> and
/// <see cref="ScanCondition.And"/>. Every method throws <see cref="GeoMappingException"/> if its lambda does not name a column.
/// </summary>
/// <typeparam name="TRow">The type of the rows.</typeparam>
public sealed class ConditionBuilder<TRow>
    where TRow : class
{
    private readonly RowMap<TRow> _map = RowMap<TRow>.Instance;

    internal ConditionBuilder()
    {
    }

    /// <summary>Compares a column with a value. A null column satisfies no comparison.</summary>
    public ScanCondition Compare<TValue>(Expression<Func<TRow, TValue>> property, ScanOperator comparison, TValue literal)
    {
        var column = _map.ColumnOf(property);
        return new(column.Column, comparison, column.Write(literal));
    }

    /// <summary>Compares a value inside a json column with the JSON of a literal. See <see cref="ScanCondition.At"/>.</summary>
    /// <param name="property">The json column.</param>
    /// <param name="path">The names of members as they are stored, and positions in arrays.</param>
    /// <param name="comparison">The operator.</param>
    /// <param name="literal">The value, which is serialized like a json column.</param>
    public ScanCondition Compare<TValue, TLiteral>(
        Expression<Func<TRow, TValue>> property, ImmutableArray<string> path, ScanOperator comparison, TLiteral literal) =>
        CompareJson(_map.ColumnOf(property), path, comparison, literal);

    /// <summary>Tests whether a column is null, or whether the value at a path in a json column is null or missing.</summary>
    public ScanCondition IsNull<TValue>(Expression<Func<TRow, TValue>> property, params ImmutableArray<string> path) =>
        new ScanCondition(_map.ColumnOf(property).Column, ScanOperator.IsNull, Datum.Null).At(path);

    /// <summary>Tests the opposite of <see cref="IsNull"/>.</summary>
    public ScanCondition IsNotNull<TValue>(Expression<Func<TRow, TValue>> property, params ImmutableArray<string> path) =>
        new ScanCondition(_map.ColumnOf(property).Column, ScanOperator.IsNotNull, Datum.Null).At(path);

    internal static ScanCondition CompareJson<TLiteral>(
        ColumnMap column, ImmutableArray<string> path, ScanOperator comparison, TLiteral literal)
    {
        var json = DatumJson.Canonicalise(JsonSerializer.SerializeToElement(literal, JsonSerializerOptions.Web));
        return new ScanCondition(column.Column, comparison, Datum.FromJson(json)).At(path);
    }
}
