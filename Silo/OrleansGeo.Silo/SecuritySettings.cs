using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orleans.Hosting;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Postgres;
using OrleansGeo.Sdk;
using OrleansGeo.Security;
using OrleansGeo.Silo.Tokens;

namespace OrleansGeo.Silo;

/// <summary>
/// Settings that control access to the process: API keys, tokens and certificates. None are needed on loopback, where every user of the
/// machine has full access unless they are given.
/// </summary>
internal sealed record SecuritySettings
{
    private const CertificateUses SiloUses = CertificateUses.Server | CertificateUses.Client;

    /// <summary>The file of the API keys that REST accepts.</summary>
    public string? ApiKeys { get; init; }

    /// <summary>The tokens that REST accepts.</summary>
    public TokenSettings Tokens { get; init; } = TokenSettings.None;

    /// <summary>The certificate of the REST interface.</summary>
    public string? HttpsCertificate { get; init; }

    /// <summary>The private key of <see cref="HttpsCertificate"/>.</summary>
    public string? HttpsKey { get; init; }

    /// <summary>The certificate for connections with other silos and Orleans clients.</summary>
    public string? TlsCertificate { get; init; }

    /// <summary>The private key of <see cref="TlsCertificate"/>.</summary>
    public string? TlsKey { get; init; }

    /// <summary>The authority that signed the certificates of this silo, other silos and Orleans clients.</summary>
    public string? TlsAuthority { get; init; }

    /// <summary>Whether other machines may reach the process without API keys or certificates.</summary>
    public bool Insecure { get; init; }

    private CertificateFiles? Https =>
        HttpsCertificate is not null && HttpsKey is not null ? new(HttpsCertificate, HttpsKey, null) : null;

    private CertificateFiles? Tls =>
        TlsCertificate is not null && TlsKey is not null && TlsAuthority is not null ? new(TlsCertificate, TlsKey, TlsAuthority) : null;

    /// <summary>Returns one error message for each setting that is missing.</summary>
    public IEnumerable<string> Wrong(SiloSettings settings)
    {
        if (Https is null && (HttpsCertificate ?? HttpsKey) is not null)
        {
            yield return "--https-certificate and --https-key must be given together.";
        }

        if (Tls is null && (TlsCertificate ?? TlsKey ?? TlsAuthority) is not null)
        {
            yield return "--tls-certificate, --tls-key and --tls-authority must be given together.";
        }

        foreach (var wrong in Tokens.Wrong())
        {
            yield return wrong;
        }

        if (settings.SqlPort != 0 && Https is null && (ApiKeys ?? Tokens.Issuer) is not null)
        {
            yield return "--sql-port needs --https-certificate, because API keys and tokens are accepted as passwords only inside TLS.";
        }

        if (Insecure)
        {
            yield break;
        }

        if (ApiKeys is null && Tokens.Issuer is null && IsReachable(settings.HttpAddress))
        {
            yield return $"--api-keys is required because other machines can reach REST at {settings.HttpAddress}; or give --insecure.";
        }

        if (Https is null && IsReachable(settings.HttpAddress))
        {
            yield return "--https-certificate is required because other machines can reach REST: "
                + "without it API keys are sent in clear text; or give --insecure.";
        }

        if (Tls is null && IsReachable(settings.Address))
        {
            yield return $"--tls-certificate is required because other machines can reach the silo at {settings.Address}: "
                + "without it they can call any grain; or give --insecure.";
        }
    }

    /// <summary>Checks that the files can be used.</summary>
    /// <exception cref="SiloRefusedException">A file cannot be used.</exception>
    public void Check(DateTimeOffset now)
    {
        try
        {
            _ = ApiKeys is null ? null : ApiKeyFile.Read(ApiKeys);
            _ = Https is null ? null : CertificateSet.Read(Https, CertificateUses.Server, now);
            _ = Tls is null ? null : CertificateSet.Read(Tls, SiloUses, now);
        }
        catch (UnusableFileException wrong)
        {
            throw new SiloRefusedException(wrong.Message);
        }
    }

    /// <summary>Makes the web server require API keys or tokens.</summary>
    public void AddTo(IServiceCollection services)
    {
        services.AddSingleton(new HostNames(AreAny: Insecure));
        if (Tokens.Issuer is not null)
        {
            TokenVerification.AddTo(services, Tokens);
        }

        if (ApiKeys is not null)
        {
            services.AddGeoApiKeys(ApiKeys);
        }
        else if (Insecure && Tokens.Issuer is null)
        {
            // The proxy of a service mesh sends the requests of all callers from one address, so limits per caller would not work.
            services.AddSingleton(CallerLimits.None);
        }
    }

    /// <summary>Makes a port of the web server use HTTPS.</summary>
    public void AddTo(ListenOptions listen)
    {
        if (Https is { } files)
        {
            listen.UseGeoHttps(files.Certificate, files.Key);
        }
    }

    /// <summary>Makes a port of the web server the SQL port, with the certificate of HTTPS.</summary>
    public void UsePostgres(ListenOptions listen) =>
        _ = Https is { } files ? listen.UseGeoPostgres(files.Certificate, files.Key) : listen.UseGeoPostgres();

    /// <summary>Makes the silo require certificates and present its own.</summary>
    public void AddTo(ISiloBuilder silo)
    {
        if (Tls is { } files)
        {
            silo.UseGeoTls(files);
        }
    }

    // SiloSettings.WrongEndpoints reports invalid addresses.
    private static bool IsReachable(string address) => IPAddress.TryParse(address, out var ip) && !IPAddress.IsLoopback(ip);
}
