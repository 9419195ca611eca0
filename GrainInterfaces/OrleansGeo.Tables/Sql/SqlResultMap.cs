using System.Collections;
using OrleansGeo.Sql;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>Converts the result of a query to objects.</summary>
/// <typeparam name="T">A simple type, a collection, or a type with properties.</typeparam>
internal static class SqlResultMap<T>
{
    private static readonly Lazy<Func<SqlResult, T[]>> s_reader = new(Create);

    /// <summary>The function that returns an object for each row. It throws if the columns or a value do not fit the type.</summary>
    /// <exception cref="GeoMappingException">The type cannot be mapped.</exception>
    public static Func<SqlResult, T[]> Reader => s_reader.Value;

    private static Func<SqlResult, T[]> Create()
    {
        if (ValueConverters.FindScalar(Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T)) is not null
            || typeof(T).IsAssignableTo(typeof(IEnumerable)))
        {
            var value = typeof(SqlScalar<T>).GetProperty(nameof(SqlScalar<>.Value))!;
            var map = (ColumnMap<T>)ColumnMaps.Of(value, "1", null, acceptsNull: default(T) is null);
            return result =>
            {
                if (result.Columns is not [var only])
                {
                    throw new GeoMappingException(
                        typeof(T), null, null, $"the query has {result.Columns.Length} columns, but {typeof(T).Name} takes one");
                }

                var values = new SqlResultValues(map, only);
                return [.. result.Rows.Select(row => map.Read(values.Fit(row[0])))];
            };
        }

        if (typeof(T).IsValueType)
        {
            throw new GeoMappingException(typeof(T), null, null, $"{typeof(T).Name} must be a simple type, a class or a record class");
        }

        return typeof(SqlResultMap).GetMethod(nameof(SqlResultMap.ReaderOfObjects))!.MakeGenericMethod(typeof(T))
            .CreateDelegate<Func<Func<SqlResult, T[]>>>()();
    }
}

/// <summary>The part of <see cref="SqlResultMap{T}"/> that needs a class.</summary>
internal static class SqlResultMap
{
    public static Func<SqlResult, TRow[]> ReaderOfObjects<TRow>()
        where TRow : class
    {
        var map = RowMap<TRow>.Instance;
        return result =>
        {
            var sources = (
                from property in map.Columns
                let position = PositionOf(property, result.Columns)
                select (property.Column, Position: position, Values: new SqlResultValues(property, result.Columns[position]))).ToArray();
            return
            [
                .. result.Rows.Select(row => map.Read(new(
                    Array.ConvertAll(sources, one => KeyValuePair.Create(one.Column, one.Values.Fit(row[one.Position])))))),
            ];
        };
    }

    private static int PositionOf(ColumnMap property, ImmutableArray<SqlResultColumn> columns)
    {
        var wanted = Plain(property.Column);
        int[] found =
            [.. Enumerable.Range(0, columns.Length).Where(i => Plain(columns[i].Name).Equals(wanted, StringComparison.OrdinalIgnoreCase))];
        if (found is not [var only])
        {
            throw property.Wrong($"needs one column of this name, but the query has {found.Length}");
        }

        return only;

        static string Plain(string name) => name.Replace("_", "", StringComparison.Ordinal);
    }
}
