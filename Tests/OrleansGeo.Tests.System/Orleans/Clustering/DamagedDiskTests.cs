using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using OrleansGeo.Silo;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>Real geo-silo processes with flipped bytes in a table file. Each is always started with the same command line.</summary>
[Long]
public sealed class DamagedDiskTests : IDisposable
{
    private const string Table = "/v1/databases/geo/tables/t";
    private const int Rows = 2_000;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-damage-");
    private readonly List<GeoSiloProcess> _processes = [];

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Damaged_node_is_rebuilt_from_the_others_without_losing_a_row()
    {
        var settings = await PrepareAsync(3);
        var silos = settings.Select(Start).ToList();
        await Task.WhenAll(silos.Select(static silo => silo.ReadyAsync()));
        await FillAsync(silos[0]);
        await silos[0].UntilAsync("all replicas have the rows", () => AreEqualAsync(silos[0]));
        var damaged = await DamageAsync(silos[2], settings[2]);

        await damaged.UntilAsync("it finds the damage", async () => !await AreEqualAsync(silos[0]) && damaged.HasEnded);
        Assert.Equal(ExitCodes.Failed, await damaged.EndAsync());
        await silos[0].SendAsync(HttpMethod.Put, $"{Table}/rows/meanwhile", """{"v":"1"}""", HttpStatusCode.Created);

        var repaired = Start(settings[2]);
        await repaired.ReadyAsync();
        Assert.Contains("n3~2", await silos[0].GetAsync("/v1/nodes"), StringComparison.Ordinal);
        await repaired.UntilAsync(
            "the damaged data is deleted", () => Task.FromResult(Directory.GetDirectories(settings[2].Data!, "damaged-*").Length == 0));
        await repaired.UntilAsync("the alert is raised", async () => (await repaired.GetAsync("/metrics")).Split('\n').Any(static line =>
            line.StartsWith("orleansgeo_storage_damaged", StringComparison.Ordinal) && line.EndsWith(" 1", StringComparison.Ordinal)));

        var range = JsonNode.Parse(await repaired.GetAsync("/v1/ranges?table=geo.t"))!["ranges"]![0]!;
        Assert.Equal(["n1", "n2", "n3~2"], range["replicas"]!.AsArray().Select(static replica => (string?)replica!["node"]));
        await repaired.UntilAsync("all replicas are equal", () => AreEqualAsync(repaired));
        await silos[1].KillAsync();
        Assert.Equal(Rows + 1, (long?)JsonNode.Parse(await repaired.GetAsync($"{Table}/rows:count"))!["count"]);
    }

    [Fact]
    public async Task Damaged_node_that_is_alone_keeps_its_files_and_says_what_to_do()
    {
        var settings = (await PrepareAsync(1))[0];
        var silo = Start(settings);
        await silo.ReadyAsync();
        await FillAsync(silo);
        var damaged = await DamageAsync(silo, settings);
        await Record.ExceptionAsync(() => damaged.GetAsync($"{Table}/rows:count"));
        Assert.Equal(ExitCodes.Failed, await damaged.EndAsync());

        var tables = Directory.GetFiles(settings.Data!, "*.sst");
        var refused = Start(settings);
        Assert.Equal(ExitCodes.Usage, await refused.EndAsync());
        Assert.Contains("start a new cluster, and restore a backup", refused.Output, StringComparison.Ordinal);
        Assert.Equal(tables, Directory.GetFiles(settings.Data!, "*.sst"));
    }

    private static async Task<bool> AreEqualAsync(GeoSiloProcess silo) =>
        JsonNode.Parse(await silo.SendAsync(HttpMethod.Post, "/v1/ranges:verify", null, HttpStatusCode.OK)) is { } result
        && result["findings"]!.AsArray().Count == 0 && (long?)result["bytes"] > Rows * ValueOf(0).Length;

    // The values cannot be compressed, so they can be found in a table file.
    private static string ValueOf(int row) => Convert.ToBase64String(SHA512.HashData(BitConverter.GetBytes(row)));

    private static async Task FillAsync(GeoSiloProcess silo)
    {
        await silo.SendAsync(
            HttpMethod.Post, "/v1/databases", """{"name":"geo","primaryRegion":"r1","regions":["r1"]}""", HttpStatusCode.Created);
        await silo.SendAsync(
            HttpMethod.Post, "/v1/databases/geo/tables",
            """{"name":"t","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"v","type":"string"}]}""",
            HttpStatusCode.Created);
        var rows = Enumerable.Range(0, Rows).Select(static row => $$"""{"id":"k{{row:D5}}","v":"{{ValueOf(row)}}"}""");
        await silo.SendAsync(HttpMethod.Post, $"{Table}/rows:import", $"[{string.Join(',', rows)}]", HttpStatusCode.OK);
    }

    // A start writes the log into a table file. The rows are not read, so they are in no cache.
    private async Task<GeoSiloProcess> DamageAsync(GeoSiloProcess running, SiloSettings settings)
    {
        await running.StopAsync();
        var restarted = Start(settings);
        await restarted.ReadyAsync();
        var table = new DirectoryInfo(settings.Data!).GetFiles("*.sst").MaxBy(static file => file.Length)!;
        var bytes = await File.ReadAllBytesAsync(table.FullName, TestContext.Current.CancellationToken);

        // The entries of the range's log come first, and have the value too.
        var offset = bytes.AsSpan().LastIndexOf(Encoding.ASCII.GetBytes(ValueOf(Rows / 2)[..16]));
        Assert.True(offset > 0);
        using var file = File.OpenHandle(table.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        await RandomAccess.WriteAsync(file, "\0damage\0"u8.ToArray(), offset, TestContext.Current.CancellationToken);
        return restarted;
    }

    private async Task<SiloSettings[]> PrepareAsync(int nodes)
    {
        var (path, primary) = (Path.Combine(_folder.FullName, "cluster.json"), FreePorts.Next());
        SiloSettings[] settings =
        [
            .. Enumerable.Range(1, nodes).Select(node => new SiloSettings
            {
                Name = $"n{node}",
                Region = "r1",
                Zone = $"r1-{node}",
                Data = Path.Combine(_folder.FullName, $"n{node}"),
                FirstStart = true,
                ClusterFile = path,
                SiloPort = node == 1 ? primary : FreePorts.Next(),
                PrimarySiloPort = primary,
                GatewayPort = FreePorts.Next(),
                HttpPort = FreePorts.Next(),
            }),
        ];
        var init = InitCommand.Make().Parse(
            ["--cluster-file", path, .. settings.Select(static node => $"--seed={node.Name}={node.Region}/{node.Zone}")]);
        Assert.Equal(ExitCodes.Done, await init.InvokeAsync(cancellationToken: TestContext.Current.CancellationToken));
        return settings;
    }

    private GeoSiloProcess Start(SiloSettings settings)
    {
        _processes.Add(GeoSiloProcess.Start(settings));
        return _processes[^1];
    }
}
