using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Demo;
using OrleansGeo.Tests.Api.Model;
using static OrleansGeo.Tests.Api.Access.LoopbackCaller;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>The limits of one node for each caller: a caller that exceeds them is rejected, and others are served.</summary>
public sealed class CallerLimitTests : IDisposable
{
    private static readonly IPAddress s_greedy = IPAddress.Parse("10.0.0.1");
    private static readonly IPAddress s_modest = IPAddress.Parse("10.0.0.2");

    private readonly KeyFile _keys = new();
    private readonly TaskCompletionSource _arrived = new();
    private readonly TaskCompletionSource _end = new();

    public void Dispose() => _keys.Dispose();

    [Fact]
    public async Task Concurrent_requests_are_limited_per_address()
    {
        await using var api = await StartAsync(new() { RequestsMax = 1 });
        var held = SendAsync(api, s_greedy, "/held");
        await _arrived.Task;
        AssertLimited(await SendAsync(api, s_greedy, "/v1/cluster"), "10.0.0.1");
        Assert.Equal(200, (await SendAsync(api, s_greedy, "/livez")).StatusCode);
        Assert.Equal(200, (await SendAsync(api, s_modest, "/v1/cluster")).StatusCode);
        _end.SetResult();
        Assert.Equal(200, (await held).StatusCode);
        Assert.Equal(200, (await SendAsync(api, s_greedy, "/v1/cluster")).StatusCode);
    }

    [Theory]
    [InlineData("2001:db8::1", "2001:db8::ffff:2", true)]
    [InlineData("2001:db8::1", "2001:db8:0:1::1", false)]
    [InlineData("::ffff:10.0.0.1", "10.0.0.1", true)]
    public async Task Addresses_of_one_client_count_as_one_caller(string one, string other, bool isSame)
    {
        await using var api = await StartAsync(new() { RequestsMax = 1 });
        var held = SendAsync(api, IPAddress.Parse(one), "/held");
        await _arrived.Task;
        Assert.Equal(isSame ? 429 : 200, (await SendAsync(api, IPAddress.Parse(other), "/v1/cluster")).StatusCode);
        _end.SetResult();
        await held;
    }

    [Fact]
    public async Task Callers_with_one_address_are_distinguished_by_their_keys()
    {
        var (greedy, modest) = (_keys.Add("greedy", "admin:*"), _keys.Add("modest", "admin:*"));
        await using var api = await StartAsync(new() { RequestsMax = 1 }, modest);
        var held = SendAsync(api, s_greedy, "/held", key: greedy);
        await _arrived.Task;
        AssertLimited(await SendAsync(api, s_greedy, "/v1/cluster", key: greedy), "the key greedy");
        Assert.Equal(200, (await SendAsync(api, s_greedy, "/v1/cluster", key: modest)).StatusCode);
        _end.SetResult();
        await held;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Concurrent_body_bytes_are_limited(bool isLengthDeclared)
    {
        await using var api = await StartAsync(new() { BytesMax = 1_000 });
        var held = SendAsync(api, s_greedy, "/held", new byte[600], isLengthDeclared);
        await _arrived.Task;
        AssertLimited(await SendAsync(api, s_greedy, "/read", new byte[600], isLengthDeclared), "10.0.0.1");
        Assert.Equal(200, (await SendAsync(api, s_greedy, "/read", new byte[300], isLengthDeclared)).StatusCode);
        Assert.Equal(200, (await SendAsync(api, s_modest, "/read", new byte[600], isLengthDeclared)).StatusCode);
        _end.SetResult();
        await held;
        Assert.Equal(200, (await SendAsync(api, s_greedy, "/read", new byte[600], isLengthDeclared)).StatusCode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Bodies_count_against_the_memory_of_the_node_also_without_limits_for_callers(bool isLengthDeclared)
    {
        var (memory, body) = (new NodeMemory(1 << 20), new byte[150_000]);
        await using var api = await StartAsync(CallerLimits.None, memory: memory);
        var held = SendAsync(api, s_greedy, "/held", body, isLengthDeclared);
        await _arrived.Task;
        Assert.Equal(429, (await SendAsync(api, s_modest, "/read", body, isLengthDeclared)).StatusCode);
        Assert.Equal(200, (await SendAsync(api, s_greedy, "/read", new byte[300], isLengthDeclared)).StatusCode);
        _end.SetResult();
        await held;
        await Eventually.HoldsAsync("the memory is free", () => memory.UsedBytes == 0);
    }

    [Fact]
    public async Task Running_response_is_never_rejected_but_counts_for_the_next_request()
    {
        await using var api = await StartAsync(new() { BytesMax = 1_000 });
        var held = SendAsync(api, s_greedy, "/answer");
        await _arrived.Task;
        AssertLimited(await SendAsync(api, s_greedy, "/v1/cluster"), "10.0.0.1");
        Assert.Equal(200, (await SendAsync(api, s_modest, "/v1/cluster")).StatusCode);
        _end.SetResult();
        Assert.Equal(200, (await held).StatusCode);
    }

    [Fact]
    public async Task Response_without_a_body_leaves_no_bytes_counted()
    {
        await using var api = await StartAsync(new() { BytesMax = 1_000 });
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(200, (await SendAsync(api, s_greedy, "/empty")).StatusCode);
        }
    }

    [Fact]
    public async Task Connections_are_limited_per_address()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "NOT TESTED: connections from two addresses, which loopback has on Linux only.");
        var port = FreePorts.Next();
        await using var http = await HttpPort.StartAsync(
            HttpPort.Bind(IPAddress.Loopback, port),
            static services =>
            {
                services.AddSingleton<IGeoStore>(new ModelGeoStore());
                services.AddSingleton(new CallerLimits { ConnectionsMax = 2 });
                services.AddGeoApi();
            },
            static app => app.MapGeoApi());
        var address = new Uri($"http://127.0.0.1:{port}");
        using HttpClient one = From("127.0.0.1", address), two = From("127.0.0.1", address), third = From("127.0.0.1", address);
        using var other = From("127.0.0.2", address);
        Assert.Equal(200, await GetAsync(one));
        Assert.Equal(200, await GetAsync(two));
        using (var refused = await third.GetAsync(new Uri("/v1/cluster", UriKind.Relative), TestContext.Current.CancellationToken))
        {
            Assert.Equal(HttpStatusCode.TooManyRequests, refused.StatusCode);
            Assert.True(refused.Headers.RetryAfter?.Delta > TimeSpan.Zero);
            Assert.True(refused.Headers.ConnectionClose);
        }

        Assert.Equal(200, await GetAsync(third, "/readyz"));
        Assert.Equal(200, await GetAsync(other));
        Assert.Equal(200, await GetAsync(one));
    }

