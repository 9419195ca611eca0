using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OrleansGeo.Sdk.Streams;

namespace OrleansGeo.Sdk.Remote;

/// <summary>
/// A client of another Orleans cluster. A service container can hold only one Orleans runtime, which may be the program's own. So the
/// client has its own host, which starts and stops with the program and uses the same logs.
/// </summary>
internal sealed class RemoteCluster : IHostedService, IAsyncDisposable
{
    private readonly IHost _host;
    private readonly LimitedConnection? _limited;

    public RemoteCluster(Action<IClientBuilder> connect, ILoggerFactory loggers)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerFactory>(new SharedLoggerFactory(loggers));
        builder.UseOrleansClient(connect);
        builder.Services.AddSingleton(StreamGeoStore.Of);
        builder.Services.AddSingleton<LimitedConnection>();
        _host = builder.Build();
        _limited = ClientCertificate.IsLimited(_host.Services) ? _host.Services.GetRequiredService<LimitedConnection>() : null;
        Store = _limited?.Store ?? _host.Services.GetRequiredService<IGeoStore>();
    }

    /// <summary>The store of the other cluster.</summary>
    public IGeoStore Store { get; }

    public Task StartAsync(CancellationToken cancellationToken) =>
        _limited?.StartAsync(cancellationToken) ?? _host.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) =>
        _limited is null ? _host.StopAsync(cancellationToken) : Task.CompletedTask;

    public ValueTask DisposeAsync() => ((IAsyncDisposable)_host).DisposeAsync();

    // The silo's host owns and disposes the factory.
    private sealed class SharedLoggerFactory(ILoggerFactory loggers) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => loggers.CreateLogger(categoryName);

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("configure logging on the silo's host");

        public void Dispose()
        {
        }
    }
}
