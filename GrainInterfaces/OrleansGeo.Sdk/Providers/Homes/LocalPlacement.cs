using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime.Placement.Filtering;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// Keeps new grains in the region of the silo that calls them, unless their class has a placement or a filter of its own. Otherwise most
/// calls would cross regions, and some new grains would wait for a silent region.
/// </summary>
internal sealed class LocalPlacement(IServiceProvider host) : IGrainPropertiesProvider
{
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (!grainClass.IsDefined(typeof(PlacementAttribute), inherit: true)
            && !grainClass.IsDefined(typeof(PlacementFilterAttribute), inherit: true))
        {
#pragma warning disable ORLEANSEXP004 // Orleans may still change this filter. HomeRegionTests would show that.
            new PreferredMatchSiloMetadataPlacementFilterAttribute([SiloRegions.Label], minCandidates: 1)
                .Populate(host, grainClass, grainType, properties);
#pragma warning restore ORLEANSEXP004
        }
    }
}
