namespace OrleansGeo.Localities;

/// <summary>
/// Maps an upsert. If its values and the defaults make a valid row, it becomes a <see cref="RowUpsert"/>. Otherwise only an existing row
/// can take it, for example because it lacks a column that cannot be null. It then becomes a merge. See docs/adr/0091. Pure.
/// <para>
/// An upsert with all columns does not become a put, because the stored row may have a column that this node does not know yet.
/// </para>
/// </summary>
internal static class UpsertMapper
{
    /// <inheritdoc cref="RowMapper.TryMap"/>
    public static GeoError? TryMap(
        TableDescriptor table, RowWrite write, ReadOnlySpan<byte> requestId, out ImmutableArray<Datum> key, out KeyWrite mapped)
    {
        var layout = RowLayout.Of(table);
        var ids = IdsOfChanged(layout, write);
        var error = RowMapper.TryMapAs(WriteKind.Put, table, write, requestId, out key, out mapped);
        if (error is null)
        {
            mapped = new(WriteKind.Upsert, mapped.Key, RowUpsert.Encode(ids, mapped.Value.Span), mapped.Precondition);
            return null;
        }

        return ids.Length == layout.ValueIds.Length
            ? error
            : RowMapper.TryMapAs(WriteKind.Merge, table, write with { Values = write.GivenValues() }, requestId, out key, out mapped);
    }

    /// <summary>True for an upsert that has all columns, or all but generated ones. Its result does not depend on the stored row.</summary>
    public static bool IsWholeRow(RowLayout layout, RowWrite write) =>
        write.Kind == WriteKind.Upsert && IdsOfChanged(layout, write).Length == layout.ValueIds.Length;

    /// <summary>Returns the reason why an upsert cannot create its row; null if it can.</summary>
    public static GeoError? RefusalOfNewRow(TableDescriptor table, RowWrite write) =>
        RowMapper.TryMapAs(WriteKind.Put, table, write, [], out _, out _);

    /// <summary>Returns the insert of the row that a mapped upsert would create.</summary>
    public static KeyWrite InsertOf(KeyWrite upsert) => upsert with { Kind = WriteKind.Insert, Value = RowUpsert.NewRowOf(upsert.Value) };

    // The generated columns of the new row are those of an existing row too if all other columns are given.
    private static int[] IdsOfChanged(RowLayout layout, RowWrite write)
    {
        Span<bool> isGiven = stackalloc bool[layout.Types.Length];
        foreach (var (name, _) in write.GivenValues())
        {
            if (layout.PositionOf(name) is >= 0 and var position)
            {
                isGiven[position] = true;
            }
        }

        Span<int> ids = stackalloc int[layout.ValueIds.Length];
        var (count, isWhole) = (0, true);
        foreach (var position in layout.ValuePositions)
        {
            if (layout.IsGenerated(position))
            {
                continue;
            }

            isWhole &= isGiven[position];
            if (isGiven[position])
            {
                ids[count++] = layout.Table.ColumnIds[position];
            }
        }

        return isWhole ? layout.ValueIds : ids[..count].ToArray();
    }
}
