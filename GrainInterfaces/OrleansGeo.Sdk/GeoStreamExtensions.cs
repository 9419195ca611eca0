using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Streams;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>
/// Adds providers of persistent streams. They deliver each event at least once and in order. A delivery that fails is repeated without end,
/// unless the <see cref="StreamPullingAgentOptions"/> with the name of the provider set a <c>MaxEventDeliveryTime</c>.
/// </summary>
public static class GeoStreamExtensions
{
    private static readonly TimeSpan s_pollPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>Adds streams whose events stay in a table until they are delivered; by default in <c>orleans_stream_NAME</c>.</summary>
    public static ISiloBuilder AddGeoStreams(this ISiloBuilder silo, string name, Action<GeoStreamOptions>? configure = null) =>
        silo.AddOrleansGeo().AddPersistentStreams(name, EventAdapters(silo.Services, name, configure), ConfigureAgents);

    /// <summary>Lets a client publish to the streams of its silos, and subscribe to them.</summary>
    public static IClientBuilder AddGeoStreams(this IClientBuilder client, string name, Action<GeoStreamOptions>? configure = null)
    {
        client.Services.AddGeoClient(null);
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
        return silo.AddPersistentStreams(
            name, (host, _) => FactoryOf(host, new ChangeAdapter(name, () => ReceiverOf(host)), 1), ConfigureAgents);

        ChangeReceiver ReceiverOf(IServiceProvider host) =>
            new(host.GetRequiredService<GeoClient>(), options(host), table, new(host.Cluster().ServiceId, name, ""));
    }

    /// <summary>Lets a client subscribe to the changes that its silos deliver.</summary>
    public static IClientBuilder AddGeoTableChanges(this IClientBuilder client, string name) => client.AddPersistentStreams(
        name,
        (host, _) => FactoryOf(host, new ChangeAdapter(name, static () => throw new NotSupportedException("Only silos read changes.")), 1),
        null);

    private static Func<IServiceProvider, string, IQueueAdapterFactory> EventAdapters(
        IServiceCollection services, string name, Action<GeoStreamOptions>? configure)
    {
        var options = AddOptions(services, name, ProviderOptions.TableName("orleans_stream", name), configure);
        return (host, _) =>
        {
            var queues = options(host).Queues is > 0 and var count ? count
                : throw new OrleansConfigurationException($"The stream provider {name} needs at least one queue.");
            var adapter = new EventAdapter(
                name, new(host.GetRequiredService<GeoClient>(), options(host)), host.Cluster().ServiceId, queues,
                host.GetRequiredService<Serializer<EventBatch>>());
            return FactoryOf(host, adapter, queues);
        };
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
    private static StreamAdapterFactory FactoryOf(IServiceProvider host, IQueueAdapter adapter, int queues) =>
        host.GetRequiredService<IOptionsMonitor<StreamPullingAgentOptions>>().Get(adapter.Name).BatchContainerBatchSize <= 1
            ? new(adapter, queues)
            : throw new OrleansConfigurationException(
                $"The stream provider {adapter.Name} needs a BatchContainerBatchSize of 1. Publish several events in one call instead.");

    // Orleans would drop an event after a minute, for example while its consumer cannot reach the store.
    private static void ConfigureAgents(ISiloPersistentStreamConfigurator streams) => streams.ConfigurePullingAgent(static agents =>
        agents.Configure(static agent =>
            (agent.GetQueueMsgsTimerPeriod, agent.MaxEventDeliveryTime) = (s_pollPeriod, Timeout.InfiniteTimeSpan)));
}
