using System.Security.Cryptography.X509Certificates;
using OrleansGeo.Security;
using OrleansGeo.Silo.Deploy;

namespace OrleansGeo.Tests.Deployment.Certificates;

/// <summary>A certificate authority for one test, and the files that it issues.</summary>
public sealed class TestAuthority : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-ca-");
    private readonly CertificateAuthority _authority = CertificateAuthority.New(
        "test authority", DateTimeOffset.UtcNow.AddYears(-2), DateTimeOffset.UtcNow.AddYears(2));

    private int _issued;

    public TestAuthority() => File.WriteAllText(Path, _authority.Certificate);

    /// <summary>The path of the authority's certificate.</summary>
    public string Path => System.IO.Path.Combine(_folder.FullName, "ca.crt");

    /// <summary>Issues a certificate and writes it with its key to new files.</summary>
    public CertificateFiles Issue(
        string name, CertificateUses uses = CertificateUses.Server | CertificateUses.Client, int fromDays = -1, int toDays = 1,
        params X509Extension[] extensions)
    {
        var stem = System.IO.Path.Combine(_folder.FullName, $"{name}-{++_issued}");
        return IssueTo(new($"{stem}.crt", $"{stem}.key", Path), name, uses, fromDays, toDays, extensions);
    }

    /// <summary>Issues a client's certificate with limited rights.</summary>
    public CertificateFiles IssueLimited(string name, string grants) =>
        Issue(name, CertificateUses.Client, extensions: CertificateGrants.CreateExtension(grants));

    /// <summary>Issues a certificate and writes it to the given files, which replaces an earlier one.</summary>
    public CertificateFiles IssueTo(
        CertificateFiles files, string name, CertificateUses uses = CertificateUses.Server | CertificateUses.Client, int fromDays = -1,
        int toDays = 1, params X509Extension[] extensions)
    {
        using var key = CertificateAuthority.NewKey();
        var (from, to) = (DateTimeOffset.UtcNow.AddDays(fromDays), DateTimeOffset.UtcNow.AddDays(toDays));
        File.WriteAllText(files.Certificate, _authority.Issue(name, key, uses, ["localhost"], from, to, extensions));
        File.WriteAllText(files.Key, key.ExportPkcs8PrivateKeyPem());
        return files;
    }

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Delete(recursive: true);
    }
}
