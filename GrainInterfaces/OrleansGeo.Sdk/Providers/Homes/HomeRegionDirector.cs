using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Storage;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The placement of <see cref="HomeRegionAttribute"/>.</summary>
internal sealed class HomeRegionPlacement : PlacementStrategy;

/// <summary>Chooses a silo in the home region of a grain; else in the region of its caller; else in this region; else anywhere.</summary>
internal sealed class HomeRegionDirector(IServiceProvider host, GrainPropertiesResolver properties, SiloRegions regions)
    : IPlacementDirector
{
    /// <summary>Returns the homes in the grain storage of a class; null if that storage is not one of OrleansGeo.</summary>
    public static StateHomes? HomesOf(IServiceProvider host, HomeSettings settings) =>
        (host.GetKeyedService<IGrainStorage>(settings.Storage) as GeoGrainStorage)?.Homes;

    public static Task<GrainHome> FindHomeAsync(IServiceProvider host, HomeSettings settings, GrainId grain) =>
        (HomesOf(host, settings), settings.InKey ? HomeSettings.RegionInKey(grain) : null) switch
        {
            (null, var region) => Task.FromResult(GrainHome.Unknown with { Region = region }),
            ({ } homes, null) => homes.FindAsync(grain),
            ({ } homes, { } region) => homes.FindAsync(region),
        };

    public async Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var grain = target.GrainIdentity;
        var home = GrainHome.Unknown;
        if (HomeSettings.Of(properties.GetGrainProperties(grain.Type)) is { } settings)
        {
            home = await FindHomeAsync(host, settings, grain);
        }

        var silos = Array.FindAll(
            context.GetCompatibleSilos(target),
            silo => home.Allowed.IsEmpty || home.Allowed.Contains(regions.Of(silo)!, StringComparer.Ordinal));
        if (silos.Length == 0)
        {
            throw new SiloUnavailableException(
                $"The grain {grain} must stay in {string.Join(", ", home.Allowed)}, where no silo can activate it now.");
        }

        string?[] preferred = [home.Region, CallerRegion.Of(target.RequestContextData), regions.Own];
        var best = preferred.OfType<string>().Select(region => Array.FindAll(silos, silo => regions.Of(silo) == region))
            .FirstOrDefault(static some => some.Length > 0) ?? silos;
        return IPlacementDirector.GetPlacementHint(target.RequestContextData, best) ?? best[Random.Shared.Next(best.Length)];
    }
}
