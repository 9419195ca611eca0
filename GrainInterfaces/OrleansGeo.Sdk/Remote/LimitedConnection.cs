using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using OrleansGeo.Requests;
using OrleansGeo.Sdk.Streams;

namespace OrleansGeo.Sdk.Remote;

/// <summary>
/// Connects a client with a limited certificate. It uses the gateway list, the options and the retry filter of an Orleans client that is
/// never started, and sends all requests over streams.
/// </summary>
internal sealed partial class LimitedConnection : IDisposable
{
    private readonly IServiceProvider _client;
    private readonly GatewayStreams _streams;

    /// <summary>Checks the configuration of the client.</summary>
    /// <exception cref="OrleansConfigurationException">The configuration is invalid.</exception>
    public LimitedConnection(IServiceProvider client)
    {
        foreach (var validator in client.GetServices<IConfigurationValidator>().Where(static one => one is not ClientCertificate))
        {
            validator.ValidateConfiguration();
        }

        _client = client;
        _streams = GatewayStreams.Of(client) ?? throw new OrleansConfigurationException(
            "A client with a limited certificate cannot have connection middleware other than that of UseGeoTls.");
        Store = new StreamGeoStore(_streams, new NoGateway());
    }

    /// <summary>The store of the cluster.</summary>
    public IGeoStore Store { get; }

    /// <summary>Waits until a gateway accepts the client, for as long as the retry filter allows.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var list = _client.GetRequiredService<IGatewayListProvider>();
#pragma warning disable CS0618 // The overload with a cancellation token does not exist in all versions of Orleans.
        await RetryAsync(() => list.InitializeGatewayListProvider().WaitAsync(cancellation), cancellation);
#pragma warning restore CS0618
        _streams.Start(isOnlyWay: true);
        await RetryAsync(() => OpenedAsync(cancellation), cancellation);
    }

    public void Dispose() => _streams.Dispose();

    private async Task OpenedAsync(CancellationToken cancellation)
    {
        try
        {
            var timeout = _client.GetRequiredService<IOptions<ConnectionOptions>>().Value.OpenConnectionTimeout;
            await _streams.FirstOpened.WaitAsync(timeout, TimeProvider.System, cancellation);
        }
        catch (TimeoutException timeout)
        {
            throw new SiloUnavailableException(
                "No gateway accepted this client. Check that the gateways can be reached, that the ClusterId and the authority are those "
                + "of the cluster, and that the version of the nodes supports certificates with limited rights.",
                _streams.LastFailure ?? timeout);
        }
    }

    private async Task RetryAsync(Func<Task> step, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await step();
                return;
            }
            catch (Exception failure) when (!cancellation.IsCancellationRequested)
            {
                NotConnected(_client.GetRequiredService<ILogger<LimitedConnection>>(), failure);
                if (!await _client.GetRequiredService<IClientConnectionRetryFilter>().ShouldRetryConnectionAttempt(failure, cancellation))
                {
                    throw;
                }
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The client could not connect to the cluster")]
    private static partial void NotConnected(ILogger logger, Exception failure);

    private sealed class NoGateway : IForwardingStore
    {
        public Task<GeoResult<T>> AskAsync<T>(StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
            where T : class => Task.FromResult(request.Unanswered("The client has no gateway that accepts the request", isSent: false));
    }
}
