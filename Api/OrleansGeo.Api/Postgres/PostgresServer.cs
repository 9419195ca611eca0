using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Postgres.Messages;

namespace OrleansGeo.Api.Postgres;

/// <summary>Serves the connections of the SQL port, from their first byte to their end.</summary>
internal sealed partial class PostgresServer
{
    private static readonly TimeSpan s_lastMessageTimeout = TimeSpan.FromSeconds(1);

    private static readonly GeoError s_stops =
        PostgresError.Of(PostgresError.AdminShutdown, "terminating connection because this node stops; connect again");

    private readonly IServiceProvider _services;
    private readonly IGeoStore _store;
    private readonly PostgresLimits _limits;
    private readonly TimeProvider _time;
    private readonly CancellationToken _started;
    private readonly ILogger _log;
    private readonly OpenSessions _sessions;
    private readonly Counter<long> _failures;

    public PostgresServer(
        IServiceProvider services, IGeoStore store, PostgresLimits limits, IMeterFactory meters, ILogger<PostgresServer> log)
    {
        (_services, _store, _limits, _log) = (services, store, limits, log);
        _time = services.GetRequiredService<TimeProvider>();
        _started = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted;
        var meter = meters.Create(GeoDiagnostics.MeterName + ".Sql");
        _sessions = new(store, limits, meter);
        _failures = meter.CreateCounter<long>(
            "orleansgeo.sql.connection_errors", "{connection}", "Connections of the SQL port that were refused or ended with an error.");
    }

    /// <summary>Serves a connection. The function returns the current certificate; it is null for a port without TLS.</summary>
    public async Task ServeAsync(ConnectionContext connection, Func<SslServerAuthenticationOptions>? tls)
    {
        EnableKeepAlive(connection.Features.Get<IConnectionSocketFeature>()?.Socket);
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var stopped = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        using var abandoned = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        await using var onStop = stopping.Register(() =>
        {
            stopped.CancelAfter(_limits.StopTimeout);
            abandoned.CancelAfter(_limits.StopTimeout + s_lastMessageTimeout);
        });
        await using var transport = new PostgresTransport(connection.Transport, abandoned.Token);
        try
        {
            if (await RunAsync(connection, transport, tls, stopping, stopped.Token) is { } error)
            {
                _failures.Add(1, new KeyValuePair<string, object?>("sqlstate", PostgresError.StateOf(error)));
                abandoned.CancelAfter(s_lastMessageTimeout);
                transport.Writer.ErrorResponse(error, isFatal: true);
                await transport.Writer.FlushAsync();
            }
        }
        catch (IOException)
        {
            // Otherwise the server would keep the connection until a client that does not read has got all bytes.
            connection.Abort();
        }
        catch (Exception lost) when (lost is OperationCanceledException or AuthenticationException)
        {
            // The client has left, or has not completed its startup.
        }
    }

    // The machine of a client may fail without closing its connection, which would keep its LOCK TABLE. This ends it after two minutes.
    private static void EnableKeepAlive(Socket? socket)
    {
        try
        {
            if (socket is { ProtocolType: ProtocolType.Tcp })
            {
                socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
                socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
                socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 10);
                socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 6);
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The first read reports that the client has left.
        }
    }

    // Returns the error that has ended the connection.
    private async Task<GeoError?> RunAsync(
        ConnectionContext connection, PostgresTransport transport, Func<SslServerAuthenticationOptions>? tls, CancellationToken stopping,
        CancellationToken stopped)
    {
        try
        {
            if (await BeginAsync(connection, transport, tls, stopping) is var (startup, caller))
            {
                using (caller)
                {
                    await RunSessionAsync(connection, transport, startup, caller, stopping, stopped);
                }
            }

            return null;
        }
        catch (ConnectionEndedException ended)
        {
            return ended.Error;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return s_stops;
        }
        catch (Exception bug) when (bug is not (IOException or OperationCanceledException or AuthenticationException))
        {
            LogBug(_log, bug);
            return PostgresError.Of(
                PostgresError.InternalError, "the node has logged an internal error; the last statements may have committed");
        }
    }

    // Returns null if the connection has no session.
    private async Task<(StartupPacket.Startup Startup, ConnectionCaller Caller)?> BeginAsync(
        ConnectionContext connection, PostgresTransport transport, Func<SslServerAuthenticationOptions>? tls, CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(_limits.StartupTimeout, _time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        var handshake = new Handshake(transport, tls, deadline.Token);
        switch (await handshake.NegotiateAsync())
        {
            case StartupPacket.CancelRequest cancel when _started.IsCancellationRequested:
                await _sessions.CancelAsync(cancel);
                return null;
            case StartupPacket.Startup when !_started.IsCancellationRequested:
                throw new ConnectionEndedException(PostgresError.CannotConnectNow, "this node is starting");
            case StartupPacket.Startup when connection.Features.Get<CountedConnections.OneTooMany>() is { } tooMany:
                throw new ConnectionEndedException(PostgresError.TooManyConnections, tooMany.Error.Detail);
            case StartupPacket.Startup startup:
                var address = (connection.RemoteEndPoint as IPEndPoint)?.Address;
                return await handshake.AuthenticateAsync(startup, _services, address) is { } caller ? (startup, caller) : null;
            default:
                return null;
        }
    }

    private async Task RunSessionAsync(
        ConnectionContext connection, PostgresTransport transport, StartupPacket.Startup startup, ConnectionCaller caller,
        CancellationToken stopping, CancellationToken stopped)
    {
        // The node may call the link after the connection has ended. These have no timer and no wait handle, so they need no disposal.
        CancellationTokenSource[] waits = [new(), new()];
        await using var onStopping = stopping.Register(waits[0].Cancel);
        await using var onStopped = stopped.Register(waits[1].Cancel);
        var link = new Sql.SqlSessionLink(() => _ = Task.WhenAll(waits.Select(static wait => wait.CancelAsync())));
        var session = new StoreSession(_store, caller, startup.Database, new(startup.User, startup.Settings) { Link = link });
        await using var onClose = connection.ConnectionClosed.Register(session.Abandon);
        await using var onStop = stopped.Register(session.Abandon);
        transport.Writer.AuthenticationOk();
        var key = _sessions.Add(session, await session.StartAsync());
        try
        {
            transport.Writer.BackendKeyData(key.ProcessId, key.Secret);
            using var messages = new MessageLoop(transport.Reader, transport.Writer, session, caller, _limits);
            await messages.RunAsync(waits[0].Token, waits[1].Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested || session.Termination is not null)
        {
            throw new ConnectionEndedException(session.Termination ?? session.Report(s_stops));
        }
        finally
        {
            await session.RollBackAsync();
            _sessions.Remove(key);
        }
    }

    [LoggerMessage(1, LogLevel.Error, "A connection of the SQL port failed with an unexpected error")]
    private static partial void LogBug(ILogger logger, Exception exception);
}
