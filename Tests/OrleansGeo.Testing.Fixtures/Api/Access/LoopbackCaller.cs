using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>Clients that a node takes for different callers, because they connect from different loopback addresses.</summary>
public static class LoopbackCaller
{
    /// <summary>Creates a client that connects from a certain loopback address.</summary>
    public static HttpClient From(string address, Uri to) => new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (server, cancellation) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
            await socket.ConnectAsync(server.DnsEndPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    })
    {
        BaseAddress = to,
    };
}
