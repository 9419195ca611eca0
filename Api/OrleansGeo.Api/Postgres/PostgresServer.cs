using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Files;
using OrleansGeo.Api.Postgres.Messages;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>Serves the connections of the SQL port, from their first byte to their end.</summary>
internal sealed partial class PostgresServer
{
    private static readonly GeoError s_stops =
        PostgresError.Of(PostgresError.AdminShutdown, "terminating connection because this node stops; connect again");

    private readonly IServiceProvider _services;
    private readonly IGeoStore _store;
    private readonly PostgresLimits _limits;
    private readonly ImportFolder _folder;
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
        _folder = services.GetService<ImportFolder>() ?? new(Path.GetTempPath());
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
        await using var ending = new ConnectionEnding(_time, _limits.StopTimeout, stopping);
        await using var transport = new PostgresTransport(connection.Transport, ending.Abandoned);
        try
        {
            if (await RunAsync(connection, transport, tls, ending) is { } error)
            {
                _failures.Add(1, new KeyValuePair<string, object?>("sqlstate", PostgresError.StateOf(error)));
                ending.BeginLastMessage();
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
        ConnectionContext connection, PostgresTransport transport, Func<SslServerAuthenticationOptions>? tls, ConnectionEnding ending)
    {
        try
        {
            if (await BeginAsync(connection, transport, tls, ending.Stopping) is var (startup, caller))
            {
                using (caller)
                {
                    await RunSessionAsync(connection, transport, startup, caller, ending);
                }
            }

            return null;
        }
        catch (ConnectionEndedException ended)
        {
            return ended.Error;
        }
        catch (OperationCanceledException) when (ending.Stopping.IsCancellationRequested)
        {
            return s_stops;
        }
        catch (OutOfMemoryException)
        {
            return NodeMemory.OutcomeUnknown;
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
                var caller = await handshake.AuthenticateAsync(startup, _services, address);
                return caller is null ? null : (startup, caller);
            default:
                return null;
        }
    }

    private async Task RunSessionAsync(
        ConnectionContext connection, PostgresTransport transport, StartupPacket.Startup startup, ConnectionCaller caller,
        ConnectionEnding ending)
    {
        var session = new StoreSession(_store, caller, startup.Database, new(startup.User, startup.Settings))
        {
            OnEncoding = encoding => transport.Reader.ClientEncoding = transport.Writer.ClientEncoding = encoding,
        };
        await using var onClose = connection.ConnectionClosed.Register(session.Abandon);
        await using var onStop = ending.Stopped.Register(session.Abandon);
        var link = new SqlSessionLink(RandomNumberGenerator.GetInt32(int.MinValue, int.MaxValue), session.CancelCall, ending.Terminate)
        {
            ClientPort = (connection.RemoteEndPoint as IPEndPoint)?.Port,
            KeptMemory = caller.Memory.Kept,
        };
        StartupPacket.CancelRequest? key = null;
        try
        {
            transport.Writer.AuthenticationOk();
            key = _sessions.Add(link, await session.StartAsync(link));
            transport.Writer.BackendKeyData(key.ProcessId, key.Secret);
            using var messages = new MessageLoop(transport.Reader, transport.Writer, session, caller, _limits, _folder);
            await messages.RunAsync(ending.BetweenTransactions, ending.BetweenMessages);
        }
        catch (OperationCanceledException) when (ending.Stopping.IsCancellationRequested || session.Termination is not null)
        {
            throw new ConnectionEndedException(session.Termination ?? session.Report(s_stops));
        }
        finally
        {
            ending.BeginRollback();
            await session.RollBackAsync();
            link.IsClosed = true;
            if (key is not null)
            {
                _sessions.Remove(key);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Error, "A connection of the SQL port failed with an unexpected error")]
    private static partial void LogBug(ILogger logger, Exception exception);
}
