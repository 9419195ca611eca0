using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.MembershipService.SiloMetadata;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>Tells a silo or a client in which region it runs. <c>UseOrleansGeo</c> does this too.</summary>
public static class GeoRegionExtensions
{
    /// <summary>
    /// Labels the silo with <c>cloud.region</c>, and enables <see cref="HomeRegionAttribute"/>. Grains without a placement of their own
    /// start in the region of the silo that calls them. The region is also the default of <see cref="GeoClientOptions.Region"/>.
    /// </summary>
    public static ISiloBuilder UseGeoRegion(this ISiloBuilder silo, string region)
    {
        ArgumentException.ThrowIfNullOrEmpty(region);
        return silo.AddHomeRegions(region);
    }

    /// <summary>Sends the region of the client with its calls, so that grains with <see cref="HomeRegionAttribute"/> know it.</summary>
    public static IClientBuilder UseGeoRegion(this IClientBuilder client, string region)
    {
        ArgumentException.ThrowIfNullOrEmpty(region);
        return client.AddOutgoingGrainCallFilter(new CallerRegion(region));
    }

    internal static ISiloBuilder AddHomeRegions(this ISiloBuilder silo, string? region)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        if (region is not null)
        {
            labels[SiloRegions.Label] = region;
            silo.AddOutgoingGrainCallFilter(new CallerRegion(region)).Services.AddSingleton<IGrainPropertiesProvider, LocalPlacement>();
        }

        silo.AddOrleansGeo(options => options.Region ??= region).UseSiloMetadata(labels)
            .AddPlacementDirector<HomeRegionPlacement, HomeRegionDirector>().AddIncomingGrainCallFilter<HomeTracking>();
        silo.Services.AddSingleton<IConfigureGrainContextProvider, HomeTracking>().AddSingleton(host => new SiloRegions(
            region, host.GetRequiredService<ILocalSiloDetails>(), host.GetRequiredService<ISiloMetadataCache>(),
            host.GetRequiredService<IClusterMembershipService>(), host.GetRequiredService<IClusterManifestProvider>()));
        return silo;
    }
}
