using System.Globalization;

namespace OrleansGeo.Api.Answers;

/// <summary>Writes the cost of a request and the node that served it as response headers, also for errors.</summary>
internal static class MetaHeaders
{
    /// <summary>Sets the headers.</summary>
    public static void Write(HttpResponse response, ResponseMeta? meta)
    {
        var headers = response.Headers;
        if (meta is null)
        {
            // The request was rejected before it reached the store, so nothing was read.
            headers["Geo-Rtt"] = "0;ms=0";
            return;
        }

        headers["Geo-Effective-Consistency"] = meta.Consistency;
        if (meta.ReadTimestamp is { } timestamp)
        {
            headers["Geo-Read-Timestamp"] = timestamp.ToString();
            headers["Geo-Staleness-Ms"] = Millis(meta.StalenessMs);
        }

        // A null sets no header.
        headers["Geo-Served-By"] = meta is { ServedBy: { } node, ServedByRegion: { } region } ? $"{node};region={region}" : meta.ServedBy;
        headers["Geo-Leaseholder"] = meta.Leaseholder;
        headers["Geo-Rtt"] = Rtt(meta);
        headers["Geo-Session"] = meta.Session;
    }

    /// <summary>Returns the value of <c>Geo-Rtt</c>: the round trips between regions, the time, and the path.</summary>
    public static string Rtt(ResponseMeta meta)
    {
        var path = meta.WanPath.IsDefaultOrEmpty ? "" : ";path=" + string.Join(',', meta.WanPath);
        return string.Create(CultureInfo.InvariantCulture, $"{meta.RoundTrips};ms={Millis(meta.ElapsedMs)}{path}");
    }

    /// <summary>Adds the costs of two consecutive requests to the store. Everything else is taken from the second one.</summary>
    public static ResponseMeta Then(ResponseMeta first, ResponseMeta second) =>
        first.RoundTrips == 0 && first.WanPath.IsDefaultOrEmpty
            ? second
            : second with
            {
                RoundTrips = first.RoundTrips + second.RoundTrips,
                ElapsedMs = first.ElapsedMs + second.ElapsedMs,
                WanPath = [.. first.WanPath, .. second.WanPath],
            };

    private static string Millis(double value) => value.ToString("0.#", CultureInfo.InvariantCulture);
}
