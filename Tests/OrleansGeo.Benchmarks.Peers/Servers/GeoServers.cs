using System.Diagnostics;
using System.Globalization;
using System.Net;
using OrleansGeo.Client;
using OrleansGeo.Security;
using OrleansGeo.Tables;
using OrleansGeo.Testing;
using OrleansGeo.Tests.Deployment.Certificates;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>Three processes of <c>geo-silo</c> in three zones of one region.</summary>
/// <param name="hasTls">Whether silos and Orleans clients use TLS.</param>
/// <param name="programFolder">A folder with a published <c>geo-silo</c>; null for the one that was built with this program.</param>
internal sealed class GeoServers(bool hasTls, string? programFolder = null) : PeerServers
{
    public const string Region = "local";

    private const string ProgramName = "OrleansGeo.Silo";

    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(60));

    private readonly string[] _program = programFolder is null
        ? [ServerProcess.Dotnet, "exec", Path.Combine(AppContext.BaseDirectory, "OrleansGeo.Silo.dll")]
        : ["env", $"DOTNET_ROOT={Path.GetDirectoryName(ServerProcess.Dotnet)}", Path.Combine(programFolder, ProgramName)];
    private readonly List<Node> _nodes =
        [.. "abc".Select(static (zone, i) => new Node(
            $"n{i + 1}", $"{Region}-{zone}", FreePorts.Next(), FreePorts.Next(), FreePorts.Next(), FreePorts.Next()))];
    private readonly List<ServerProcess> _processes = [];
    private readonly TestAuthority? _authority = hasTls ? new() : null;
    private string _clusterId = "";

    /// <summary>False for a program that may be of a release without one.</summary>
    public bool HasSqlPort { get; init; } = true;

    public override ImmutableArray<int> Processes => [.. _processes.Select(static process => process.Id)];

    public override CertificateFiles? ClientCertificate => _authority?.Issue("client");

    /// <summary>For Orleans clients, the id of the cluster follows the addresses.</summary>
    public override ImmutableArray<string> Silos => ClientCertificate is null ? [.. _nodes.Select(static node => node.Url)] : [];

    public override string SqlConnection => $"Host=127.0.0.1;Port={_nodes[0].SqlPort};Username=bench;Database={BenchCluster.Database}";

    public static bool IsPublishedIn(string folder) => File.Exists(Path.Combine(folder, ProgramName));

    public static async Task<bool> IsHealthyAsync(HttpClient http, string url, CancellationToken cancellation)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri($"{url}/v1/cluster/health"), cancellation);
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public override ImmutableArray<string> AddressesOf(PeerInterface one) =>
        one.Word != "rest" ? [.. _nodes.Select(static node => $"127.0.0.1:{node.GatewayPort}"), _clusterId]
        : [.. _nodes.Select(static node => node.Url)];

    public override async Task<bool> LeadOnFirstAsync(string table, CancellationToken cancellation)
    {
        var hasMoved = false;
        using var client = GeoClient.Connect(_nodes[0].Url);
        while (Of(await client.Store.ListRangesAsync(new(BenchCluster.Database, table), s_patient, cancellation)).Items
            .FirstOrDefault(range => range.Leaseholder != _nodes[0].Name) is { } elsewhere)
        {
            // The range rejects this while its replicas are being created.
            await client.Store.TransferLeaderAsync(elsewhere.Id, _nodes[0].Name, s_patient, cancellation);
            await Task.Delay(50, cancellation);
            hasMoved = true;
        }

        return hasMoved;
    }

    public override void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _authority?.Dispose();
    }

    protected override async Task StartAsync(string folder, CancellationToken cancellation)
    {
        var clusterFile = Path.Combine(folder, "cluster.json");
        Posix.Run(
        [
            .. _program, "init", "--cluster-file", clusterFile,
            .. _nodes.SelectMany(static node => new[] { "--seed", $"{node.Name}={Region}/{node.Zone}@{node.Url}" }),
        ]);
        string[] tls = _authority?.Issue("silo") is { } files
            ? ["--tls-certificate", files.Certificate, "--tls-key", files.Key, "--tls-authority", _authority.Path]
            : [];
        foreach (var node in _nodes)
        {
            string[] sql = HasSqlPort ? ["--sql-port", Text(node.SqlPort)] : [];
            _processes.Add(new(node.Name, Path.Combine(folder, $"{node.Name}.log"),
            [
                .. _program, "run", "--name", node.Name, "--region", Region, "--zone", node.Zone,
                "--data", Path.Combine(folder, node.Name), "--cluster-file", clusterFile, "--first-start",
                "--silo-port", Text(node.SiloPort), "--gateway-port", Text(node.GatewayPort), "--http-port", Text(node.HttpPort),
                "--primary-silo-port", Text(_nodes[0].SiloPort), .. tls, .. sql,
            ]));
        }

        using var http = new HttpClient();
        foreach (var (node, process) in _nodes.Zip(_processes))
        {
            await process.UntilAsync(() => IsHealthyAsync(http, node.Url, cancellation), cancellation);
        }

        await CreateTableAsync(cancellation);
    }

    // All REST clients ask n1 first, so it leads.
    private async Task CreateTableAsync(CancellationToken cancellation)
    {
        using var client = GeoClient.Connect(_nodes[0].Url);
        var cluster = Of(await client.Store.GetClusterAsync(s_patient, cancellation));
        (_clusterId, Version) = (cluster.ClusterId, cluster.Version);
        await client.EnsureDatabaseAsync(new(BenchCluster.Database, Region, [Region]), cancellation);
        Of(await client.Store.CreateTableAsync(
            BenchCluster.Database, BenchCluster.SpecOf(new TableLocality.Regional()), s_patient, cancellation));
        await LeadOnFirstAsync(BenchCluster.Table.Table, cancellation);
    }

    private static T Of<T>(GeoResult<T> result)
        where T : class
    {
        KvBench.Check(result);
        return result.Value!;
    }

    private static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);

    private sealed record Node(string Name, string Zone, int SiloPort, int GatewayPort, int HttpPort, int SqlPort)
    {
        public string Url => $"http://127.0.0.1:{HttpPort}";
    }
}
