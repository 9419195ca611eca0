using System.Security.Cryptography.X509Certificates;
using OrleansGeo.Api.Access;
using OrleansGeo.Grains;
using OrleansGeo.Security;
using OrleansGeo.Silo;
using OrleansGeo.Silo.Deploy;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The command 'geo-silo deploy'.</summary>
public sealed class DeployCommandTests : DeployCommandFolder
{
    [Fact]
    public void Certificates_and_keys_are_accepted_by_a_node()
    {
        Deploy(DeployedTrees.Three);
        var now = DateTimeOffset.UtcNow;
        CertificateSet.Read(Files("kubernetes/geo-tls", "kubernetes/geo-tls/ca.crt"), CertificateUses.Server | CertificateUses.Client, now);
        CertificateSet.Read(Files("client", "client/ca.crt"), CertificateUses.Client, now);
        var rest = CertificateSet.Read(Files("kubernetes/geo-https", "authorities/rest.crt"), CertificateUses.Server, now);
        Assert.True(rest.Own.MatchesHostname("geo.example"));

        // An application's certificate must not be usable for a silo, and that of the REST interface must not open the port of silos.
        Assert.Throws<UnusableFileException>(() => CertificateSet.Read(Files("client", "client/ca.crt"), CertificateUses.Server, now));
        Assert.Throws<UnusableFileException>(() =>
            CertificateSet.Read(Files("kubernetes/geo-https", "authorities/silos.crt"), CertificateUses.Server, now));
        var ring = ApiKeyFile.Read(Path.Combine(Secrets, "kubernetes/geo-api-keys/keys"));
        Assert.NotNull(ring.Find(File.ReadAllText(Path.Combine(Secrets, "keys/admin"))));
        Assert.NotNull(ring.Find(File.ReadAllText(Path.Combine(Secrets, "kubernetes/geo-metrics/key"))));

        CertificateFiles Files(string folder, string authority) => new(
            Path.Combine(Secrets, folder, "tls.crt"), Path.Combine(Secrets, folder, "tls.key"), Path.Combine(Secrets, authority));
    }

    [Fact]
    public void Limited_certificate_has_its_grants_and_is_never_replaced()
    {
        Deploy(DeployedTrees.Three);
        CertificateCommand.Run("orders", ["write:shop,observe", "read:prices"], Secrets, 30);
        Assert.Throws<SiloRefusedException>(() => CertificateCommand.Run("orders", ["admin:*"], Secrets, 30));
        Deploy(DeployedTrees.Three);
        var (folder, now) = ($"{Secrets}/clients/orders", DateTimeOffset.UtcNow);
        var files = new CertificateFiles($"{folder}/tls.crt", $"{folder}/tls.key", $"{folder}/ca.crt");
        Assert.Equal("write:shop,observe,read:prices", CertificateGrants.Of(CertificateSet.Read(files, CertificateUses.Client, now).Own));
        Assert.Throws<UnusableFileException>(() => CertificateSet.Read(files, CertificateUses.Client, now.AddDays(31)));
        var silo = Assert.Throws<UnusableFileException>(() => CertificateSet.Read(files, CertificateUses.Server, now));
        Assert.Contains("only a client can use it", silo.Message, StringComparison.Ordinal);

        var key = File.ReadAllText(files.Key);
        File.Delete(files.Certificate);
        CertificateCommand.Run("orders", ["observe"], Secrets, 30);
        Assert.NotEqual(key, File.ReadAllText(files.Key));
        CertificateSet.Read(files, CertificateUses.Client, DateTimeOffset.UtcNow);
    }

    [Theory]
    [InlineData("../a", "observe", "secrets", 1, "--name ../a is invalid")]
    [InlineData("a", "observe,read", "secrets", 1, "--grant read is invalid")]
    [InlineData("a", "observe", "k8s", 1, "--secrets must be")]
    [InlineData("a", "observe", "k8s/init/job.yaml", 1, "has no secrets.authorities.silos")]
    [InlineData("a", "observe", "secrets", 0, "--days 0 is invalid")]
    [InlineData("a", "observe", "secrets", int.MaxValue, "the authority expires")]
    public void Certificate_with_an_invalid_argument_is_not_written(string name, string grant, string folder, int days, string message)
    {
        Deploy(DeployedTrees.Three);
        var refused = Assert.Throws<SiloRefusedException>(() => CertificateCommand.Run(name, [grant], $"{Out}/{folder}", days));
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
        Assert.False(Path.Exists($"{Out}/{folder}/clients"));
    }

