namespace OrleansGeo.Schema;

/// <summary>Checks the time for which a table keeps old versions.</summary>
internal static class KeepVersionsRules
{
    private const string Field = "keepVersions";

    /// <summary>Returns null if a setting is valid.</summary>
    public static GeoError? Check(TimeSpan? time) =>
        time is not { } kept ? null
        : kept < GeoLimits.KeepVersionsMin ? Invalid(
            kept, $"at least {DurationText.Of(GeoLimits.KeepVersionsMin)}, because retried requests and open transactions need them")
        : kept > GeoLimits.KeepVersionsMax ? Invalid(kept, $"at most {DurationText.Of(GeoLimits.KeepVersionsMax)}")
        : kept.Ticks % TimeSpan.TicksPerSecond != 0 ? Invalid(kept, "whole seconds")
        : null;

    /// <summary>Returns a setting as text for the hash of a request; empty for none.</summary>
    public static string Describe(TimeSpan? time) => time is { } kept ? $" keep versions {kept.Ticks}" : string.Empty;

    private static GeoError Invalid(TimeSpan time, string rule) => new(
        GeoErrorKind.Unprocessable, "bad-keep-versions",
        FormattableString.Invariant($"keepVersions is {time.TotalSeconds} s; versions must be kept for {rule}"), Field);
}
