using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.BackupLocations;
using OrleansGeo.Tests.Engine;
using OrleansGeo.Tests.Hosting;

namespace OrleansGeo.Tests.Api.Backups;

/// <summary>Backups over REST, on three real nodes with the locations <c>disk</c> and <c>bucket</c>.</summary>
public sealed class BackupEndpointTests(BackupEndpointTests.Nodes nodes) : IClassFixture<BackupEndpointTests.Nodes>
{
    private const string Row = """{"k":"a","day":"2024-02-29","price":"1.50","tags":{"a":[1]}}""";
    private const string Disk = "/v1/backups/disk";

    [Fact]
    public async Task A_backup_in_S3_is_verified_restored_and_deleted()
    {
        var backup = await nodes.RunAsync("POST", "/v1/backups/bucket", """{"database":"d","name":"b","tables":["t"]}""");
        var listed = Assert.Single(
            (await nodes.SendAsync("GET", "/v1/backups/bucket")).Is(200).Json.GetProperty("backups").EnumerateArray());
        Assert.Equal((true, 1), (listed.GetProperty("complete").GetBoolean(), listed.GetProperty("rows").GetInt32()));
        Assert.Equal($"back up d as of {listed.GetProperty("at")} to bucket/b", backup.GetProperty("what").GetString());
        Assert.Equal(listed.GetProperty("at").GetString(), backup.GetProperty("asOf").GetString());
        Assert.Equal(listed.GetProperty("time").GetDateTime(), backup.GetProperty("asOfTime").GetDateTime());
        var (name, content) = Assert.Single(nodes.Server.Objects, static file => file.Key.EndsWith(".rows", StringComparison.Ordinal));
        Assert.EndsWith($"/{Convert.ToHexStringLower(SHA256.HashData(content))}.rows", name, StringComparison.Ordinal);
        Assert.False((await nodes.RunAsync("POST", "/v1/backups/bucket/b/verify")).TryGetProperty("asOf", out _));
        await nodes.RunAsync("POST", "/v1/backups/bucket/b/restore", """{"database":"e","tables":{"t":"u"}}""");
        Assert.Equal(Row, (await nodes.SendAsync("GET", "/v1/databases/e/tables/u/rows/a")).Is(200).Text);

        const string Restore = "/v1/backups/bucket/b/restore";
        (await nodes.SendAsync("POST", Restore, """{"database":"d"}""")).IsProblem(409, "table-exists", "name");
        (await nodes.SendAsync("POST", Restore, """{"database":"f","tables":{"x":"y"}}""")).IsProblem(422, "table-not-in-backup", "tables");
        (await nodes.SendAsync("POST", Restore, """{"database":"f","regions":{"x":"y"}}"""))
            .IsProblem(422, "region-not-in-backup", "regions");
        (await nodes.SendAsync("POST", Restore, """{"database":"f","regions":{"east":"y"}}""")).IsProblem(422, "unknown-region", "regions");
        await nodes.RunAsync("DELETE", "/v1/backups/bucket/b");
        Assert.Empty(nodes.Server.Objects);
    }

    /// <summary>The files are those that the first version with backups wrote. They never change.</summary>
    [Fact]
    public async Task A_backup_of_format_1_is_restored()
    {
        var golden = Nodes.Golden();
        if (!Directory.Exists(golden) && Environment.GetEnvironmentVariable("GEO_REWRITE") == "1")
        {
            Directory.CreateDirectory(golden);
            await nodes.RunAsync("POST", "/v1/backups/golden", """{"database":"d","name":"first"}""");
        }

        await nodes.RunAsync("POST", "/v1/backups/golden/first/restore", """{"database":"old"}""");
        Assert.Equal(Row, (await nodes.SendAsync("GET", "/v1/databases/old/tables/t/rows/a")).Is(200).Text);
    }

    [Theory]
    [InlineData("/v1/backups/nowhere", """{"database":"d","name":"b"}""", 404, "location-not-found", "location")]
    [InlineData(Disk, """{"database":"d","name":"../b"}""", 422, "bad-name", "name")]
    [InlineData(Disk, """{"database":"d","name":"b","base":"../b"}""", 422, "bad-name", "backup")]
    [InlineData(Disk, """{"database":"d","name":"b","base":"none"}""", 404, "backup-not-found", "backup")]
    [InlineData(Disk, """{"database":"d","name":"b","tables":[]}""", 422, "empty-list", "tables")]
    [InlineData(Disk, """{"database":"d","name":"b","tables":["none"]}""", 404, "table-not-found", "table")]
    [InlineData(Disk, """{"database":"d","name":"b","at":"yesterday"}""", 422, "bad-timestamp", "at")]
    [InlineData(Disk, """{"database":"d","name":"b","at":"2999-01-01T00:00:00Z"}""", 400, "timestamp-in-future", "at")]
    [InlineData(Disk, """{"database":"d","name":"b","regionLocations":{"east":1}}""", 422, "wrong-type", "regionLocations.east")]
    [InlineData(Disk, """{"database":"d","name":"b","regionLocations":{"x":"disk"}}""",
        422, "region-not-in-database", "regionLocations")]
    [InlineData("/v1/databases/d/tables/t/copy", """{"name":"t"}""", 409, "table-exists", "name")]
    [InlineData("/v1/databases/d/tables/t/copy", """{"name":"_restoring-t"}""", 422, "bad-name", "name")]
    [InlineData("/v1/databases/d/tables/t/copy", """{"name":"u","at":"2020-01-01T00:00:00Z"}""", 404, "database-not-found", "database")]
    [InlineData("/v1/backups/disk/none/verify", null, 404, "backup-not-found", "backup")]
    public async Task An_invalid_request_is_refused_with_its_field(string path, string? body, int status, string code, string field) =>
        (await nodes.SendAsync("POST", path, body)).IsProblem(status, code, field);

