using System.Net;
using Aspire.Hosting.ApplicationModel;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OrleansGeo.Api;
using OrleansGeo.Grains;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Aspire;

/// <summary>Serves a cluster in memory on loopback, inside the app host. As a value, it is its address once it has started.</summary>
internal sealed class MemoryServer(string database, int port, ImmutableArray<string> regions)
    : IValueProvider, IManifestExpressionProvider, IAsyncDisposable
{
    private readonly TaskCompletionSource<string?> _address = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private GeoMemoryCluster? _cluster;
    private WebApplication? _app;

    public string ValueExpression => "{address}";

    public ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) =>
        new(_address.Task.WaitAsync(cancellationToken));

    /// <summary>Starts the cluster and the server, and returns the address.</summary>
    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        try
        {
            _cluster = new(database, regions);
            await _cluster.Started.WaitAsync(cancellation);
            _app = Build(_cluster.Store);
            await _app.StartAsync(cancellation);
            _address.SetResult(_app.Urls.Single());
            return _app.Urls.Single();
        }
        catch (Exception failure)
        {
            _address.SetException(failure);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_app?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private WebApplication Build(IGeoStore store)
    {
        // The configuration and the signals of this process belong to the app host.
        var builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.Sources.Clear();
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        builder.Services.AddSingleton<IHostLifetime, InnerLifetime>().AddSingleton(store).AddGeoApi().AddGeoConsole();
        var app = builder.Build();
        app.MapGeoApi();
        app.MapGeoConsole();
        return app;
    }

    private sealed class InnerLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
