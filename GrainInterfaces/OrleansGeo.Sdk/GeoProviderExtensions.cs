using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Orleans.Messaging;
using Orleans.Runtime.Hosting;
using OrleansGeo.Client;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Sdk.Remote;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>
/// Adds single providers of Orleans that keep their data in a table. They use the <see cref="GeoClient"/> of the host: that of
/// <c>AddOrleansGeoClient</c>, of <c>AddRemoteOrleansGeo</c>, or else that of <c>AddOrleansGeo()</c>.
/// </summary>
public static class GeoProviderExtensions
{
    private const string NeedsAnotherCluster =
        "The clustering of OrleansGeo needs nodes outside this Orleans cluster, because a node starts only after its silo has joined. "
        + "Use a connection string, AddOrleansGeoClient or AddRemoteOrleansGeo. A silo with a node needs another clustering, such as "
        + "UseMajorityClustering.";

    /// <summary>Keeps the membership of the cluster in a table. The nodes must be outside this Orleans cluster.</summary>
    public static ISiloBuilder UseGeoClustering(this ISiloBuilder silo, Action<GeoProviderOptions> configure)
    {
        var options = AddOptions(silo.AddOrleansGeo().Services, "clustering", "orleans_silos", configure);
        silo.Services.AddSingleton<IMembershipTable>(services =>
            services.GetService<NodeOnSilo>() is null && services.GetService<IGeoStore>() is not null
                ? new GeoMembershipTable(services.GetRequiredService<GeoClient>(), options(services), ClusterOf(services).ClusterId)
                : throw new OrleansConfigurationException(NeedsAnotherCluster));
        return silo;
    }

    /// <summary>Makes the client find its gateways in the table of the membership. It only reads, and never creates the table.</summary>
    public static IClientBuilder UseGeoClustering(this IClientBuilder client, Action<GeoProviderOptions> configure)
    {
        var options = AddOptions(client.Services, "clustering", "orleans_silos", table =>
        {
            configure(table);
            table.CreateTable = false;
        });
        client.Services.AddSingleton<IGatewayListProvider>(services =>
        {
            // The store of AddOrleansGeo() would need the gateways itself.
            var store = services.GetService<HttpGeoStore>() ?? services.GetService<RemoteCluster>()?.Store
                ?? throw new OrleansConfigurationException(NeedsAnotherCluster);
            return new GeoGatewayListProvider(
                new(HostedClient.Create(services, store), options(services), ClusterOf(services).ClusterId),
                services.GetRequiredService<IOptions<GatewayOptions>>().Value.GatewayListRefreshPeriod);
        });
        return client;
    }

    /// <summary>Keeps reminders in a table. Each Orleans cluster with the same service id fires all of them.</summary>
    public static ISiloBuilder UseGeoReminders(this ISiloBuilder silo, Action<GeoProviderOptions> configure)
    {
        var options = AddOptions(silo.AddOrleansGeo().AddReminders().Services, "reminder service", "orleans_reminders", configure);
        silo.Services.AddSingleton<IReminderTable>(services =>
            new GeoReminderTable(services.GetRequiredService<GeoClient>(), options(services), ClusterOf(services).ServiceId));
        return silo;
    }

    /// <summary>Adds a grain directory with a name, as in <c>[GrainDirectory("geo")]</c>.</summary>
    public static ISiloBuilder AddGeoGrainDirectory(this ISiloBuilder silo, string name, Action<GeoProviderOptions> configure)
    {
        var options = AddOptions(silo.AddOrleansGeo().Services, $"grain directory {name}", "orleans_activations", configure);
        return silo.AddGrainDirectory(name, (services, _) => new GeoGrainDirectory(
            services.GetRequiredService<GeoClient>(), options(services), ClusterOf(services).ClusterId, CleanupOf(services)));
    }

    /// <summary>Adds the grain directory of all grains that name none.</summary>
    public static ISiloBuilder UseGeoGrainDirectoryAsDefault(this ISiloBuilder silo, Action<GeoProviderOptions> configure) =>
        silo.AddGeoGrainDirectory(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY, configure);

    private static Func<IServiceProvider, GeoProviderOptions> AddOptions(
        IServiceCollection services, string provider, string table, Action<GeoProviderOptions> configure)
    {
        services.AddOptions<GeoProviderOptions>(provider)
            .Configure(options => options.Table = options.Table.Length > 0 ? options.Table : table)
            .Configure(configure);
        services.AddTransient<IConfigurationValidator>(host => new ProviderOptionsValidator(provider, Get(host)));
        return Get;

        GeoProviderOptions Get(IServiceProvider host) => host.GetRequiredService<IOptionsMonitor<GeoProviderOptions>>().Get(provider);
    }

    private static ClusterOptions ClusterOf(IServiceProvider services) => services.GetRequiredService<IOptions<ClusterOptions>>().Value;

    private static DeadSiloCleanup CleanupOf(IServiceProvider services) => new(
        services.GetRequiredService<ILocalSiloDetails>().SiloAddress,
        () => services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot,
        services.GetRequiredService<ILogger<GeoGrainDirectory>>(),
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
}
