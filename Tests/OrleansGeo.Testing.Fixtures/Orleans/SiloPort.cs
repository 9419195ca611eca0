using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The port of a silo, on loopback. A running silo closes each connection; for a frozen one, only the kernel accepts it.</summary>
public sealed class SiloPort : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public SiloPort(bool isFrozen = false)
    {
        _listener.Start();
        Endpoint = (IPEndPoint)_listener.LocalEndpoint;
        if (!isFrozen)
        {
            new Thread(CloseConnections) { IsBackground = true }.Start();
        }
    }

    public IPEndPoint Endpoint { get; }

    /// <summary>Refuses further connections.</summary>
    public void Stop() => _listener.Stop();

    public void Dispose() => _listener.Dispose();

    private void CloseConnections()
    {
        try
        {
            while (true)
            {
                _listener.AcceptSocket().Dispose();
            }
        }
        catch (Exception stopped) when (stopped is SocketException or InvalidOperationException)
        {
            // The test has stopped the listener.
        }
    }
}
