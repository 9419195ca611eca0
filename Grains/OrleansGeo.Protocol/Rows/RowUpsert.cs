namespace OrleansGeo.Protocol;

/// <summary>
/// The value of a <see cref="KeyWrite"/> that is an upsert: a new row with its defaults, and the columns that an existing row takes from
/// it. A range needs no schema for either case. Only requests contain it, because the log has the resulting row. From
/// <see cref="ClusterVersion.Fourth"/>. Pure.
/// </summary>
/// <param name="ChangedIds">The ids of the columns that an existing row takes.</param>
/// <param name="NewRow">The encoded row for a key that has none.</param>
internal readonly record struct RowUpsert(int[] ChangedIds, ReadOnlyMemory<byte> NewRow)
{
    /// <summary>Test builds only: an upsert gives an existing row the defaults of the columns that it lacks.</summary>
    public const string BugResetsOtherColumns = "upserts.reset-other-columns";

    /// <summary>Reads what <see cref="Encode"/> wrote; else <see cref="CodecException"/>.</summary>
    public static RowUpsert Decode(ReadOnlyMemory<byte> value)
    {
        var input = new CodecReader(value.Span);
        var ids = input.ReadArray(static (ref reader) => reader.ReadInt32());
        return new(ids, value[^input.Remaining..]);
    }

    /// <summary>Returns the bytes of the upsert.</summary>
    public byte[] Encode()
    {
        var ids = new CodecWriter(2 * (ChangedIds.Length + 1));
        ids.WriteList<int>(ChangedIds, static (writer, id) => writer.WriteInt32(id));
        return [.. ids.Written, .. NewRow.Span];
    }

    /// <summary>Returns the row after the upsert.</summary>
    /// <param name="existing">The stored row; null when there is none.</param>
    public byte[] ApplyTo(byte[]? existing)
    {
        if (existing is null || PlantedBug.Is(BugResetsOtherColumns))
        {
            return NewRow.ToArray();
        }

        // A row does not store a null, so the new row may lack a changed column.
        var changed = ChangedIds;
        var kept = Array.FindAll(RowStamp.Remove(RowCodec.Decode(existing)), column => !changed.Contains(column.ColumnId));
        ColumnValue[] columns = [.. kept, .. Array.FindAll(RowCodec.Decode(NewRow.Span), column => changed.Contains(column.ColumnId))];
        Array.Sort(columns, static (a, b) => a.ColumnId.CompareTo(b.ColumnId));
        return RowCodec.Encode(columns);
    }
}
