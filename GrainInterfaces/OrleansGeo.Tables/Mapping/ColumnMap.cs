using System.Reflection;
using System.Text.Json;

namespace OrleansGeo.Tables.Mapping;

/// <summary>Maps a property to its column.</summary>
internal abstract class ColumnMap(PropertyInfo property, string column, DatumType type, bool acceptsNull)
{
    public PropertyInfo Property { get; } = property;

    public string Column { get; } = column;

    public DatumType Type { get; } = type;

    /// <summary>False if the property must have a value: it has a value type, or is declared as not nullable.</summary>
    public bool AcceptsNull { get; } = acceptsNull;

    /// <summary>Converts a boxed value of the property to that of the column.</summary>
    public abstract Datum WriteObject(object value);

    public GeoMappingException Wrong(string what, Exception? inner = null) => Wrong(Property, Column, what, inner);

    /// <summary>Creates the exception for a property without a map.</summary>
    public static GeoMappingException Wrong(PropertyInfo property, string column, string what, Exception? inner = null) =>
        new(
            property.ReflectedType!, property.Name, column,
            $"the property {property.Name} of {property.ReflectedType!.Name}, column {column}, {what}", inner);
}

/// <summary>Maps a property of a given type. Compiled code calls these methods for each row.</summary>
internal sealed class ColumnMap<TValue>(PropertyInfo property, string column, ValueConverter<TValue> converter, bool acceptsNull)
    : ColumnMap(property, column, converter.Type, acceptsNull)
{
    /// <summary>
    /// Converts the value of the column to that of the property. Throws <see cref="GeoMappingException"/> if that is not possible.
    /// </summary>
    public TValue Read(Datum datum)
    {
        if (datum.IsNull)
        {
            if (!AcceptsNull)
            {
                throw Wrong("is not nullable, but the row has no value for it");
            }

            return default!;
        }

        // A widened column returns small values in its former type.
        datum = DatumWidening.To(Type, datum);
        if (datum.Type != Type)
        {
            throw Wrong($"needs {DatumText.Expected(Type)}, but the row has a value of type {datum.Type}");
        }

        try
        {
            return converter.FromDatum(datum);
        }
        catch (Exception failure)
            when (failure is OverflowException or FormatException or JsonException or ArgumentException or NotSupportedException)
        {
            throw Wrong($"cannot be set to {DatumText.Quote(datum.ToString())}: {failure.Message}", failure);
        }
    }

    public override Datum WriteObject(object value) => value switch
    {
        TValue typed => Write(typed),
        _ => throw Wrong($"cannot be compared with a value of the type {value.GetType().Name}"),
    };

    /// <summary>
    /// Converts the value of the property to that of the column. Throws <see cref="GeoMappingException"/> if that is not possible.
    /// </summary>
    public Datum Write(TValue value)
    {
        if (value is null)
        {
            if (!AcceptsNull)
            {
                throw Wrong("is null but not nullable");
            }

            return Datum.Null;
        }

        try
        {
            return converter.ToDatum(value);
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or JsonException or NotSupportedException)
        {
            throw Wrong($"cannot be stored: {failure.Message}", failure);
        }
    }
}

/// <summary>Creates the maps of properties.</summary>
internal static class ColumnMaps
{
    public static ColumnMap Of(PropertyInfo property, string column, DatumType? chosen, bool acceptsNull)
    {
        var type = property.PropertyType;
        var inner = Nullable.GetUnderlyingType(type);
        var converter = ValueConverters.Find(inner ?? type, chosen)
            ?? throw ColumnMap.Wrong(property, column, $"has the type {type.Name}: {ValueConverters.Advice(inner ?? type)}");
        var method = inner is null ? nameof(Plain) : nameof(Lifted);
        return (ColumnMap)typeof(ColumnMaps).GetMethod(method, BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(inner ?? type).Invoke(null, [property, column, converter, acceptsNull])!;
    }

    private static ColumnMap<TValue> Plain<TValue>(
        PropertyInfo property, string column, ValueConverter<TValue> converter, bool acceptsNull) =>
        new(property, column, converter, acceptsNull);

    private static ColumnMap<TValue?> Lifted<TValue>(
        PropertyInfo property, string column, ValueConverter<TValue> converter, bool acceptsNull)
        where TValue : struct =>
        new(
            property, column, new(converter.Type, value => converter.ToDatum(value!.Value), datum => converter.FromDatum(datum)),
            acceptsNull);
}