    [Theory]
    [InlineData("nightly", "disk", "1", 422, "bad-cron", "cron")]
    [InlineData("0 0 30 2 *", "disk", "1", 422, "bad-cron", "cron")]
    [InlineData("0 0 * * *", "disk", "0", 422, "invalid", "keep")]
    [InlineData("0 0 * * *", "disk", "1.5", 422, "wrong-type", "keep")]
    [InlineData("0 0 * * *", "nowhere", "1", 404, "location-not-found", "location")]
    public async Task An_invalid_schedule_is_refused_when_it_is_set(
        string cron, string location, string keep, int status, string code, string field)
    {
        var body = $$"""{"cron":"{{cron}}","database":"d","location":"{{location}}","keep":{{keep}}}""";
        (await nodes.SendAsync("PUT", "/v1/backup-schedules/s", body)).IsProblem(status, code, field);
    }

    /// <summary>The nodes, their REST interface, and a table with one row.</summary>
    public sealed class Nodes : IAsyncLifetime
    {
        private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-backups");
        private RealTimeCluster _cluster = null!;
        private ApiFixture _api = null!;

        internal S3Mock Server { get; private set; } = null!;

        public static string Golden([System.Runtime.CompilerServices.CallerFilePath] string here = "") =>
            Path.Combine(Path.GetDirectoryName(here)!, "golden");

        public async ValueTask InitializeAsync()
        {
            Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
            Server = await S3Mock.StartAsync();
            var keys = Path.Combine(_folder.FullName, "keys");
            await File.WriteAllLinesAsync(keys, [S3Mock.AccessKey, "test-secret-key"]);
            var locations = BackupLocationSettings.Open(
                [$"disk={_folder.FullName}", $"golden={Golden()}", $"bucket=s3://{S3Mock.Bucket}?endpoint={Server.Url}&keys={keys}"]);
            _cluster = await RealTimeCluster.StartAsync("east", node => node with { BackupLocations = locations });
            _api = await ApiFixture.StartAsync(services: services => services.AddSingleton(_cluster.Store));
            (await SendAsync("GET", "/v1/cluster/health")).Is(200);
            (await SendAsync("POST", "/v1/databases", """{"name":"d","primaryRegion":"east","regions":["east"]}""")).Is(201);
            (await SendAsync("POST", "/v1/databases/d/tables", """
                {"name":"t","primaryKey":["k"],"indexes":[{"name":"by-day","columns":["day"]}],"columns":[{"name":"k","type":"string"},
                 {"name":"day","type":"date"},{"name":"price","type":"decimal"},{"name":"tags","type":"json"}]}
                """)).Is(201);
            (await SendAsync("PUT", "/v1/databases/d/tables/t/rows/a", Row)).Is(201);
        }

        public Task<Reply> SendAsync(string method, string path, string? body = null)
        {
            (string, string)[] headers = method == "GET" ? [] : [("Idempotency-Key", Guid.NewGuid().ToString("N"))];
            return Retry.WhileUnansweredAsync(() => _api.SendAsync(method, path, body, headers));
        }

        /// <summary>Begins an operation, and returns it when it is done.</summary>
        public async Task<JsonElement> RunAsync(string method, string path, string? body = null)
        {
            var id = (await SendAsync(method, path, body)).Is(202).Json.GetProperty("id");
            var operation = await Eventually.GetAsync(
                "the operation has ended",
                async () => (await SendAsync("GET", $"/v1/operations/{id}")).Is(200).Json,
                static operation => operation.GetProperty("ended").ValueKind != JsonValueKind.Null);
            Assert.True(operation.GetProperty("state").GetString() == "done", operation.ToString());
            return operation;
        }

        public async ValueTask DisposeAsync()
        {
            await _api.DisposeAsync();
            await _cluster.DisposeAsync();
            await Server.DisposeAsync();
            _folder.Delete(recursive: true);
        }
    }
}
