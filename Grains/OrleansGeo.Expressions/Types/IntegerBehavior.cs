using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;

namespace OrleansGeo.Expressions;

internal sealed class IntegerBehavior(SqlType type) : TypeBehavior
{
    private readonly long _max =
        type.Kind switch { TypeKind.SmallInt => short.MaxValue, TypeKind.Integer => int.MaxValue, _ => long.MaxValue };

    public override TypeCategory Category => TypeCategory.Number;

    public override int Length => type.Kind switch { TypeKind.SmallInt => 2, TypeKind.Integer => 4, _ => 8 };

    public override DatumType Storage => DatumType.Int64;

    public static IntegerBehavior Of(SqlType type) => (IntegerBehavior)type.Behavior;

    /// <summary>Returns the value, or fails with 22003 if it is beyond the width of this type.</summary>
    public SqlValue Checked(Int128 value)
    {
        if (value > _max || value < ~_max)
        {
            throw OutOfRange();
        }

        return SqlValue.Int64((long)value);
    }

    public SqlException OutOfRange() => new(SqlStates.NumericOutOfRange, $"{type.Name} out of range");

    public override int Compare(SqlValue left, SqlValue right) => left.AsInt64.CompareTo(right.AsInt64);

    public override ulong OrderPrefix(SqlValue value) => PrefixOf(value.AsInt64);

    public override int Hash(SqlValue value) => HashCode.Combine((int)value.AsInt64, (int)(value.AsInt64 >> 32));

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var rest = text.AsSpan().Trim(NumericText.Spaces);
        var sign = NumericText.TakeSign(ref rest);
        var digits = NumericText.TakeDigits(ref rest);
        var fits = ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var magnitude)
            && magnitude <= (ulong)_max + 1;
        if (digits.IsEmpty || (fits && !rest.IsEmpty))
        {
            throw InvalidText(type.Name, text);
        }

        if (!fits || (sign >= 0 && magnitude > (ulong)_max))
        {
            throw new SqlException(
                SqlStates.NumericOutOfRange, $"value \"{ValueLimits.Excerpt(text)}\" is out of range for type {type.Name}");
        }

        return SqlValue.Int64(sign * (long)magnitude);
    }

    public override string Format(SqlValue value, EvaluationContext context) => value.AsInt64.ToString(CultureInfo.InvariantCulture);

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context) =>
        SqlValue.Int64(Length switch { 2 => reader.Read<short>(), 4 => reader.Read<int>(), _ => reader.Read<long>() });

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value.AsInt64);
        output.Write(bytes[^Length..]);
    }

    public override SqlValue FromStored(Datum value, StoredType column, EvaluationContext context) => SqlValue.Int64(value.AsInt64());

    public override Datum? ToStored(SqlValue value, StoredType column) => Datum.FromInt64(value.AsInt64);

    public override bool HasLimits(SqlType type) => type.Kind != TypeKind.BigInt;

    public override Datum Assign(Datum value, StoredType column, EvaluationContext context) =>
        Datum.FromInt64(Checked(value.AsInt64()).AsInt64);

    public override bool Holds(SqlType type, SqlType other) => other.IsInteger && type.Kind >= other.Kind;
}
