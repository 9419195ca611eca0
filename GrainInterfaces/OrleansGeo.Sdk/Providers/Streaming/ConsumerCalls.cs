using System.Reflection;
using Orleans.Streams;

namespace OrleansGeo.Sdk.Providers;

/// <summary>The calls between Orleans' agents, subscribers and lists of subscriptions. Their interfaces are internal to Orleans.</summary>
internal static class ConsumerCalls
{
    private static readonly Assembly s_streaming = typeof(IBatchContainer).Assembly;
    private static readonly Type? s_consumer = s_streaming.GetType("Orleans.Streams.IStreamConsumerExtension");
    private static readonly Type? s_subscriptions = s_streaming.GetType("Orleans.Streams.IPubSubRendezvousGrain");

    /// <summary>True for the question of an agent where a subscriber wants to begin.</summary>
    public static bool IsHandshake(IGrainCallContext call) => Is(call, s_consumer, "GetSequenceToken");

    /// <summary>Returns the subscription and the batch of a delivery; null for any other call.</summary>
    public static (GuidId Subscription, IBatchContainer Batch)? AsDelivery(IGrainCallContext call) =>
        Is(call, s_consumer, "DeliverBatch") ? ((GuidId)call.Request.GetArgument(0)!, (IBatchContainer)call.Request.GetArgument(2)!) : null;

    /// <summary>Returns the subscription that a call adds; null for any other call.</summary>
    public static (GuidId Subscription, QualifiedStreamId Stream, GrainId Subscriber)? AsSubscription(IGrainCallContext call) =>
        Is(call, s_subscriptions, "RegisterConsumer")
            ? ((GuidId)call.Request.GetArgument(0)!, (QualifiedStreamId)call.Request.GetArgument(1)!, (GrainId)call.Request.GetArgument(2)!)
            : null;

    /// <summary>Returns the subscription that a call removes; null for any other call.</summary>
    public static GuidId? AsRemoval(IGrainCallContext call) =>
        Is(call, s_subscriptions, "UnregisterConsumer") ? (GuidId)call.Request.GetArgument(0)! : null;

    /// <summary>Calls <c>OnErrorAsync</c> of the observer of a subscription.</summary>
    public static async Task ReportErrorAsync(IGrainFactory grains, GrainId subscriber, GuidId subscription, Exception error) =>
        await (Task)s_consumer!.GetMethod("ErrorInStream")!.Invoke(
            grains.GetGrain(subscriber).AsReference(s_consumer), [subscription, error, CancellationToken.None])!;

    private static bool Is(IGrainCallContext call, Type? owner, string method) =>
        call.InterfaceMethod is { } called && called.DeclaringType == owner && called.Name == method;
}
