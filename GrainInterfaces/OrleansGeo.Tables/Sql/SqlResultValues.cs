using System.Globalization;
using System.Text.Json;
using OrleansGeo.Sql;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>
/// Converts the values of a column of a result to those that a property reads from a table. SQL chooses the types of computed values, and
/// has types that tables lack.
/// </summary>
internal sealed class SqlResultValues(ColumnMap property, SqlResultColumn column)
{
    private readonly Type _target = Plain(property.Property.PropertyType);

    private readonly Func<string, object>? _parseElement =
        column.Type.EndsWith("[]", StringComparison.Ordinal) ? ElementParserOf(Plain(property.Property.PropertyType)) : null;

    /// <summary>Returns a value in the form that the property needs, or unchanged if it has no such form.</summary>
    /// <exception cref="GeoMappingException">A text does not fit the property.</exception>
    public Datum Fit(Datum value)
    {
        try
        {
            return Convert(value);
        }
        catch (Exception failure) when (failure is FormatException or OverflowException or ArgumentException)
        {
            throw property.Wrong($"cannot be set to {DatumText.Quote(value.ToString())}: {failure.Message}", failure);
        }
    }

    private static Type Plain(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    // Null for the elements that System.Text.Json reads as SQL writes them.
    private static Func<string, object>? ElementParserOf(Type collection)
    {
        var element = collection.GetElementType() ?? (collection.GenericTypeArguments is [var only] ? only : typeof(object));
        return Plain(element) switch
        {
            { IsEnum: true } type => text => Enum.Parse(type, text),
            var type when type == typeof(TimeSpan) => static text => SqlTimes.ParseInterval(text),
            var type when type == typeof(byte[]) => static text => System.Convert.FromHexString(text.AsSpan(@"\x".Length)),
            var type when type == typeof(DateTime) => static text =>
                DateTime.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal),
            var type when type == typeof(DateTimeOffset) => static text =>
                DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal),
            _ => null,
        };
    }

    // A number arrives as text if it is not finite, or a decimal has no room for its digits or its trailing zeros.
    private Datum? DecimalOf(Datum text) =>
        column.Type is "numeric" or "real" or "double precision"
        && DatumText.TryParse(DatumType.Decimal, text.AsString(), out var number, out _)
            ? number.WithoutTrailingZeros() : default(Datum?);

    private Datum Convert(Datum value) => (value.Type, property.Type) switch
    {
        (DatumType.Decimal, DatumType.Int64) => DatumWidening.Back(DatumType.Int64, value.WithoutTrailingZeros()),
        (DatumType.Decimal, DatumType.Float64) => Datum.FromAnyFloat64(double.Parse(value.ToString(), CultureInfo.InvariantCulture)),
        (DatumType.String, DatumType.Decimal or DatumType.Int64 or DatumType.Float64) when DecimalOf(value) is { } number =>
            Convert(number),
        (DatumType.Int64, DatumType.Float64) => Datum.FromFloat64(value.AsInt64()),
        (DatumType.Date, DatumType.Timestamp) when value.InfinitySign != 0 => Datum.FromInfinity(DatumType.Timestamp, value.InfinitySign),

        // The time zone of SQL is UTC.
        (DatumType.DateTime, DatumType.Timestamp) => Datum.FromTimestamp(value.AsDateTime().Seconds, value.AsDateTime().Nanos),
        (DatumType.Date, DatumType.Timestamp) => Instants.ToDatum(value.AsDate().ToDateTime(TimeOnly.MinValue, DateTimeKind.Utc)),
        (DatumType.String, _) when _target == typeof(TimeSpan) => Datum.FromInt64(SqlTimes.ParseInterval(value.AsString()).Ticks),
        (DatumType.String, _) when _target == typeof(TimeOnly) => Datum.FromInt64(SqlTimes.ParseTime(value.AsString()).Ticks),
        (DatumType.Json, DatumType.Json) when _parseElement is { } parse => Datum.FromJson(JsonSerializer.Serialize(
            JsonElement.Parse(value.AsJson()).EnumerateArray()
                .Select(item => item.ValueKind == JsonValueKind.String ? parse(item.GetString()!) : item),
            JsonShapes.Options)),
        _ => value,
    };
}
