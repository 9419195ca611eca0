using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Gives Orleans the parts of a stream provider.</summary>
/// <param name="adapter">The adapter.</param>
/// <param name="queues">The number of queues.</param>
/// <param name="createWatch">Creates the watch of the agent that calls it.</param>
internal sealed class StreamAdapterFactory(IQueueAdapter adapter, int queues, Func<DeliveryWatch> createWatch)
    : IQueueAdapterFactory, IQueueAdapterCache
{
    public static HashRingBasedStreamQueueMapper MapperOf(string provider, int queues) => new(new() { TotalQueueCount = queues }, provider);

    public Task<IQueueAdapter> CreateAdapter() => Task.FromResult(adapter);

    public IQueueAdapterCache GetQueueAdapterCache() => this;

    public IStreamQueueMapper GetStreamQueueMapper() => MapperOf(adapter.Name, queues);

    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) =>
        Task.FromResult<IStreamFailureHandler>(new NoOpStreamDeliveryFailureHandler());

    public IQueueCache CreateQueueCache(QueueId queueId) => new BatchCache(createWatch());
}
