namespace OrleansGeo.Localities;

/// <summary>The source of now(). It adds microseconds to the wall time that the node trusts, and never goes back.</summary>
internal sealed class StatementClock(GatewayServices core)
{
    private long _lastMicros;

    /// <summary>Returns microseconds since 1970.</summary>
    public long ReadMicros()
    {
        // A node of an older version would drop the microseconds, so one transaction could have two times.
        if (core.View.Version < ClusterVersion.Fourth)
        {
            return core.Host.WallTime.WallMillis * 1_000;
        }

        var trustedMs = core.Host.WallTime.WallMillis;
        var micros = (core.Host.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

        // A millisecond may end between the two readings. A larger difference means that the node does not follow its wall clock.
        var isTrusted = (micros / 1_000) - trustedMs is 0 or 1;
        return _lastMicros = Math.Max(_lastMicros, isTrusted ? micros : (trustedMs * 1_000) + (micros % 1_000));
    }

    /// <summary>Returns the same time in the form of <see cref="WallTimes"/>.</summary>
    public HlcTimestamp Read() => WallTimes.Of(ReadMicros());
}
