namespace OrleansGeo.Sdk.Providers;

/// <summary>Stores times as ticks. Orleans uses the whole range of <see cref="DateTime"/>, and means UTC by an unspecified kind.</summary>
internal static class UtcTicks
{
    public static long Of(DateTime time) => time.Kind == DateTimeKind.Local ? time.ToUniversalTime().Ticks : time.Ticks;

    public static DateTime ToTime(long ticks) => new(ticks, DateTimeKind.Utc);
}
