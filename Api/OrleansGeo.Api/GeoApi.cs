using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection.Extensions;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Observability;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Api.Views;
using OrleansGeo.Api.Watching;
using OrleansGeo.Reports;

namespace OrleansGeo.Api;

/// <summary>
/// Adds the REST interface of a node to a host. The host must register an <see cref="IGeoStore"/>, which handles the requests.
/// </summary>
public static class GeoApi
{
    // A key of 4 KiB needs three characters per byte when it is percent-encoded, and a scan can have four keys.
    private const int RequestLineBytesMax = 64 * 1024;

    /// <summary>
    /// Registers the services of the endpoints, and the middleware that returns all errors as problem+json. Call it before the server's
    /// addresses are configured: connections are counted only for addresses that are added later.
    /// </summary>
    public static IServiceCollection AddGeoApi(this IServiceCollection services)
    {
        services.AddRouting();
        services.AddProblemDetails();
        services.AddMetrics();
        services.AddRequestDecompression(static options => options.DecompressionProviders["zstd"] = new ZstdDecompression());
        services.AddGeoOpenApi();
        services.AddSingleton(static provider => new MeterScope(provider.GetRequiredService<IMeterFactory>()));
        services.TryAddSingleton<PrometheusEndpoint>();
        services.TryAddSingleton(static provider => new MetricsPageSource(provider.GetRequiredService<PrometheusEndpoint>().Render));
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(new HostNames());
        services.TryAddSingleton(new CallerLimits());
        services.TryAddSingleton<CallerUsage>();
        services.TryAddSingleton(static _ => NodeMemory.ForHeap());
        services.TryAddSingleton<EndpointGuard>();
        services.TryAddSingleton(new PostgresLimits());
        services.TryAddSingleton<PostgresServer>();
        PostgresSockets.AddTo(services);
        services.TryAddSingleton<ClusterSource>();
        services.TryAddSingleton<ClusterWatch>();
        services.TryAddSingleton<TrafficMeter>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, EdgeStartupFilter>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<MatcherPolicy, RouteNamePolicy>());
        services.ConfigureHttpJsonOptions(
            static options => options.SerializerOptions.TypeInfoResolverChain.Insert(0, GeoJsonContext.Default));
        services.Configure<KestrelServerOptions>(static kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestLineSize = RequestLineBytesMax;
            kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
            kestrel.Limits.Http2.MaxStreamsPerConnection = 1_000;
            kestrel.CountConnections();
        });
        return services;
    }

    /// <summary>Maps all endpoints of a node. Conventions added to the result apply to all of them.</summary>
    public static IEndpointConventionBuilder MapGeoApi(this IEndpointRouteBuilder endpoints)
    {
        // Both start listening now. If the first scrape created them, earlier measurements would be lost.
        _ = endpoints.ServiceProvider.GetRequiredService<PrometheusEndpoint>();
        _ = endpoints.ServiceProvider.GetRequiredService<TrafficMeter>();
        OpenListeners.WarnAtStart(endpoints.ServiceProvider);
        var group = endpoints.MapGroup("");
        var requests = group.MapGroup("").AddEndpointFilter<RouteGroupBuilder, GeoRequestFilter>();
        ClusterEndpoints.Map(requests);
        StatusEndpoints.Map(requests);
        RangeEndpoints.Map(requests);
        DatabaseEndpoints.Map(requests);
        PlacementEndpoints.Map(requests);
        OperationEndpoints.Map(requests);
        SessionEndpoints.Map(requests);
        BackupEndpoints.Map(requests);
        EventEndpoints.Map(requests);
        TableEndpoints.Map(requests);
        AlterationEndpoints.Map(requests);
        DroppedTableEndpoints.Map(requests);
        DroppedDatabaseEndpoints.Map(requests);
        IndexEndpoints.Map(requests);
        ExpiryEndpoints.Map(requests);
        ChangeEndpoints.Map(requests);
        ScanEndpoints.Map(requests);
        CountEndpoints.Map(requests);
        RowEndpoints.Map(requests);
        BatchEndpoints.Map(requests);
        SequenceEndpoints.Map(requests);
        FileEndpoints.Map(requests);
        TransactionEndpoints.Map(requests);
        OpenTransactionEndpoints.Map(requests);
        SqlEndpoints.Map(requests);
        TenantEndpoints.Map(requests);
        StatisticsEndpoints.Map(requests);
        ExplainEndpoints.Map(requests);
        StoreEndpoints.Map(group);
        HealthEndpoints.Map(group);
        group.MapGeoOpenApi().Needs(EndpointRight.Open);
        return group;
    }
}
