using OrleansGeo.Sql;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>Converts the result of a query to objects.</summary>
/// <typeparam name="T">A simple type, or a type with properties.</typeparam>
internal static class SqlResultMap<T>
{
    private static readonly Lazy<Func<SqlResult, T[]>> s_read = new(Create);

    /// <summary>Returns an object for each row.</summary>
    /// <exception cref="GeoMappingException">The columns or a value do not fit the type.</exception>
    public static T[] Read(SqlResult result) => s_read.Value(result);

    private static Func<SqlResult, T[]> Create()
    {
        if (ValueConverters.FindScalar(Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T)) is not null || typeof(T).IsArray)
        {
            var value = typeof(SqlScalar<T>).GetProperty(nameof(SqlScalar<>.Value))!;
            var map = (ColumnMap<T>)ColumnMaps.Of(value, "1", null, acceptsNull: default(T) is null);
            return result => result.Columns.Length == 1
                ? [.. result.Rows.Select(row => map.Read(SqlResultMap.Fit(row[0], map.Type)))]
                : throw new GeoMappingException(
                    typeof(T), null, null, $"the query has {result.Columns.Length} columns, but {typeof(T).Name} takes one");
        }

        return typeof(T).IsValueType
            ? throw new GeoMappingException(typeof(T), null, null, $"{typeof(T).Name} must be a simple type, a class or a record class")
            : typeof(SqlResultMap).GetMethod(nameof(SqlResultMap.ReadObjects))!.MakeGenericMethod(typeof(T))
                .CreateDelegate<Func<SqlResult, T[]>>();
    }
}

/// <summary>The parts of <see cref="SqlResultMap{T}"/> that do not depend on its type, or need a class.</summary>
internal static class SqlResultMap
{
    public static TRow[] ReadObjects<TRow>(SqlResult result)
        where TRow : class
    {
        var map = RowMap<TRow>.Instance;
        var sources = map.Columns.Select(column => (Map: column, Position: PositionOf(column, result.Columns))).ToArray();
        return
        [
            .. result.Rows.Select(row => map.Read(new(
                Array.ConvertAll(sources, one => KeyValuePair.Create(one.Map.Column, Fit(row[one.Position], one.Map.Type)))))),
        ];
    }

    /// <summary>SQL chooses the types of computed values: a sum of integers is a decimal, for example.</summary>
    public static Datum Fit(Datum value, DatumType wanted) => (value.Type, wanted) switch
    {
        (DatumType.Decimal, DatumType.Int64) => DatumWidening.Back(wanted, value.WithoutTrailingZeros()),
        (DatumType.Decimal, DatumType.Float64) => Datum.FromFloat64((double)value.AsDecimal()),
        (DatumType.Int64, DatumType.Float64) => Datum.FromFloat64(value.AsInt64()),
        _ => value,
    };

    private static int PositionOf(ColumnMap property, ImmutableArray<SqlResultColumn> columns)
    {
        var wanted = Plain(property.Column);
        int[] found =
            [.. Enumerable.Range(0, columns.Length).Where(i => Plain(columns[i].Name).Equals(wanted, StringComparison.OrdinalIgnoreCase))];
        return found is [var only] ? only : throw property.Wrong($"needs one column of this name, but the query has {found.Length}");

        static string Plain(string name) => name.Replace("_", "", StringComparison.Ordinal);
    }
}
