using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>Adds HTTPS to the REST interface of a host.</summary>
public static class Https
{
    /// <summary>
    /// Uses a certificate and its key from two PEM files. The files are read again when they change. If they cannot be used when the server
    /// starts, it throws an <see cref="UnusableFileException"/>.
    /// </summary>
    public static ListenOptions UseGeoHttps(this ListenOptions listen, string certificate, string key) =>
        listen.UseGeoHttps(ReadCertificate(listen.ApplicationServices, certificate, key).WithMetrics("https"));

    /// <summary>Reads a certificate, and reads it again after each change until the host has stopped.</summary>
    internal static Reloaded<CertificateSet> ReadCertificate(IServiceProvider services, string certificate, string key)
    {
        var files = new CertificateFiles(certificate, key, null);
        var reloaded = new Reloaded<CertificateSet>(
            () => CertificateSet.Read(files, CertificateUses.Server, TimeProvider.System.GetUtcNow()),
            TimeProvider.System,
            services.GetRequiredService<ILogger<CertificateSet>>());
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(reloaded.Dispose);
        return reloaded;
    }

    /// <summary>Uses the current certificate for each new connection, so a replaced certificate needs no restart.</summary>
    public static ListenOptions UseGeoHttps(this ListenOptions listen, Reloaded<CertificateSet> certificate)
    {
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => ValueTask.FromResult(certificate.Current.ForEverybody()),
        });
        return listen;
    }
}
