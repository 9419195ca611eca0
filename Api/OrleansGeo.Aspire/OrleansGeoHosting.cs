using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace OrleansGeo.Aspire;

/// <summary>Adds OrleansGeo to an Aspire app host.</summary>
public static partial class OrleansGeoHosting
{
    /// <summary>
    /// Adds a database. While you develop, the app host runs a cluster in its own memory, with the console, and the data ends with it. If
    /// the app host has a connection string with this name, or publishes the application, the programs use an existing cluster instead.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="database">The database of the cluster in memory.</param>
    /// <param name="port">Its port on loopback; 0 for any free one.</param>
    /// <param name="regions">Its regions; by default one, <c>local</c>. The connection string names the first.</param>
    public static IResourceBuilder<OrleansGeoResource> AddOrleansGeo(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, string database = "app", int port = 0,
        params ImmutableArray<string> regions)
    {
        if (builder.Configuration.GetConnectionString(name) is not null || builder.ExecutionContext.IsPublishMode)
        {
            return AddExisting(builder, name);
        }

        regions = regions.IsDefaultOrEmpty ? ["local"] : regions;
        var server = new MemoryServer(database, port, regions);

        // The container disposes the services that a function has returned.
        builder.Services.AddKeyedSingleton(name, (_, _) => server);
        var geo = Add(
            builder, name, ReferenceExpression.Create($"Endpoints={server.Address};Region={regions[0]};Database={TextOf(database)}"),
            async (services, cancellation) => await services.GetRequiredKeyedService<MemoryServer>(name).StartAsync(cancellation));
        geo.Resource.Server = server;
        return geo;
    }

    /// <summary>
    /// Adds a connection string for Npgsql to a database. With an existing cluster, it is the app host's connection string with this name,
    /// or else a secret parameter.
    /// </summary>
    /// <param name="geo">The database.</param>
    /// <param name="name">The name of the new resource and of its connection string.</param>
    public static IResourceBuilder<OrleansGeoResource> AddSqlConnection(
        this IResourceBuilder<OrleansGeoResource> geo, [ResourceName] string name)
    {
        var builder = geo.ApplicationBuilder;
        if (geo.Resource.Server is not { } server || builder.Configuration.GetConnectionString(name) is not null)
        {
            return AddExisting(builder, name);
        }

        return Add(
            builder, name,
            ReferenceExpression.Create($"Host=127.0.0.1;Port={server.SqlPort};Database={TextOf(server.Database)};Username=app"),
            async (_, cancellation) => await server.Address.GetValueAsync(cancellation));
    }

    // Both kinds of connection strings take a name in double quotes. A stored name has them already if it contains one.
    private static string TextOf(string database) =>
        database is ['"', ..] || database.All(static c => char.IsLetterOrDigit(c) || c is '-' or '_') ? database : $"\"{database}\"";

    private static IResourceBuilder<OrleansGeoResource> AddExisting(IDistributedApplicationBuilder builder, string name)
    {
        var secret = builder.Configuration.GetConnectionString(name) is { } given
            ? builder.AddParameter($"{name}-connection", given, secret: true)
            : builder.AddParameter($"{name}-connection", secret: true);
        return Add(builder, name, ReferenceExpression.Create($"{secret.Resource}"), static (_, _) => Task.FromResult<string?>(null));
    }

    // The function starts the resource, and returns the address of its console if it has one.
    private static IResourceBuilder<OrleansGeoResource> Add(
        IDistributedApplicationBuilder builder, string name, ReferenceExpression connectionString,
        Func<IServiceProvider, CancellationToken, Task<string?>> start) => builder
        .AddResource(new OrleansGeoResource(name, connectionString))
        .WithInitialState(new() { ResourceType = "OrleansGeo", State = KnownResourceStates.Starting, Properties = [] })
        .OnInitializeResource(async (resource, initialize, cancellation) =>
        {
            try
            {
                await initialize.Eventing.PublishAsync(new BeforeResourceStartedEvent(resource, initialize.Services), cancellation);
                var console = await start(initialize.Services, cancellation);
                await initialize.Eventing.PublishAsync(new ConnectionStringAvailableEvent(resource, initialize.Services), cancellation);
                await initialize.Notifications.PublishUpdateAsync(resource, state => state with
                {
                    State = KnownResourceStates.Running,
                    Urls = console is null ? [] : [new("console", console, IsInternal: false)],
                });
            }
            catch (Exception failure) when (failure is IOException or ArgumentException)
            {
                LogFailure(initialize.Logger, failure);
                await initialize.Notifications.PublishUpdateAsync(
                    resource, static state => state with { State = KnownResourceStates.FailedToStart });
            }
        });

    [LoggerMessage(Level = LogLevel.Error, Message = "OrleansGeo has not started.")]
    private static partial void LogFailure(ILogger log, Exception failure);
}
