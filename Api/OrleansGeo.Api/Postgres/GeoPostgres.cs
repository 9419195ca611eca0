using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using OrleansGeo.Api.Access;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Postgres;

/// <summary>Adds a port for the clients of PostgreSQL to a host that has called <see cref="GeoApi.AddGeoApi"/>.</summary>
public static class GeoPostgres
{
    /// <summary>Serves PostgreSQL's protocol instead of HTTP, without TLS. API keys and tokens need the other overload.</summary>
    public static ListenOptions UseGeoPostgres(this ListenOptions listen) => Use(listen, null);

    /// <summary>
    /// Serves PostgreSQL's protocol instead of HTTP, and offers TLS with a certificate and its key from two PEM files. The files are read
    /// again when they change. If they cannot be used when the server starts, it throws an <see cref="UnusableFileException"/>.
    /// </summary>
    public static ListenOptions UseGeoPostgres(this ListenOptions listen, string certificate, string key)
    {
        var reloaded = Https.ReadCertificate(listen.ApplicationServices, certificate, key);
        return Use(listen, () => reloaded.Current.ForEverybody());
    }

    private static ListenOptions Use(ListenOptions listen, Func<SslServerAuthenticationOptions>? tls)
    {
        var server = new Lazy<PostgresServer>(listen.ApplicationServices.GetRequiredService<PostgresServer>);

        // Its metrics must not wait for the first connection.
        listen.ApplicationServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => _ = server.Value);
        listen.ApplicationServices.GetServices<IConnectionListenerFactory>().OfType<PostgresSockets>().Single().Add(listen.EndPoint);
        listen.Protocols = HttpProtocols.Http1;
        listen.Run(connection => server.Value.ServeAsync(connection, tls));
        return listen;
    }
}
