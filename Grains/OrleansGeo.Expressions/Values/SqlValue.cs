using System.Collections;

namespace OrleansGeo.Expressions;

/// <summary>The object of a value whose size varies, other than text, bytes and arrays.</summary>
internal interface ISizedValue
{
    long Bytes { get; }
}

/// <summary>
/// A value of any type; the default is null. It does not know its type: <see cref="SqlType"/> compares, hashes and formats it.
/// <see cref="Equals(SqlValue)"/> compares representations, so 1.0 differs from 1.00. Nothing changes an array after it became a value.
/// </summary>
internal readonly struct SqlValue : IEquatable<SqlValue>
{
    private const int OwnBytes = 16;
    private const int ObjectBytes = 24;

    private static readonly object s_inline = new();

    private SqlValue(object reference, long bits) => (Reference, AsInt64) = (reference, bits);

    public static SqlValue Null => default;

    public static SqlValue True => Int64(1);

    public static SqlValue False => Int64(0);

    public object? Reference { get; }

    /// <summary>An integer of any width, the days of a date, or the microseconds of a time or timestamp.</summary>
    public long AsInt64 { get; }

    public bool IsNull => Reference is null;

    /// <summary>Tells if a boolean is true. Null is not.</summary>
    public bool IsTrue => AsInt64 != 0;

    /// <summary>Tells if a boolean is false. Null is not.</summary>
    public bool IsFalse => AsInt64 == 0 && Reference is not null;

    /// <summary>A double precision, or a real that was widened.</summary>
    public double AsDouble => BitConverter.Int64BitsToDouble(AsInt64);

    /// <summary>A text, a varchar, an unknown literal, or a char(n) with its padding.</summary>
    public string AsText => (string)Reference!;

    public byte[] AsBytes => (byte[])Reference!;

    /// <summary>The 16 bytes of a uuid, the first as the most significant.</summary>
    public UInt128 AsUuid => (UInt128)Reference!;

    public SqlValue[] AsArray => (SqlValue[])Reference!;

    /// <summary>The first subscript of an array. It is 0 only for TG_ARGV, and for arrays that are made from it.</summary>
    public int LowerBound => AsInt64 < 0 ? 0 : 1;

    public Numeric AsNumeric => Expressions.Numeric.Of(this);

    /// <summary>An estimate of the memory that the value holds, with this struct.</summary>
    public long Bytes => OwnBytes + (Reference is null || ReferenceEquals(Reference, s_inline) ? 0 : ReferencedBytes());

    /// <summary>An estimate of the work to read or produce the value.</summary>
    public long WorkBytes => Bytes + Expressions.Numeric.ExtraWorkBytes(this);

    public static bool operator ==(SqlValue left, SqlValue right) => left.Equals(right);

    public static bool operator !=(SqlValue left, SqlValue right) => !left.Equals(right);

    public static SqlValue Boolean(bool value) => new(s_inline, value ? 1 : 0);

    public static SqlValue Int64(long value) => new(s_inline, value);

    public static SqlValue Double(double value) => new(s_inline, BitConverter.DoubleToInt64Bits(value));

    public static SqlValue Text(string? value) => value is null ? default : new(value, 0);

    public static SqlValue Bytea(byte[] value) => new(value, 0);

    public static SqlValue Uuid(UInt128 value) => new(value, 0);

    /// <summary>The value keeps the size of the elements, so that <see cref="Bytes"/> does not read them again.</summary>
    public static SqlValue Array(SqlValue[] elements) => new(elements, elements.Sum(element => element.Bytes));

    /// <summary>Creates an array that begins at 0 or 1. The sign of its size tells which. An empty array has no bounds.</summary>
    public static SqlValue Array(SqlValue[] elements, int lowerBound) =>
        new(elements, (lowerBound == 0 ? -1 : 1) * elements.Sum(element => element.Bytes));

    public static SqlValue Numeric(Numeric value) => value.ToValue();

    /// <summary>Creates a value of another type from an immutable object with structural equality, and 64 further bits.</summary>
    public static SqlValue Object(object reference, long bits = 0) => new(reference, bits);

    public T As<T>() => (T)Reference!;

    public bool Equals(SqlValue other) =>
        AsInt64 == other.AsInt64 && (Reference is byte[] bytes && other.Reference is byte[] others
            ? bytes.AsSpan().SequenceEqual(others)
            : StructuralComparisons.StructuralEqualityComparer.Equals(Reference, other.Reference));

    public override bool Equals(object? obj) => obj is SqlValue other && Equals(other);

    public override int GetHashCode() =>
        HashCode.Combine(AsInt64, Reference is null ? 0 : StructuralComparisons.StructuralEqualityComparer.GetHashCode(Reference));

    private long ReferencedBytes() => Reference switch
    {
        string text => ObjectBytes + (2L * text.Length),
        ISizedValue sized => sized.Bytes,
        byte[] bytes => ObjectBytes + bytes.Length,
        SqlValue[] => ObjectBytes + Math.Abs(AsInt64),
        _ => ObjectBytes + 8,
    };
}
