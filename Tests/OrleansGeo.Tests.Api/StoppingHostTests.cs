using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using OrleansGeo.Api;

namespace OrleansGeo.Tests.Api;

/// <summary>A host that is about to stop still answers, and makes its callers open new connections.</summary>
public sealed class StoppingHostTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(HttpProtocols.Http1)]
    [InlineData(HttpProtocols.Http2)]
    public async Task Stopping_host_ends_a_connection_after_its_response(HttpProtocols protocol)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddGeoApi();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => listener.Protocols = protocol));
        await using var app = builder.Build();
        app.MapPost("/connection", static async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            await context.Response.WriteAsync(context.Connection.Id, context.RequestAborted);
        });
        await app.StartAsync(Cancellation);
        using var http = new HttpClient
        {
            BaseAddress = new(app.Urls.Single()),
            DefaultRequestVersion = protocol == HttpProtocols.Http2 ? HttpVersion.Version20 : HttpVersion.Version11,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        var first = await SendAsync();
        Assert.Equal(first, await SendAsync());
        app.Lifetime.StopApplication();
        var last = await SendAsync();
        Assert.Equal((first.Connection, protocol == HttpProtocols.Http1), last);
        await Eventually.GetAsync("the caller has a new connection", SendAsync, next => next.Connection != first.Connection);

        async Task<(string Connection, bool IsLast)> SendAsync()
        {
            using var body = new ByteArrayContent(new byte[200_000]);
            using var answer = (await http.PostAsync("/connection", body, Cancellation)).EnsureSuccessStatusCode();
            return (await answer.Content.ReadAsStringAsync(Cancellation), answer.Headers.ConnectionClose == true);
        }
    }
}
