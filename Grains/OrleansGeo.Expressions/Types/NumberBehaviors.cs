using System.Globalization;

namespace OrleansGeo.Expressions;

internal sealed class IntegerBehavior(SqlType type) : TypeBehavior
{
    private readonly long _max =
        type.Kind switch { TypeKind.SmallInt => short.MaxValue, TypeKind.Integer => int.MaxValue, _ => long.MaxValue };

    public static IntegerBehavior Of(SqlType type) => (IntegerBehavior)type.Behavior;

    /// <summary>Returns the value, or fails with 22003 if it is beyond the width of this type.</summary>
    public SqlValue Checked(Int128 value) => value <= _max && value >= ~_max ? SqlValue.Int64((long)value) : throw OutOfRange();

    public SqlException OutOfRange() => new(SqlStates.NumericOutOfRange, $"{type.Name} out of range");

    public override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public override int Hash(SqlValue value) => HashCode.Combine((int)value.AsInt64, (int)(value.AsInt64 >> 32));

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var rest = text.AsSpan().Trim(NumericText.Spaces);
        var sign = NumericText.TakeSign(ref rest);
        var digits = NumericText.TakeDigits(ref rest);
        var fits = ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var magnitude)
            && magnitude <= (ulong)_max + 1;
        return digits.IsEmpty || (fits && !rest.IsEmpty) ? throw InvalidText(type.Name, text)
            : fits && (sign < 0 || magnitude <= (ulong)_max) ? SqlValue.Int64(sign * (long)magnitude)
            : throw new SqlException(
                SqlStates.NumericOutOfRange, $"value \"{ValueLimits.Excerpt(text)}\" is out of range for type {type.Name}");
    }

    public override string Format(SqlValue value) => value.AsInt64.ToString(CultureInfo.InvariantCulture);
}

/// <summary>NaN equals itself, and is greater than all other values.</summary>
internal sealed class FloatBehavior(SqlType type) : TypeBehavior
{
    private readonly bool _isReal = type.Kind == TypeKind.Real;

    public static FloatBehavior Of(SqlType type) => (FloatBehavior)type.Behavior;

    /// <summary>Rounds to this type, and fails with 22003 if the result became infinite or zero only by its size.</summary>
    public SqlValue Checked(double value, bool mayBeInfinite, bool mayBeZero)
    {
        value = _isReal ? (float)value : value;
        return (double.IsInfinity(value) && !mayBeInfinite) || (value == 0 && !mayBeZero)
            ? throw new SqlException(SqlStates.NumericOutOfRange, $"value out of range: {(value == 0 ? "underflow" : "overflow")}")
            : SqlValue.Double(value);
    }

    public override int Compare(SqlValue left, SqlValue right) => (-right.AsDouble).CompareTo(-left.AsDouble);

    public override int Hash(SqlValue value) => HashCode.Combine(value.AsDouble);

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var number = text.AsSpan().Trim(NumericText.Spaces);
        var sign = NumericText.TakeSign(ref number);
        if (NumericText.IsInfinity(number) || number.Equals("nan", StringComparison.OrdinalIgnoreCase))
        {
            return SqlValue.Double(number[0] is 'n' or 'N' ? double.NaN : sign * double.PositiveInfinity);
        }

        const NumberStyles Styles = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        if (number is not [(>= '0' and <= '9') or '.', ..] || number.Contains('\0')
            || !double.TryParse(number, Styles, CultureInfo.InvariantCulture, out var value))
        {
            throw number is ['0', 'x' or 'X', _, ..] ? SqlException.Unsupported("a hexadecimal float") : InvalidText(type.Name, text);
        }

        value = _isReal ? float.Parse(number, Styles, CultureInfo.InvariantCulture) : value;
        var digits = number.IndexOfAny('e', 'E') is >= 0 and var end ? number[..end] : number;
        return double.IsInfinity(value) || (value == 0 && digits.ContainsAnyInRange('1', '9'))
            ? throw new SqlException(SqlStates.NumericOutOfRange, $"\"{ValueLimits.Excerpt(text)}\" is out of range for type {type.Name}")
            : SqlValue.Double(sign * value);
    }

    public override string Format(SqlValue value) => FloatText.Format(value.AsDouble, _isReal);
}

internal sealed class NumericBehavior : TypeBehavior
{
    public override int Compare(SqlValue left, SqlValue right) => NumericArithmetic.Compare(left, right);

    public override int Hash(SqlValue value)
    {
        value = Numeric.ScaleIfSmall(value) >= 0 ? value : value.AsNumeric.WithoutTrailingZeros().ToValue();
        var (unscaled, scale) = (value.AsInt64, Numeric.ScaleIfSmall(value));
        while (scale > 0 && unscaled % 10 == 0)
        {
            (unscaled, scale) = (unscaled / 10, scale - 1);
        }

        return scale >= 0 ? HashCode.Combine((int)unscaled, (int)(unscaled >> 32), scale) : value.AsNumeric.GetHashCode();
    }

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        // A short text such as 1e100000 is a large number, and an array can have many.
        var value = Numeric.Parse(text).ToValue();
        context.Spend(value.WorkBytes);
        return value;
    }

    public override string Format(SqlValue value) => value.AsNumeric.ToString();

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates)
    {
        var (precision, scale) = (type.Precision!.Value, type.Scale ?? 0);
        var rounded = value.AsNumeric.Round(scale);
        return rounded.IsNaN || (rounded.IsFinite
            && System.Numerics.BigInteger.Abs(rounded.Unscaled) < Numeric.PowerOfTen(precision - scale + rounded.Scale))
            ? rounded.ToValue()
            : throw new SqlException(SqlStates.NumericOutOfRange, $"numeric field overflow: the value does not fit {type}");
    }
}
