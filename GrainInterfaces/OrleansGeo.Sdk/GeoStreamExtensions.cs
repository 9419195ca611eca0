using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Streams;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>
/// Adds providers of persistent streams. They deliver each event at least once and in order. A delivery that fails is repeated while its
/// stream waits. After an hour the event goes to the table <c>orleans_failed_events</c>. To change that time, set
/// <c>MaxEventDeliveryTime</c> in the <see cref="StreamPullingAgentOptions"/> with the name of the provider.
/// </summary>
public static class GeoStreamExtensions
{
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_patience = TimeSpan.FromHours(1);

    // The agent's own limit unless the program sets one. The agent would give up an event also if no table can take it.
    private static readonly TimeSpan s_unset = TimeSpan.FromDays(10_000);

    /// <summary>Adds streams whose events stay in a table until they are delivered; by default in <c>orleans_stream_NAME</c>.</summary>
    public static ISiloBuilder AddGeoStreams(this ISiloBuilder silo, string name, Action<GeoStreamOptions>? configure = null) =>
        AddFilter(silo.AddOrleansGeo()).AddPersistentStreams(name, EventAdapters(silo.Services, name, configure), ConfigureAgents);

    /// <summary>Lets a client publish to the streams of its silos, and subscribe to them.</summary>
    public static IClientBuilder AddGeoStreams(this IClientBuilder client, string name, Action<GeoStreamOptions>? configure = null)
    {
        client.Services.AddGeoClient(null);
        ClientSubscriptions.Add(client.Services);
        return client.AddPersistentStreams(name, EventAdapters(client.Services, name, configure), null);
    }

    /// <summary>
    /// Delivers the changes of a table as events of the type <see cref="RowChange{TRow}"/>. Each row is a stream, whose namespace is the
    /// name of the table, and whose key is that of the row. The values of a key with several columns are joined by slashes.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">The name of the stream provider.</param>
    /// <param name="table">The table, in the database of the options.</param>
    /// <param name="configure">Changes the options.</param>
    public static ISiloBuilder AddGeoTableChanges(
        this ISiloBuilder silo, string name, string table, Action<GeoTableChangeOptions>? configure = null)
    {
        var options = AddOptions(silo.AddOrleansGeo().Services, name, "orleans_checkpoints", configure);
        return AddFilter(silo).AddPersistentStreams(
            name, (host, _) => FactoryOf(host, new ChangeAdapter(name, () => ReceiverOf(host)), 1, options(host)), ConfigureAgents);

        ChangeReceiver ReceiverOf(IServiceProvider host) => new(
            host.GetRequiredService<GeoClient>(), options(host), table, host.Cluster().ServiceId, FailedOf(host, name, options(host)),
            host.GetRequiredService<ILogger<ChangeReceiver>>())
        {
            IsFirst = true,
        };
    }

    /// <summary>Lets a client subscribe to the changes that its silos deliver.</summary>
    public static IClientBuilder AddGeoTableChanges(this IClientBuilder client, string name)
    {
        ClientSubscriptions.Add(client.Services);
        var adapter = new ChangeAdapter(name, static () => throw new NotSupportedException("Only silos read changes."));
        return client.AddPersistentStreams(name, (host, _) => FactoryOf(host, adapter, 1, new()), null);
    }

    private static ISiloBuilder AddFilter(ISiloBuilder silo)
    {
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IOutgoingGrainCallFilter, DeliveryFilter>());
        return silo;
    }

    private static Func<IServiceProvider, string, IQueueAdapterFactory> EventAdapters(
        IServiceCollection services, string name, Action<GeoStreamOptions>? configure)
    {
        var options = AddOptions(services, name, ProviderOptions.TableName("orleans_stream", name), configure);
        return (host, _) =>
        {
            var count = options(host).Queues;
            if (count <= 0)
            {
                throw new OrleansConfigurationException($"The stream provider {name} needs at least one queue.");
            }

            var queues = new EventQueues(
                new(host.GetRequiredService<GeoClient>(), options(host)), host.Cluster().ServiceId, name, count,
                host.GetRequiredService<Serializer>());
            return FactoryOf(host, new EventAdapter(queues, ReceiverOf), count, options(host));

            EventReceiver ReceiverOf((long From, long To) numbers) => new(
                queues, numbers, FailedOf(host, name, options(host)), PatienceOf(host, name),
                host.GetRequiredService<ILogger<EventReceiver>>())
            {
                IsFirst = numbers.From == 0,
            };
        };
    }

    // The table has the place of the provider's own, so its events stay in the same regions.
    private static FailedEvents FailedOf(IServiceProvider host, string name, GeoProviderOptions own)
    {
        var region = host.GetService<ClusterRegion>()?.Name ?? (own.Locality as TableLocality.Regional)?.Region;
        var options = new GeoProviderOptions
        {
            Database = own.Database,
            Table = "orleans_failed_events",
            CreateTable = own.CreateTable,
            Survive = own.Survive,
        };
        options.MoveTo(region);
        return new(
            host.GetRequiredService<GeoClient>(), options, host.Cluster().ServiceId, name,
            host.GetRequiredService<ILogger<FailedEvents>>());
    }

    private static StreamPullingAgentOptions AgentsOf(IServiceProvider host, string name) =>
        host.GetRequiredService<IOptionsMonitor<StreamPullingAgentOptions>>().Get(name);

    private static TimeSpan PatienceOf(IServiceProvider host, string name) =>
        AgentsOf(host, name).MaxEventDeliveryTime is var time && time != s_unset ? time : s_patience;

    private static DeliveryWatch WatchOf(IServiceProvider host, string name, GeoProviderOptions options)
    {
        var failed = FailedOf(host, name, options);
        var watch = new DeliveryWatch(failed.Time, PatienceOf(host, name), failed.TryOpen);
        host.GetRequiredService<IGrainContextAccessor>().GrainContext.SetComponent(watch);
        return watch;
    }

    // With a cluster for each region, each cluster has its own streams.
    private static Func<IServiceProvider, TOptions> AddOptions<TOptions>(
        IServiceCollection services, string name, string table, Action<TOptions>? configure)
        where TOptions : GeoProviderOptions => ProviderOptions.Add<TOptions>(services, $"stream provider {name}", name, (options, host) =>
        {
            options.Table = table;
            configure?.Invoke(options);
            options.MoveTo(host.GetService<ClusterRegion>()?.Name);
        });

    // With larger deliveries, Orleans moves a cursor past events before they are delivered, and a failure of the silo would lose them.
    private static StreamAdapterFactory FactoryOf(IServiceProvider host, IQueueAdapter adapter, int queues, GeoProviderOptions options)
    {
        if (AgentsOf(host, adapter.Name).BatchContainerBatchSize > 1)
        {
            throw new OrleansConfigurationException(
                $"The stream provider {adapter.Name} needs a BatchContainerBatchSize of 1. Publish several events in one call instead.");
        }

        return new(adapter, queues, () => WatchOf(host, adapter.Name, options));
    }

    // Orleans would give up an event after a minute, for example while its consumer cannot reach the store.
    private static void ConfigureAgents(ISiloPersistentStreamConfigurator streams) => streams.ConfigurePullingAgent(static agents =>
        agents.Configure(static agent => (agent.GetQueueMsgsTimerPeriod, agent.MaxEventDeliveryTime) = (s_pollPeriod, s_unset)));
}
