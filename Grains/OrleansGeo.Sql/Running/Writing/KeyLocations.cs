namespace OrleansGeo.Sql.Running;

/// <summary>Converts the keys that a plan reads to the rows that a transaction looks for. Pure.</summary>
internal static class KeyLocations
{
    /// <summary>True if a scan can match only one key. A key is cheaper to check at the commit than a span.</summary>
    public static bool IsOfKey(TableDescriptor table, ScanRequest scan) =>
        scan is { Index: null, From: null, To: null } && scan.Prefix.Length == table.Spec.PrimaryKey.Length;

    /// <summary>Returns null for a key that no row can have, such as one that names a wrong region.</summary>
    public static RowLocations? Of(TableDescriptor table, ImmutableArray<Datum> key) =>
        (RowMapper.TryKey(table, key, out var name) ?? RowLayout.Of(table).Regions?.PartitionOf(key.AsSpan()).Error) is null
            ? new(table, key, name) : null;

    public static RowLocations?[] Of(TableDescriptor table, ReadOnlySpan<ImmutableArray<Datum>> keys)
    {
        var rows = new RowLocations?[keys.Length];
        for (var i = 0; i < rows.Length; i++)
        {
            rows[i] = Of(table, keys[i]);
        }

        return rows;
    }
}
