using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OrleansGeo.Client;
using OrleansGeo.Sdk.Remote;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>Connects a program to an OrleansGeo cluster that is not its own Orleans cluster.</summary>
public static class GeoRemoteExtensions
{
    /// <summary>
    /// Adds a client of another Orleans cluster, whose silos are the nodes. <paramref name="connect"/> configures the connection as for any
    /// Orleans client, including the <c>ClusterId</c>. <c>AddOrleansGeo()</c> and grain storage on this silo use this client. It connects
    /// before the silo starts. Like any Orleans client it tries for three minutes, unless <paramref name="connect"/> sets another retry
    /// filter. If it cannot connect, the silo does not start.
    /// </summary>
    public static ISiloBuilder AddRemoteOrleansGeo(
        this ISiloBuilder silo, Action<IClientBuilder> connect, Action<GeoClientOptions>? configure = null)
    {
        silo.Services.AddRemoteOrleansGeo(connect);
        return silo.AddOrleansGeo(configure);
    }

    /// <summary>
    /// Adds a <see cref="GeoClient"/> to any host. <paramref name="connect"/> configures the connection as for an Orleans client, but the
    /// host gets no grains of the cluster. So the certificate may have limited rights. If the client cannot connect, the host does not
    /// start.
    /// </summary>
    public static IServiceCollection AddRemoteOrleansGeo(this IServiceCollection services, Action<IClientBuilder> connect)
    {
        services.AddSingleton(host => new RemoteCluster(connect, host.GetRequiredService<ILoggerFactory>()));
        services.TryAddSingleton<IGeoStore>(static host => host.GetRequiredService<RemoteCluster>().Store);
        services.TryAddSingleton(static host => new OutsideStore(host.GetRequiredService<RemoteCluster>().Store));

        // Starts before other services, such as a silo whose grains may need it immediately, and stops after them.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(static host => host.GetRequiredService<RemoteCluster>()));
        services.AddGeoClient(null);
        return services;
    }
}
