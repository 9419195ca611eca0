using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization.Invocation;
using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Shows the deliveries of an agent to its <see cref="DeliveryWatch"/>. Agents of other providers have none.</summary>
internal sealed partial class DeliveryFilter(IServiceProvider host, ILogger<DeliveryFilter> log) : IOutgoingGrainCallFilter
{
    public Task Invoke(IOutgoingGrainCallContext context)
    {
        var (isHandshake, delivery) = (ConsumerCalls.IsHandshake(context), ConsumerCalls.AsDelivery(context));
        if ((!isHandshake && delivery is null) || context.SourceContext?.GetComponent<DeliveryWatch>() is not { } watch)
        {
            return context.Invoke();
        }

        if (delivery is var (subscription, batch))
        {
            return DeliverAsync(context, watch, subscription, batch);
        }

        // The agent reads no stream of its queue until it has this answer. A stream that cannot be rewound does not need it.
        context.Response = Response.FromResult<object?>(null);
        return Task.CompletedTask;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The client {Client} is gone, so its subscription to {Stream} is removed.")]
    private static partial void LogRemoved(ILogger log, GrainId client, StreamId stream);

    private async Task DeliverAsync(IOutgoingGrainCallContext call, DeliveryWatch watch, GuidId subscription, IBatchContainer batch)
    {
        try
        {
            await call.Invoke();
            watch.NoteDelivered(subscription.Guid);
        }
        catch (Exception failure)
        {
            switch (watch.NoteFailure(subscription.Guid, call.TargetId, batch, failure))
            {
                case AfterFailure.GiveUp:
                    var error = new StreamEventDeliveryFailureException($"An event of {batch.StreamId} went to the failed events.");
                    ConsumerCalls.ReportErrorAsync(host.GetRequiredService<IGrainFactory>(), call.TargetId, subscription, error).Ignore();
                    call.Response = Response.FromResult<object?>(null);
                    return;
                case AfterFailure.Unsubscribe:
                    LogRemoved(log, call.TargetId, batch.StreamId);
                    throw;
                case AfterFailure.Repeat when failure is ClientNotAvailableException:
                    // Orleans would remove the subscription at once, although the client may only be looking for another gateway. It
                    // would also remove that of a grain which has called such a client.
                    throw new OrleansException("A client is not connected.", failure);
                default:
                    throw;
            }
        }
    }
}
