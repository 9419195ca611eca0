using System.Globalization;
using OrleansGeo.Primitives;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The ETag of a state. It has the number of parts, so that a write can remove those that it no longer needs.</summary>
/// <param name="Version">The version of the state's own row.</param>
/// <param name="Parts">The number of further rows; 0 if the state fits into its own.</param>
internal readonly record struct StateTag(HlcTimestamp Version, int Parts)
{
    /// <summary>Returns null for an ETag of another provider, or a changed one.</summary>
    public static StateTag? Parse(string text) => text.Split('+') switch
    {
        [var only] when HlcTimestamp.TryParse(only, out var version) => new(version, 0),
        [var first, var count] when HlcTimestamp.TryParse(first, out var version)
            && byte.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var parts) => new(version, parts),
        _ => null,
    };

    public override string ToString() =>
        Parts == 0 ? Version.ToString() : string.Create(CultureInfo.InvariantCulture, $"{Version}+{Parts}");
}
