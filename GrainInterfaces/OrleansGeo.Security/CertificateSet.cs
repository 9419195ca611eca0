using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace OrleansGeo.Security;

/// <summary>
/// A certificate with its key, and the authorities that sign the certificates of peers, as read from files at one time. The authorities
/// belong to the cluster. A peer is accepted if they signed its certificate for the right use. The names in the certificate are not
/// checked, because silos are called by addresses that change. The machine's list of public authorities is not used.
/// </summary>
public sealed class CertificateSet : IFileContent
{
    private const string ServerUse = "1.3.6.1.5.5.7.3.1";
    private const string ClientUse = "1.3.6.1.5.5.7.3.2";

    private readonly X509Certificate2Collection _authorities;
    private readonly SslStreamCertificateContext _context;

    private CertificateSet(
        X509Certificate2 own, X509Certificate2Collection intermediates, X509Certificate2Collection authorities, string fingerprint)
    {
        Own = own;
        _authorities = authorities;
        Fingerprint = fingerprint;
        var trust = authorities.Count == 0 ? null : SslCertificateTrust.CreateForX509Collection(authorities);
        _context = SslStreamCertificateContext.Create(own, intermediates, offline: true, trust);
    }

    /// <inheritdoc />
    public string Fingerprint { get; }

    /// <summary>The certificate with its key.</summary>
    public X509Certificate2 Own { get; }

    /// <summary>
    /// The validity of the certificate that expires first: the own one, or one between it and its authority, which is included.
    /// </summary>
    internal (DateTime From, DateTime Until) Validity { get; private set; }

    /// <summary>Reads the files, and checks for problems that would make every connection fail.</summary>
    /// <exception cref="UnusableFileException">
    /// A file is missing or is not a certificate; or the certificate does not match its key, has expired, is not for these uses, or is not
    /// signed by the authority.
    /// </exception>
    public static CertificateSet Read(CertificateFiles files, CertificateUses uses, DateTimeOffset now)
    {
        var (certificate, key) = (Text(files.Certificate), Text(files.Key));
        var authority = files.Authority is null ? "" : Text(files.Authority);
        var intermediates = Certificates(files.Certificate, certificate);
        var authorities = files.Authority is null ? [] : Certificates(files.Authority, authority);
        var own = WithKey(files, certificate, key);
        intermediates.RemoveAt(0);
        var time = now.UtcDateTime;
        if (own.NotAfter.ToUniversalTime() < time || own.NotBefore.ToUniversalTime() > time)
        {
            throw new UnusableFileException(
                $"The certificate {files.Certificate} is valid only from {Day(own.NotBefore)} to {Day(own.NotAfter)}.");
        }

        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{certificate}\0{key}\0{authority}"));
        var read = new CertificateSet(own, intermediates, authorities, Convert.ToHexString(hash));
        read.CheckSelf(files, intermediates, uses, time);
        return read;
    }

    /// <summary>
    /// Configures the server side of a connection with this certificate. The peer must present a certificate of the authority for these
    /// uses.
    /// </summary>
    public void Answer(SslServerAuthenticationOptions options, CertificateUses peerUses)
    {
        options.ServerCertificate = null;
        options.ServerCertificateSelectionCallback = null;
        options.ServerCertificateContext = _context;
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = PolicyFor(peerUses);
    }

    /// <summary>
    /// Configures the client side of a connection with this certificate. The peer must present a server certificate of the authority.
    /// </summary>
    public void Open(SslClientAuthenticationOptions options)
    {
        options.ClientCertificates = null;
        options.LocalCertificateSelectionCallback = null;
        options.ClientCertificateContext = _context;
        options.CertificateChainPolicy = PolicyFor(CertificateUses.Server);
    }

    /// <summary>Returns the server options for clients that need no certificate.</summary>
    public SslServerAuthenticationOptions ForEverybody() => new() { ServerCertificateContext = _context };

