using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>Encodes rows as the content of PostgreSQL's message DataRow. Each thread reuses one buffer.</summary>
/// <param name="types">The types of the columns.</param>
/// <param name="binaryColumns">No flag for text, one flag for all columns, or one for each column.</param>
/// <param name="context">The statement, whose session decides the texts.</param>
internal sealed class RowEncoder(IReadOnlyList<SqlType> types, ImmutableArray<bool> binaryColumns, EvaluationContext context)
{
    private const int KeptBytesMax = 64 << 10;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? s_buffer;

    public ImmutableArray<byte> Encode(SqlValue[] row)
    {
        var buffer = s_buffer ?? new();
        s_buffer = null;
        buffer.ResetWrittenCount();
        buffer.WriteNumber((short)types.Count);
        for (var i = 0; i < types.Count; i++)
        {
            if (!binaryColumns.IsEmpty && binaryColumns[binaryColumns.Length == 1 ? 0 : i])
            {
                buffer.WriteBinaryField(types[i], row[i]);
            }
            else
            {
                buffer.WriteTextField(types[i], row[i], context);
            }
        }

        s_buffer = buffer.Capacity <= KeptBytesMax ? buffer : null;
        return [.. buffer.WrittenSpan];
    }
}
