using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>Encodes rows as the content of PostgreSQL's message DataRow. It reuses one buffer, so one thread uses it at a time.</summary>
/// <param name="types">The types of the columns.</param>
/// <param name="binaryColumns">No flag for text, one flag for all columns, or one for each column.</param>
/// <param name="context">The statement, whose session decides the texts.</param>
internal sealed class RowEncoder(IReadOnlyList<SqlType> types, IReadOnlyList<bool> binaryColumns, EvaluationContext context)
{
    private readonly (SqlType Type, bool IsBinary)[] _columns =
        [.. types.Select((type, index) => (type, binaryColumns.Count > 0 && binaryColumns[binaryColumns.Count == 1 ? 0 : index]))];

    private readonly ArrayBufferWriter<byte> _buffer = new();

    public ImmutableArray<byte> Encode(SqlValue[] row)
    {
        _buffer.ResetWrittenCount();
        _buffer.WriteNumber((short)_columns.Length);
        for (var i = 0; i < _columns.Length; i++)
        {
            if (_columns[i].IsBinary)
            {
                _buffer.WriteBinaryField(_columns[i].Type, row[i]);
            }
            else
            {
                _buffer.WriteTextField(_columns[i].Type, row[i], context);
            }
        }

        return [.. _buffer.WrittenSpan];
    }
}
