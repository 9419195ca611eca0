using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Resources;

namespace OrleansGeo.Silo;

/// <summary>
/// Serves HTTP while the silo starts, which takes as long as other silos or the membership let it wait. So a supervisor sees that the
/// process is alive, and callers learn why they must use another node.
/// </summary>
internal static class StartGate
{
    /// <summary>
    /// Makes the web server, and every other hosted service, start beside the silo. The order in which they stop does not change.
    /// </summary>
    public static void Add(IServiceCollection services) =>
        services.Configure<HostOptions>(static host => host.ServicesStartConcurrently = true);

    /// <summary>Registers services. The hosted ones among them start only when the silo has started, so they can call grains.</summary>
    public static void AddAfterSilo(IServiceCollection services, Action add)
    {
        var before = services.ToHashSet();
        add();
        foreach (var hosted in services.Where(one => one.ServiceType == typeof(IHostedService) && !before.Contains(one)).ToList())
        {
            services.Remove(hosted);
            services.AddSingleton<IHostedService>(provider => new LateService((IHostedService)(hosted.ImplementationInstance
                ?? hosted.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, hosted.ImplementationType!)),
                isOwner: hosted.ImplementationInstance is null));
        }
    }

    /// <summary>Refuses requests until the silo and its node have started.</summary>
    public static void Use(WebApplication app, string node)
    {
        var started = app.Lifetime.ApplicationStarted;
        app.Use(next => http => started.IsCancellationRequested || http.Request.Path.Value is "/livez" or "/metrics"
            ? next(http)
            : RefusalOf(http, node).ExecuteAsync(http));
    }

    private static IResult RefusalOf(HttpContext http, string node) => http.Request.Path.Value is "/readyz" or "/v1/cluster/health"
        ? HealthEndpoints.Answer(http, new(false, ["this node is starting"]))
        : new GeoProblem(new(GeoErrorKind.RegionUnavailable, "node-down", $"Node {node} is starting; nothing was executed.")
        {
            RetryAfterMs = 1_000,
        });

    // The container disposes the services that it creates, but no instance that it was given. This does the same.
    private sealed class LateService(IHostedService service, bool isOwner) : IHostedLifecycleService, IDisposable, IAsyncDisposable
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => service.StartAsync(cancellationToken);

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => service.StopAsync(cancellationToken);

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose()
        {
            if (isOwner && service is IDisposable disposable)
            {
                disposable.Dispose();
            }
        }

        public ValueTask DisposeAsync()
        {
            if (isOwner && service is IAsyncDisposable disposable)
            {
                return disposable.DisposeAsync();
            }

            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
