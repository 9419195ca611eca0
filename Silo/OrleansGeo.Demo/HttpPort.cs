using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using OrleansGeo.Api.Postgres;

namespace OrleansGeo.Demo;

/// <summary>
/// A web application on one port that can end as abruptly as a process: the port refuses new connections and resets open ones. It reads no
/// settings, writes no log and handles no signals.
/// </summary>
public sealed class HttpPort : IAsyncDisposable
{
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, ConnectionContext> _connections = new(StringComparer.Ordinal);
    private readonly Socket _listener;
    private readonly Socket? _sqlListener;
    private readonly WebApplication _app;
    private Task? _stopping;
    private volatile bool _dead;
    private volatile string? _spared;

    private HttpPort(Socket listener, Socket? sqlListener, Action<IServiceCollection> services, Action<WebApplication> map)
    {
        (_listener, _sqlListener) = (listener, sqlListener);
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = typeof(HttpPort).Assembly.GetName().Name });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        builder.Services.AddLogging();
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        services(builder.Services);
        builder.Services.Configure<SocketTransportOptions>(
            options => options.CreateBoundListenSocket = address => address.Equals(listener.LocalEndPoint) ? listener : sqlListener!);
        builder.Services.Configure<KestrelServerOptions>(options =>
        {
            options.AddServerHeader = false;
            options.Listen((IPEndPoint)listener.LocalEndPoint!, listen => listen.Use(Track));
            if (sqlListener is not null)
            {
                options.Listen((IPEndPoint)sqlListener.LocalEndPoint!, listen =>
                {
                    listen.Use(Track);
                    listen.UseGeoPostgres();
                });
            }
        });
        _app = builder.Build();
        map(_app);
    }

    /// <summary>Binds a port.</summary>
    /// <exception cref="DemoRefusedException">The port is in use, or binding it is not allowed.</exception>
    public static Socket Bind(IPAddress address, int port, string option = "--http-port")
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException taken)
        {
            socket.Dispose();
            throw new DemoRefusedException(
                $"Port {port} on {address} cannot be used ({taken.SocketErrorCode}): choose ten free consecutive ports with {option}.");
        }
    }

    /// <summary>Starts the web application on a port that is already bound, and SQL on a second one if it is given.</summary>
    public static async Task<HttpPort> StartAsync(
        Socket listener, Action<IServiceCollection> services, Action<WebApplication> map, Socket? sqlListener = null)
    {
        var port = new HttpPort(listener, sqlListener, services, map);
        await port._app.StartAsync();
        return port;
    }

    /// <summary>
    /// Refuses new connections and resets open ones. The spared connection, given by its id, still carries the reply to the request that
    /// caused this, and is closed afterwards.
    /// </summary>
    public void Die(string? spared = null)
    {
        _spared = spared;
        _dead = true;
        _listener.Dispose();
        _sqlListener?.Dispose();
        foreach (var (id, connection) in _connections)
        {
            if (id != spared)
            {
                connection.Abort(new ConnectionAbortedException("the node crashed"));
            }
        }

        _stopping ??= StopAsync();
    }

    /// <summary>Stops serving, within about a second.</summary>
    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        _sqlListener?.Dispose();
        await (_stopping ??= StopAsync());
    }

    private async Task StopAsync()
    {
        using var timeout = new CancellationTokenSource(s_stopTimeout);
        try
        {
            await _app.StopAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            // Connections that were still open were aborted.
        }

        await _app.DisposeAsync();
    }

    private ConnectionDelegate Track(ConnectionDelegate next) => async connection =>
    {
        _connections[connection.ConnectionId] = connection;
        try
        {
            if (_dead && connection.ConnectionId != _spared)
            {
                connection.Abort();
                return;
            }

            await next(connection);
        }
        finally
        {
            _connections.TryRemove(connection.ConnectionId, out _);
        }
    };
}
