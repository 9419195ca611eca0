using System.Globalization;
using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// The bounds by which a range keeps sums within <c>smallint</c>, <c>integer</c> and <c>numeric(p,s)</c>, although it knows no schema. One
/// number describes a type: its greatest value, with the scale of the type.
/// </summary>
internal static class SumBounds
{
    private const int DigitsMax = 28;

    /// <summary>Returns the greatest value of a type; null if the type has no such bound.</summary>
    public static Datum MaxOf(StoredType type) => type.Sql switch
    {
        { Kind: TypeKind.SmallInt } => Datum.FromInt64(short.MaxValue),
        { Kind: TypeKind.Integer } => Datum.FromInt64(int.MaxValue),
        { Kind: TypeKind.Numeric, Precision: <= DigitsMax and { } digits, Scale: >= 0 and { } scale } when scale <= digits =>
            Datum.FromDecimal(decimal.Parse($"0{new string('9', digits - scale)}.{new string('9', scale)}", CultureInfo.InvariantCulture)),
        _ => Datum.Null,
    };

    /// <summary>Returns a number with the scale of a type; null if a sum with it may need rounding, or the type has no bound.</summary>
    public static Datum? TryFit(Datum summand, Datum max)
    {
        if (max.IsNull || summand.IsLongDecimal || DatumWidening.To(max.Type, summand) is var number && number.Type != max.Type)
        {
            return null;
        }

        if (max.Type == DatumType.Int64)
        {
            return number;
        }

        var (given, scale) = (number.AsDecimal(), max.AsDecimal().Scale);
        var rounded = decimal.Round(given, scale);
        return rounded == given && Holds(number, max) ? Datum.FromDecimal(rounded + new decimal(0, 0, 0, false, scale)) : (Datum?)null;
    }

    /// <summary>True if a sum is within a bound. A sum of another type is, because its column was widened.</summary>
    public static bool Holds(Datum sum, Datum max) => sum.Type != max.Type || sum.Type switch
    {
        DatumType.Int64 => sum.AsInt64() <= max.AsInt64() && sum.AsInt64() >= ~max.AsInt64(),
        // A type with a bound holds no infinity, so such a sum is NaN, which it holds.
        DatumType.Decimal => sum.IsNonFiniteNumber || (!sum.IsLongDecimal && Math.Abs(sum.AsDecimal()) <= max.AsDecimal()),
        _ => true,
    };
}
