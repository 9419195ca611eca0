using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using OrleansGeo.Api.Access;
using OrleansGeo.Grains;
using OrleansGeo.Security;

namespace OrleansGeo.Silo.Deploy;

/// <summary>
/// The secrets of a cluster: its cluster file, certificates, API keys and passwords. Each is created once. The folder <c>kubernetes</c> has
/// a folder for each Kubernetes secret, because several of them have files with the same names.
/// </summary>
internal sealed class ClusterSecrets(SecretFolder folder, TimeProvider time)
{
    private const string ClusterPath = "kubernetes/geo-cluster-file/cluster.json";
    private const string PasswordsPath = "kubernetes/geo-databases/pgpass";
    private const string ClientPasswordsPath = "gateways/pgpass";
    private const string KeysPath = "kubernetes/geo-api-keys/keys";
    private const int PasswordBytes = 32;

    private const string Kustomization = """
        # The secrets of the cluster, with the namespace. They are the same in each region.
        apiVersion: kustomize.config.k8s.io/v1beta1
        kind: Kustomization
        namespace: geo
        resources:
          - ../../k8s/base/namespace
        generatorOptions:
          disableNameSuffixHash: true
        secretGenerator:
          - name: geo-cluster-file
            files: [geo-cluster-file/cluster.json]
          - name: geo-api-keys
            files: [geo-api-keys/keys]
          - name: geo-databases
            files: [geo-databases/pgpass, geo-databases/ca.crt]
          - name: geo-metrics
            files: [geo-metrics/key, geo-metrics/ca.crt]
          - name: geo-https
            files: [geo-https/tls.crt, geo-https/tls.key]
          - name: geo-tls
            files: [geo-tls/tls.crt, geo-tls/tls.key, geo-tls/ca.crt]

        """;

    private static readonly TimeSpan s_authorityLife = TimeSpan.FromDays(3650);
    private static readonly TimeSpan s_certificateLife = TimeSpan.FromDays(365);
    private static readonly TimeSpan s_renewal = TimeSpan.FromDays(30);

    /// <summary>Problems with existing certificates that the user should know about.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Returns the cluster that was created by an earlier run, or null.</summary>
    public ClusterFile? Existing => File.Exists(folder[ClusterPath]) ? ClusterFile.Read(folder[ClusterPath]) : null;

    /// <summary>Creates the missing secrets. Returns the cluster.</summary>
    public ClusterFile Create(ClusterDescription description)
    {
        AddCertificates(description);
        AddKey("keys/admin", "admin", Right.Admin);
        AddKey("kubernetes/geo-metrics/key", "metrics", Right.Observe);
        AddPasswords(PasswordsPath, description.Databases.Select(static one => one.Database));
        AddPasswords(ClientPasswordsPath, description.Databases.Select(static one => one.Database.ForClients()));
        if (Existing is { } existing)
        {
            return existing;
        }

        var cluster = ClusterFile.New(null, description.Seeds.Select(InitCommand.Parse));
        if (cluster.Wrong() is { } wrong)
        {
            throw new SiloRefusedException($"The cluster cannot be created: {wrong}");
        }

        folder.Create(ClusterPath, cluster.ToText);
        return cluster;
    }

    /// <summary>Adds the files that are derived from the description: SQL, authorities of databases, and the Kustomize file.</summary>
    public void AddFiles(ClusterDescription description, GeneratedFiles files, string path)
    {
        var databases = description.Databases.ToList();
        foreach (var (region, database) in databases)
        {
            files.Add($"{path}/sql/{region.Name}.sql", DatabaseScript.Of(database, PasswordOf(PasswordsPath, database)), isSecret: true);
            var clients = DatabaseScript.OfClients(database, PasswordOf(ClientPasswordsPath, database.ForClients()), databases.Count == 1);
            files.Add($"{path}/gateways/{region.Name}.sql", clients, isSecret: true);
        }

        var authorities = databases.Select(static one => one.Database.Authority).OfType<string>().Distinct(StringComparer.Ordinal);
        files.Add(
            $"{path}/kubernetes/geo-databases/ca.crt",
            string.Concat(authorities.Select(static file => File.ReadAllText(file).Trim() + "\n")), isSecret: true);
        files.Add($"{path}/kubernetes/kustomization.yaml", Kustomization, isSecret: true);
    }

    /// <summary>Returns the same secrets as values of the Helm chart.</summary>
    /// <exception cref="SiloRefusedException">A key that the chart needs is not valid any more.</exception>
    public object ChartValues(ClusterDescription description)
    {
        var (admin, metrics) = (ValidKey("keys/admin"), ValidKey("kubernetes/geo-metrics/key"));
        return new
        {
            secrets = new
            {
                clusterFile = Read(ClusterPath),
                adminKey = admin,
                metricsKey = metrics,
                clientPassword = PasswordOf(ClientPasswordsPath, description.Databases.First().Database.ForClients()),
                passwords = description.Databases.ToDictionary(
                    static one => one.Region.Name,
                    one => PasswordOf(PasswordsPath, one.Database).Replace(@"\:", ":").Replace(@"\\", @"\"),
                    StringComparer.Ordinal),
                authorities = new { silos = Of("silos", "geo-tls"), rest = Of("rest", "geo-metrics") },
            },
            apiKeys = Read(KeysPath).Split('\n').Select(static line => ApiKey.Parse(line.Split('#')[0], out _)).OfType<ApiKey>()
                .Where(key => !key.Matches(admin) && !key.Matches(metrics)).Select(static key => key.ToString()).ToList(),
        };

        object Of(string name, string secret)
        {
            var (certificate, trusted) = (Read($"authorities/{name}.crt"), Read($"kubernetes/{secret}/ca.crt"));
            return new { certificate, key = Read($"authorities/{name}.key"), alsoTrusted = trusted == certificate ? null : trusted };
        }
    }

