using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>A receiver that opens its table at the first read. One agent calls it, one call at a time.</summary>
internal abstract class StreamReceiver : IQueueAdapterReceiver
{
    public abstract Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken);

    public abstract Task MessagesDeliveredAsync(IList<IBatchContainer> messages, CancellationToken cancellationToken);

    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    public Task Shutdown(TimeSpan timeout) => Task.CompletedTask;

    Task<IList<IBatchContainer>> IQueueAdapterReceiver.GetQueueMessagesAsync(int maxCount) => GetQueueMessagesAsync(maxCount, default);

    Task IQueueAdapterReceiver.MessagesDeliveredAsync(IList<IBatchContainer> messages) => MessagesDeliveredAsync(messages, default);
}
