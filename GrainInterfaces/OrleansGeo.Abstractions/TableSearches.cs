namespace OrleansGeo;

/// <summary>Finds the columns and partitions of a table, for <see cref="TableInfo"/> and for the engine's descriptor. Pure.</summary>
internal static class TableSearches
{
    public static ColumnHistory? WithId(this ImmutableArray<ColumnHistory> histories, int id)
    {
        foreach (var history in histories)
        {
            if (history.ColumnId == id)
            {
                return history;
            }
        }

        return null;
    }

    public static TablePartition? InRegion(this ImmutableArray<TablePartition> partitions, string region)
    {
        TablePartition? closed = null;
        foreach (var partition in partitions)
        {
            if (string.Equals(partition.Region, region, StringComparison.Ordinal))
            {
                if (partition.TakesRows)
                {
                    return partition;
                }

                closed ??= partition;
            }
        }

        return closed;
    }

    public static string? HomeOf(this ImmutableArray<TablePartition> partitions, long partition)
    {
        foreach (var own in partitions)
        {
            if (own.Id == partition)
            {
                return own.Region;
            }
        }

        return null;
    }

    public static int PositionOf(this TableSpec spec, string column, ImmutableArray<int> ids, ImmutableArray<ColumnHistory> histories)
    {
        for (var i = 0; i < spec.Columns.Length; i++)
        {
            if (string.Equals(spec.Columns[i].Name, column, StringComparison.Ordinal))
            {
                return i;
            }
        }

        foreach (var history in histories)
        {
            if (history.FormerNames.Contains(column, StringComparer.Ordinal))
            {
                return ids.IndexOf(history.ColumnId);
            }
        }

        return -1;
    }
}
