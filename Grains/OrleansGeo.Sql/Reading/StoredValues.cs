using System.Buffers.Binary;
using System.Globalization;
using Calendar = OrleansGeo.Expressions.Calendar;

namespace OrleansGeo.Sql;

/// <summary>Converts between the values of columns and those of SQL. SQL sees times without their nanoseconds.</summary>
internal static class StoredValues
{
    private const long MicrosPerSecond = 1_000_000;
    private const int NanosPerMicro = 1_000;
    private static readonly int s_epochDay = new DateOnly(1970, 1, 1).DayNumber;

    public static bool IsTime(DatumType type) => type is DatumType.Timestamp or DatumType.DateTime;

    public static SqlType TypeOf(DatumType type) => type switch
    {
        DatumType.Int64 => SqlType.BigInt,
        DatumType.Float64 => SqlType.Double,
        DatumType.Decimal => SqlType.Numeric,
        DatumType.Bool => SqlType.Boolean,
        DatumType.Uuid => SqlType.Uuid,
        DatumType.Timestamp => SqlType.TimestampTz,
        DatumType.DateTime => SqlType.Timestamp,
        DatumType.Date => SqlType.Date,
        DatumType.Bytes => SqlType.Bytea,
        DatumType.Json => SqlType.Jsonb,
        _ => SqlType.Text,
    };

    /// <summary>Returns a value in the type that <see cref="TypeOf"/> names for its own.</summary>
    public static SqlValue ToSql(Datum value, EvaluationContext context) => value.Type switch
    {
        DatumType.None => SqlValue.Null,
        DatumType.String => SqlValue.Text(value.AsString()),
        DatumType.Int64 => SqlValue.Int64(value.AsInt64()),
        DatumType.Float64 => SqlValue.Double(value.AsFloat64()),
        DatumType.Decimal => SqlValue.Numeric(Numeric.Of(value.AsDecimal())),
        DatumType.Bool => SqlValue.Boolean(value.AsBool()),
        DatumType.Uuid => SqlValue.Uuid(BinaryPrimitives.ReadUInt128BigEndian(value.AsUuid().ToByteArray(bigEndian: true))),
        DatumType.Timestamp => MicrosOf(value.AsTimestamp()),
        DatumType.DateTime => MicrosOf(value.AsDateTime()),
        DatumType.Date => SqlValue.Int64(value.AsDate().DayNumber - s_epochDay),
        DatumType.Bytes => SqlValue.Bytea(value.AsBytes()),
        _ => SqlType.Jsonb.Parse(value.AsJson(), context),
    };

    /// <summary>Returns the least value of a column that SQL sees as this one; null if a column of this type cannot have it.</summary>
    public static Datum? ToStored(SqlValue value, DatumType type) => value.IsNull ? Datum.Null : type switch
    {
        DatumType.String => DatumText.IsWellFormed(value.AsText) ? Datum.FromString(value.AsText) : null,
        DatumType.Int64 => Datum.FromInt64(value.AsInt64),
        DatumType.Float64 => double.IsFinite(value.AsDouble) ? Datum.FromFloat64(value.AsDouble) : null,
        DatumType.Decimal => DecimalOf(value.AsNumeric),
        DatumType.Bool => Datum.FromBool(value.IsTrue),
        DatumType.Uuid => UuidOf(value.AsUuid),
        DatumType.Timestamp or DatumType.DateTime => TimeOf(value.AsInt64, type),
        DatumType.Date =>
            Calendar.IsInfinite(value.AsInt64) ? null : Datum.FromDate(DateOnly.FromDayNumber((int)value.AsInt64 + s_epochDay)),
        DatumType.Bytes => Datum.FromBytes(value.AsBytes),
        _ => null,
    };

    /// <summary>Returns the greatest value of a column that SQL sees as equal to a result of <see cref="ToStored"/>.</summary>
    public static Datum LastOf(Datum least) => least.Type switch
    {
        DatumType.Timestamp => Datum.FromTimestamp(least.AsTimestamp().UnixSeconds, least.AsTimestamp().Nanos + NanosPerMicro - 1),
        DatumType.DateTime => Datum.FromDateTime(least.AsDateTime().Seconds, least.AsDateTime().Nanos + NanosPerMicro - 1),
        _ => least,
    };

    private static SqlValue MicrosOf((long Seconds, int Nanos) time) =>
        SqlValue.Int64((time.Seconds * MicrosPerSecond) + (time.Nanos / NanosPerMicro));

    private static Datum? TimeOf(long micros, DatumType type)
    {
        var seconds = Calendar.FloorDivide(micros, MicrosPerSecond);
        if (seconds is < Datum.UnixSecondsMin or > Datum.UnixSecondsMax)
        {
            return null;
        }

        var nanos = (int)(micros - (seconds * MicrosPerSecond)) * NanosPerMicro;
        return type == DatumType.Timestamp ? Datum.FromTimestamp(seconds, nanos) : Datum.FromDateTime(seconds, nanos);
    }

    // The parser of .NET rounds digits that do not fit.
    private static Datum? DecimalOf(Numeric number) =>
        decimal.TryParse(number.ToString(), NumberStyles.Number, CultureInfo.InvariantCulture, out var parsed)
        && Numeric.Of(parsed).CompareTo(number) == 0 ? Datum.FromDecimal(parsed) : null;

    private static Datum UuidOf(UInt128 value)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, value);
        return Datum.FromUuid(new(bytes, bigEndian: true));
    }
}
