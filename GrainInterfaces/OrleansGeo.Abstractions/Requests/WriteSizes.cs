namespace OrleansGeo.Requests;

/// <summary>Estimates the size of writes before they are encoded.</summary>
internal static class WriteSizes
{
    /// <summary>The length of the texts and bytes of a write. Other values are small.</summary>
    public static long Of(RowWrite write)
    {
        var bytes = 0L;
        foreach (var (_, value) in write.Values.AsSpan())
        {
            bytes += value.Type switch
            {
                DatumType.String => value.AsString().Length,
                DatumType.Json => value.AsJson().Length,
                DatumType.Bytes => value.AsBytes().Length,
                _ => 0,
            };
        }

        return bytes;
    }
}
