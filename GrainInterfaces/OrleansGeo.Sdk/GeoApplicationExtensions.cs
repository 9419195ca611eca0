using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers;
using OrleansGeo.Client;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tables;

namespace OrleansGeo.Sdk;

/// <summary>How the silos of an application form Orleans clusters.</summary>
public enum GeoTopology
{
    /// <summary>One cluster has the silos of all regions, which must reach each other. Each grain has one activation.</summary>
    OneCluster = 0,

    /// <summary>Each region has a cluster. They share states, events and reminders. A grain can be active in each of them.</summary>
    ClusterPerRegion = 1,
}

/// <summary>Makes one database of OrleansGeo the only store of an Orleans application.</summary>
public static class GeoApplicationExtensions
{
    private const string EventStorage = "OrleansGeo";

    // With Orleans' defaults, the grains of a silent region answer elsewhere only after a minute.
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_tableRefresh = TimeSpan.FromSeconds(5);

    // While the table has no index, a cluster can take over only the reminders that it has read.
    private static readonly TimeSpan s_reminderRefresh = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Keeps the membership, the reminders, the grain directory, the default grain storage, <c>PubSubStore</c> and the event storage
    /// <c>OrleansGeo</c> in tables, which are created at their first use. Also adds a <see cref="GeoClient"/> and the
    /// <see cref="GeoDatabase"/>, calls <c>UseGeoRegion</c>, and shortens the probes of silos to two seconds. To change that, set
    /// <c>ProbeTimeout</c> and <c>MaxProbeTimeout</c> after this call.
    /// </summary>
    /// <param name="silo">The silo, which must have no node.</param>
    /// <param name="connectionString">
    /// <c>Endpoints=https://geo-eu:7100;Region=europe-west1;Database=shop;ApiKey=...</c>. The database must exist. <c>Region</c> is the
    /// region of this silo, which must have nodes; it and <c>ApiKey</c> are optional.
    /// </param>
    /// <param name="topology">The same for all silos and clients. A cluster for each region needs the <c>Region</c>.</param>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    public static ISiloBuilder UseOrleansGeo(
        this ISiloBuilder silo, string connectionString, GeoTopology topology = GeoTopology.OneCluster) =>
        AddProviders(silo, Connect(silo.Services, connectionString), topology);

    /// <summary>Does the same as the overload with a connection string, for a store such as that of a <c>GeoMemoryCluster</c>.</summary>
    public static ISiloBuilder UseOrleansGeo(
        this ISiloBuilder silo, IGeoStore store, string database, string? region = null, GeoTopology topology = GeoTopology.OneCluster)
    {
        HostConnection.Add(silo.Services, store, database, region);
        return AddProviders(silo, region, topology);
    }

    /// <summary>Connects a client to silos that call <c>UseOrleansGeo</c>. Also adds a <see cref="GeoClient"/>.</summary>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    public static IClientBuilder UseOrleansGeo(
        this IClientBuilder client, string connectionString, GeoTopology topology = GeoTopology.OneCluster) =>
        AddProviders(client, Connect(client.Services, connectionString), topology);

    /// <summary>Does the same as the overload with a connection string, for a store such as that of a <c>GeoMemoryCluster</c>.</summary>
    public static IClientBuilder UseOrleansGeo(
        this IClientBuilder client, IGeoStore store, string database, string? region = null, GeoTopology topology = GeoTopology.OneCluster)
    {
        HostConnection.Add(client.Services, store, database, region);
        return AddProviders(client, region, topology);
    }

    // Returns the region.
    private static string? Connect(IServiceCollection services, string text) => HostConnection.Add(services, text) switch
    {
        { Database: not null } connection => connection.Region,
        _ => throw GeoConnectionString.Wrong("Database is missing"),
    };

    private static ISiloBuilder AddProviders(ISiloBuilder silo, string? region, GeoTopology topology)
    {
        var own = AddClusterRegion(silo.Services, region, topology);
        silo.Configure<ClusterMembershipOptions>(static membership =>
        {
            membership.ProbeTimeout = membership.MinProbeTimeout = membership.MaxProbeTimeout = s_probeTimeout;
            membership.TableRefreshTimeout = s_tableRefresh;
        });
        if (own is null)
        {
            silo.UseGeoGrainDirectoryAsDefault();
        }
        else
        {
            silo.Configure<ReminderOptions>(static reminders => reminders.RefreshReminderListPeriod = s_reminderRefresh);
        }

        return silo.AddHomeRegions(region).UseGeoClustering(silos => PlaceMembership(silos, own))
            .UseGeoReminders(reminders => reminders.Owner = own).AddGeoEventStorage(EventStorage)
            .AddGeoGrainStorageAsDefault(
                static states => (states.CreateTable, states.PreferredLocality) = (true, new TableLocality.RegionalByRow("region")))
            .AddGeoGrainStorage(ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME, subscriptions =>
            {
                (subscriptions.Table, subscriptions.CreateTable) = ("orleans_subscriptions", true);
                subscriptions.MoveTo(own);
            });
    }

    private static IClientBuilder AddProviders(IClientBuilder client, string? region, GeoTopology topology)
    {
        var own = AddClusterRegion(client.Services, region, topology);
        return (region is null ? client : client.UseGeoRegion(region)).UseGeoClustering(silos => PlaceMembership(silos, own));
    }

    // Returns the region of this Orleans cluster; null if the cluster has all regions.
    private static string? AddClusterRegion(IServiceCollection services, string? region, GeoTopology topology)
    {
        if (topology == GeoTopology.OneCluster)
        {
            return null;
        }

        services.AddSingleton(new ClusterRegion(region ?? throw GeoConnectionString.Wrong("a cluster for each region needs a Region")));
        return region;
    }

    // The membership of a region is of no use without that region, and must work while the region is cut off.
    private static void PlaceMembership(GeoProviderOptions silos, string? own)
    {
        silos.MoveTo(own);
        silos.Survive = own is null ? silos.Survive : SurvivalGoal.Zone;
    }
}
