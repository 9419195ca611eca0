using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Serialization;
using OrleansGeo.Client;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Sdk.Remote;
using OrleansGeo.Sdk.Streams;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>Adds a <see cref="GeoClient"/> to the services of an Orleans client or silo.</summary>
public static class GeoSdkBuilderExtensions
{
    /// <summary>Adds a client of the OrleansGeo cluster to which this Orleans client is connected.</summary>
    public static IClientBuilder AddOrleansGeo(this IClientBuilder client, Action<GeoClientOptions>? configure = null)
    {
        client.Services.TryAddSingleton(StreamGeoStore.Of);
        client.Services.AddGeoClient(configure);
        return client;
    }

    /// <summary>
    /// Adds a client for code on a silo. If the silo is a node of OrleansGeo, the client calls that node. Otherwise it calls the nodes of
    /// the silo's Orleans cluster, or those of another cluster whose <see cref="IGeoStore"/> is registered.
    /// </summary>
    public static ISiloBuilder AddOrleansGeo(this ISiloBuilder silo, Action<GeoClientOptions>? configure = null)
    {
        silo.Services.AddGeoClient(configure);
        return silo;
    }

    internal static void AddGeoClient(this IServiceCollection services, Action<GeoClientOptions>? configure)
    {
        if (configure is not null)
        {
            services.Configure(configure);
        }

        services.Configure<ExceptionSerializationOptions>(
            static exceptions => exceptions.SupportedNamespacePrefixes.Add(typeof(GeoException).Namespace!));
        services.AddOptions<GeoClientOptions>();
        services.TryAddSingleton(static provider => HostedClient.Create(
            provider,
            provider.GetService<IGeoStore>() ?? new GrainGeoStore(provider.GetRequiredService<IGrainFactory>()),
            provider.GetService<RemoteCluster>() is null && provider.GetService<HttpGeoStore>() is null
                ? provider.GetService<NodeOnSilo>()?.Region
                : null));
    }
}
