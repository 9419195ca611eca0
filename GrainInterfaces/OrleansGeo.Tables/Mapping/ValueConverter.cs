using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace OrleansGeo.Tables.Mapping;

/// <summary>Converts values between a C# type and a column type. Both functions never receive null.</summary>
/// <param name="Type">The column type.</param>
/// <param name="ToDatum">
/// Throws <see cref="ArgumentException"/> or <see cref="FormatException"/> for a value that the column type cannot store.
/// </param>
/// <param name="FromDatum">
/// Throws <see cref="OverflowException"/> or <see cref="FormatException"/> for a value that the C# type cannot represent.
/// </param>
internal sealed record ValueConverter<TValue>(DatumType Type, Func<TValue, Datum> ToDatum, Func<Datum, TValue> FromDatum);

/// <summary>The converters of all C# types that can be columns.</summary>
internal static class ValueConverters
{
    // Integers of all sizes are stored as int64, and must fit both ways. ulong does not fit.
    private static readonly Dictionary<Type, object> s_simple = new()
    {
        [typeof(string)] = new ValueConverter<string>(DatumType.String, Datum.FromString, datum => datum.AsString()),
        [typeof(bool)] = new ValueConverter<bool>(DatumType.Bool, Datum.FromBool, datum => datum.AsBool()),
        [typeof(sbyte)] = Whole(value => value, value => checked((sbyte)value)),
        [typeof(byte)] = Whole(value => value, value => checked((byte)value)),
        [typeof(short)] = Whole(value => value, value => checked((short)value)),
        [typeof(ushort)] = Whole(value => value, value => checked((ushort)value)),
        [typeof(int)] = Whole(value => value, value => checked((int)value)),
        [typeof(uint)] = Whole(value => value, value => checked((uint)value)),
        [typeof(long)] = Whole(value => value, value => value),
        [typeof(double)] = new ValueConverter<double>(DatumType.Float64, Datum.FromAnyFloat64, datum => datum.AsFloat64()),
        [typeof(float)] = new ValueConverter<float>(DatumType.Float64, value => Datum.FromAnyFloat64(value), ToSingle),
        [typeof(decimal)] = new ValueConverter<decimal>(DatumType.Decimal, Datum.FromDecimal, datum => datum.AsDecimal()),
        [typeof(Guid)] = new ValueConverter<Guid>(DatumType.Uuid, Datum.FromUuid, datum => datum.AsUuid()),
        [typeof(DateTimeOffset)] = new ValueConverter<DateTimeOffset>(DatumType.Timestamp, Instants.ToDatum, Instants.FromDatum),
        [typeof(DateTime)] = new ValueConverter<DateTime>(
            DatumType.Timestamp, Instants.ToDatum, datum => Instants.FromDatum(datum).UtcDateTime),
        [typeof(DateOnly)] = new ValueConverter<DateOnly>(DatumType.Date, Datum.FromDate, datum => datum.AsDate()),
        [typeof(TimeSpan)] = Whole(value => value.Ticks, TimeSpan.FromTicks),
        [typeof(TimeOnly)] = Whole(value => value.Ticks, ticks => new TimeOnly(ticks)),
        [typeof(Uri)] = new ValueConverter<Uri>(
            DatumType.String, uri => Datum.FromString(uri.OriginalString), datum => new(datum.AsString(), UriKind.RelativeOrAbsolute)),
        [typeof(byte[])] = new ValueConverter<byte[]>(DatumType.Bytes, Datum.FromBytes, datum => datum.AsBytes()),
        [typeof(JsonElement)] = new ValueConverter<JsonElement>(DatumType.Json, ElementToDatum, datum => JsonElement.Parse(datum.AsJson())),
        [typeof(JsonNode)] = new ValueConverter<JsonNode>(
            DatumType.Json,
            node => ElementToDatum(JsonSerializer.SerializeToElement(node)),
            datum => JsonNode.Parse(datum.AsJson()) ?? throw new FormatException("the column has no JSON value")),
    };

    /// <summary>Returns the converter of a type that is not <see cref="Nullable{T}"/>; null if there is none.</summary>
    /// <param name="type">The C# type.</param>
    /// <param name="chosen">The column type that an attribute sets; null if it follows from the C# type.</param>
    public static object? Find(Type type, DatumType? chosen) => chosen switch
    {
        DatumType.Json => Generic(nameof(Json), type, JsonShapes.Options),
        DatumType.DateTime => new ValueConverter<DateTime>(DatumType.DateTime, LocalTimes.ToDatum, LocalTimes.FromDatum),
        _ => FindScalar(type) ?? (JsonShapes.FindObstacle(type) is null ? Generic(nameof(Json), type, JsonShapes.StrictOptions) : null),
    };

    /// <summary>Returns the converter of a type that is stored as one value, and not as a document; null if there is none.</summary>
    public static object? FindScalar(Type type) => s_simple.GetValueOrDefault(type)
        ?? (type.IsEnum ? Generic(nameof(Enum), type)
            : TypedIds.ValueOf(type)?.PropertyType is { } inner && s_simple.TryGetValue(inner, out var converter)
                ? typeof(TypedIds).GetMethod(nameof(TypedIds.ConverterOf))!.MakeGenericMethod(type, inner).Invoke(null, [converter])
                : null);

