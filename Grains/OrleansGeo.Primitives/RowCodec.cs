using System.Text;
using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>The value of one column. The table assigns the column's id and never reuses it.</summary>
/// <param name="ColumnId">The column.</param>
/// <param name="Value">Its value.</param>
/// <param name="KeepsNull">True if a null is stored. This is necessary if a row without the column has a default other than null.</param>
public readonly record struct ColumnValue(int ColumnId, Datum Value, bool KeepsNull = false)
{
    internal bool IsStored => KeepsNull || !Value.IsNull;
}

/// <summary>
/// Encodes the columns of a row that are not part of its key: a version, a count, then for each column, in ascending order of ids, the
/// distance from the previous id, the type and the value. Nulls are stored only if necessary. Types are stored with the values, so a row
/// can be read without its table: columns that a later schema dropped are kept or skipped, and columns that it added are missing.
/// </summary>
public static class RowCodec
{
    /// <summary>The newest format version. Only rows that store a null use it; all others use version 1.</summary>
    public const byte Version = 2;

    private const byte WithoutNulls = 1;

    private const byte NegativeFlag = 0x80;

    // Every change of a row encodes it, so the buffer is reused. A thread never encodes two rows at the same time.
    [ThreadStatic]
    private static CodecWriter? s_output;

    /// <summary>Returns the bytes of a row. Column ids must be strictly ascending and not negative.</summary>
    public static byte[] Encode(ReadOnlySpan<ColumnValue> columns)
    {
        var output = s_output ??= new(1024);
        output.Clear();
        Encode(output, columns);
        return output.ToArray();
    }

    /// <summary>Appends the bytes of a row. Column ids must be strictly ascending and not negative.</summary>
    public static void Encode(CodecWriter output, ReadOnlySpan<ColumnValue> columns)
    {
        var (count, hasNulls) = (0, false);
        var previous = -1;
        foreach (var column in columns)
        {
            Invariant.Holds(column.ColumnId > previous);
            previous = column.ColumnId;
            count += column.IsStored ? 1 : 0;
            hasNulls |= column.IsStored && column.Value.IsNull;
        }

        output.WriteByte(hasNulls ? Version : WithoutNulls);
        output.WriteUInt64((ulong)count);
        previous = -1;
        foreach (var column in columns)
        {
            if (!column.IsStored)
            {
                continue;
            }

            output.WriteUInt64((ulong)(column.ColumnId - previous - 1));
            previous = column.ColumnId;
            if (column.Value.IsNull)
            {
                output.WriteByte((byte)DatumType.None);
            }
            else
            {
                WriteValue(output, column.Value);
            }
        }
    }

    /// <summary>Returns all stored columns by ascending id. Throws <see cref="CodecException"/> unless the bytes are one row.</summary>
    public static ColumnValue[] Decode(ReadOnlySpan<byte> row)
    {
        var input = new CodecReader(row);
        var version = input.ReadVersion("a row", Version);
        var columns = new ColumnValue[input.ReadCount()];
        long id = -1;
        for (var i = 0; i < columns.Length; i++)
        {
            id = NextId(ref input, id);
            columns[i] = TryTakeNull(ref input, version) ? new((int)id, Datum.Null, KeepsNull: true) : new((int)id, ReadValue(ref input));
        }

        input.ExpectEnd("a row");
        return columns;
    }

    /// <summary>
    /// Returns the values of the given columns, in their order. The ids must be strictly ascending. Other columns are skipped. Throws
    /// <see cref="CodecException"/> unless the bytes are exactly one row.
    /// </summary>
    /// <param name="row">The stored row.</param>
    /// <param name="columnIds">The columns.</param>
    /// <param name="missing">The value of each column if the row does not store it; null for all columns if empty.</param>
    public static Datum[] DecodeColumns(ReadOnlySpan<byte> row, ReadOnlySpan<int> columnIds, ReadOnlySpan<Datum> missing = default)
    {
        var values = new Datum[columnIds.Length];
        missing.CopyTo(values);
        var input = new CodecReader(row);
        var version = input.ReadVersion("a row", Version);
        var count = input.ReadCount();
        long id = -1;
        var at = 0;
        for (var i = 0; i < count; i++)
        {
            id = NextId(ref input, id);
            while (at < columnIds.Length && columnIds[at] < id)
            {
                at++;
            }

            var isNull = TryTakeNull(ref input, version);
            if (at < columnIds.Length && columnIds[at] == id)
            {
                values[at] = isNull ? Datum.Null : ReadValue(ref input);
            }
            else if (!isNull)
            {
                SkipValue(ref input);
            }
        }

        input.ExpectEnd("a row");
        return values;
    }

    private static long NextId(ref CodecReader input, long previous)
    {
        var distance = input.ReadUInt64();
        return distance < (ulong)(int.MaxValue - previous)
            ? previous + 1 + (long)distance
            : throw new CodecException("a column id of a row does not fit 31 bits");
    }

    private static bool TryTakeNull(ref CodecReader input, byte version)
    {
        var ahead = input;
        if (version == WithoutNulls || ahead.ReadByte() != (byte)DatumType.None)
        {
            return false;
        }

        input = ahead;
        return true;
    }

