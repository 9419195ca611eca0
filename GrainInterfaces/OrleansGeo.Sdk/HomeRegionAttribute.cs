using Orleans.Placement;
using Orleans.Providers;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Sdk;

/// <summary>
/// Activates a grain in the region that stores its state. A new grain starts in the region of its caller. While its region has no silo, the
/// grain runs elsewhere, but never outside its super region. It goes home after a call when the region has a silo again.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class HomeRegionAttribute() : PlacementAttribute(new HomeRegionPlacement())
{
    /// <summary>
    /// True if each key is a text that begins with the region and a slash, as in <c>europe-west1/ann</c>. The states, events and directory
    /// entries of such grains are in tables of that region, so a new grain asks no other region. Do not change this for a class whose
    /// grains have stored data: they would look for it in another table.
    /// </summary>
    public bool InKey { get; set; }

    /// <summary>The number of consecutive calls from one other region after which state and grain move there; 0 for never.</summary>
    public int FollowAfter { get; set; }

    /// <summary>The grain storage whose rows decide the region, and move with the grain.</summary>
    public string Storage { get; set; } = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;

    /// <inheritdoc />
    public override void Populate(IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (FollowAfter < 0 || (InKey && (FollowAfter > 0 || !grainClass.IsAssignableTo(typeof(IGrainWithStringKey)))))
        {
            throw new OrleansConfigurationException(
                $"[HomeRegion] of {grainClass.Name} is invalid: FollowAfter cannot be negative, and InKey needs a grain with a string key "
                + "and without FollowAfter.");
        }

        base.Populate(services, grainClass, grainType, properties);
        new HomeSettings(InKey, FollowAfter, Storage).WriteTo(properties);
    }
}
