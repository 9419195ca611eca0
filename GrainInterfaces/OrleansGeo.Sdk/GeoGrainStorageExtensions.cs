using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>Adds grain storage that keeps the states of grains in a table.</summary>
public static class GeoGrainStorageExtensions
{
    /// <summary>
    /// Adds grain storage with a name, as in <c>[PersistentState("cart", "geo")]</c>. Also adds the <see cref="GeoClient"/> of
    /// <c>AddOrleansGeo()</c>, which it uses.
    /// </summary>
    public static ISiloBuilder AddGeoGrainStorage(this ISiloBuilder silo, string name, Action<GeoGrainStorageOptions> configure)
    {
        silo.AddOrleansGeo();
        var options = ProviderOptions.Add<GeoGrainStorageOptions>(
            silo.Services, $"grain storage {name}", name, (storage, _) => configure(storage));
        silo.Services.AddTransient<
            IPostConfigureOptions<GeoGrainStorageOptions>, DefaultStorageProviderSerializerOptionsConfigurator<GeoGrainStorageOptions>>();
        silo.Services.AddGrainStorage(name, (host, _) => new GeoGrainStorage(
            host.GetRequiredService<GeoClient>(), options(host), host.Cluster().ServiceId, host.GetRequiredService<IActivatorProvider>(),
            HomeSettings.KeyRegionsOf(host)));
        return silo;
    }

    /// <summary>Adds grain storage for grains that name no storage.</summary>
    public static ISiloBuilder AddGeoGrainStorageAsDefault(this ISiloBuilder silo, Action<GeoGrainStorageOptions> configure) =>
        silo.AddGeoGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);
}
