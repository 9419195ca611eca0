using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces.Streams;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;
using OrleansGeo.Rights;

namespace OrleansGeo.Grains;

/// <summary>
/// Accepts streams on the ports of the silo, after the other middleware of the port, such as TLS: those of other nodes on the port for
/// silos, and those of clients on the port for clients. It leaves all other connections to Orleans, except those of limited clients.
/// </summary>
internal sealed partial class StreamListener(
    LocalNode node, GeoNodeOptions options, ILocalSiloDetails silo, IOptions<ClusterOptions> cluster, IRequestLog requests,
    ILogger<StreamListener> log)
{
    private static readonly TimeSpan s_lastResponsesTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The middleware of the port for silos.</summary>
    public Task AcceptPeerAsync(ConnectionContext connection, ConnectionDelegate next) => AcceptAsync(
        connection,
        next,
        (greeting, host) => greeting.Silo == silo.Name && Enum.IsDefined((StreamChannel)greeting.Channel)
            ? new IncomingPeerStream(host, (StreamChannel)greeting.Channel, connection.Transport)
            : null,
        static stream => stream.RunAsync(CancellationToken.None));

    /// <summary>The middleware of the port for clients.</summary>
    public Task AcceptClientAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var limited = connection.Features.Get<LimitedClient>();
        return AcceptAsync(connection, limited is null ? next : RefuseAsync, Open, RunClientAsync);

        IncomingStream? Open(StreamGreeting greeting, NodeHost host) =>
            greeting.Channel is not (StreamGreeting.StoreChannel or StreamGreeting.RegionChannel) ? null
            : node.Draining.IsCancellationRequested ? null
            : new IncomingClientStream(
                host, connection.Transport,
                limited is null ? new() : CertificateStore.CallerOf(limited, connection.RemoteEndPoint, requests));

        // A filter of grain calls cannot enforce rights: it does not know the connection, and a client chooses the sender of its messages.
        // So Orleans never gets the connection.
        Task RefuseAsync(ConnectionContext refused)
        {
            GrainCallsRefused(log, limited.Name, refused.RemoteEndPoint);
            return Task.CompletedTask;
        }
    }

    // A connection ends when its middleware returns.
    private async Task AcceptAsync(
        ConnectionContext connection, ConnectionDelegate next, Func<StreamGreeting, NodeHost, IncomingStream?> open,
        Func<IncomingStream, Task> run)
    {
        StreamGreeting? greeting;
        try
        {
            greeting = await StreamGreeting.ReceiveAsync(connection.Transport.Input, connection.ConnectionClosed);
        }
        catch (CodecException)
        {
            return;
        }

        if (greeting is null)
        {
            await next(connection);
        }
        else if (greeting.ClusterId == cluster.Value.ClusterId && node.Running is { } host && open(greeting, host) is { } stream)
        {
            var name = greeting.Channel == StreamGreeting.RegionChannel ? options.Node.Region : silo.Name;
            await StreamGreeting.AcceptAsync(connection.Transport.Output, name);
            await run(stream);
            _ = AbortAsync(connection);
        }
    }

    // Orleans sends what remains before it closes the connection. A peer that receives nothing must not delay the end of the silo.
    private static async Task AbortAsync(ConnectionContext connection)
    {
        await Task.Delay(s_lastResponsesTimeout, TimeProvider.System);
        connection.Abort();
    }

    // A node that drains tells its clients, and waits until they send no more requests.
    private async Task RunClientAsync(IncomingStream stream)
    {
        node.Clients.TryAdd(stream, true);
        try
        {
            await stream.RunAsync(node.Draining);
        }
        finally
        {
            node.Clients.TryRemove(stream, out _);
        }
    }

    [LoggerMessage(
        1, LogLevel.Warning, "The certificate {Name} has limited rights and may not call grains; the connection from {Address} is closed")]
    private static partial void GrainCallsRefused(ILogger logger, string name, EndPoint? address);
}
