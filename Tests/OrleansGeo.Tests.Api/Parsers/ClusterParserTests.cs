using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using OrleansGeo.Membership;
using OrleansGeo.Security;

namespace OrleansGeo.Tests.Api;

/// <summary>Parses slightly modified membership registers and certificate files. See <see cref="ParserProperty"/>.</summary>
public sealed class ClusterParserTests
{
    private static readonly DateTimeOffset s_now = new(2026, 6, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Mutated_membership_is_rejected_or_parsed()
    {
        ParserProperty.Holds(
            "membership register",
            prng => new RegisterValue(prng.Below(99), new byte[prng.Below(9)], [new(prng.Below(1 << 30), 3)]).Encode(),
            bytes => RegisterValue.Decode(bytes).Encode());
        ParserProperty.Holds("membership table", Table, bytes => MembershipTable.Decode(bytes).Encode());
    }

    [Fact]
    public void Mutated_certificate_file_is_rejected_or_parsed()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(s_now.AddDays(-1), s_now.AddDays(1));
        var pem = $"{certificate.ExportCertificatePem()}\n#\n{key.ExportECPrivateKeyPem()}\n";
        var folder = Directory.CreateTempSubdirectory("geo-parsers");
        var files = new CertificateFiles(Path.Combine(folder.FullName, "a.crt"), Path.Combine(folder.FullName, "a.key"), null);
        try
        {
            ParserProperty.Holds("certificate", _ => pem, text =>
            {
                var parts = text.Split('#', 2);
                File.WriteAllBytes(files.Certificate, Encoding.UTF8.GetBytes(parts[0]));
                File.WriteAllBytes(files.Key, Encoding.UTF8.GetBytes(parts[^1]));
                try
                {
                    _ = CertificateSet.Read(files, CertificateUses.Server, s_now);
                    return text;
                }
                catch (UnusableFileException refusal)
                {
                    throw new RefusedException(refusal.Message);
                }
            });
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static byte[] Table(Prng prng)
    {
        var row = new MemberRow($"10.0.0.{prng.Below(99)}:1@2", 3, [new("10.0.0.7:1@2", 9)], 30_000, "host", "silo", "role", 5, 6, 7);
        return new MembershipTable(prng.Below(99), MembershipTable.Empty.Rows.Add(row.Silo, row)).Encode();
    }
}
