using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace OrleansGeo.Api.Postgres;

/// <summary>
/// Kestrel's sockets for the SQL ports, without its changes of threads. The thread of the pool that receives a message also handles it,
/// and the one that has an answer sends it. HTTP keeps the default, which protects it from handlers that block.
/// </summary>
internal sealed class PostgresSockets(IOptionsFactory<SocketTransportOptions> configured, ILoggerFactory logs)
    : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    private const int UnreadBytesMax = 64 << 10;

    private readonly HashSet<EndPoint> _endpoints = new(ReferenceEqualityComparer.Instance);

    /// <summary>Kestrel asks the last transport first. It adds its default only if there is no other, so this adds both.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<IConnectionListenerFactory, SocketTransportFactory>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConnectionListenerFactory, PostgresSockets>());
    }

    /// <summary>Takes over an endpoint. Call it before the server starts. Those of ListenLocalhost keep the default.</summary>
    public void Add(EndPoint endpoint) => _endpoints.Add(endpoint);

    public bool CanBind(EndPoint endpoint) => endpoint is IPEndPoint && _endpoints.Contains(endpoint);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var options = configured.Create(Options.DefaultName);
        options.UnsafePreferInlineScheduling = true;

        // This saves a system call for each message, and costs 4 KiB for each idle connection.
        options.WaitForDataBeforeAllocatingBuffer = false;

        // Bytes that arrive while a statement runs are in no budget yet, so they must wait in the socket.
        options.MaxReadBufferSize = UnreadBytesMax;
        return new SocketTransportFactory(Options.Create(options), logs).BindAsync(endpoint, cancellationToken);
    }
}
