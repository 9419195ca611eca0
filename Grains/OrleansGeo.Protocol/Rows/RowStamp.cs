using System.Buffers.Binary;

namespace OrleansGeo.Protocol;

/// <summary>
/// The version of a row for SQL, if its transaction has shown that version before the commit, or if the row has moved with its parent. It
/// is stored as a last column that no table has, and every later write drops it. Pure.
/// </summary>
internal static class RowStamp
{
    public const int ColumnId = int.MaxValue - 1;

    /// <summary>Returns a row with a stamp.</summary>
    public static byte[] Add(ReadOnlySpan<byte> row, uint stamp)
    {
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, stamp);
        return RowCodec.Encode([.. Remove(RowCodec.Decode(row)), new(ColumnId, Datum.FromBytes(bytes))]);
    }

    /// <summary>Returns the stored columns of a row without its stamp.</summary>
    public static ColumnValue[] Remove(ColumnValue[] columns) => columns is [.. var others, { ColumnId: ColumnId }] ? others : columns;

    /// <summary>Returns the stamp of a stored row, or zero. The end of nearly every other row shows that it has none.</summary>
    public static uint Find(ReadOnlySpan<byte> row) =>
        row is [.., (byte)DatumType.Bytes, sizeof(uint), _, _, _, _] && RowCodec.DecodeColumns(row, [ColumnId]) is [{ IsNull: false }]
            ? BinaryPrimitives.ReadUInt32BigEndian(row[^sizeof(uint)..])
            : 0;
}