    private string Read(string path)
    {
        if (!File.Exists(folder[path]))
        {
            throw new SiloRefusedException($"{folder[path]} is needed for the values of the chart: put it back and run the command again.");
        }

        return File.ReadAllText(folder[path]).Trim();
    }

    private string ValidKey(string path)
    {
        if (ApiKeyFile.Read(folder[KeysPath]).Find(Read(path)) is null)
        {
            throw new SiloRefusedException($"The key in {folder[path]} is not in {folder[KeysPath]}: replace it by a key that is.");
        }

        return Read(path);
    }

    private string PasswordOf(string path, PostgresDescription database) => File.ReadLines(folder[path])
        .First(line => line.StartsWith(database.PassfileKey, StringComparison.Ordinal))[database.PassfileKey.Length..];

    private void AddCertificates(ClusterDescription description)
    {
        // Silos trust every certificate of their authority, so certificates of the REST interface have another one.
        Issue("silos", "kubernetes/geo-tls", "silo", CertificateUses.Server | CertificateUses.Client, ["geo-silos.geo.svc"]);
        Issue("silos", "client", "client", CertificateUses.Client, []);
        Issue("rest", "kubernetes/geo-https", description.Host, CertificateUses.Server, HostsOf(description));
        folder.Create("kubernetes/geo-tls/ca.crt", () => File.ReadAllText(folder["authorities/silos.crt"]));
        folder.Create("kubernetes/geo-metrics/ca.crt", () => File.ReadAllText(folder["authorities/rest.crt"]));
        folder.Create("client/ca.crt", () => File.ReadAllText(folder["authorities/silos.crt"]));
    }

    // The names of the services are for callers in the same Kubernetes cluster, and localhost is for kubectl port-forward.
    private static string[] HostsOf(ClusterDescription description) =>
        [description.Host, "geo", "geo.geo.svc", "geo.geo.svc.cluster.local", "*.geo-silos.geo.svc.cluster.local", "localhost"];

    private void Issue(string authority, string path, string name, CertificateUses uses, string[] hosts)
    {
        var certificate = $"{path}/tls.crt";
        if (!File.Exists(folder[certificate]))
        {
            using var issuer = Authority(authority);
            using var own = folder.ReplaceKey($"{path}/tls.key");
            var now = time.GetUtcNow();
            folder.Create(certificate, () => issuer.Issue(name, own, uses, hosts, now.AddHours(-1), now + s_certificateLife));
        }

        using var issued = X509Certificate2.CreateFromPem(File.ReadAllText(folder[certificate]));
        var end = new DateTimeOffset(issued.NotAfter);
        if (end < time.GetUtcNow() + s_renewal)
        {
            Warn(certificate, $"is valid only until {end.ToString("u", CultureInfo.InvariantCulture)}");
        }

        if (hosts.Length > 0 && !issued.MatchesHostname(hosts[0], allowCommonName: false))
        {
            Warn(certificate, $"is not for the host name {hosts[0]}");
        }
    }

    private void Warn(string certificate, string wrong) =>
        Warnings.Add($"The certificate {folder[certificate]} {wrong}: delete this file and run the command again to issue a new one.");

    private CertificateAuthority Authority(string name)
    {
        var (certificate, key) = ($"authorities/{name}.crt", $"authorities/{name}.key");
        if (File.Exists(folder[certificate]))
        {
            if (!File.Exists(folder[key]))
            {
                throw new SiloRefusedException($"{folder[key]} is needed to issue a certificate: put it back and run the command again.");
            }

            return new(X509Certificate2.CreateFromPemFile(folder[certificate], folder[key]));
        }

        var now = time.GetUtcNow();
        var authority = CertificateAuthority.New($"OrleansGeo {name}", now.AddHours(-1), now + s_authorityLife);
        folder.Create(key, authority.ExportKey);
        folder.Create(certificate, () => authority.Certificate);
        return authority;
    }

    private void AddKey(string path, string name, Right right)
    {
        folder.Create(KeysPath, static () => "");
        if (ApiKeyFile.Read(folder[KeysPath]).Has(name))
        {
            return;
        }

        folder.Create(path, () =>
        {
            var (key, text) = ApiKey.New(name, [new(right, null)]);
            ApiKeyFile.Add(folder[KeysPath], key);
            return text;
        });
    }

    // A password that an administrator has chosen stays: only missing lines are added.
    private void AddPasswords(string path, IEnumerable<PostgresDescription> databases)
    {
        folder.Create(path, static () => "");
        var before = File.ReadAllText(folder[path]);
        var lines = before.Split('\n');
        var missing = databases.Select(static database => database.PassfileKey)
            .Where(key => !lines.Any(line => line.StartsWith(key, StringComparison.Ordinal)))
            .Select(static key => $"{key}{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(PasswordBytes))}\n");
        File.AppendAllText(folder[path], (lines[^1].Length > 0 ? "\n" : "") + string.Concat(missing));
    }
}