    private static async Task<int> GetAsync(HttpClient client, string path = "/v1/cluster")
    {
        using var answer = await client.GetAsync(new Uri(path, UriKind.Relative), TestContext.Current.CancellationToken);
        return (int)answer.StatusCode;
    }

    private static void AssertLimited(HttpResponse answer, string caller)
    {
        Assert.Equal(429, answer.StatusCode);
        Assert.Equal("1", answer.Headers.RetryAfter);
        using var body = new StreamReader(answer.Body);
        var text = body.ReadToEnd();
        Assert.Contains("\"code\":\"caller-limit\"", text, StringComparison.Ordinal);
        Assert.Contains(caller, text, StringComparison.Ordinal);
    }

    private static async Task<HttpResponse> SendAsync(
        ApiFixture api, IPAddress from, string path, byte[]? body = null, bool isLengthDeclared = true, string? key = null) =>
        (await api.Server.SendAsync(http =>
        {
            http.Request.Method = body is null ? "GET" : "POST";
            http.Request.Path = path;
            http.Request.Host = new("localhost");
            http.Connection.RemoteIpAddress = from;
            http.Request.Headers.Authorization = key is null ? default : $"Bearer {key}";
            if (body is not null)
            {
                http.Request.Body = new MemoryStream(body);
                http.Request.ContentLength = isLengthDeclared ? body.Length : null;
            }
        })).Response;

    private Task<ApiFixture> StartAsync(CallerLimits limits, string? key = null, NodeMemory? memory = null) => ApiFixture.StartAsync(
        key is null ? null : _keys.Path, key,
        services: services => services.AddSingleton(limits).AddSingleton(memory ?? NodeMemory.ForHeap()), map: app =>
        {
            app.Map("/held", async (HttpContext http) =>
            {
                await ReadAsync(http);
                _arrived.TrySetResult();
                await _end.Task;
            }).Needs(EndpointRight.Open);
            app.Map("/read", ReadAsync).Needs(EndpointRight.Open);
            app.Map("/empty", static (HttpContext http) =>
            {
                http.Response.ContentLength = 900;
            }).Needs(EndpointRight.Open);
            app.Map("/answer", async (HttpContext http) =>
            {
                http.Response.ContentLength = 1_001;
                await http.Response.StartAsync();
                _arrived.TrySetResult();
                await _end.Task;
                await http.Response.BodyWriter.WriteAsync(new byte[1_001]);
            }).Needs(EndpointRight.Open);
        });

    // Reads the whole body before any work, as the REST interface does.
    private static async Task ReadAsync(HttpContext http)
    {
        while (true)
        {
            var read = await http.Request.BodyReader.ReadAsync(http.RequestAborted);
            http.Request.BodyReader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }
}