    /// <summary>
    /// Checks the errors that remain after the certificate chain was built with the options of <see cref="Answer"/> or <see cref="Open"/>.
    /// </summary>
    public static bool IsTrusted(SslPolicyErrors errors) =>
        (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;

    /// <inheritdoc />
    public override string ToString() => $"the certificate {Own.Subject}, valid until {Day(Own.NotAfter)}";

    private static string Day(DateTime time) => time.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture);

    private static string Text(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UnusableFileException($"The file {path} cannot be read: {failure.Message}");
        }
    }

    private static X509Certificate2Collection Certificates(string path, string pem)
    {
        var read = new X509Certificate2Collection();
        try
        {
            read.ImportFromPem(pem);
        }
        catch (CryptographicException wrong)
        {
            throw new UnusableFileException($"The file {path} contains an invalid PEM certificate: {wrong.Message}");
        }

        // The PEM reader silently skips a certificate whose first line does not begin a line.
        var count = pem.Split("-----BEGIN CERTIFICATE-----").Length - 1;
        if (count == 0)
        {
            throw new UnusableFileException($"The file {path} contains no PEM certificate.");
        }

        if (read.Count < count)
        {
            throw new UnusableFileException($"Only {read.Count} of the {count} certificates in the file {path} can be read.");
        }

        return read;
    }

    private static X509Certificate2 WithKey(CertificateFiles files, string certificate, string key)
    {
        try
        {
            return X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (Exception wrong) when (wrong is CryptographicException or ArgumentException)
        {
            throw new UnusableFileException(
                $"The file {files.Key} is not the private key of the certificate {files.Certificate}, in PEM and not encrypted.");
        }
    }

    // Revocation is not checked: a private authority rarely has a service for it, and a cluster must be able to start without one. Use
    // short-lived certificates instead, and replace the authority if a key was stolen.
    private X509ChainPolicy PolicyFor(CertificateUses uses)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(_authorities);
        if (uses.HasFlag(CertificateUses.Server))
        {
            policy.ApplicationPolicy.Add(new Oid(ServerUse));
        }

        if (uses.HasFlag(CertificateUses.Client))
        {
            policy.ApplicationPolicy.Add(new Oid(ClientUse));
        }

        return policy;
    }

    private void CheckSelf(CertificateFiles files, X509Certificate2Collection intermediates, CertificateUses uses, DateTime time)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyFor(uses) };
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        chain.ChainPolicy.VerificationTime = time;
        if (files.Authority is null)
        {
            // The callers decide whom they trust. Only the allowed uses can be checked here.
            chain.ChainPolicy.VerificationFlags = X509VerificationFlags.AllowUnknownCertificateAuthority;
            chain.ChainPolicy.CustomTrustStore.Add(Own);
        }

        if (uses != CertificateUses.Client && CertificateGrants.Of(Own) is not null)
        {
            throw new UnusableFileException($"The certificate {files.Certificate} has limited rights, so only a client can use it.");
        }

        if (chain.Build(Own) || CertificateGrants.AreOnlyErrorOf(chain))
        {
            var first = chain.ChainElements.Select(static element => element.Certificate).MinBy(static one => one.NotAfter)!;
            Validity = (first.NotBefore.ToUniversalTime(), first.NotAfter.ToUniversalTime());
            return;
        }

        var status = chain.ChainStatus.Select(static status => status.Status).Aggregate(static (all, one) => all | one);
        throw new UnusableFileException(
            status.HasFlag(X509ChainStatusFlags.NotValidForUsage) ? $"The certificate {files.Certificate} is not valid for use as {uses}."
            : status.HasFlag(X509ChainStatusFlags.NotTimeValid)
                ? $"An intermediate certificate between {files.Certificate} and its authority is not valid now."
            : $"The certificate {files.Certificate} is not signed by the authority in {files.Authority} ({status}).");
    }
}
