namespace OrleansGeo.Tables;

/// <summary>
/// The request ids that a client generates. A table that is regional by row remembers a write in the caller's region, and a repetition
/// must name the same region. So the id of a write contains it, and any client can repeat the write.
/// </summary>
internal static class RequestIds
{
    private const string Prefix = "geo-region:";
    private const int RandomChars = 32;

    /// <summary>Returns an id for a request that only this client repeats.</summary>
    public static string New() => Guid.NewGuid().ToString("N");

    /// <summary>Returns an id for a write that is sent with a region, or with none.</summary>
    public static string NewWithRegion(string? region) => $"{Prefix}{region}:{New()}";

    /// <summary>Returns the region to send with an id: the one that it was generated with, or else that of the client.</summary>
    public static string? RegionOf(string? id, string? clientRegion)
    {
        if (id is null || id.Length <= Prefix.Length + RandomChars || !id.StartsWith(Prefix, StringComparison.Ordinal)
            || id[^(RandomChars + 1)] != ':')
        {
            return clientRegion;
        }

        return id[Prefix.Length..^(RandomChars + 1)] is { Length: > 0 } region ? region : null;
    }
}
