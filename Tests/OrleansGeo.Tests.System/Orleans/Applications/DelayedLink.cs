using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace OrleansGeo.Tests.Orleans.Applications;

/// <summary>Forwards the connections of a port on loopback to another one, with the delay of a WAN in both directions.</summary>
internal sealed class DelayedLink : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Next());
    private readonly TimeSpan _delay;

    public DelayedLink(int target, TimeSpan delay)
    {
        _delay = delay;
        _listener.Start();
        _ = AcceptAsync(target, _stop.Token);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _listener.Dispose();
    }

    private async Task AcceptAsync(int target, CancellationToken stop)
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(stop), target, stop);
        }
    }

    private async Task ForwardAsync(TcpClient accepted, int target, CancellationToken stop)
    {
        using TcpClient from = accepted, to = new() { NoDelay = true };
        from.NoDelay = true;
        await to.ConnectAsync(IPAddress.Loopback, target, stop);
        var (near, far) = (from.GetStream(), to.GetStream());
        await Task.WhenAll(CopyAsync(near, far, stop), CopyAsync(far, near, stop));
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to, CancellationToken stop)
    {
        var inFlight = Channel.CreateUnbounded<(Task Arrival, byte[] Bytes)>();
        _ = ReadAsync();
        await foreach (var (arrival, bytes) in inFlight.Reader.ReadAllAsync(stop))
        {
            await arrival;
            await to.WriteAsync(bytes, stop);
        }

        // As in a network, the other direction stays open until its sender closes it.
        to.Socket.Shutdown(SocketShutdown.Send);

        async Task ReadAsync()
        {
            try
            {
                var buffer = new byte[64 << 10];
                while (await from.ReadAsync(buffer, stop) is > 0 and var count)
                {
                    inFlight.Writer.TryWrite((Task.Delay(_delay, stop), buffer[..count]));
                }
            }
            finally
            {
                inFlight.Writer.Complete();
            }
        }
    }
}
