using System.Text.Json;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads from JSON how long a table keeps old versions. The store checks the limits.</summary>
internal static class KeepVersionsReader
{
    private const string Seconds = "seconds";

    /// <summary>Reads the setting.</summary>
    public static TableAlteration.KeepVersions Read(JsonMembers members)
    {
        if (members.Element(Seconds) is { ValueKind: JsonValueKind.Number } given && given.TryGetInt32(out var seconds))
        {
            return new(TimeSpan.FromSeconds(seconds));
        }

        var (min, max) = ((long)GeoLimits.KeepVersionsMin.TotalSeconds, (long)GeoLimits.KeepVersionsMax.TotalSeconds);
        members.Refuse(Seconds, "bad-keep-versions", $"must be a whole number between {min} and {max}.");
        return new(Time: null);
    }
}
