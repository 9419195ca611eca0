using System.Net;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>Commands of geo that wait for their timeout in real time.</summary>
[Long]
public sealed class SilentNodeTests(VirtualNodes nodes) : IClassFixture<VirtualNodes>, IDisposable
{
    private readonly Geo _geo = new(url: null);

    public void Dispose() => _geo.Dispose();

    [Fact]
    public async Task Next_node_is_called_when_the_first_does_not_answer()
    {
        using var bound = OrleansGeo.Demo.HttpPort.Bind(IPAddress.Loopback, FreePorts.Next()); // Never answers.
        var silent = $"http://{bound.LocalEndPoint}";
        var found = await _geo.OkAsync("nodes", "--url", silent, "--url", nodes.Url.AbsoluteUri);
        Assert.Contains("n1", found, StringComparison.Ordinal);
        Assert.Contains("no node answered", await _geo.FailAsync(ExitCodes.NoAnswer, "nodes", "--url", silent), StringComparison.Ordinal);
    }
}
