using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using OrleansGeo.Demo;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>A demo in memory on free ports, shared by the tests of a class or collection. Each test must end its faults.</summary>
public sealed class DemoFixture : IAsyncLifetime
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    internal DemoHost Host { get; private set; } = null!;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = s_timeout };

    /// <summary>The time without contact after which the replicas of a node are rebuilt; null for that of the demo.</summary>
    public TimeSpan? TimeUntilDead { get; init; }

    public async ValueTask InitializeAsync()
    {
        Host = await StartAsync(null, TimeUntilDead);
        await UntilHealthyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Host.DisposeAsync();
    }

    /// <summary>Starts a separate demo. An internal error of a node fails the test that uses the demo.</summary>
    internal static Task<DemoHost> StartAsync(string? data, TimeSpan? timeUntilDead = null)
    {
        var options = new DemoOptions { HttpPort = NextPort(), SqlPort = NextPort(), Data = data };
        return DemoHost.StartAsync(
            options with { TimeUntilDead = timeUntilDead ?? options.TimeUntilDead },
            static text => TestContext.Current.SendDiagnosticMessage(text));
    }

    /// <summary>Returns the first of the ten consecutive ports that a demo needs.</summary>
    public static int NextPort() => FreePorts.Next(10);

    public Uri At(string node, string path) => new(Host.Cluster.Find(node)!.Address, path);

    public Uri At(string path) => new(Host.Url, path);

    public Task<HttpResponseMessage> FaultAsync(string json, Uri? at = null) =>
        Http.PostAsync(at ?? At(FaultInjector.Path), new StringContent(json, Encoding.UTF8, "application/json"));

    public async Task HealAsync()
    {
        using var healed = await Http.DeleteAsync(At(FaultInjector.Path));
        Assert.Equal(HttpStatusCode.OK, healed.StatusCode);
        await UntilHealthyAsync();
    }

    public Task<JsonElement> FaultsAsync() => Http.GetFromJsonAsync<JsonElement>(At(FaultInjector.Path));

    /// <summary>Repeats a GET request until the response is as expected.</summary>
    public Task<string> UntilAsync(Uri address, Func<HttpResponseMessage, bool> good) =>
        UntilAsync(() => new(HttpMethod.Get, address), good);

    /// <summary>Repeats a request until the response is as expected, and returns its body.</summary>
    public async Task<string> UntilAsync(Func<HttpRequestMessage> make, Func<HttpResponseMessage, bool> good)
    {
        using var shown = make();
        var last = await Eventually.GetAsync(
            $"{shown.Method} {shown.RequestUri} gets the expected response",
            async () =>
            {
                using var request = make();
                using var reply = await Http.SendAsync(request);
                return (IsGood: good(reply), reply.StatusCode, Body: await reply.Content.ReadAsStringAsync());
            },
            static reply => reply.IsGood);
        return last.Body;
    }

    /// <summary>Sends a request through <see cref="Retry"/>.</summary>
    public Task<HttpResponseMessage> SendAsync(Func<HttpRequestMessage> make) => Retry.WhileUnavailableAsync(async () =>
    {
        using var request = make();
        return await Http.SendAsync(request);
    });

    /// <summary>Sends a request through <see cref="Retry"/>, checks the status and returns the body.</summary>
    public async Task<string> ExpectAsync(HttpStatusCode status, Func<HttpRequestMessage> make)
    {
        using var reply = await SendAsync(make);
        var body = await reply.Content.ReadAsStringAsync();
        Assert.True(reply.StatusCode == status, $"{reply.RequestMessage?.RequestUri} answered {reply.StatusCode}, not {status}: {body}");
        return body;
    }

    private Task<string> UntilHealthyAsync() => UntilAsync(At("/v1/cluster/health"), static reply => reply.IsSuccessStatusCode);
}
