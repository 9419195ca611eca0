using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Connections.Security;
using OrleansGeo.Rights;
using OrleansGeo.Sdk.Streams;
using OrleansGeo.Security;

namespace OrleansGeo.Sdk;

/// <summary>
/// Encrypts connections. Both sides must present a certificate that the cluster's own authority signed. The files are read again when they
/// change. New connections then use the new certificates, and open connections stay open.
/// </summary>
public static class GeoTlsExtensions
{
    private const CertificateUses Silo = CertificateUses.Server | CertificateUses.Client;

    // Silos are called by addresses, which no certificate contains. A fixed name avoids that the address is sent as a host name.
    internal const string AnyName = "orleansgeo";

    /// <summary>
    /// Encrypts the connections of a silo. Its certificate must be for servers and for clients, because silos connect to each other. Peers
    /// on its port for silos must present such a certificate too. On its port for clients, a certificate for clients is enough.
    /// </summary>
    /// <exception cref="UnusableFileException">
    /// The files cannot be used, or another authority signed the certificates of the other silos. Thrown when the silo starts.
    /// </exception>
    public static ISiloBuilder UseGeoTls(this ISiloBuilder silo, CertificateFiles files)
    {
        AddCertificate(silo.Services, files, Silo);
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services => new ClusterAuthorityCheck(
            services.GetRequiredService<IMembershipTable>(), services.GetRequiredService<Reloaded<CertificateSet>>(), files));
        return silo.Configure<SiloConnectionOptions>(static connections =>
        {
            connections.ConfigureSiloInboundConnection(
                static connection => connection.UseServerTls(ServerOptions(connection, Silo, acceptsLimited: false)));
            connections.ConfigureGatewayInboundConnection(ConfigureGateway);
            connections.ConfigureSiloOutboundConnection(static connection => connection.UseClientTls(ClientOptions(connection)));
        });
    }

    /// <summary>
    /// Encrypts the connections of a client. Its certificate must be for clients. A certificate with limited rights works only in
    /// <c>AddRemoteOrleansGeo</c>, because it cannot call grains.
    /// </summary>
    /// <exception cref="UnusableFileException">The files cannot be used. Thrown when the client starts.</exception>
    public static IClientBuilder UseGeoTls(this IClientBuilder client, CertificateFiles files)
    {
        AddCertificate(client.Services, files, CertificateUses.Client);
        var middleware = new StreamMiddleware(static connection => connection.UseClientTls(ClientOptions(connection)));
        client.Services.AddSingleton(middleware);
        client.Services.AddSingleton(services => new ClientCertificate(files, services.GetRequiredService<Reloaded<CertificateSet>>()));
        client.Services.AddSingleton<IConfigurationValidator>(static services => services.GetRequiredService<ClientCertificate>());
        return client.Configure<ClientConnectionOptions>(connections => connections.ConfigureConnection(middleware.Configure));
    }

    private static void AddCertificate(IServiceCollection services, CertificateFiles files, CertificateUses uses)
    {
        if (files.Authority is null)
        {
            throw new ArgumentException("An authority is required to check the certificates of peers.", nameof(files));
        }

        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton(host => new Reloaded<CertificateSet>(
            () => CertificateSet.Read(files, uses, host.GetRequiredService<TimeProvider>().GetUtcNow()),
            host.GetRequiredService<TimeProvider>(),
            host.GetRequiredService<ILogger<CertificateSet>>()).WithMetrics(uses == Silo ? "silo" : "client"));
    }

    private static void ConfigureGateway(IConnectionBuilder connection)
    {
        var acceptsLimited = connection.ApplicationServices.GetService<LimitedClientSupport>() is not null;
        connection.UseServerTls(ServerOptions(connection, CertificateUses.Client, acceptsLimited));
        connection.Use(static next => context =>
        {
            var peer = context.Features.Get<ITlsConnectionFeature>()?.RemoteCertificate
                ?? throw new InvalidOperationException("the handshake ended without a certificate of the client");
            if (CertificateGrants.Of(peer) is { } grants)
            {
                context.Features.Set(LimitedClient.Parse(peer.GetNameInfo(X509NameType.SimpleName, forIssuer: false), grants));
            }

            return next(context);
        });
    }

    private static TlsOptions ServerOptions(IConnectionBuilder connection, CertificateUses peerUses, bool acceptsLimited)
    {
        var certificate = connection.ApplicationServices.GetRequiredService<Reloaded<CertificateSet>>();
        return new()
        {
            LocalServerCertificateSelector = (_, _) => certificate.Current.Own,
            RemoteCertificateValidation = (peer, chain, errors) => CertificateGrants.Of(peer) is null
                ? CertificateSet.IsTrusted(errors)
                : acceptsLimited && (CertificateSet.IsTrusted(errors) || CertificateGrants.AreOnlyErrorOf(chain)),
            OnAuthenticateAsServer = (_, options) =>
                certificate.Current.Answer((SslServerAuthenticationOptions)options.SslServerAuthenticationOptions, peerUses),
        };
    }

    private static TlsOptions ClientOptions(IConnectionBuilder connection)
    {
        var certificate = connection.ApplicationServices.GetRequiredService<Reloaded<CertificateSet>>();
        return new()
        {
            RemoteCertificateValidation = static (_, _, errors) => CertificateSet.IsTrusted(errors),
            OnAuthenticateAsClient = (_, options) =>
            {
                var client = (SslClientAuthenticationOptions)options.SslClientAuthenticationOptions;
                client.TargetHost = AnyName;
                certificate.Current.Open(client);
            },
        };
    }
}
