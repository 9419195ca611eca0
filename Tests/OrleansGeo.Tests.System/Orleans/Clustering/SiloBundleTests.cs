using OrleansGeo.Api.Access;
using OrleansGeo.Grains;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Api.Backups;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>The debug bundle of a real geo-silo process has its settings, log and metrics, and none of its secrets.</summary>
[Collection(PostgresServers.Name)]
public sealed class SiloBundleTests(PostgresFixture postgres) : IDisposable
{
    private const string Marker = "planted";

    private readonly Geo _geo = new(null);

    public void Dispose() => _geo.Dispose();

    [Fact]
    public async Task No_planted_secret_or_row_key_is_in_the_bundle()
    {
        await using var s3 = await S3Mock.StartAsync();
        var cluster = ClusterFile.New(null, [new SeedNode(1, "n1", "r1", "r1-a", null)]);
        var keys = Path.Combine(_geo.Folder, $"{Marker}-keys");
        Assert.True(Grant.TryParse("admin:*", out var grant));
        var (key, text) = ApiKey.New("admin", [grant]);
        ApiKeyFile.Add(keys, key);
        _geo.Variables["GEO_KEY"] = text;
        using var silo = await StartAsync(cluster, keys, s3);
        await silo.UntilAsync("it is healthy", async () => (await _geo.RunAsync(["status"])).Code == 0);

        // The marker gets into an error of the log, the path of a request, and the error of a storage service.
        await File.AppendAllTextAsync(keys, $"{Marker}-line\n", TestContext.Current.CancellationToken);
        await _geo.OkAsync("db", "create", "shop", "r1");
        await _geo.OkAsync("table", "create", "shop.users", "id:string");
        await _geo.OkAsync("backup", "create", "shop", "cloud/first", "--wait");
        s3.Refusal = (403, $"{Marker}-refusal");
        Assert.Contains(Marker, (await _geo.RunAsync(["backup", "list", "cloud"])).Errors, StringComparison.Ordinal);
        await silo.UntilAsync("it has logged the error", async () =>
            (await _geo.RunAsync(["status"])).Output.Contains("in the log of n1", StringComparison.Ordinal)
            && silo.Output.Contains(Marker, StringComparison.Ordinal));

        // A node keeps only its last slow requests, so this one must follow those that wait for a condition.
        await _geo.OkAsync("row", "put", "shop.users", $"{Marker}-row");
        var bundle = await Bundle.CollectAsync(_geo);
        Assert.Empty(((string[])[Marker, S3Mock.AccessKey, text, cluster.TokenSecret, "Host="]).SelectMany(bundle.Find));
        Assert.Empty(bundle.Missing);
        var settings = bundle.Json("nodes/n1/settings.json").EnumerateArray()
            .ToDictionary(static one => one.GetProperty("name").GetString()!, static one => one.GetProperty("value").GetString());
        Assert.Equal(
            ["1", "r1", "(hidden)", "(hidden)", "(hidden)", null],
            ((string[])["--slow-request-ms", "--region", "--grain-storage", "--backup-location", "--api-keys", "--tls-key"])
                .Select(name => settings[name]));
        Assert.Contains("{Reason} The previous content is still used", bundle.Files["nodes/n1/warnings.json"], StringComparison.Ordinal);
        Assert.Contains("\norleansgeo_replica_held{", bundle.Files["nodes/n1/metrics.txt"], StringComparison.Ordinal);
        Assert.Contains("\"shop/users\"", bundle.Files["slow-requests.json"], StringComparison.Ordinal);
        var node = bundle.Json("usage.json").GetProperty("nodes")[0];
        Assert.True(node.GetProperty("memoryBytes").GetInt64() > 0 && node.GetProperty("disk").GetProperty("freeBytes").GetInt64() > 0);
    }

    private async Task<GeoSiloProcess> StartAsync(ClusterFile cluster, string keys, S3Mock s3)
    {
        var settings = new SiloSettings
        {
            Name = "n1",
            Region = "r1",
            Zone = "r1-a",
            Data = Path.Combine(_geo.Folder, "n1"),
            FirstStart = true,
            ClusterFile = Path.Combine(_geo.Folder, "cluster.json"),
            SiloPort = FreePorts.Next(),
            GatewayPort = 0,
            HttpPort = FreePorts.Next(),
        };
        cluster.Write(settings.ClusterFile);
        _geo.Variables["GEO_URL"] = $"http://127.0.0.1:{settings.HttpPort}";
        var storage = $"states={postgres.Servers[0].ConnectionString};Password={Marker}-password";
        await GrainStorages.PrepareAsync([storage]);
        var s3Keys = _geo.File("s3", $"{S3Mock.AccessKey}\n{Marker}-secret\n");
        return GeoSiloProcess.Start(settings, [], new Dictionary<string, string>
        {
            ["GEO_API_KEYS"] = keys,
            ["GEO_SLOW_REQUEST_MS"] = "1",
            ["GEO_MIN_FREE_DISK_MB"] = "1",
            ["GEO_GRAIN_STORAGE"] = storage,
            ["GEO_BACKUP_LOCATION"] = $"cloud=s3://{S3Mock.Bucket}/{Marker}-prefix?endpoint={s3.Url}&keys={s3Keys}",
        });
    }
}
