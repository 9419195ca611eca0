using System.Globalization;
using OrleansGeo.Client;
using OrleansGeo.Tables;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>The single node of <c>geo-silo dev</c>, with the region and the database of <see cref="GeoServers"/>.</summary>
internal sealed class GeoDevServer : PeerServers
{
    private readonly string _port = FreePorts.Next().ToString(CultureInfo.InvariantCulture);
    private readonly string _sqlPort = FreePorts.Next().ToString(CultureInfo.InvariantCulture);
    private ServerProcess? _process;

    public override ImmutableArray<int> Processes => _process is null ? [] : [_process.Id];

    public override ImmutableArray<string> Silos => [$"http://127.0.0.1:{_port}"];

    public override string SqlConnection => $"Host=127.0.0.1;Port={_sqlPort};Username=bench;Database={BenchCluster.Database}";

    public override ImmutableArray<string> AddressesOf(PeerInterface one) => Silos;

    public override void Dispose() => _process?.Dispose();

    protected override async Task StartAsync(string folder, CancellationToken cancellation)
    {
        _process = new("geo-silo dev", Path.Combine(folder, "dev.log"),
        [
            ServerProcess.Dotnet, "exec", Path.Combine(AppContext.BaseDirectory, "OrleansGeo.Silo.dll"), "dev",
            "--data", Path.Combine(folder, "dev"), "--region", GeoServers.Region, "--http-port", _port, "--sql-port", _sqlPort,
            "--gateway-port", "0",
        ]);
        using var http = new HttpClient();
        await _process.UntilAsync(() => GeoServers.IsHealthyAsync(http, Silos[0], cancellation), cancellation);
        using var client = GeoClient.Connect(Silos[0]);
        await client.EnsureDatabaseAsync(new(BenchCluster.Database, GeoServers.Region, [GeoServers.Region]), cancellation);
        Version = (await client.Store.GetClusterAsync(new(TimeSpan.FromSeconds(60)), cancellation)).Value?.Version ?? "";
    }
}
