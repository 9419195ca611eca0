namespace OrleansGeo.Protocol;

/// <summary>
/// The value of a <see cref="KeyWrite"/> that is an upsert: the ids of the changed columns, and then a new row with its defaults. An
/// existing row takes those columns from the new one, so a range needs no schema. Only requests contain this value, because the log has the
/// resulting row. From <see cref="ClusterVersion.Fourth"/>. Pure.
/// </summary>
internal static class RowUpsert
{
    /// <summary>Test builds only: an upsert gives an existing row the defaults of the columns that it lacks.</summary>
    public const string BugResetsOtherColumns = "upserts.reset-other-columns";

    // An import encodes and applies an upsert for each row, so the buffers are reused. A thread never works on two rows at the same time.
    [ThreadStatic]
    private static Buffers? s_buffers;

    /// <summary>Returns the bytes of an upsert.</summary>
    /// <param name="changedIds">The ids of the columns that an existing row takes.</param>
    /// <param name="newRow">The encoded row for a key that has none.</param>
    public static byte[] Encode(ReadOnlySpan<int> changedIds, ReadOnlySpan<byte> newRow)
    {
        var output = (s_buffers ??= new()).Output;
        output.Clear();
        output.WriteUInt64((ulong)changedIds.Length);
        foreach (var id in changedIds)
        {
            output.WriteInt32(id);
        }

        var bytes = new byte[output.Length + newRow.Length];
        output.Written.CopyTo(bytes);
        newRow.CopyTo(bytes.AsSpan(output.Length));
        return bytes;
    }

    /// <summary>Returns the ids of the columns that an existing row takes.</summary>
    public static int[] ChangedIdsOf(ReadOnlySpan<byte> upsert)
    {
        var input = new CodecReader(upsert);
        return input.ReadArray(static (ref reader) => reader.ReadInt32());
    }

    /// <summary>Returns the row for a key that has none.</summary>
    public static ReadOnlyMemory<byte> NewRowOf(ReadOnlyMemory<byte> upsert)
    {
        var input = new CodecReader(upsert.Span);
        for (var ids = input.ReadCount(); ids > 0; ids--)
        {
            input.ReadInt32();
        }

        return upsert[^input.Remaining..];
    }

    /// <summary>Returns the row after an upsert. It copies the fields without decoding them.</summary>
    /// <param name="upsert">The bytes of the upsert.</param>
    /// <param name="existing">The stored row; null when there is none.</param>
    public static byte[] Apply(ReadOnlyMemory<byte> upsert, byte[]? existing)
    {
        var newRow = NewRowOf(upsert);
        if (existing is null || PlantedBug.Is(BugResetsOtherColumns))
        {
            return newRow.ToArray();
        }

        // A row does not store a null, so the new row may lack a changed column.
        var (buffers, changedIds) = (s_buffers ??= new(), ChangedIdsOf(upsert.Span));
        buffers.Fields.Clear();
        AddFields(buffers, existing, changedIds, areChanged: false);
        AddFields(buffers, newRow, changedIds, areChanged: true);
        buffers.Fields.Sort(static (a, b) => a.Id.CompareTo(b.Id));
        var storesNull = buffers.Fields.Exists(static one => one.Field.Span is [(byte)DatumType.None]);
        var output = new CodecWriter(existing.Length + newRow.Length);
        var writer = new RowFieldWriter(output, RowCodec.FormatOf(storesNull), buffers.Fields.Count);
        foreach (var (id, field) in buffers.Fields)
        {
            writer.Add(id, field.Span);
        }

        buffers.Fields.Clear();
        return output.ToArray();
    }

    private static void AddFields(Buffers buffers, ReadOnlyMemory<byte> row, ReadOnlySpan<int> changedIds, bool areChanged)
    {
        buffers.Listed.Clear();
        if (!RowCodec.TryListFields(row.Span, buffers.Listed))
        {
            throw new CodecException("a row of an upsert has bytes after its last column");
        }

        foreach (var (id, field) in buffers.Listed)
        {
            if (changedIds.Contains(id) == areChanged && id != RowStamp.ColumnId)
            {
                buffers.Fields.Add((id, row[field]));
            }
        }
    }

    private sealed class Buffers
    {
        public CodecWriter Output { get; } = new();

        public List<(int Id, Range Field)> Listed { get; } = [];

        public List<(int Id, ReadOnlyMemory<byte> Field)> Fields { get; } = [];
    }
}