    [Fact]
    public void Deleted_certificate_is_issued_again_with_a_new_key()
    {
        Deploy(DeployedTrees.Three);
        var path = Path.Combine(Secrets, "kubernetes/geo-https/tls.crt");
        using var before = X509CertificateLoader.LoadCertificateFromFile(path);
        var other = DeployedTrees.Three.Replace("geo.example", "db.example", StringComparison.Ordinal);
        Assert.Contains("is not for the host name db.example: delete this file", Deploy(other), StringComparison.Ordinal);
        File.Delete(path);
        Assert.DoesNotContain("delete this file", Deploy(other), StringComparison.Ordinal);
        using var after = X509CertificateLoader.LoadCertificateFromFile(path);
        Assert.NotEqual(before.GetPublicKeyString(), after.GetPublicKeyString());
        CertificateSet.Read(new(path, Path.ChangeExtension(path, "key"), null), CertificateUses.Server, DateTimeOffset.UtcNow);
        Assert.True(after.MatchesHostname("db.example"));
    }

    [Theory]
    [InlineData("host: geo.example", "hosts: geo.example", "2:1: the description has no field 'hosts'; its fields are image, host, ")]
    [InlineData("200Gi", "200GB", "3:10: storage must be a size in Gi or Ti, such as 100Gi, not '200GB'.")]
    [InlineData("orleansgeo:0.1.0", "orleansgeo:latest", "1:8: image must be an image with a version or digest, ")]
    [InlineData("10.2.0.0/16", "10.2.0.0", "11:11: pods must be the address range of the region's pods, ")]
    [InlineData("    postgres: {host: pg.us-west1.example}\n", "", "5:3: 2 regions have postgres; with several regions, 3, 5, 7 or 9 ")]
    [InlineData("us-west1.example", "us-east1.example", "5:3: us-east1 and us-west1 have the same PostgreSQL database")]
    [InlineData("name: us-west1", "name: us-east1", "9:5: there are two regions with the name 'us-east1'")]
    [InlineData("[us-west1-a,", "[us-west1-a", "10:")]
    public void Wrong_description_is_refused_with_its_position(string old, string changed, string expected)
    {
        var refused = Assert.ThrowsAny<NodeRefusedException>(
            () => Deploy(DeployedTrees.Three.Replace(old, changed, StringComparison.Ordinal)));
        Assert.Contains($"cluster.yaml:{expected}", refused.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Out));
    }

    [Theory]
    [InlineData("name: eu,", "name: main,", "19:9: there are two different backup locations with the name 'main'")]
    [InlineData(":9000", ":90000", "19:30: endpoint must be a URL without a path, ")]
    [InlineData("s3.example", "s3.example/?keys=x", "21:28: endpoint must be a URL without a path, ")]
    [InlineData("bucket: company", "bucket: s3://company", "21:58: bucket must be 3 to 63 ")]
    [InlineData("backups/geo", "../geo", "21:75: prefix must be a folder such as ")]
    [InlineData(" bucket: rows-eu,", "", "19:9: bucket is missing")]
    [InlineData("  - {name: main", "  {name: main", "21:3: backups must be a list of locations")]
    public void Wrong_backup_location_is_refused_with_its_position(string old, string changed, string expected)
    {
        var refused = Assert.ThrowsAny<NodeRefusedException>(() => Deploy(WithBackups.Replace(old, changed, StringComparison.Ordinal)));
        Assert.Contains($"cluster.yaml:{expected}", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Other_membership_databases_are_refused_for_an_existing_cluster()
    {
        Deploy(DeployedTrees.Three);
        var refused = Assert.ThrowsAny<NodeRefusedException>(
            () => Deploy(DeployedTrees.Three.Replace("name: us-west1", "name: us-west2", StringComparison.Ordinal)));
        Assert.Contains("they are those of europe-west1, us-east1, us-west1.", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Chart_does_not_get_a_key_that_was_revoked()
    {
        Deploy(DeployedTrees.Three);
        var keys = Path.Combine(Secrets, "kubernetes/geo-api-keys/keys");
        File.WriteAllLines(keys, File.ReadAllLines(keys).Where(static line => !line.StartsWith("admin ", StringComparison.Ordinal)));
        var refused = Assert.Throws<SiloRefusedException>(() => Deploy(DeployedTrees.Three, forChart: true));
        Assert.Contains("keys/admin is not in", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Commands_of_the_written_page_name_written_files()
    {
        Deploy(DeployedTrees.Three);
        var written = File.ReadAllText(Path.Combine(Out, "README.md"));
        var paths = written.Split('\n').Where(static line => line.StartsWith("   ", StringComparison.Ordinal))
            .SelectMany(static line => line.Split(' ').SkipWhile(static word => word is not ("-k" or "-f")).Skip(1).Take(1)).ToList();
        Assert.NotEmpty(paths);
        Assert.All(paths, path => Assert.True(Path.Exists(Path.Combine(Out, path)), path));
    }
}
