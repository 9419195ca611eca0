using System.Net;
using System.Net.Security;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Postgres.Messages;

namespace OrleansGeo.Api.Postgres;

/// <summary>The first messages of a connection: encryption, the version of the protocol, and the password.</summary>
/// <param name="transport">The connection.</param>
/// <param name="tls">Returns the current certificate; null if the port has none.</param>
/// <param name="deadline">Ends the handshake.</param>
internal sealed class Handshake(PostgresTransport transport, Func<SslServerAuthenticationOptions>? tls, CancellationToken deadline)
{
    /// <summary>Answers requests for encryption. Returns the packet that follows them, or null if the client has left.</summary>
    public async Task<StartupPacket?> NegotiateAsync()
    {
        if (!await transport.Reader.FillAsync(deadline) || (transport.Reader.IsAtTlsHandshake && !await EncryptDirectlyAsync()))
        {
            return null;
        }

        var (mayAskForTls, mayAskForGss) = (!transport.IsEncrypted, !transport.IsEncrypted);
        while (true)
        {
            switch (transport.Reader.ReadStartup())
            {
                case null when await transport.Reader.FillAsync(deadline):
                    break;
                case StartupPacket.TlsRequest when mayAskForTls && tls is not null:
                    (mayAskForTls, mayAskForGss) = (false, false);
                    await AnswerAsync('S');
                    await transport.EncryptAsync(tls(), deadline);
                    break;
                case StartupPacket.TlsRequest when mayAskForTls:
                    mayAskForTls = false;
                    await AnswerAsync('N');
                    break;
                case StartupPacket.GssRequest when mayAskForGss:
                    mayAskForGss = false;
                    await AnswerAsync('N');
                    break;
                case StartupPacket.TlsRequest or StartupPacket.GssRequest:
                    throw new ConnectionEndedException(PostgresError.ProtocolViolation, "encryption was already negotiated");
                case var packet:
                    return packet;
            }
        }
    }

    /// <summary>Asks for the password if the host requires credentials. Returns null if the client has left.</summary>
    public async Task<ConnectionCaller?> AuthenticateAsync(StartupPacket.Startup startup, IServiceProvider services, IPAddress? address)
    {
        if (startup.ClientVersion != StartupPacket.Version || !startup.Extensions.IsEmpty)
        {
            transport.Writer.NegotiateProtocolVersion(startup.Extensions);
        }

        if (services.GetService<Credentials>() is null)
        {
            return ConnectionCaller.WithoutKey(services, address, startup.Database);
        }

        if (!transport.IsEncrypted)
        {
            throw new ConnectionEndedException(
                PostgresError.InvalidAuthorization,
                tls is null
                    ? "this node requires a password, which it accepts only inside TLS, but its SQL port has no certificate"
                    : "this node requires TLS, because the password is an API key; connect with sslmode=verify-full");
        }

        // The key file has only hashes of SHA-256, from which SCRAM cannot be derived.
        transport.Writer.AuthenticationCleartextPassword();
        await transport.Writer.FlushAsync();
        while (true)
        {
            switch (transport.Reader.Read(PostgresLimits.ShortMessageBytesMax))
            {
                case null when await transport.Reader.FillAsync(deadline):
                    break;
                case null or FrontendMessage.Terminate:
                    return null;
                case FrontendMessage.Password password:
                    return await ConnectionCaller.AuthenticateAsync(services, address, startup.Database, password.Text, deadline);
                default:
                    throw new ConnectionEndedException(PostgresError.ProtocolViolation, "expected a password");
            }
        }
    }

    // Returns false if the port has no certificate. It then sends nothing, because the client would read an error as a record of TLS.
    private async Task<bool> EncryptDirectlyAsync()
    {
        if (tls is null)
        {
            return false;
        }

        // As in PostgreSQL. Otherwise the connection of another protocol, such as HTTPS, could be directed to this port.
        await transport.EncryptAsync(tls(), deadline);
        if (!transport.HasNamedProtocol)
        {
            throw new ConnectionEndedException(PostgresError.ProtocolViolation, "a direct TLS connection needs the ALPN name postgresql");
        }

        return true;
    }

    private ValueTask AnswerAsync(char answer)
    {
        transport.Writer.WriteUnframed(answer);
        return transport.Writer.FlushAsync();
    }
}