    /// <summary>Appends the type and the value of a datum that is not null. For data whose bytes need not be ordered.</summary>
    public static void WriteValue(CodecWriter output, Datum value)
    {
        output.WriteByte((byte)value.Type);
        switch (value.Type)
        {
            case DatumType.String:
                output.WriteString(value.AsString());
                break;
            case DatumType.Int64:
                output.WriteInt64(value.AsInt64());
                break;
            case DatumType.Float64:
                output.WriteDouble(value.AsFloat64());
                break;
            case DatumType.Decimal:
                WriteDecimal(output, value.AsDecimal());
                break;
            case DatumType.Bool:
                output.WriteBool(value.AsBool());
                break;
            case DatumType.Uuid:
                Span<byte> uuid = stackalloc byte[16];
                value.AsUuid().TryWriteBytes(uuid, bigEndian: true, out _);
                output.WriteRaw(uuid);
                break;
            case DatumType.Date:
                output.WriteUInt64((ulong)value.AsDate().DayNumber);
                break;
            case DatumType.Timestamp or DatumType.DateTime:
                var (seconds, nanos) = value.Type == DatumType.Timestamp ? value.AsTimestamp() : value.AsDateTime();
                output.WriteInt64(seconds);
                output.WriteUInt64((ulong)nanos);
                break;
            case DatumType.Bytes:
                output.WriteBytes(value.AsBytes());
                break;
            case DatumType.Json:
                output.WriteString(value.AsJson());
                break;
            default:
                Invariant.Fail($"no row holds a value of type {value.Type}");
                break;
        }
    }

    /// <summary>Reads the output of <see cref="WriteValue"/>. Throws <see cref="CodecException"/> for other bytes.</summary>
    public static Datum ReadValue(ref CodecReader input)
    {
        var type = (DatumType)input.ReadByte();
        return type switch
        {
            DatumType.String => Datum.FromString(input.ReadString()),
            DatumType.Int64 => Datum.FromInt64(input.ReadInt64()),
            DatumType.Float64 => ReadFloat64(ref input),
            DatumType.Decimal => ReadDecimal(ref input),
            DatumType.Bool => Datum.FromBool(input.ReadBool()),
            DatumType.Uuid => Datum.FromUuid(new Guid(input.ReadRaw(16), bigEndian: true)),
            DatumType.Timestamp or DatumType.DateTime => ReadTime(ref input, type),
            DatumType.Date => ReadDate(ref input),
            DatumType.Bytes => Datum.FromBytes(input.ReadBytes().ToArray()),
            DatumType.Json => ReadJson(ref input),
            _ => throw new CodecException($"a row has a value of type {(byte)type}, which this build does not know"),
        };
    }

    private static void SkipValue(ref CodecReader input)
    {
        var type = (DatumType)input.ReadByte();
        switch (type)
        {
            case DatumType.String or DatumType.Bytes or DatumType.Json:
                input.ReadBytes();
                break;
            case DatumType.Int64:
                input.ReadInt64();
                break;
            case DatumType.Float64:
                input.ReadFixed64();
                break;
            case DatumType.Decimal:
                ReadDecimal(ref input);
                break;
            case DatumType.Bool:
                input.ReadBool();
                break;
            case DatumType.Uuid:
                input.ReadRaw(16);
                break;
            case DatumType.Timestamp or DatumType.DateTime:
                ReadTime(ref input, type);
                break;
            case DatumType.Date:
                ReadDate(ref input);
                break;
            default:
                throw new CodecException($"a row has a value of type {(byte)type}, which this build does not know");
        }
    }

    private static void WriteDecimal(CodecWriter output, decimal value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value, bits);
        output.WriteByte((byte)(((bits[3] >> 16) & 0xFF) | (bits[3] < 0 ? NegativeFlag : 0)));
        output.WriteUInt64(((ulong)(uint)bits[1] << 32) | (uint)bits[0]);
        output.WriteUInt64((uint)bits[2]);
    }

    private static Datum ReadDecimal(ref CodecReader input)
    {
        var head = input.ReadByte();
        var (low, high, scale) = (input.ReadUInt64(), input.ReadUInt64(), head & ~NegativeFlag);
        return scale <= 28 && high <= uint.MaxValue
            ? Datum.FromDecimal(new decimal((int)low, (int)(low >> 32), (int)(uint)high, (head & NegativeFlag) != 0, (byte)scale))
            : throw new CodecException("a decimal of a row has more than 96 bits or 28 digits after the point");
    }

    private static Datum ReadFloat64(ref CodecReader input)
    {
        var value = input.ReadDouble();
        return double.IsFinite(value) ? Datum.FromFloat64(value) : throw new CodecException("a float64 of a row is not finite");
    }

    private static Datum ReadDate(ref CodecReader input) => input.ReadUInt64() is var days && days <= (ulong)DateOnly.MaxValue.DayNumber
        ? Datum.FromDate(DateOnly.FromDayNumber((int)days))
        : throw new CodecException("a date of a row is outside its range");

    private static Datum ReadTime(ref CodecReader input, DatumType type)
    {
        var (seconds, nanos) = (input.ReadInt64(), input.ReadUInt64());
        return seconds is >= Datum.UnixSecondsMin and <= Datum.UnixSecondsMax && nanos <= 999_999_999
            ? Datum.FromTime(type, seconds, (int)nanos)
            : throw new CodecException("a time of a row is outside its range");
    }

    // Responses copy the text unchanged, so refuse invalid JSON here. The reader checks the UTF-8 bytes without building a document.
    private static Datum ReadJson(ref CodecReader input)
    {
        var utf8 = input.ReadBytes();
        try
        {
            var json = new Utf8JsonReader(utf8, new JsonReaderOptions { MaxDepth = DatumJson.DepthMax });
            while (json.Read())
            {
            }

            return Datum.FromJson(s_strictUtf8.GetString(utf8));
        }
        catch (Exception e) when (e is JsonException or DecoderFallbackException)
        {
            throw new CodecException("a JSON value of a row is not JSON");
        }
    }

    private static readonly UTF8Encoding s_strictUtf8 = new(false, true);
}
