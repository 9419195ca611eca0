using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>One port of a Service. It passes each new connection to the next ready pod, where it stays until one side closes it.</summary>
internal sealed class ServiceProxy : IDisposable
{
    private readonly TcpListener _listener;
    private readonly Func<IPEndPoint[]> _ready;

    public ServiceProxy(IPEndPoint address, Func<IPEndPoint[]> ready)
    {
        (_listener, _ready, Address) = (new(address), ready, address);
        _listener.Start();
        _ = AcceptAsync();
    }

    public IPEndPoint Address { get; }

    public void Dispose() => _listener.Dispose();

    private static async Task PassAsync(TcpClient caller, IPEndPoint? target)
    {
        using (caller)
        {
            using var pod = new TcpClient { NoDelay = true };
            caller.NoDelay = true;
            if (target is not null)
            {
                await pod.ConnectAsync(target);
                await Task.WhenAny(caller.GetStream().CopyToAsync(pod.GetStream()), pod.GetStream().CopyToAsync(caller.GetStream()));
            }
        }
    }

    // The exception of a closed listener ends it.
    private async Task AcceptAsync()
    {
        for (var turn = 0; ; turn++)
        {
            var caller = await _listener.AcceptTcpClientAsync();
            _ = PassAsync(caller, _ready() is [_, ..] pods ? pods[turn % pods.Length] : null);
        }
    }
}
