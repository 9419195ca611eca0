namespace OrleansGeo.Localities;

/// <summary>
/// The errors for a client's timestamp that is ahead of this node's clock. A node that has just started may not know the time yet. Then
/// the timestamp may be right, and the client can repeat the request.
/// </summary>
internal static class FutureTimestamps
{
    /// <summary>Returns the error for the timestamp of a read.</summary>
    public static GeoError OfRead(IGatewayHost host, HlcTimestamp at, string field) => UnknownTime(host)
        ?? new(GeoErrorKind.Invalid, "timestamp-in-future", $"{at} is ahead of this node's clock, which is at {host.Clock}", field);

    /// <summary>Returns the error for a session that is too far ahead to be believed.</summary>
    public static GeoError OfSession(IGatewayHost host, HlcTimestamp session) => UnknownTime(host) ?? new(
        GeoErrorKind.Invalid, "session-ahead", $"the session's timestamp {session} is too far ahead of this node's clock {host.Clock}",
        "Geo-Session");

    // Until the time is measured, the first reading follows the wall clock and the second does not.
    private static GeoError? UnknownTime(IGatewayHost host) => host.ClockAgo(0).WallMillis > host.Clock.WallMillis
        ? GatewayServices.Deadline("this node has just started and does not know the time of the cluster yet; nothing was done")
        : null;
}
