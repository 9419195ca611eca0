namespace OrleansGeo.Protocol;

/// <summary>A comparison with one column of a stored row, for code that has no schema.</summary>
/// <param name="ColumnId">The column.</param>
/// <param name="Operator">The comparison.</param>
/// <param name="Literal">The value to compare with; of the column's type.</param>
/// <param name="Default">
/// The value of the column in a row that does not store it; null satisfies no comparison. For a key column, which rows never store, the
/// value from the key.
/// </param>
public sealed record RowCheck(int ColumnId, ScanOperator Operator, Datum Literal, Datum Default)
{
    private const byte Version = 1;

    /// <summary>
    /// True when the column of the row satisfies the comparison. Throws <see cref="CodecException"/> unless the bytes are a row.
    /// </summary>
    public bool Holds(ReadOnlySpan<byte> storedRow)
    {
        var value = RowCodec.DecodeColumns(storedRow, [ColumnId], [Default])[0];
        return !value.IsNull && RowFilter.Holds(DatumWidening.Compare(value, Literal), Operator);
    }

    /// <summary>Writes the check.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteByte(Version);
        writer.WriteInt32(ColumnId);
        writer.WriteByte((byte)Operator);
        RowCodec.WriteValue(writer, Literal);
        writer.WriteBool(!Default.IsNull);
        if (!Default.IsNull)
        {
            RowCodec.WriteValue(writer, Default);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote; else <see cref="CodecException"/>.</summary>
    public static RowCheck Read(ref CodecReader reader)
    {
        reader.ReadVersion("a row check", Version);
        var (column, comparison) = (reader.ReadInt32(), (ScanOperator)reader.ReadByte());
        if (column < 0 || comparison is < ScanOperator.Equal or > ScanOperator.GreaterOrEqual)
        {
            throw new CodecException("a row check has no column, or an unknown operator");
        }

        var literal = RowCodec.ReadValue(ref reader);
        return new(column, comparison, literal, reader.ReadBool() ? RowCodec.ReadValue(ref reader) : Datum.Null);
    }
}
