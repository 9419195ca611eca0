using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api;
using OrleansGeo.Api.Postgres;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>Gives a node of a test cluster a SQL port, for the benchmarks that expect a running demo.</summary>
internal static class SqlListeners
{
    public static int PortOf(WebApplication server) => new Uri(server.Urls.Single()).Port;

    public static async Task<WebApplication> ListenAsync(IGeoStore store)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddSingleton(store).AddLogging().AddGeoApi();
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.UseGeoPostgres()));
        var server = builder.Build();
        await server.StartAsync(TestContext.Current.CancellationToken);
        return server;
    }
}
