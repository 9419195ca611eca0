using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Runtime.MembershipService.SiloMetadata;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>Makes one database of OrleansGeo the only store of an Orleans application.</summary>
public static class GeoApplicationExtensions
{
    private const string RegionLabel = "cloud.region";

    // With Orleans' defaults, the grains of a silent region answer elsewhere only after a minute.
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_tableRefresh = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Keeps the membership, the reminders, the grain directory, the default grain storage and <c>PubSubStore</c> in tables, which are
    /// created at their first use. Also adds a <see cref="GeoClient"/>, labels the silo with its region, and shortens the probes of silos
    /// to two seconds. To change that, set <c>ProbeTimeout</c> and <c>MaxProbeTimeout</c> after this call.
    /// </summary>
    /// <param name="silo">The silo, which must have no node.</param>
    /// <param name="connectionString">
    /// <c>Endpoints=https://geo-eu:7100;Region=europe-west1;Database=shop;ApiKey=...</c>. The database must exist. <c>Region</c> is the
    /// region of this silo, which must have nodes; it and <c>ApiKey</c> are optional.
    /// </param>
    /// <exception cref="OrleansConfigurationException">The connection string is invalid.</exception>
    public static ISiloBuilder UseOrleansGeo(this ISiloBuilder silo, string connectionString)
    {
        var (connection, database) = Parse(connectionString);
        connection.AddClient(silo.Services);
        if (connection.Nodes.Region is { } region)
        {
            silo.UseSiloMetadata(new Dictionary<string, string>(StringComparer.Ordinal) { [RegionLabel] = region });
        }

        silo.Configure<ClusterMembershipOptions>(static membership =>
        {
            membership.ProbeTimeout = membership.MinProbeTimeout = membership.MaxProbeTimeout = s_probeTimeout;
            membership.TableRefreshTimeout = s_tableRefresh;
        });
        return silo.UseGeoClustering(InDatabase).UseGeoReminders(InDatabase).UseGeoGrainDirectoryAsDefault(InDatabase)
            .AddGeoGrainStorageAsDefault(InDatabase).AddGeoGrainStorage(ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME, InDatabase);

        void InDatabase(IProviderTableOptions options) => (options.Database, options.CreateTable) = (database, true);
    }

    /// <summary>Connects a client to silos that call <c>UseOrleansGeo</c>. Also adds a <see cref="GeoClient"/>.</summary>
    /// <exception cref="OrleansConfigurationException">The connection string is invalid.</exception>
    public static IClientBuilder UseOrleansGeo(this IClientBuilder client, string connectionString)
    {
        var (connection, database) = Parse(connectionString);
        connection.AddClient(client.Services);
        return client.UseGeoClustering(options => options.Database = database);
    }

    private static (GeoConnectionString Connection, string Database) Parse(string text)
    {
        var connection = GeoConnectionString.Parse(text);
        return (connection, connection.Database ?? throw GeoConnectionString.Wrong("Database is missing"));
    }
}
