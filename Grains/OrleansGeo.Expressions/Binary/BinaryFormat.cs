using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>
/// PostgreSQL's binary format of values, as its functions <c>*_send</c> and <c>*_recv</c> define it. No value may be null.
/// </summary>
internal static class BinaryFormat
{
    private const byte JsonbVersion = 1;
    private const long DaysUntil2000 = Calendar.Year2000 / Calendar.Day;

    /// <summary>Reads a value, and applies the modifiers of its type as an assignment does.</summary>
    /// <exception cref="SqlException">22P03 or 22021 for malformed bytes, or the type's error for a value out of its range.</exception>
    public static SqlValue Read(SqlType type, ReadOnlySpan<byte> bytes, EvaluationContext context)
    {
        var reader = new WireReader(bytes);
        var value = ReadWithoutModifiers(type, ref reader, context);
        reader.ExpectEnd();
        return type.Fit(value, truncates: false);
    }

    public static void Write(IBufferWriter<byte> output, SqlType type, SqlValue value)
    {
        switch (type.Kind)
        {
            case TypeKind.Boolean:
                output.WriteNumber((byte)(value.IsTrue ? 1 : 0));
                break;
            case TypeKind.SmallInt:
                output.WriteNumber((short)value.AsInt64);
                break;
            case TypeKind.Letter:
                output.WriteNumber((byte)value.AsText.FirstOrDefault());
                break;
            case TypeKind.Integer or TypeKind.Oid or TypeKind.Xid or TypeKind.RegType or TypeKind.RegClass or TypeKind.RegNamespace
                or TypeKind.RegProc:
                output.WriteNumber((int)value.AsInt64);
                break;
            case TypeKind.BigInt or TypeKind.Time:
                output.WriteNumber(value.AsInt64);
                break;
            case TypeKind.Real:
                output.WriteNumber(double.IsNaN(value.AsDouble) ? 0x7FC0_0000 : BitConverter.SingleToInt32Bits((float)value.AsDouble));
                break;
            case TypeKind.Double:
                output.WriteNumber(double.IsNaN(value.AsDouble) ? 0x7FF8_0000_0000_0000 : value.AsInt64);
                break;
            case TypeKind.Numeric:
                BinaryNumeric.Write(output, value);
                break;
            case TypeKind.Bytea:
                output.Write(value.AsBytes);
                break;
            case TypeKind.Uuid:
                output.WriteNumber(value.AsUuid);
                break;
            case TypeKind.Date:
                output.WriteNumber((int)(Calendar.IsInfinite(value.AsInt64) ? value.AsInt64 >> 32 : value.AsInt64 - DaysUntil2000));
                break;
            case TypeKind.Timestamp or TypeKind.TimestampTz:
                output.WriteNumber(Calendar.IsInfinite(value.AsInt64) ? value.AsInt64 : value.AsInt64 - Calendar.Year2000);
                break;
            case TypeKind.Interval:
                var (months, days, microseconds) = Interval.Of(value);
                output.WriteNumber(microseconds);
                output.WriteNumber(days);
                output.WriteNumber(months);
                break;
            case TypeKind.Jsonb:
                output.WriteNumber(JsonbVersion);
                output.WriteText(type.Format(value));
                break;
            case TypeKind.Array:
                BinaryArray.Write(output, type, value.AsArray);
                break;
            default:
                Invariant.Holds(IsSentAsText(type));
                output.WriteText(type.Format(value));
                break;
        }
    }

    private static bool IsSentAsText(SqlType type) => type.IsString || type.Kind is TypeKind.Unknown or TypeKind.Void;

    private static SqlValue ReadWithoutModifiers(SqlType type, ref WireReader reader, EvaluationContext context) => type.Kind switch
    {
        TypeKind.Boolean => SqlValue.Boolean(reader.Read<byte>() != 0),
        TypeKind.SmallInt => SqlValue.Int64(reader.Read<short>()),
        TypeKind.Integer => SqlValue.Int64(reader.Read<int>()),
        TypeKind.BigInt => SqlValue.Int64(reader.Read<long>()),
        TypeKind.Real => Float(BitConverter.Int32BitsToSingle(reader.Read<int>())),
        TypeKind.Double => Float(BitConverter.Int64BitsToDouble(reader.Read<long>())),
        TypeKind.Numeric => BinaryNumeric.Read(ref reader, context),
        TypeKind.Bytea => SqlValue.Bytea(reader.Take(ValueLimits.CheckLength(reader.BytesLeft)).ToArray()),
        TypeKind.Uuid => SqlValue.Uuid(reader.Read<UInt128>()),
        TypeKind.Date => SqlValue.Int64(Date(reader.Read<int>())),
        TypeKind.Time => reader.Read<long>() is >= 0 and <= Calendar.Day and var time ? SqlValue.Int64(time)
            : throw new SqlException(SqlStates.DatetimeOverflow, "time out of range"),
        TypeKind.Timestamp or TypeKind.TimestampTz => SqlValue.Int64(Timestamp(reader.Read<long>())),
        TypeKind.Interval =>
            new Interval(Microseconds: reader.Read<long>(), Days: reader.Read<int>(), Months: reader.Read<int>()).ToValue(),
        TypeKind.Jsonb => reader.Read<byte>() is var version and not JsonbVersion
            ? throw WireReader.Malformed($"unsupported jsonb version number {version}")
            : type.Parse(reader.ReadText(), context),
        TypeKind.Letter => SqlValue.Text(reader.Take(1) is [not 0] letter ? WireReader.Text(letter) : ""),
        TypeKind.Oid or TypeKind.Xid => SqlValue.Int64(reader.Read<uint>()),
        TypeKind.Array => BinaryArray.Read(ref reader, type, context),
        _ when type.Behavior is NamedOidBehavior named => named.FromOid(reader.Read<uint>(), context),
        _ when IsSentAsText(type) => type.Behavior.Parse(reader.ReadText(), context),
        _ => throw SqlException.Unsupported($"the binary format of the type {type.Name}"),
    };

    /// <summary>NaN has many forms, which must not differ as values.</summary>
    private static SqlValue Float(double value) => SqlValue.Double(double.IsNaN(value) ? double.NaN : value);

    private static long Date(int days) =>
        days switch
        {
            int.MaxValue => Calendar.Infinity,
            int.MinValue => Calendar.MinusInfinity,
            _ => Calendar.AddDays(DaysUntil2000, days),
        };

    private static long Timestamp(long microseconds) =>
        Calendar.IsInfinite(microseconds) ? microseconds : Calendar.CheckedTimestamp((Int128)microseconds + Calendar.Year2000);
}
