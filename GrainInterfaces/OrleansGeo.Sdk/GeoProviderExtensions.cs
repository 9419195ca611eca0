using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.EventSourcing;
using Orleans.GrainDirectory;
using Orleans.Messaging;
using Orleans.Runtime.Hosting;
using Orleans.Storage;
using OrleansGeo.Client;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Sdk.Providers;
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
    public static ISiloBuilder UseGeoClustering(this ISiloBuilder silo, Action<GeoProviderOptions>? configure = null)
    {
        var options = ProviderOptions.AddWithTable(silo.AddOrleansGeo().Services, "clustering", "orleans_silos", configure);
        silo.Services.AddSingleton<IMembershipTable>(host =>
        {
            if (host.GetService<NodeOnSilo>() is not null || host.GetService<IGeoStore>() is null)
            {
                throw new OrleansConfigurationException(NeedsAnotherCluster);
            }

            return new GeoMembershipTable(host.GetRequiredService<GeoClient>(), options(host), host.Cluster().ClusterId);
        });
        return silo;
    }

    /// <summary>Makes the client find its gateways in the table of the membership. It only reads, and never creates the table.</summary>
    public static IClientBuilder UseGeoClustering(this IClientBuilder client, Action<GeoProviderOptions>? configure = null)
    {
        var options = ProviderOptions.AddWithTable<GeoProviderOptions>(client.Services, "clustering", "orleans_silos", table =>
        {
            configure?.Invoke(table);
            table.CreateTable = false;
        });
        client.Services.AddSingleton<IGatewayListProvider>(host =>
        {
            var store = host.GetService<OutsideStore>()?.Store ?? throw new OrleansConfigurationException(NeedsAnotherCluster);
            return new GeoGatewayListProvider(
                new(HostedClient.Create(host, store), options(host), host.Cluster().ClusterId),
                host.GetRequiredService<IOptions<GatewayOptions>>().Value.GatewayListRefreshPeriod);
        });
        return client;
    }

    /// <summary>
    /// Keeps reminders in a table. Each tick is delivered once, also among several clusters with the same service id. If no silo was there
    /// for the latest tick, that tick is delivered late. If a silo fails during a tick, it is delivered again.
    /// </summary>
    public static ISiloBuilder UseGeoReminders(this ISiloBuilder silo, Action<GeoReminderOptions>? configure = null)
    {
        var options = ProviderOptions.AddWithTable(
            silo.AddOrleansGeo().AddReminders().Services, "reminder service", "orleans_reminders", configure);
        silo.AddOutgoingGrainCallFilter<TickFilter>().AddIncomingGrainCallFilter<TickCalls>().Services
            .AddSingleton(host => new ReminderRows(host.GetRequiredService<GeoClient>(), options(host), host.Cluster().ServiceId)
            {
                Clock = host.GetKeyedService<TimeProvider>("Orleans.Reminders") ?? TimeProvider.System,
            })
            .AddSingleton(host => new ReminderShares(AddressOf(host), MembershipOf(host), options(host).Owner))
            .AddSingleton(TicksOf).AddSingleton<IReminderTable>(ReminderTableOf);
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, ReminderScheduler>());
        return silo;
    }

    /// <summary>Adds a grain directory with a name, as in <c>[GrainDirectory("geo")]</c>.</summary>
    public static ISiloBuilder AddGeoGrainDirectory(this ISiloBuilder silo, string name, Action<GeoProviderOptions>? configure = null)
    {
        var options = ProviderOptions.AddWithTable(
            silo.AddOrleansGeo().Services, $"grain directory {name}", "orleans_activations", configure);
        return silo.AddGrainDirectory(name, (host, _) => new GeoGrainDirectory(
            new(host.GetRequiredService<GeoClient>(), options(host), HomeSettings.KeyRegionsOf(host)), host.Cluster().ClusterId,
            CleanupOf(host)));
    }

    /// <summary>Adds the grain directory of all grains that name none.</summary>
    public static ISiloBuilder UseGeoGrainDirectoryAsDefault(this ISiloBuilder silo, Action<GeoProviderOptions>? configure = null) =>
        silo.AddGeoGrainDirectory(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY, configure);

    /// <summary>
    /// Adds storage with a row for each event of a <c>JournaledGrain</c>, as in <c>[LogConsistencyProvider(ProviderName = "geo")]</c>.
    /// </summary>
    public static ISiloBuilder AddGeoEventStorage(this ISiloBuilder silo, string name, Action<GeoEventStorageOptions>? configure = null)
    {
        var options = ProviderOptions.AddWithTable(
            silo.AddOrleansGeo().Services, $"event storage {name}", "orleans_events", configure, name);

        // Only Orleans' own providers can register the services that all adaptors need. The factory below replaces that of this one.
        silo.AddCustomStorageBasedLogConsistencyProvider(name).Services
            .AddTransient<
                IPostConfigureOptions<GeoEventStorageOptions>,
                DefaultStorageProviderSerializerOptionsConfigurator<GeoEventStorageOptions>>()
            .AddKeyedSingleton<ILogViewAdaptorFactory>(name, (host, _) => new GeoEventStorage(
                new(host.GetRequiredService<GeoClient>(), options(host), HomeSettings.KeyRegionsOf(host)), options(host),
                host.Cluster().ServiceId));
        return silo;
    }

    private static ReminderTicks TicksOf(IServiceProvider host)
    {
        var log = host.GetRequiredService<ILogger<ReminderTicks>>();
        return new(
            host.GetRequiredService<ReminderRows>(), host.GetRequiredService<ReminderShares>(),
            TickCalls.SenderOf(host.GetRequiredService<IGrainFactory>(), log), log);
    }

    private static GeoReminderTable ReminderTableOf(IServiceProvider host) => new(
        host.GetRequiredService<ReminderRows>(), key => host.GetRequiredService<ReminderTicks>().Offer(key),
        () => host.GetRequiredService<IGrainContextAccessor>().GrainContext is IReminderService);

    private static SiloAddress AddressOf(IServiceProvider host) => host.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    private static Func<ClusterMembershipSnapshot> MembershipOf(IServiceProvider host) =>
        () => host.GetRequiredService<IClusterMembershipService>().CurrentSnapshot;

    private static DeadSiloCleanup CleanupOf(IServiceProvider host) => new(
        AddressOf(host), MembershipOf(host), host.GetRequiredService<ILogger<GeoGrainDirectory>>(),
        host.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
}
