using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace OrleansGeo.Sdk.Providers;

/// <summary>
/// The subscriptions of a client. After it has lost its last connection, it asks the cluster for them. That makes it connect again, which
/// an idle client would not do. If the silos have removed a subscription meanwhile, its observer gets an error.
/// </summary>
internal sealed partial class ClientSubscriptions(IServiceProvider host, ILogger<ClientSubscriptions> log)
    : IOutgoingGrainCallFilter, IClusterConnectionStatusObserver, IDisposable
{
    private const int AskedAtOnce = 16;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    // An agent may remove a subscription until it has learned of the new connection.
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<GuidId, (QualifiedStreamId Stream, GrainId Observer)> _subscriptions = [];
    private readonly CancellationTokenSource _disposed = new();
    private int _losses;

    /// <summary>Registers the one instance of a client.</summary>
    public static void Add(IServiceCollection services)
    {
        if (!services.Any(static service => service.ServiceType == typeof(ClientSubscriptions)))
        {
            services.AddSingleton<ClientSubscriptions>()
                .AddSingleton<IOutgoingGrainCallFilter>(static host => host.GetRequiredService<ClientSubscriptions>())
                .AddSingleton<IClusterConnectionStatusObserver>(static host => host.GetRequiredService<ClientSubscriptions>());
        }
    }

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (ConsumerCalls.AsRemoval(context) is { } removed)
        {
            _subscriptions.TryRemove(removed, out _);
        }

        return ConsumerCalls.AsSubscription(context) is var (id, stream, observer) ? AddAsync(id, stream, observer) : context.Invoke();

        async Task AddAsync(GuidId id, QualifiedStreamId stream, GrainId observer)
        {
            await context.Invoke();
            _subscriptions[id] = (stream, observer);
        }
    }

    public void NotifyGatewayCountChanged(int currentNumberOfGateways, int previousNumberOfGateways, bool connectionRecovered)
    {
    }

    public void NotifyClusterConnectionLost()
    {
        var loss = Interlocked.Increment(ref _losses);
        Task.Run(() => WatchAsync(loss), _disposed.Token).Ignore();
    }

    // The source stays usable, because a watch still has its token.
    public void Dispose() => _disposed.Cancel();

    [LoggerMessage(Level = LogLevel.Error, Message = "The subscription to {Stream} was removed while this client had no connection.")]
    private static partial void LogLost(ILogger log, QualifiedStreamId stream);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The subscriptions of this client cannot be checked now.")]
    private static partial void LogUnchecked(ILogger log, Exception failure);

    // A later loss has a watch of its own.
    private async Task WatchAsync(int loss)
    {
        var time = host.GetService<TimeProvider>() ?? TimeProvider.System;
        for (var checks = 0; checks < 2 && loss == Volatile.Read(ref _losses);)
        {
            await Task.Delay(checks == 0 ? s_pause : s_settling, time, _disposed.Token);
            try
            {
                var options = new ParallelOptions { MaxDegreeOfParallelism = AskedAtOnce, CancellationToken = _disposed.Token };
                await Parallel.ForEachAsync(_subscriptions, options, (one, _) => CheckAsync(one.Key, one.Value.Stream, one.Value.Observer));
                checks++;
            }
            catch (Exception failure) when (!_disposed.IsCancellationRequested)
            {
                LogUnchecked(log, failure);
            }
        }
    }

    private async ValueTask CheckAsync(GuidId id, QualifiedStreamId stream, GrainId observer)
    {
        var lists = host.GetRequiredService<IStreamSubscriptionManagerAdmin>()
            .GetStreamSubscriptionManager(StreamSubscriptionManagerType.ExplicitSubscribeOnly);
        var known = await lists.GetSubscriptions(stream.ProviderName, stream.StreamId);
        if (known.All(one => one.SubscriptionId != id.Guid) && _subscriptions.TryRemove(id, out _))
        {
            LogLost(log, stream);
            var error = new FaultedSubscriptionException(
                $"The subscription to {stream} was removed while this client had no connection, so it has missed events. Subscribe again.");
            ConsumerCalls.ReportErrorAsync(host.GetRequiredService<IGrainFactory>(), observer, id, error).Ignore();
        }
    }
}
