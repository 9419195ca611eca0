using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using OrleansGeo.Sql;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>Turns the holes of an interpolated string into parameters. Most values are converted as they are for columns.</summary>
internal static class SqlInterpolation
{
    private static readonly ConcurrentDictionary<Type, ColumnMap?> s_maps = new();

    /// <summary>Returns the text with <c>$1</c>, <c>$2</c> and so on, and their values.</summary>
    /// <exception cref="GeoMappingException">A value has a type that no column can have.</exception>
    /// <exception cref="FormatException">A hole has a format, or is inside quotes or a comment.</exception>
    public static SqlText TextOf(FormattableString sql)
    {
        var values = sql.GetArguments();
        object[] holes = [.. values.Select(static (value, i) => new Hole(i + 1, value))];
        var text = string.Format(CultureInfo.InvariantCulture, sql.Format, holes);
        RequireParameters(text, values.Length);
        return new(text, [.. values.Select(ParameterOf)])
        {
            Arrays = [.. Enumerable.Range(0, values.Length).Where(i => IsArray(values[i]))],
        };
    }

    // Otherwise '{name}' would store the text $1.
    private static void RequireParameters(string text, int count)
    {
        var missing = new SortedSet<int>(Enumerable.Range(1, count));
        for (var piece = SqlPiece.Read(text, 0); piece.Kind != SqlPieceKind.End; piece = SqlPiece.Read(text, piece.End))
        {
            if (piece.Kind == SqlPieceKind.Parameter
                && int.TryParse(text.AsSpan((piece.Start + 1)..piece.End), CultureInfo.InvariantCulture, out var number))
            {
                missing.Remove(number);
            }
        }

        if (missing.Count > 0)
        {
            throw new FormatException(
                $"hole {missing.Min} is inside quotes, a comment or a name; it must stand for a whole value, without quotes around it");
        }
    }

    private static bool IsArray([NotNullWhen(true)] object? value) => value is IEnumerable and not (string or byte[] or JsonNode);

    private static Datum ParameterOf(object? value) =>
        IsArray(value) ? SqlText.ArrayOf(((IEnumerable)value).Cast<object?>().Select(ValueOf)) : ValueOf(value);

    private static Datum ValueOf(object? value) => value switch
    {
        null or DBNull => Datum.Null,
        char letter => ValueOf(letter.ToString()),
        ulong number => Datum.FromDecimal(number),
        TimeSpan span => Datum.FromString(SqlTimes.TextOf(span)),
        TimeOnly time => Datum.FromString(SqlTimes.TextOf(time)),
        DateTime { Kind: DateTimeKind.Unspecified } local => LocalTimes.ToDatum(local),
        JsonElement { ValueKind: JsonValueKind.Object or JsonValueKind.Array } element => Datum.FromJson(element.GetRawText()),
        JsonNode node and (JsonObject or JsonArray) => Datum.FromJson(node.ToJsonString()),
        JsonNode node => ScalarMapOf(typeof(JsonNode))!.WriteObject(node),
        _ => ScalarMapOf(value.GetType())?.WriteObject(value) ?? throw new GeoMappingException(
            value.GetType(), null, null, $"a parameter cannot have the type {value.GetType().Name}; pass a JsonElement for a document"),
    };

    private static ColumnMap? ScalarMapOf(Type type) => s_maps.GetOrAdd(type, static type => ValueConverters.FindScalar(type) is null ? null
        : ColumnMaps.Of(typeof(SqlScalar<>).MakeGenericType(type).GetProperty(nameof(SqlScalar<>.Value))!, "parameter", null, true));

    private sealed class Hole(int number, object? value) : IFormattable
    {
        // Without the cast, the parameter of "now() - $1" would be read as a timestamp.
        private string Cast => value switch { TimeSpan => "::interval", TimeOnly => "::time", _ => "" };

        public string ToString(string? format, IFormatProvider? formatProvider)
        {
            if (format is not null)
            {
                throw new FormatException($"a parameter of SQL cannot have the format '{format}'");
            }

            return string.Create(CultureInfo.InvariantCulture, $"${number}{Cast}");
        }
    }
}

/// <summary>Gives a single value the property that a <see cref="ColumnMap"/> needs.</summary>
internal sealed record SqlScalar<T>(T Value);
