using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.GrainInterfaces;

/// <summary>Checks the port of a silo without Orleans, so the caller need not be a member of the cluster.</summary>
internal static class SiloPort
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns whether a process reacts to a connection. The kernel accepts connections for a frozen process too. Only a running one sends
    /// its greeting, or closes its side.
    /// </summary>
    public static async Task<bool> ReactsAsync(IPEndPoint silo)
    {
        using var connection = new TcpClient();
        using var timeout = new CancellationTokenSource(s_timeout);
        var isConnected = false;
        try
        {
            await connection.ConnectAsync(silo, timeout.Token);
            isConnected = true;
            connection.Client.Shutdown(SocketShutdown.Send);
            _ = await connection.Client.ReceiveAsync(new byte[1], timeout.Token);
            return true;
        }
        catch (SocketException)
        {
            return isConnected;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
