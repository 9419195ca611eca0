namespace OrleansGeo.Protocol;

/// <summary>The maximum size of a stored row, and of the value of an index entry. See docs/adr/0083.</summary>
internal static class RowLimit
{
    public const int BytesMax = GeoLimits.LargeRowBytesMax;

    /// <summary>Returns the error for a stored row that is too large, or null.</summary>
    public static GeoError? Check(int bytes) => bytes > BytesMax
        ? new(GeoErrorKind.TooLarge, "row-too-large", $"the row has {bytes} bytes; the limit is {BytesMax} bytes")
        : null;
}
