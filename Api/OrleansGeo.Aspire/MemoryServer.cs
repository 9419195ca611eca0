using System.Globalization;
using System.Net;
using Aspire.Hosting.ApplicationModel;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OrleansGeo.Api;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Grains;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Aspire;

/// <summary>Serves a cluster in memory on loopback, inside the app host.</summary>
internal sealed class MemoryServer(string database, int port, ImmutableArray<string> regions) : IAsyncDisposable
{
    private ListenOptions? _rest;
    private ListenOptions? _sql;
    private GeoMemoryCluster? _cluster;
    private WebApplication? _app;

    public string Database => database;

    /// <summary>The address of REST.</summary>
    public LateValue Address { get; } = new("{address}");

    /// <summary>The port for the clients of PostgreSQL.</summary>
    public LateValue SqlPort { get; } = new("{sqlPort}");

    /// <summary>Starts the cluster and the server, and returns the address.</summary>
    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        try
        {
            _cluster = new(database, regions);
            await _cluster.Started.WaitAsync(cancellation);
            _app = Build(_cluster.Store);
            await _app.StartAsync(cancellation);
            var address = $"http://{_rest!.IPEndPoint}";
            Address.Source.SetResult(address);
            SqlPort.Source.SetResult(_sql!.IPEndPoint!.Port.ToString(CultureInfo.InvariantCulture));
            return address;
        }
        catch (Exception failure)
        {
            Address.Source.SetException(failure);
            SqlPort.Source.SetException(failure);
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
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, port, listen => _rest = listen);
            kestrel.Listen(IPAddress.Loopback, 0, listen => _sql = listen.UseGeoPostgres());
        });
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

/// <summary>A part of a connection string that is known once the server has started.</summary>
internal sealed class LateValue(string expression) : IValueProvider, IManifestExpressionProvider
{
    public TaskCompletionSource<string?> Source { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string ValueExpression => expression;

    public ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) => new(Source.Task.WaitAsync(cancellationToken));
}
