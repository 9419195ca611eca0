namespace OrleansGeo.Tables;

/// <summary>
/// Values of a table's primary key: all of them or, for scans, the first ones. A single value is converted implicitly:
/// <c>table.GetAsync("alice")</c>. Combine several values with <see cref="Of"/>: <c>RowKey.Of("eu", 7)</c>. Enums are stored as their
/// names.
/// </summary>
public readonly struct RowKey : IEquatable<RowKey>
{
    private readonly ImmutableArray<Datum> _values;

    private RowKey(ImmutableArray<Datum> values) => _values = values;

    /// <summary>The values, in the order of the key's columns.</summary>
    public ImmutableArray<Datum> Values => _values.IsDefault ? [] : _values;

    /// <summary>Combines several values or keys.</summary>
    public static RowKey Of(params ReadOnlySpan<RowKey> parts)
    {
        var values = ImmutableArray.CreateBuilder<Datum>(parts.Length);
        foreach (var part in parts)
        {
            values.AddRange(part.Values);
        }

        return new(values.DrainToImmutable());
    }

    /// <summary>Converts an enum value to its name.</summary>
    public static RowKey OfEnum<TEnum>(TEnum value)
        where TEnum : struct, Enum => new([Mapping.EnumNames<TEnum>.ToDatum(value)]);

    /// <summary>Converts a value for a column of the type datetime. Its kind is ignored.</summary>
    public static RowKey OfDateTime(DateTime value) => new([Mapping.LocalTimes.ToDatum(value)]);

    /// <summary>Converts any value that can be in a key, such as a typed id, a <see cref="TimeSpan"/> or a <see cref="Uri"/>.</summary>
    /// <exception cref="ArgumentException">The type has no column type, or is stored as JSON.</exception>
    public static RowKey From<TValue>(TValue value)
        where TValue : notnull
    {
        if (Converters<TValue>.Scalar is not { Type: not DatumType.Json } converter)
        {
            throw new ArgumentException($"a {typeof(TValue).Name} cannot be in a key", nameof(value));
        }

        return new([converter.ToDatum(value)]);
    }

    /// <summary>Creates a key from values of the store.</summary>
    public static RowKey OfValues(ImmutableArray<Datum> values) => new(values);

    /// <summary>A string.</summary>
    public static implicit operator RowKey(string value) => new([Datum.FromString(value)]);

    /// <summary>An int64.</summary>
    public static implicit operator RowKey(long value) => new([Datum.FromInt64(value)]);

    /// <summary>A float64.</summary>
    public static implicit operator RowKey(double value) => new([Datum.FromAnyFloat64(value)]);

    /// <summary>A decimal.</summary>
    public static implicit operator RowKey(decimal value) => new([Datum.FromDecimal(value)]);

    /// <summary>A bool.</summary>
    public static implicit operator RowKey(bool value) => new([Datum.FromBool(value)]);

    /// <summary>A UUID.</summary>
    public static implicit operator RowKey(Guid value) => new([Datum.FromUuid(value)]);

    /// <summary>A timestamp.</summary>
    public static implicit operator RowKey(DateTimeOffset value) => new([Mapping.Instants.ToDatum(value)]);

    /// <summary>A date.</summary>
    public static implicit operator RowKey(DateOnly value) => new([Datum.FromDate(value)]);

    /// <summary>Bytes.</summary>
    public static implicit operator RowKey(byte[] value) => new([Datum.FromBytes(value)]);

    /// <summary>Equality of all values.</summary>
    public static bool operator ==(RowKey a, RowKey b) => a.Equals(b);

    /// <summary>Inequality of any value.</summary>
    public static bool operator !=(RowKey a, RowKey b) => !a.Equals(b);

    /// <inheritdoc />
    public bool Equals(RowKey other) => Values.AsSpan().SequenceEqual(other.Values.AsSpan());

    /// <inheritdoc />
    public override bool Equals(object? obj) => obj is RowKey other && Equals(other);

    /// <inheritdoc />
    public override int GetHashCode()
    {
        var hash = new HashCode();
        foreach (var value in Values)
        {
            hash.Add(value);
        }

        return hash.ToHashCode();
    }

    /// <inheritdoc />
    public override string ToString() => string.Join("/", Values);

    private static class Converters<TValue>
    {
        public static Mapping.ValueConverter<TValue>? Scalar { get; } =
            (Mapping.ValueConverter<TValue>?)Mapping.ValueConverters.FindScalar(typeof(TValue));
    }
}
