using System.Diagnostics;
using System.Net;
using System.Runtime.InteropServices;
using OrleansGeo.Demo;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>A demo in its own process with its data in a folder, as a user starts it. Disposing it kills the process.</summary>
internal sealed class DemoProcess : ProductProcess
{
    private static readonly IPAddress s_address = IPAddress.Loopback;

    private readonly int _port;

    private DemoProcess(ProcessStartInfo start, int port)
        : base("demo", start, TimeSpan.FromSeconds(60)) => _port = port;

    /// <summary>The address of a node; 0 is the load balancer.</summary>
    public Uri At(int node) => new($"http://{s_address}:{_port + node}");

    /// <summary>Starts a demo.</summary>
    public static DemoProcess Start(int port, string data)
    {
        var runtime = RuntimeEnvironment.GetRuntimeDirectory();
        var dotnet = Path.GetFullPath(Path.Combine(runtime, "..", "..", "..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet"));
        return new(new(dotnet, ["exec", typeof(DemoHost).Assembly.Location, "demo", "--http-port", $"{port}", "--data", data]), port);
    }

    /// <summary>Waits until the load balancer reports that every node is ready.</summary>
    public Task ReadyAsync(DemoClient client) => UntilAsync("every node is ready", async () =>
    {
        var reply = await client.SendAsync(HttpMethod.Get, At(0), "/v1/cluster/health", null, TimeSpan.FromSeconds(5), Cancellation);
        return reply.Status == 200;
    });

    /// <summary>Waits until the demo has opened its ports. It does this before it opens its data.</summary>
    public Task PortsTakenAsync() => UntilAsync("its ports are taken", async () => !await FreePorts.RefusesAsync(At(9)));

    /// <summary>Kills the process and checks that its ports are closed.</summary>
    public override async Task KillAsync()
    {
        await base.KillAsync();
        for (var port = 0; port < 10; port++)
        {
            Assert.True(await FreePorts.RefusesAsync(At(port)));
        }
    }
}
