using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Sdk.Gateways;

/// <summary>
/// Tests whether a gateway can be reached by opening a TCP connection and closing it. The operating system of the host accepts the
/// connection.
/// </summary>
internal static class TcpGatewayProbe
{
    public static async Task<TimeSpan?> AskAsync(Uri gateway, CancellationToken cancellation)
    {
        var endpoint = new IPEndPoint(IPAddress.Parse(gateway.DnsSafeHost), gateway.Port);
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var began = TimeProvider.System.GetTimestamp();
        try
        {
            await socket.ConnectAsync(endpoint, cancellation);
            return TimeProvider.System.GetElapsedTime(began);
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return null;
        }
    }
}
