using System.Net;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Sdk;

namespace OrleansGeo.Tests.Orleans.Samples;

/// <summary>How clients and silos reach a cluster, as docs/orleans.md shows it and as it runs in the tests.</summary>
internal static class Connecting
{
    public static void ToRegion(IClientBuilder client, TimeSpan checkPeriod)
    {
        client.UseRegionGateways(options =>
        {
            options.Regions.Add("europe-west1"); // The region of this client. Default: the nearest.
            options.Regions.Add("us-east1"); // The next choice. Other regions follow by distance.
            options.CheckPeriod = checkPeriod; // Default: 10 s.
        });
    }

    public static void ToAnother(ISiloBuilder silo, IPEndPoint[] gateways, string clusterId)
    {
        silo.AddRemoteOrleansGeo(client => client
            .UseStaticClustering(gateways) // Or the same clustering as the nodes.
            .Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (clusterId, "orleansgeo")));
    }

    public static void WithLimitedRights(HostApplicationBuilder builder, IPEndPoint[] gateways, string clusterId, string folder)
    {
        builder.Services.AddRemoteOrleansGeo(client => client
            .UseStaticClustering(gateways) // Or the clustering of the nodes, with a role that only reads.
            .Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (clusterId, "orleansgeo"))
            .UseGeoTls(new($"{folder}/tls.crt", $"{folder}/tls.key", $"{folder}/ca.crt")));
    }
}
