using System.Numerics;

namespace OrleansGeo.Expressions;

internal enum NumericKind
{
    // In the order of comparisons.
    NegativeInfinity = -1,
    Finite = 0,
    Infinity = 1,
    NaN = 2,
}

/// <summary>A decimal number: <see cref="Unscaled"/> / 10^<see cref="Scale"/>. The scale is never negative, and is printed.</summary>
internal readonly record struct Numeric(BigInteger Unscaled, int Scale, NumericKind Kind = NumericKind.Finite) : IComparable<Numeric>
{
    public bool IsFinite => Kind == NumericKind.Finite;

    /// <summary>Reads PostgreSQL's text form, with or without an exponent.</summary>
    public static Numeric Parse(string text) => default;

    public static Numeric Of(SqlValue value) => default;

    public static Numeric Of(decimal value) => default;

    public SqlValue ToValue() => default;

    /// <summary>Rounds half away from zero, or adds zeros, so that the result has this scale.</summary>
    public Numeric Round(int scale) => this;

    public double ToDouble() => 0;

    public int CompareTo(Numeric other) => 0;

    /// <summary>Returns a hash that does not depend on trailing zeros.</summary>
    public int HashOfNumber() => 0;

    public override string ToString() => "";
}
