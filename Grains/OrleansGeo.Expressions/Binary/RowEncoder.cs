using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>Encodes rows as the content of PostgreSQL's message DataRow. It reuses one buffer, so one thread uses it at a time.</summary>
/// <param name="types">The types of the columns.</param>
/// <param name="binaryColumns">No flag for text, one flag for all columns, or one for each column.</param>
/// <param name="context">The statement, whose session decides the texts.</param>
internal sealed class RowEncoder(IReadOnlyList<SqlType> types, ImmutableArray<bool> binaryColumns, EvaluationContext context)
{
    private const int FirstBytes = 64;

    private readonly ArrayBufferWriter<byte> _buffer = new(FirstBytes);

    public ImmutableArray<byte> Encode(SqlValue[] row)
    {
        _buffer.ResetWrittenCount();
        _buffer.WriteNumber((short)types.Count);
        for (var i = 0; i < types.Count; i++)
        {
            if (!binaryColumns.IsEmpty && binaryColumns[binaryColumns.Length == 1 ? 0 : i])
            {
                _buffer.WriteBinaryField(types[i], row[i]);
            }
            else
            {
                _buffer.WriteTextField(types[i], row[i], context);
            }
        }

        return [.. _buffer.WrittenSpan];
    }
}
