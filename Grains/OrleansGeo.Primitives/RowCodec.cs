using System.Runtime.CompilerServices;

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

    // Every change of a row encodes it, so the buffer is reused. A thread never encodes two rows at the same time.
    [ThreadStatic]
    private static CodecWriter? s_output;

    /// <summary>Returns the first byte of a row.</summary>
    public static byte FormatOf(bool storesNull) => storesNull ? Version : WithoutNulls;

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

        output.WriteByte(FormatOf(hasNulls));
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
                ReadType(ref input).SkipValue(ref input);
            }
        }

        input.ExpectEnd("a row");
        return values;
    }

    /// <summary>
    /// Finds the fields of some columns without decoding them. A field is a type and a value; that of a column which the row does not
    /// store is empty. The ids must be strictly ascending. The bytes after the last of them are not read.
    /// </summary>
    public static void FindFields(ReadOnlySpan<byte> row, ReadOnlySpan<int> columnIds, Span<Range> fields)
    {
        fields.Clear();
        var input = new CodecReader(row);
        var version = input.ReadVersion("a row", Version);
        var (left, id) = (input.ReadCount(), -1L);
        for (var (at, end) = (0, row.Length - input.Remaining); left > 0 && at < columnIds.Length; left--)
        {
            (id, var start, end) = NextField(row, end, id, version);
            for (; at < columnIds.Length && columnIds[at] <= id; at++)
            {
                fields[at] = columnIds[at] == id ? start..end : default;
            }
        }
    }

    /// <summary>Returns the value of a field of <see cref="FindFields"/> that is not empty.</summary>
    public static Datum ReadField(ReadOnlySpan<byte> field)
    {
        var input = new CodecReader(field);
        return field[0] == (byte)DatumType.None ? Datum.Null : ReadValue(ref input);
    }

    /// <summary>Returns the UTF-8 of a field that holds a string; empty for any other field.</summary>
    public static ReadOnlySpan<byte> TextOfField(ReadOnlySpan<byte> field) =>
        field is [(byte)DatumType.String, .. var value] ? new CodecReader(value).ReadBytes() : [];

    /// <summary>Appends a row that has only the fields that <see cref="FindFields"/> has found.</summary>
    public static void EncodeFields(CodecWriter output, ReadOnlySpan<byte> row, ReadOnlySpan<int> columnIds, ReadOnlySpan<Range> fields)
    {
        var count = 0;
        foreach (var field in fields)
        {
            count += field.End.Value > 0 ? 1 : 0;
        }

        var writer = new RowFieldWriter(output, row[0], count);
        for (var i = 0; i < fields.Length; i++)
        {
            writer.Add(columnIds[i], row[fields[i]]);
        }
    }

    /// <summary>Adds all fields of a row to a list. Returns false if bytes follow them.</summary>
    public static bool TryListFields(ReadOnlySpan<byte> row, List<(int Id, Range Field)> fields)
    {
        var input = new CodecReader(row);
        var version = input.ReadVersion("a row", Version);
        var (left, id, end) = (input.ReadCount(), -1L, row.Length - input.Remaining);
        for (; left > 0; left--)
        {
            (id, var start, end) = NextField(row, end, id, version);
            fields.Add(((int)id, start..end));
        }

        return end == row.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (long Id, int Start, int End) NextField(ReadOnlySpan<byte> row, int position, long previousId, byte version) =>
        RowFields.EndOf(row, position + 1) is > 0 and var end && row[position] < 0x80
            ? (previousId + 1 + row[position], position + 1, end)
            : FindNextField(row, position, previousId, version);

    private static (long Id, int Start, int End) FindNextField(ReadOnlySpan<byte> row, int position, long previousId, byte version)
    {
        var input = new CodecReader(row[position..]);
        var (id, start) = (NextId(ref input, previousId), row.Length - input.Remaining);
        if (!TryTakeNull(ref input, version))
        {
            ReadType(ref input).SkipValue(ref input);
        }

        return (id, start, row.Length - input.Remaining);
    }

    private static long NextId(ref CodecReader input, long previous)
    {
        var distance = input.ReadUInt64();
        CodecException.ThrowIf(distance >= (ulong)(int.MaxValue - previous), "a column id of a row does not fit 31 bits");
        return previous + 1 + (long)distance;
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
        Invariant.Holds(!value.IsNull);
        output.WriteByte((byte)value.Type);
        ColumnType.Of(value.Type).WriteValue(output, value);
    }

    /// <summary>Reads the output of <see cref="WriteValue"/>. Throws <see cref="CodecException"/> for other bytes.</summary>
    public static Datum ReadValue(ref CodecReader input) => ReadType(ref input).ReadValue(ref input);

    private static ColumnType ReadType(ref CodecReader input)
    {
        var type = input.ReadByte();
        return ColumnType.Find((DatumType)type) ?? throw UnknownType(type);
    }

    private static CodecException UnknownType(byte type) => new($"a row has a value of type {type}, which this build does not know");
}
