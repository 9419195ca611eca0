using System.Buffers;
using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>NaN equals itself, and is greater than all other values.</summary>
internal sealed class FloatBehavior(SqlType type) : TypeBehavior
{
    private readonly bool _isReal = type.Kind == TypeKind.Real;

    public override TypeCategory Category => TypeCategory.Number;

    public override int Length => _isReal ? 4 : 8;

    public override DatumType Storage => DatumType.Float64;

    public static FloatBehavior Of(SqlType type) => (FloatBehavior)type.Behavior;

    /// <summary>Rounds to this type, and fails with 22003 if the result became infinite or zero only by its size.</summary>
    public SqlValue Checked(double value, bool mayBeInfinite, bool mayBeZero)
    {
        value = _isReal ? (float)value : value;
        if ((double.IsInfinity(value) && !mayBeInfinite) || (value == 0 && !mayBeZero))
        {
            throw new SqlException(SqlStates.NumericOutOfRange, $"value out of range: {(value == 0 ? "underflow" : "overflow")}");
        }

        return SqlValue.Double(value);
    }

    public override int Compare(SqlValue left, SqlValue right) => (-right.AsDouble).CompareTo(-left.AsDouble);

    public override ulong OrderPrefix(SqlValue value) => double.IsNaN(value.AsDouble) ? ulong.MaxValue
        : PrefixOf(value.AsInt64 < 0 ? -(value.AsInt64 & long.MaxValue) : value.AsInt64);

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
        if (double.IsInfinity(value) || (value == 0 && digits.ContainsAnyInRange('1', '9')))
        {
            throw new SqlException(SqlStates.NumericOutOfRange, $"\"{ValueLimits.Excerpt(text)}\" is out of range for type {type.Name}");
        }

        return SqlValue.Double(sign * value);
    }

    public override string Format(SqlValue value, EvaluationContext context) => FloatText.Format(value.AsDouble, _isReal);

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context)
    {
        // NaN has many forms, which must not differ as values.
        var value = _isReal ? BitConverter.Int32BitsToSingle(reader.Read<int>()) : BitConverter.Int64BitsToDouble(reader.Read<long>());
        return SqlValue.Double(double.IsNaN(value) ? double.NaN : value);
    }

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value)
    {
        if (_isReal)
        {
            output.WriteNumber(double.IsNaN(value.AsDouble) ? 0x7FC0_0000 : BitConverter.SingleToInt32Bits((float)value.AsDouble));
        }
        else
        {
            output.WriteNumber(double.IsNaN(value.AsDouble) ? 0x7FF8_0000_0000_0000 : value.AsInt64);
        }
    }

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) =>
        SqlValue.Double(_isReal ? (float)value.AsFloat64() : value.AsFloat64());

    // The shortest digits of a real are not those of the same number as a double.
    public override Datum? ToStored(SqlValue value, StoredType column) =>
        Datum.FromAnyFloat64(_isReal ? double.Parse(column.Sql.Format(value), CultureInfo.InvariantCulture) : value.AsDouble);

    public override bool HasLimits(SqlType type) => _isReal;

    public override bool RoundsLiterals => _isReal;

    // A client sends a float as a double, with more digits than a real has.
    public override Datum Respell(Datum value, StoredType column) =>
        _isReal && value.AsFloat64() is var number && (float)number == number ? ToStored(SqlValue.Double(number), column) ?? value : value;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context) =>
        column.Store(Checked(value.AsFloat64(), mayBeInfinite: value.IsNonFiniteNumber, mayBeZero: value.AsFloat64() == 0));
}
