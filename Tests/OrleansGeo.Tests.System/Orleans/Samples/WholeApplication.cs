using Microsoft.Extensions.Hosting;
using OrleansGeo.Sdk;

namespace OrleansGeo.Tests.Orleans.Samples;

/// <summary>The silo and the client of README.md and docs/orleans-applications.md.</summary>
internal static class WholeApplication
{
    public static void AddSilo(HostApplicationBuilder builder, string geo)
    {
        // geo is "Endpoints=https://geo-eu:7100;Region=europe-west1;Database=app;ApiKey=..."
        builder.UseOrleans(silo => silo.UseOrleansGeo(geo));
    }

    public static void AddClient(HostApplicationBuilder builder, string geo)
    {
        builder.UseOrleansClient(client => client.UseOrleansGeo(geo));
    }
}
