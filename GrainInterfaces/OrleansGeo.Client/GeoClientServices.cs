using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using OrleansGeo.Tables;

namespace OrleansGeo.Client;

/// <summary>Registers a client of a cluster that is called over HTTP.</summary>
public static class GeoClientServices
{
    /// <summary>The name of the <see cref="HttpClient"/> that calls the nodes.</summary>
    public const string HttpClientName = "OrleansGeo";

    /// <summary>
    /// Registers a <see cref="GeoClient"/> and an <see cref="IGeoStore"/>. A host checks the options when it starts. Configure
    /// <see cref="GeoClientOptions"/> to change the timeouts of calls.
    /// </summary>
    /// <returns>
    /// A builder for the connections, for example to trust a private certificate authority. Handlers that the program adds to all its HTTP
    /// clients are not used here: one that repeats requests would execute writes twice.
    /// </returns>
    public static IHttpClientBuilder AddOrleansGeoClient(this IServiceCollection services, Action<HttpGeoStoreOptions> configure)
    {
        services.AddOptions<HttpGeoStoreOptions>().Configure(configure).ValidateOnStart();
        services.AddOptions<GeoClientOptions>().ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<HttpGeoStoreOptions>, OptionsCheck>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<GeoClientOptions>, OptionsCheck>());
        services.TryAddSingleton(static provider => new HttpGeoStore(
            provider.GetRequiredService<IOptions<HttpGeoStoreOptions>>().Value,
            () => provider.GetRequiredService<IHttpClientFactory>().CreateClient(HttpClientName),
            provider.GetService<TimeProvider>() ?? TimeProvider.System));
        services.TryAddSingleton<IGeoStore>(static provider => provider.GetRequiredService<HttpGeoStore>());
        services.TryAddSingleton(static provider => new OutsideStore(provider.GetRequiredService<HttpGeoStore>()));
        services.TryAddSingleton(static provider => HostedClient.Create(provider, provider.GetRequiredService<IGeoStore>()));
        return services.AddHttpClient(HttpClientName, static http => http.Timeout = Timeout.InfiniteTimeSpan)
            .ConfigurePrimaryHttpMessageHandler(
                static provider => HttpGeoStore.CreateHandler(provider.GetRequiredService<IOptions<HttpGeoStoreOptions>>().Value))
            .SetHandlerLifetime(Timeout.InfiniteTimeSpan)

            // Handlers of ConfigureHttpClientDefaults may repeat requests. The store does that itself, and knows which ones it may repeat.
            .ConfigureAdditionalHttpMessageHandlers(static (handlers, _) => handlers.Clear())

            // By default, each request writes four lines to the log.
            .RemoveAllLoggers();
    }

    /// <summary>
    /// Registers a client as the overload with options does. If the connection string names a database, it also registers that
    /// <see cref="GeoDatabase"/>.
    /// </summary>
    /// <param name="services">The services of the program.</param>
    /// <param name="connectionString"><c>Endpoints=https://a:7100,https://b:7100;Region=europe-west1;Database=shop;ApiKey=...</c></param>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    public static IHttpClientBuilder AddOrleansGeoClient(this IServiceCollection services, string connectionString) =>
        services.AddConnection(GeoConnectionString.Parse(connectionString));

    /// <summary>Registers an <see cref="IDistributedCache"/> in a table. It uses the <see cref="GeoClient"/> of the program.</summary>
    public static IServiceCollection AddGeoDistributedCache(this IServiceCollection services, Action<GeoCacheOptions>? configure = null)
    {
        services.AddOptions<GeoCacheOptions>()
            .Configure<IServiceProvider>(static (cache, host) => cache.Database ??= host.GetService<DefaultDatabase>()?.Name)
            .Configure(configure ?? (static _ => { }))
            .Validate(static cache => cache is { Database.Length: > 0, Table.Length: > 0 }, "The cache needs a Database and a Table.")
            .ValidateOnStart();
        return services.AddSingleton<IDistributedCache>(static host =>
        {
            var cache = host.GetRequiredService<IOptions<GeoCacheOptions>>().Value;
            return new GeoDistributedCache(host.GetRequiredService<GeoClient>().Database(cache.Database!), cache);
        });
    }

    /// <summary>
    /// Adds a check that a node answers and is ready. It uses the client of <c>AddOrleansGeoClient</c>, and needs no API key.
    /// </summary>
    /// <param name="checks">The checks of the program.</param>
    /// <param name="name">The name of the check.</param>
    /// <param name="failureStatus">The status if no node is ready; unhealthy by default.</param>
    /// <param name="tags">Tags, to select checks.</param>
    public static IHealthChecksBuilder AddOrleansGeo(
        this IHealthChecksBuilder checks, string name = "orleansgeo", HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null) =>
        checks.Add(new(
            name, static provider => new ReadinessCheck(provider.GetRequiredService<HttpGeoStore>()), failureStatus, tags));

    /// <summary>Registers the client and the database of a connection string.</summary>
    internal static IHttpClientBuilder AddConnection(this IServiceCollection services, GeoConnectionString connection)
    {
        DefaultDatabase.Add(services.AddSingleton(connection), connection.Database);
        return services.AddOrleansGeoClient(connection.CopyTo);
    }

    private sealed class ReadinessCheck(HttpGeoStore store) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            var ready = await store.ListReadyAsync(cancellationToken);
            return ready.Count > 0
                ? HealthCheckResult.Healthy($"Ready: {string.Join(", ", ready)}")
                : new(context.Registration.FailureStatus, "No node of OrleansGeo is ready.");
        }
    }

    private sealed class OptionsCheck : IValidateOptions<HttpGeoStoreOptions>, IValidateOptions<GeoClientOptions>
    {
        public ValidateOptionsResult Validate(string? name, HttpGeoStoreOptions options) =>
            options.Errors().ToList() is { Count: > 0 } errors ? ValidateOptionsResult.Fail(errors) : ValidateOptionsResult.Success;

        public ValidateOptionsResult Validate(string? name, GeoClientOptions options)
        {
            try
            {
                options.Validate();
                return ValidateOptionsResult.Success;
            }
            catch (System.ComponentModel.DataAnnotations.ValidationException why)
            {
                return ValidateOptionsResult.Fail(why.Message);
            }
        }
    }
}
