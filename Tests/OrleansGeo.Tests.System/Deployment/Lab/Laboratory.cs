using k8s.Models;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>Six nodes in three regions, which the chart has installed on real control planes of Kubernetes.</summary>
public sealed class Laboratory : IAsyncLifetime
{
    private readonly string _folder = Path.Combine(PostgresServer.Temporary, $"geo-lab-{Guid.NewGuid():N}");

    // The pods have the ports of the chart, so two runs need different addresses.
    private readonly string _network = $"127.{Random.Shared.Next(100, 250)}";
    private readonly List<LabRegion> _regions = [];
    private ControlPlanes? _planes;
    private Func<LabClient> _connect = null!;
    private LabTable[] _tables = [];

    internal LabLog Log { get; private set; } = null!;

    internal LabWait Wait => new(Log);

    internal LabUser User { get; private set; } = null!;

    internal IReadOnlyList<LabRegion> Regions => _regions;

    /// <summary>The pods of the nodes that exist now.</summary>
    internal IEnumerable<LabPod> Nodes => _regions.SelectMany(static region => region.Pods).Where(IsNode);

    public async ValueTask InitializeAsync()
    {
        if (LabPrograms.Missing is not null)
        {
            return;
        }

        Log = new();
        string[] names = [.. LabUser.Regions.Select(static region => region.Name)];
        _planes = new(CreateFolder("planes", isPrivate: true), Log);
        await _planes.StartAsync(names);
        foreach (var (name, zones) in LabUser.Regions)
        {
            _regions.Add(new(name, $"{_network}.{_regions.Count}", _planes, CreateFolder(name, isPrivate: false), Log));
            await _regions[^1].StartAsync(zones);
        }

        User = new(_planes.Config, CreateFolder("user", isPrivate: true), _network, Log);
        await User.InstallAsync();
        var (key, authority) = (await User.ReadSecretAsync("geo-admin", "key"), await User.ReadSecretAsync("geo-https", "ca.crt"));
        _connect = () => new(_regions[0].AddressOf("geo")!, key, authority);
        await HealthyAsync();
        _tables = [new("zone", Wait), new("region", Wait)];
        using var client = Connect();
        foreach (var table in _tables)
        {
            await table.CreateAsync(client, names);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var region in _regions)
        {
            await region.DisposeAsync();
        }

        if (_planes is not null)
        {
            _planes.Dispose();
            Directory.Delete(_folder, recursive: true);
        }
    }

    internal static bool IsNode(LabPod pod) => pod.Spec.GetLabel("app.kubernetes.io/name") == "orleansgeo";

    /// <summary>Returns a client of the Service of the first region.</summary>
    internal LabClient Connect() => _connect();

    /// <summary>Runs a step under load, waits until the cluster is healthy, and checks all rows. Returns the failed requests.</summary>
    internal async Task<IReadOnlyCollection<string>> UnderLoadAsync(Func<Task> step)
    {
        Assert.SkipWhen(LabPrograms.Missing is not null, $"NOT TESTED: {LabPrograms.Missing}.");
        var name = TestContext.Current.TestMethod!.MethodName;
        Log.Note($"== {name}");
        await HealthyAsync();
        await using var load = new LabLoad(_tables, _connect, Log);
        await WrittenAsync();
        await step();
        await HealthyAsync();
        await WrittenAsync();
        await load.EndAsync();
        Log.Note($"== {name}: {load}");
        TestContext.Current.SendDiagnosticMessage($"{name}: {load}");
        using var client = Connect();
        foreach (var table in _tables)
        {
            await table.AssertNoneIsLostAsync(client);
        }

        return load.Failures;
    }

    /// <summary>Waits until the nodes that the values ask for are ready, and all ranges have their replicas.</summary>
    internal async Task HealthyAsync()
    {
        var wanted = LabUser.Regions.Sum(static region => region.Zones.Length) - 1 + User.NodesOfLastRegion;
        await Wait.UntilAsync(
            $"{wanted} nodes are ready", () => Task.FromResult(Nodes.Count(static pod => pod.IsServing)), ready => ready == wanted);
        using var client = Connect();
        await Wait.UntilAsync("the cluster is healthy", () => client.GetAsync("/v1/cluster/health"), static answer => answer.IsOk);
    }

    private async Task WrittenAsync()
    {
        foreach (var table in _tables)
        {
            var enough = table.Acknowledged.Count + 5;
            await Wait.UntilAsync($"{table.Path} has new rows", () => Task.FromResult(table.Acknowledged.Count), rows => rows >= enough);
        }
    }

    // Pods run as other users. They must reach their volumes, but not the keys of the control planes.
    private string CreateFolder(string name, bool isPrivate)
    {
        var path = Directory.CreateDirectory(Path.Combine(_folder, name)).FullName;
        Posix.Run(["chmod", isPrivate ? "700" : "755", path]);
        return path;
    }
}
