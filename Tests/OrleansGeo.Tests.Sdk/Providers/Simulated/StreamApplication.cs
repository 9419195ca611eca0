using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Streams;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>A stream provider with one queue, whose events are numbers.</summary>
internal sealed class StreamApplication(ProviderWorld world, TimeSpan patience)
{
    private static readonly Serializer s_serializer = new ServiceCollection()
        .AddSerializer(static types => types.AddAssembly(typeof(GeoStreamToken).Assembly)).BuildServiceProvider()
        .GetRequiredService<Serializer>();

    /// <summary>All deliveries that have succeeded, in their order.</summary>
    public List<(string Stream, int Event)> Received { get; } = [];

    /// <summary>Runs before a subscriber takes a batch. If it throws, the delivery has failed.</summary>
    public Func<string, Task> OnDelivery { get; set; } = static _ => Task.CompletedTask;

    /// <summary>False for silos that may not create the table of failed events.</summary>
    public bool CreatesTable { get; init; } = true;

    public static StreamId StreamOf(string key) => StreamId.Create("n", key);

    public EventQueues Queues(IGeoStore store) =>
        new(new(world.Client(store), new GeoStreamOptions { Database = "geo", Table = "queues" }), "service", "p", 1, s_serializer);

    public EventAdapter Producer(IGeoStore store) => new(Queues(store), null!);

    public StreamAgent StartAgent(IGeoStore store) => Start(
        new EventReceiver(Queues(store), (0, 1), FailedOf(store), patience, NullLogger.Instance) { IsFirst = true },
        static batch => batch.GetEvents<int>().Select(static one => one.Item1));

    /// <summary>Starts an agent for the changes of the table cities. Their events are the populations.</summary>
    public StreamAgent StartChanges(IGeoStore store) => Start(
        new ChangeReceiver(
            world.Client(store), new() { Database = "geo", Table = "checkpoints" }, "cities", "service", FailedOf(store),
            NullLogger.Instance)
        {
            IsFirst = true,
        },
        static batch => batch.GetEvents<RowChange<City>>().Select(static one => (int)one.Item1.Value!.Population));

    public IEnumerable<int> EventsOf(string stream) => Received.Where(one => one.Stream == stream).Select(static one => one.Event);

    public Task<long> CountQueuedAsync() => world.Database.Table<QueueRow>("queues").CountAsync();

    /// <summary>Returns the first rows of the failed events.</summary>
    public async Task<List<FailedEventRow>> ListFailedAsync()
    {
        var table = world.Database.Table<FailedEventRow>("failed");
        return await table.FindAsync(default) is null ? [] : await table.Scan().Where(static row => row.Part == 0).ToListAsync();
    }

    /// <summary>Runs the statement of the manual.</summary>
    public Task ResendAsync() => world.Database.ExecuteAsync($"UPDATE failed SET resend = true WHERE provider = 'p' AND part = 0");

    private FailedEvents FailedOf(IGeoStore store) => new(
        world.Client(store), new() { Database = "geo", Table = "failed", CreateTable = CreatesTable }, "service", "p", NullLogger.Instance);

    private StreamAgent Start(IQueueAdapterReceiver receiver, Func<IBatchContainer, IEnumerable<int>> eventsOf) =>
        new(world, receiver, new(world.Time, patience, FailedOf(world.Store()).TryOpen), async batch =>
        {
            var stream = batch.StreamId.GetKeyAsString();
            await OnDelivery(stream);
            Received.AddRange(eventsOf(batch).Select(one => (stream, one)));
        });
}
