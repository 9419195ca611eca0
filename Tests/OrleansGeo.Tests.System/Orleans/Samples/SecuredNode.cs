using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Orleans;
using Orleans.Hosting;
using OrleansGeo.Api;
using OrleansGeo.Api.Access;
using OrleansGeo.Sdk;

namespace OrleansGeo.Tests.Orleans.Samples;

/// <summary>Keys and certificates of a node on a silo of one's own, as docs/orleans.md shows them and as they run in the tests.</summary>
internal static class SecuredNode
{
    public static void Configure(
        WebApplicationBuilder builder, ISiloBuilder silo, string folder, (IPAddress Address, int Port) at)
    {
        silo.UseGeoTls(new($"{folder}/silo.crt", $"{folder}/silo.key", $"{folder}/authority.crt"));
        builder.Services.AddGeoApi();
        builder.Services.AddGeoApiKeys($"{folder}/keys"); // Created by 'geo-silo key'.
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(
            at.Address, at.Port, listen => listen.UseGeoHttps($"{folder}/rest.crt", $"{folder}/rest.key")));
    }

    public static void Map(WebApplication app)
    {
        app.MapGeoApi();
        app.MapGet("/carts", (IGrainFactory grains) => "for keys with read:*").Needs(EndpointRight.ReadAll);
        app.MapGet("/", () => "for everybody").AllowAnonymous();
    }
}
