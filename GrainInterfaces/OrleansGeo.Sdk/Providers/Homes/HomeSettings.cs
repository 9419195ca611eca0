using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The values of <see cref="HomeRegionAttribute"/>. They travel in the manifest, so silos without the class know them.</summary>
internal sealed record HomeSettings(bool InKey, int FollowAfter, string Storage)
{
    private const string InKeyProperty = "geo-home.in-key";
    private const string FollowProperty = "geo-home.follow-after";
    private const string StorageProperty = "geo-home.storage";

    /// <summary>Returns the settings of a grain class; null if it does not have the attribute.</summary>
    public static HomeSettings? Of(GrainProperties grain) => grain.Properties.TryGetValue(StorageProperty, out var storage)
        ? new(
            grain.Properties.ContainsKey(InKeyProperty), int.Parse(grain.Properties[FollowProperty], CultureInfo.InvariantCulture), storage)
        : null;

    /// <summary>Returns a function that gives the region in the key of a grain, or null if its class does not name one.</summary>
    public static Func<GrainId, string?> KeyRegionsOf(IServiceProvider host)
    {
        // The resolver needs services that need the grain directory.
        var resolver = new Lazy<GrainPropertiesResolver>(host.GetRequiredService<GrainPropertiesResolver>);
        return grain => resolver.Value.TryGetGrainProperties(grain.Type, out var known) && known.Properties.ContainsKey(InKeyProperty)
            ? RegionInKey(grain)
            : null;
    }

    /// <summary>Returns the region with which the key of a grain begins.</summary>
    /// <exception cref="ArgumentException">The key does not begin with a region.</exception>
    public static string RegionInKey(GrainId grain) => grain.Key.ToString()!.Split('/', 2) switch
    {
        [{ Length: > 0 } region, _] => region,
        _ => throw new ArgumentException(
            $"The key of {grain} must begin with a region and a slash, as in europe-west1/ann.", nameof(grain)),
    };

    public void WriteTo(Dictionary<string, string> properties)
    {
        (properties[StorageProperty], properties[FollowProperty]) = (Storage, FollowAfter.ToString(CultureInfo.InvariantCulture));
        if (InKey)
        {
            properties[InKeyProperty] = "true";
        }
    }
}
