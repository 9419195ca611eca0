using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Demo;

/// <summary>
/// One SQL port for all nodes. Connects each client with the nearest ready node, and copies the bytes both ways. A connection ends with its
/// node; the client's next one reaches another.
/// </summary>
internal sealed class SqlLoadBalancer : IAsyncDisposable
{
    private static readonly TimeSpan s_acceptPause = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stop = new();
    private readonly Socket _listener;
    private readonly BackendHealth _health;
    private readonly Task _accepting;

    /// <summary>Starts the load balancer on a port that is already bound.</summary>
    public SqlLoadBalancer(Socket listener, BackendHealth health)
    {
        (_listener, _health) = (listener, health);
        _accepting = AcceptAsync(_stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
    }

    private static async Task<Socket?> TryConnectAsync(IPEndPoint node, CancellationToken stop)
    {
        var socket = new Socket(node.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(node, stop);
            return socket;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            return null;
        }
    }

    private static async Task CopyAsync(Stream from, Stream to, CancellationToken stop)
    {
        try
        {
            await from.CopyToAsync(to, 16 << 10, stop);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // One side has closed the connection.
        }
    }

    private async Task AcceptAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                _ = ForwardAsync(await _listener.AcceptAsync(stop), stop);
            }
            catch (SocketException)
            {
                // The client has left already, or the process has too many open files.
                await Task.Delay(s_acceptPause, CancellationToken.None);
            }
            catch (OperationCanceledException)
            {
                // Stopped.
            }
        }
    }

    private async Task ForwardAsync(Socket client, CancellationToken stop)
    {
        await using var front = new NetworkStream(client, ownsSocket: true);
        client.NoDelay = true;
        foreach (var backend in _health.Ranked().ToArray())
        {
            if (backend.Node.SqlAddress is { } address && await TryConnectAsync(address, stop) is { } node)
            {
                await using var back = new NetworkStream(node, ownsSocket: true);
                await Task.WhenAny(CopyAsync(front, back, stop), CopyAsync(back, front, stop));
                return;
            }
        }
    }
}
