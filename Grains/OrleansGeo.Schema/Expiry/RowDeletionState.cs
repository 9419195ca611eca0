using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>The state of an operation that deletes rows, in <see cref="JobState.Data"/>.</summary>
/// <param name="TableId">The table, which may be renamed meanwhile.</param>
/// <param name="Rows">The rows to delete.</param>
/// <param name="Columns">The columns when the operation began. The conditions mean these, whatever has their names later.</param>
/// <param name="Next">The first key, without a partition, that was not examined yet; null at the beginning.</param>
internal sealed record RowDeletionState(long TableId, RowSelection Rows, ImmutableArray<(string Name, int Id)> Columns, Key? Next)
{
    private const byte Format = 1;

    /// <summary>Encodes the state.</summary>
    public ImmutableArray<byte> Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(Format);
        writer.WriteInt64(TableId);
        StoreCodec.Write(writer, Rows);
        writer.WriteList(Columns, static (writer, column) =>
        {
            writer.WriteString(column.Name);
            writer.WriteInt32(column.Id);
        });
        writer.WriteOptional(Next?.Array);
        return [.. writer.Written];
    }

    /// <summary>Reads what <see cref="Encode"/> wrote; else <see cref="CodecException"/>.</summary>
    public static RowDeletionState Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        reader.ReadVersion("the state of a deletion", Format);
        var state = new RowDeletionState(
            reader.ReadInt64(), StoreCodec.ReadRowSelection(ref reader),
            reader.ReadList(static (ref reader) => (reader.ReadString(), reader.ReadInt32())),
            reader.ReadOptionalBytes() is { } next ? new Key(next) : null);
        reader.ExpectEnd("the state of a deletion");
        return state;
    }
}
