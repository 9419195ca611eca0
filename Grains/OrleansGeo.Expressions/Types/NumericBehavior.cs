using System.Buffers;
using System.Numerics;

namespace OrleansGeo.Expressions;

internal class NumericBehavior : TypeBehavior
{
    private const int PrefixScale = 6;

    public override TypeCategory Category => TypeCategory.Number;

    public override char StorageStrategy => 'm';

    public override DatumType Storage => DatumType.Decimal;

    public override int Compare(SqlValue left, SqlValue right) => NumericArithmetic.Compare(left, right);

    // The number of millionths. Larger numbers share the highest or the lowest prefix.
    public override ulong OrderPrefix(SqlValue value)
    {
        var number = value.AsNumeric;
        return !number.IsFinite ? (number.Sign < 0 ? 0 : ulong.MaxValue)
            : PrefixOf(long.CreateSaturating(number.Scale <= PrefixScale
                ? number.Unscaled * Numeric.PowerOfTen(PrefixScale - number.Scale)
                : number.Unscaled / Numeric.PowerOfTen(number.Scale - PrefixScale)));
    }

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

    public override string Format(SqlValue value, EvaluationContext context) => value.AsNumeric.ToString();

    public override SqlValue Fit(SqlValue value, SqlType type, bool truncates)
    {
        var (precision, scale) = (type.Precision!.Value, type.Scale ?? 0);
        var rounded = value.AsNumeric.Round(scale);
        if (!rounded.IsNaN
            && (!rounded.IsFinite || BigInteger.Abs(rounded.Unscaled) >= Numeric.PowerOfTen(precision - scale + rounded.Scale)))
        {
            throw new SqlException(SqlStates.NumericOutOfRange, $"numeric field overflow: the value does not fit {type}");
        }

        return rounded.ToValue();
    }

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) => BinaryNumeric.Read(ref reader, context);

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value) => BinaryNumeric.Write(output, value);

    public override void Encode(CodecWriter writer, SqlValue value)
    {
        var number = value.AsNumeric;
        writer.WriteInt32((int)number.Kind);
        writer.WriteInt32(number.Scale);
        writer.WriteBytes(number.Unscaled.ToByteArray());
    }

    public override SqlValue Decode(ref CodecReader reader)
    {
        var (kind, scale, digits) = ((NumericKind)reader.ReadInt32(), reader.ReadInt32(), new BigInteger(reader.ReadBytes()));
        CodecException.ThrowIf(!Enum.IsDefined(kind) || scale < 0, "a number has an unknown kind or a negative scale");
        return ValueCodec.Checked(new Numeric(digits, scale, kind).ToValue);
    }

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context)
    {
        value = DatumWidening.To(DatumType.Decimal, value);
        var scale = column.Sql.Scale;
        return value is { IsLongDecimal: false, ExtraZeros: 0 } && value.AsDecimal() is var number
            && (scale ?? number.Scale) == number.Scale && StoredScalars.ToSmall(number) is { } small
            ? small
            : Padded(StoredScalars.NumericOf(value), scale).ToValue();
    }

    public override Datum? ToStored(SqlValue value, StoredType column) => StoredScalars.DecimalOf(value);

    public override SqlException CannotStore(SqlValue value, StoredType column) =>
        new(SqlStates.NumericOutOfRange, "a column holds only numbers of at most 400 digits");

    public override bool HasLimits(SqlType type) => type.HasModifiers;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context) =>
        column.Store(Fit(FromStored(value, column, context), column.Sql, truncates: false));

    public override bool Holds(SqlType type, SqlType other) =>
        (other.IsInteger || other.Kind == TypeKind.Numeric)
        && (type.Precision is null || (type.Scale >= (other.IsInteger ? 0 : other.Scale) && WholeDigitsOf(type) >= WholeDigitsOf(other)));

    // Keys do not keep trailing zeros, and a value that was stored before its type was declared may have too many.
    private static Numeric Padded(Numeric number, int? declaredScale) =>
        declaredScale is { } scale && scale != number.Scale && number.Round(scale) is var fitted && fitted.CompareTo(number) == 0
            ? fitted : number;

    private static int? WholeDigitsOf(SqlType type) => type.Kind switch
    {
        TypeKind.SmallInt => 5,
        TypeKind.Integer => 10,
        TypeKind.BigInt => 19,
        _ => type.Precision - type.Scale,
    };
}
