using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s;
using k8s.Autorest;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>An API server, a controller manager and a scheduler for each region, on loopback. They share one etcd.</summary>
internal sealed class ControlPlanes(string folder, LabLog log) : IDisposable
{
    // Without the controller of nodes, machines need no heartbeats.
    private const string Controllers =
        "statefulset,job,disruption,garbagecollector,serviceaccount,persistentvolume-binder,pvc-protection,pv-protection";

    private const string RestrictedPods = """
        apiVersion: apiserver.config.k8s.io/v1
        kind: AdmissionConfiguration
        plugins:
          - name: PodSecurity
            configuration:
              apiVersion: pod-security.admission.config.k8s.io/v1
              kind: PodSecurityConfiguration
              defaults: {enforce: restricted}
        """;

    private readonly List<LoggedProcess> _processes = [];
    private readonly string _token = RandomNumberGenerator.GetHexString(32);

    /// <summary>The file of kubectl and helm, with a context for each region.</summary>
    public string Config => PathOf("kubeconfig");

    /// <summary>The certificate of the API servers.</summary>
    public string Certificate => PathOf("api.crt");

    public async Task StartAsync(IReadOnlyList<string> regions)
    {
        WriteCredentials();
        var (etcd, peer) = ($"http://127.0.0.1:{FreePorts.Next()}", $"http://127.0.0.1:{FreePorts.Next()}");
        Start(
            "etcd", "all", $"--data-dir={PathOf("etcd")}", $"--listen-client-urls={etcd}", $"--advertise-client-urls={etcd}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster=default={peer}");
        var ports = regions.ToDictionary(static region => region, static _ => FreePorts.Next());
        WriteConfig(Config, ports, regions[0]);
        foreach (var region in regions)
        {
            StartApiServer(region, ports[region], etcd);
        }

        foreach (var region in regions)
        {
            using var api = Connect(region);
            await new LabWait(log).UntilAsync($"the API server of {region} answers", () => AnswersAsync(api), static answers => answers);
            WriteConfig(PathOf(region), ports, region);
            string[] common = [$"--kubeconfig={PathOf(region)}", "--secure-port=0", "--leader-elect=false"];
            Start("kube-controller-manager", region, [.. common, $"--controllers={Controllers}"]);
            Start("kube-scheduler", region, common);
        }
    }

    /// <summary>Returns a client with all rights.</summary>
    public IKubernetes Connect(string region) =>
        new k8s.Kubernetes(KubernetesClientConfiguration.BuildConfigFromConfigFile(Config, region));

    public void Dispose() => _processes.ForEach(static process => process.Dispose());

    private static async Task<bool> AnswersAsync(IKubernetes api)
    {
        try
        {
            // The server creates its own namespaces when it has started.
            return (await api.CoreV1.ListNamespaceAsync()).Items.Any(static space => space.Metadata.Name == "default");
        }
        catch (Exception failure) when (failure is HttpRequestException or HttpOperationException)
        {
            return false;
        }
    }

    private static string ContextOf(string region) => $$"""{name: {{region}}, context: {cluster: {{region}}, user: admin} }""";

    // The reconciler of endpoints refuses loopback, and no controller would remove the taint of a new machine.
    private void StartApiServer(string region, int port, string etcd) => Start(
        "kube-apiserver", region, $"--etcd-servers={etcd}", $"--etcd-prefix=/{region}", "--watch-cache=false",
        "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", $"--secure-port={port}", "--endpoint-reconciler-type=none",
        $"--tls-cert-file={Certificate}", $"--tls-private-key-file={PathOf("api.key")}", $"--token-auth-file={PathOf("tokens")}",
        "--authorization-mode=RBAC", "--service-cluster-ip-range=10.96.0.0/16", "--service-account-issuer=https://localhost",
        $"--service-account-key-file={PathOf("api.key")}", $"--service-account-signing-key-file={PathOf("api.key")}",
        "--disable-admission-plugins=TaintNodesByCondition", $"--admission-control-config-file={PathOf("admission.yaml")}");

    private void Start(string program, string region, params string[] arguments) =>
        _processes.Add(new(LabPrograms.Command(program, arguments), log.PathOf($"{region}.{program}")));

    private void WriteCredentials()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=laboratory", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(Certificate, certificate.ExportCertificatePem());
        File.WriteAllText(PathOf("api.key"), key.ExportRSAPrivateKeyPem());
        File.WriteAllText(PathOf("tokens"), $"{_token},admin,admin,system:masters\n");
        File.WriteAllText(PathOf("admission.yaml"), RestrictedPods);
    }

    private void WriteConfig(string path, Dictionary<string, int> ports, string current) => File.WriteAllText(path, $$"""
        apiVersion: v1
        kind: Config
        current-context: {{current}}
        users: [{name: admin, user: {token: "{{_token}}"} }]
        contexts: [{{string.Join(", ", ports.Keys.Select(ContextOf))}}]
        clusters: [{{string.Join(", ", ports.Select(port => ClusterOf(port.Key, port.Value)))}}]
        """);

    private string ClusterOf(string region, int port) =>
        $$"""{name: {{region}}, cluster: {server: "https://127.0.0.1:{{port}}", certificate-authority: "{{Certificate}}"} }""";

    private string PathOf(string name) => Path.Combine(folder, name);
}
