using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Testing;

/// <summary>
/// Ports on loopback for servers of tests and benchmarks. They are below the range for outgoing connections: one of those could take the
/// port while a server is down.
/// </summary>
public static class FreePorts
{
    private const int First = 12_000;
    private const int Count = 20_600;
    private static int s_given = Random.Shared.Next(Count);

    /// <summary>Returns the first of some free consecutive ports that no earlier call in this process has returned.</summary>
    public static int Next(int count = 1)
    {
        while (true)
        {
            var end = (int)((uint)Interlocked.Add(ref s_given, count) % Count);
            if (end >= count && Enumerable.Range(First + end - count, count).All(IsFree))
            {
                return First + end - count;
            }
        }
    }

    /// <summary>True if the port refuses connections.</summary>
    public static async Task<bool> RefusesAsync(Uri address)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(address.Host), address.Port);
            return false;
        }
        catch (SocketException refused)
        {
            return refused.SocketErrorCode == SocketError.ConnectionRefused;
        }
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