    /// <summary>Returns advice for a type that cannot be stored in a column.</summary>
    public static string Advice(Type type) => type == typeof(ulong)
        ? "int64 cannot store all values of ulong: use long or decimal"
        : $"{JsonShapes.FindObstacle(type)}: mark it with [NotMapped], or store it as JSON anyway with [Column(TypeName = \"json\")]";

    private static object Generic(string method, Type type, params object[] arguments) =>
        typeof(ValueConverters).GetMethod(method, System.Reflection.BindingFlags.NonPublic | System.Reflection.BindingFlags.Static)!
            .MakeGenericMethod(type).Invoke(null, arguments)!;

    private static ValueConverter<TValue> Whole<TValue>(Func<TValue, long> widen, Func<long, TValue> narrow) =>
        new(DatumType.Int64, value => Datum.FromInt64(widen(value)), datum => narrow(datum.AsInt64()));

    private static ValueConverter<TEnum> Enum<TEnum>()
        where TEnum : struct, Enum => new(DatumType.String, EnumNames<TEnum>.ToDatum, EnumNames<TEnum>.FromDatum);

    private static ValueConverter<TValue> Json<TValue>(JsonSerializerOptions options) => new(
        DatumType.Json,
        value => ElementToDatum(JsonSerializer.SerializeToElement(value, options)),
        datum => JsonSerializer.Deserialize<TValue>(datum.AsJson(), options)!);

    // A JSON null is stored as a null column. Members are sorted, because the column may need that, and older nodes would not do it.
    private static Datum ElementToDatum(JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Undefined)
        {
            return Datum.Null;
        }

        if (!DatumJson.TryRead(DatumType.Json, element, ValueForm.Scaled, out var value, out var why))
        {
            throw new ArgumentException(why, nameof(element));
        }

        return value;
    }

    private static float ToSingle(Datum datum)
    {
        var single = (float)datum.AsFloat64();
        if (!float.IsFinite(single) && !datum.IsNonFiniteNumber)
        {
            throw new OverflowException("the value is too large for a float");
        }

        return single;
    }
}

/// <summary>
/// Converts timestamps between C# and columns. C# has a resolution of 100 ns, so smaller fractions are cut off when they are read.
/// </summary>
internal static class Instants
{
    private const int NanosPerTick = 100;

    public static Datum ToDatum(DateTimeOffset value)
    {
        var seconds = Math.DivRem(value.UtcTicks - DateTimeOffset.UnixEpoch.Ticks, TimeSpan.TicksPerSecond, out var ticks);
        return ticks < 0
            ? Datum.FromTimestamp(seconds - 1, (int)(ticks + TimeSpan.TicksPerSecond) * NanosPerTick)
            : Datum.FromTimestamp(seconds, (int)ticks * NanosPerTick);
    }

    // A local or unspecified time means different instants on different machines.
    public static Datum ToDatum(DateTime value)
    {
        if (value.Kind != DateTimeKind.Utc)
        {
            throw new FormatException($"the kind of a DateTime must be Utc, not {value.Kind}");
        }

        return ToDatum(new DateTimeOffset(value));
    }

    public static DateTimeOffset FromDatum(Datum datum)
    {
        var (seconds, nanos) = datum.AsTimestamp();
        return DateTimeOffset.UnixEpoch.AddTicks((seconds * TimeSpan.TicksPerSecond) + (nanos / NanosPerTick));
    }
}

/// <summary>Converts datetimes between C# and columns. The date and the time of day are stored unchanged; the kind is not stored.</summary>
internal static class LocalTimes
{
    public static Datum ToDatum(DateTime value)
    {
        var (seconds, nanos) = Instants.ToDatum(new DateTimeOffset(value.Ticks, TimeSpan.Zero)).AsTimestamp();
        return Datum.FromDateTime(seconds, nanos);
    }

    public static DateTime FromDatum(Datum datum)
    {
        var (seconds, nanos) = datum.AsDateTime();
        return Instants.FromDatum(Datum.FromTimestamp(seconds, nanos)).DateTime;
    }
}

/// <summary>Stores enums as the names of their members. A combination of flags is stored as several names separated by commas.</summary>
internal static class EnumNames<TEnum>
    where TEnum : struct, Enum
{
    private static readonly Dictionary<string, TEnum> s_values = Enum.GetNames<TEnum>().ToDictionary(name => name, Enum.Parse<TEnum>);

    public static Datum ToDatum(TEnum value)
    {
        // ToString returns a number for a value without a name.
        var text = value.ToString();
        if (char.IsAsciiDigit(text[0]) || text[0] == '-')
        {
            throw new FormatException($"{text} is not a member of {typeof(TEnum).Name}");
        }

        return Datum.FromString(text);
    }

    public static TEnum FromDatum(Datum datum)
    {
        var text = datum.AsString();
        if (s_values.TryGetValue(text, out var value))
        {
            return value;
        }

        var flags = 0L;
        foreach (var part in text.Split(", "))
        {
            if (!s_values.TryGetValue(part, out var flag) || !typeof(TEnum).IsDefined(typeof(FlagsAttribute), false))
            {
                throw new FormatException($"{DatumText.Quote(text)} is not a member of {typeof(TEnum).Name}");
            }

            flags |= Convert.ToInt64(flag, CultureInfo.InvariantCulture);
        }

        return (TEnum)Enum.ToObject(typeof(TEnum), flags);
    }
}
