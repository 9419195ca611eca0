using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using OrleansGeo.Security;

namespace OrleansGeo.Silo.Deploy;

/// <summary>A certificate authority that issues certificates for servers and clients.</summary>
internal sealed class CertificateAuthority(X509Certificate2 root) : IDisposable
{
    private const int SerialBytes = 16;

    private static readonly (CertificateUses Use, string Oid)[] s_uses =
        [(CertificateUses.Server, "1.3.6.1.5.5.7.3.1"), (CertificateUses.Client, "1.3.6.1.5.5.7.3.2")];

    /// <summary>The certificate of the authority, in PEM.</summary>
    public string Certificate => root.ExportCertificatePem();

    /// <summary>The start of the validity of the authority.</summary>
    public DateTimeOffset Start => new(root.NotBefore);

    /// <summary>The end of the validity of the authority.</summary>
    public DateTimeOffset End => new(root.NotAfter);

    /// <summary>Creates an authority with a new key.</summary>
    public static CertificateAuthority New(string name, DateTimeOffset from, DateTimeOffset to)
    {
        using var key = NewKey();
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return new(request.CreateSelfSigned(from, to));
    }

    /// <summary>Creates a private key for a certificate.</summary>
    public static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>Returns the private key of the authority, in PEM.</summary>
    public string ExportKey()
    {
        using var key = root.GetECDsaPrivateKey()!;
        return key.ExportPkcs8PrivateKeyPem();
    }

    /// <summary>Issues a certificate for a key, in PEM.</summary>
    /// <param name="name">The common name.</param>
    /// <param name="key">The key of the certificate.</param>
    /// <param name="uses">The allowed uses.</param>
    /// <param name="hosts">The host names and addresses of the server.</param>
    /// <param name="from">The start of the certificate's validity.</param>
    /// <param name="to">The end of the certificate's validity.</param>
    /// <param name="extensions">Further extensions.</param>
    public string Issue(
        string name, ECDsa key, CertificateUses uses, IReadOnlyList<string> hosts, DateTimeOffset from, DateTimeOffset to,
        params X509Extension[] extensions)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(OidsOf(uses), false));
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        // RFC 5280 §4.2.1.6: the list of names must not be empty.
        if (hosts.Count > 0)
        {
            request.CertificateExtensions.Add(names.Build());
        }

        Array.ForEach(extensions, request.CertificateExtensions.Add);

        // Two authorities can have the same name, for example when one replaces the other. This extension identifies the issuer.
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(root, true, false));
        using var certificate = request.Create(root, from, to, RandomNumberGenerator.GetBytes(SerialBytes));
        return certificate.ExportCertificatePem();
    }

    public void Dispose() => root.Dispose();

    private static OidCollection OidsOf(CertificateUses uses) =>
        [.. s_uses.Where(one => uses.HasFlag(one.Use)).Select(static one => new Oid(one.Oid))];
}
