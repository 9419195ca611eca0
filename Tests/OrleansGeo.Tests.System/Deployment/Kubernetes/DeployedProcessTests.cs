using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Sdk;
using OrleansGeo.Security;
using OrleansGeo.Silo.Deploy;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Deployment.Certificates;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>
/// Installs a cluster of three regions from the files of 'geo-silo deploy', in the order of their README, with processes instead of pods.
/// The PostgreSQL servers require TLS and the passwords of the files.
/// </summary>
[Long]
public sealed class DeployedProcessTests : IDisposable
{
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-replay-");
    private readonly TestAuthority _authority = new();
    private readonly List<PostgresServer> _databases = [];
    private readonly List<PodProcess> _pods = [];

    private string Out => Path.Combine(_folder.FullName, "out");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _pods.ForEach(static pod => pod.Dispose());
        _databases.ForEach(static database => database.Dispose());
        _authority.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Written_files_install_a_cluster_that_survives_restarts()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        StartDatabases();
        Deploy();
        var secrets = Render("secrets/kubernetes");
        var init = Render("k8s/init");
        using var job = PodProcess.Start(init.Of("Job").Single(), [.. init, .. secrets], Root("init"), AddressOf(9));
        await job.UntilAsync("it waits for the databases", () => Task.FromResult(job.Output.Contains("Trying again.")));
        RunScripts("sql");
        Assert.True(await job.EndAsync() == 0, job.Output);
        Start(secrets);
        await ReadyAsync();
        using var client = Client();
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client, "/v1/cluster/health"));
        client.DefaultRequestHeaders.Authorization = new("Bearer", await File.ReadAllTextAsync($"{Out}/secrets/keys/admin", Cancellation));
        await _pods[0].UntilAsync(
            "the cluster is healthy", async () => await StatusAsync(client, "/v1/cluster/health") == HttpStatusCode.OK);
        await LimitedClientIsRefusedAndAuditedAsync();

        foreach (var pod in _pods)
        {
            await pod.KillAsync();
            pod.Dispose();
        }

        _pods.Clear();
        Start(secrets);
        await ReadyAsync();
    }

    private async Task LimitedClientIsRefusedAndAuditedAsync()
    {
        RunScripts("gateways");
        CertificateCommand.Run("orders", ["write:shop"], $"{Out}/secrets", 1);
        var files = $"{Out}/secrets/clients/orders";
        var id = ClusterFile.Read($"{Out}/secrets/kubernetes/geo-cluster-file/cluster.json").ClusterId;
        var databases = s_regions.Zip(_databases, (region, database) => new MembershipDatabase(
            region, $"Host=localhost;Port={database.Port};Database=geo;Username=geo_clients;Passfile={Out}/secrets/gateways/pgpass"));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.Configure<GeoClientOptions>(static options => options.Timeout = TimeSpan.FromMinutes(1));
        builder.Services.AddRemoteOrleansGeo(client => client
            .UseMajorityClustering(clustering => databases.ToList().ForEach(clustering.Databases.Add))
            .Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (id, "orleansgeo"))
            .UseGeoTls(new($"{files}/tls.crt", $"{files}/tls.key", $"{files}/ca.crt")));
        using var host = builder.Build();
        await host.StartAsync(Cancellation);
        await Assert.ThrowsAsync<GeoRequestException>(() =>
            host.Services.GetRequiredService<GeoClient>().EnsureDatabaseAsync(new("shop", "us-east1", ["us-east1"]), Cancellation));

        var audit = _pods.SelectMany(static pod => pod.Output.Split('\n')).Where(static line => line.Contains("createDatabase"));
        await _pods[0].UntilAsync("the refusal is logged", () => Task.FromResult(audit.Any()));
        var entry = JsonNode.Parse(audit.First())!;
        Assert.Equal(
            "OrleansGeo.Audit shop not-allowed certificate:orders",
            $"{entry["Category"]} {entry["State"]!["Target"]} {entry["State"]!["Outcome"]} {entry["State"]!["Key"]}");
    }

    private void RunScripts(string folder)
    {
        foreach (var (region, database) in s_regions.Zip(_databases))
        {
            Run("psql", ["-h", "127.0.0.1", "-p", $"{database.Port}", "-U", "postgres", "-f", $"{Out}/secrets/{folder}/{region}.sql"]);
        }
    }

    private void StartDatabases()
    {
        var files = _authority.Issue("postgres", CertificateUses.Server);
        var access = Path.Combine(_folder.FullName, "pg_hba.conf");
        File.WriteAllText(access, "host all postgres 127.0.0.1/32 trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n");

        // The servers and pods run as other users. PostgreSQL accepts a key of root if only the group of the server can read it.
        Posix.Run(["chmod", "711", _folder.FullName]);
        var (certificate, key) = (Path.Combine(_folder.FullName, "pg.crt"), Path.Combine(_folder.FullName, "pg.key"));
        File.Copy(files.Certificate, certificate);
        File.Copy(files.Key, key);
        Posix.Run(["chmod", Environment.UserName == "root" ? "440" : "400", key]);
        var place = new PostgresPlace("127.0.0.1", "127.0.0.1", "127.0.0.1/32", [])
        {
            Settings = $"-c ssl=on -c ssl_cert_file={certificate} -c ssl_key_file={key} -c hba_file={access}",
        };
        _databases.AddRange(s_regions.Select(_ => PostgresServer.Start(place)));
    }

    private void Deploy()
    {
        var regions = s_regions.Zip(_databases, (region, database) => $$"""
              - name: {{region}}
                zones: {{region}}-a
                pods: 127.0.0.0/8
                postgres: {host: localhost, port: {{database.Port}}, authority: {{_authority.Path}}}

            """);
        var file = Path.Combine(_folder.FullName, "cluster.yaml");
        File.WriteAllText(file, $"image: orleansgeo:0.1.0\nhost: localhost\nregions:\n{string.Concat(regions)}");
        DeployCommand.Run(file, Out, TextWriter.Null, TimeProvider.System);
    }

    private void Start(IReadOnlyList<YamlNode> secrets)
    {
        foreach (var region in s_regions)
        {
            var resources = Render($"k8s/overlays/{region}");
            var set = Assert.Single(resources.Of("StatefulSet"));
            _pods.Add(PodProcess.Start(set, [.. resources, .. secrets], Root(region), AddressOf(_pods.Count + 1)));
        }
    }

    private async Task ReadyAsync()
    {
        foreach (var pod in _pods)
        {
            await pod.UntilAsync("it is ready", () => pod.SucceedsAsync("readinessProbe"));
            Assert.True(await pod.SucceedsAsync("livenessProbe") && await pod.SucceedsAsync("startupProbe"));
            pod.AssertIsConfined();
        }
    }

    // Trusts only the authority of the REST interface, and reaches a pod under another name, like 'kubectl port-forward'.
    private HttpClient Client()
    {
        var files = $"{Out}/secrets/kubernetes/geo-https";
        var trust = CertificateSet.Read(
            new($"{files}/tls.crt", $"{files}/tls.key", $"{Out}/secrets/authorities/rest.crt"),
            CertificateUses.Server, DateTimeOffset.UtcNow);
        var handler = new SocketsHttpHandler();
        trust.Open(handler.SslOptions);
        handler.ConnectCallback = async (context, stop) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(AddressOf(1), context.DnsEndPoint.Port, stop);
            return new NetworkStream(socket, ownsSocket: true);
        };
        return new(handler) { BaseAddress = new("https://localhost:7100") };
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient client, string path)
    {
        using var answer = await client.GetAsync(new Uri(path, UriKind.Relative), Cancellation);
        return answer.StatusCode;
    }

    private string Root(string pod) => Directory.CreateDirectory(Path.Combine(_folder.FullName, "pods", pod)).FullName;

    private IReadOnlyList<YamlNode> Render(string folder) => Manifests.Parse(Run("kubectl", ["kustomize", Path.Combine(Out, folder)]));

    private static string Run(string program, string[] arguments)
    {
        var (code, output, errors) = InstalledTool.Run(program, arguments, "no cluster was installed from written files");
        Assert.True(code == 0, $"{program} {string.Join(' ', arguments)}: {errors}");
        return output;
    }

    // Several test runs can use the ports of the manifests at the same time, because each has its own addresses.
    private static IPAddress AddressOf(int pod) =>
        new([127, (byte)(1 + (Environment.ProcessId / 250 % 250)), (byte)(Environment.ProcessId % 250), (byte)pod]);
}
