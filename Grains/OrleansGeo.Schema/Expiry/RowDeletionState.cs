using OrleansGeo.Wire;

namespace OrleansGeo.Schema.Expiry;

/// <summary>The state of an operation that deletes rows, in <see cref="JobState.Data"/>.</summary>
/// <param name="TableId">The table, which may be renamed meanwhile.</param>
/// <param name="Rows">The rows to delete.</param>
/// <param name="Columns">The columns when the operation began. The conditions mean these, whatever has their names later.</param>
/// <param name="Next">The first key, without a partition, that was not examined yet; null at the beginning.</param>
internal sealed record RowDeletionState(long TableId, RowSelection Rows, ImmutableArray<(string Name, int Id)> Columns, Key? Next)
{
    private static readonly RecordFormat<RowDeletionState> s_format = new("the state of a deletion", Write, Read);

    /// <summary>Encodes the state.</summary>
    public ImmutableArray<byte> Encode() => [.. s_format.Encode(this)];

    /// <summary>Reads what <see cref="Encode"/> wrote; else <see cref="CodecException"/>.</summary>
    public static RowDeletionState Decode(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);

    private static void Write(CodecWriter writer, RowDeletionState state)
    {
        writer.WriteInt64(state.TableId);
        StoreCodec.Write(writer, state.Rows);
        writer.WriteList(state.Columns, static (writer, column) =>
        {
            writer.WriteString(column.Name);
            writer.WriteInt32(column.Id);
        });
        writer.WriteOptional(state.Next?.Array);
    }

    private static RowDeletionState Read(ref CodecReader reader) => new(
        reader.ReadInt64(), StoreCodec.ReadRowSelection(ref reader),
        reader.ReadList(static (ref reader) => (reader.ReadString(), reader.ReadInt32())),
        reader.ReadOptionalBytes() is { } next ? new Key(next) : null);
}
