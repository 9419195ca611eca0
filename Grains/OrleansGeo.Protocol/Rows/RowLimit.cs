namespace OrleansGeo.Protocol;

/// <summary>
/// The maximum size of a stored row, and of the value of an index entry. Builds before <see cref="ClusterVersion.Third"/> have a lower one,
/// and could not change a larger row. See docs/adr/0083.
/// </summary>
internal static class RowLimit
{
    public static int BytesMax(ClusterVersion version) =>
        version >= ClusterVersion.Third ? GeoLimits.LargeRowBytesMax : GeoLimits.RowBytesMax;

    public static int BytesMax(TableInfo table) => table.HasOlderReaders ? GeoLimits.RowBytesMax : GeoLimits.LargeRowBytesMax;

    /// <summary>Returns a limit as the end of a message.</summary>
    public static string Show(int bytesMax) => bytesMax == GeoLimits.LargeRowBytesMax
        ? $"{bytesMax} bytes"
        : $"{bytesMax} bytes, or {GeoLimits.LargeRowBytesMax} once all nodes have the newest build";

    /// <summary>Returns the error for a stored row that is too large for its table, or null.</summary>
    public static GeoError? Check(TableInfo table, int bytes) => bytes > BytesMax(table)
        ? new(GeoErrorKind.TooLarge, "row-too-large", $"the row has {bytes} bytes; the limit is {Show(BytesMax(table))}")
        : null;
}
