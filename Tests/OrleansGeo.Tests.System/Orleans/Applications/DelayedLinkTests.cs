using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Tests.Orleans.Applications;

public sealed class DelayedLinkTests
{
    // Before a vote, a silo may close its side of a connection to the suspect. If the link closed both, a frozen silo would seem to run.
    [Fact]
    public async Task Closing_one_direction_leaves_the_other_open()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var link = new DelayedLink(((IPEndPoint)listener.LocalEndpoint).Port, TimeSpan.Zero);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, link.Port, cancellation);
        client.Client.Shutdown(SocketShutdown.Send);

        using var server = await listener.AcceptSocketAsync(cancellation);
        Assert.Equal(0, await server.ReceiveAsync(new byte[1], cancellation));
        await server.SendAsync(new byte[1], cancellation);
        Assert.Equal(1, await client.Client.ReceiveAsync(new byte[1], cancellation));
    }
}
