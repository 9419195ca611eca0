using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using OrleansGeo.Sql;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>Turns the holes of an interpolated string into parameters. Values are converted as they are for columns.</summary>
internal static class SqlInterpolation
{
    private static readonly ConcurrentDictionary<Type, ColumnMap?> s_maps = new();

    /// <summary>Returns the text with <c>$1</c>, <c>$2</c> and so on, and their values.</summary>
    /// <exception cref="GeoMappingException">A value has a type that no column can have.</exception>
    /// <exception cref="FormatException">A hole has a format.</exception>
    public static SqlText TextOf(FormattableString sql)
    {
        object[] holes = [.. Enumerable.Range(1, sql.ArgumentCount).Select(static number => new Hole(number))];
        return new(string.Format(CultureInfo.InvariantCulture, sql.Format, holes), [.. sql.GetArguments().Select(ParameterOf)]);
    }

    private static Datum ParameterOf(object? value) => value is IEnumerable items and not (string or byte[] or JsonNode)
        ? SqlText.ArrayOf(items.Cast<object?>().Select(ValueOf))
        : ValueOf(value);

    private static Datum ValueOf(object? value) => value switch
    {
        null => Datum.Null,
        DateTime { Kind: DateTimeKind.Unspecified } local => LocalTimes.ToDatum(local),
        JsonNode node => ScalarMapOf(typeof(JsonNode))!.WriteObject(node),
        _ => ScalarMapOf(value.GetType())?.WriteObject(value) ?? throw new GeoMappingException(
            value.GetType(), null, null, $"a parameter cannot have the type {value.GetType().Name}; pass a JsonElement for a document"),
    };

    private static ColumnMap? ScalarMapOf(Type type) => s_maps.GetOrAdd(type, static type => ValueConverters.FindScalar(type) is null ? null
        : ColumnMaps.Of(typeof(SqlScalar<>).MakeGenericType(type).GetProperty(nameof(SqlScalar<>.Value))!, "parameter", null, true));

    private sealed class Hole(int number) : IFormattable
    {
        public string ToString(string? format, IFormatProvider? formatProvider) => format is null
            ? string.Create(CultureInfo.InvariantCulture, $"${number}")
            : throw new FormatException($"a parameter of SQL cannot have the format '{format}'");
    }
}

/// <summary>Gives a single value the property that a <see cref="ColumnMap"/> needs.</summary>
internal sealed record SqlScalar<T>(T Value);
