using System.Net.Http.Json;
using System.Text.Json;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Api.Access;
using OrleansGeo.Tests.Api.Backups;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>
/// A geo-silo with API keys, the databases <c>shop</c> and <c>vault</c>, and the backup locations <c>disk</c> and <c>bucket</c>. The bucket
/// is a mock of S3 on loopback.
/// </summary>
public sealed class NodeWithKeys : IAsyncLifetime
{
    private static readonly string[] s_grants = ["admin:*", "admin:shop", "read:shop", "observe"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-console-");
    private readonly KeyFile _keyFile = new();
    private readonly HttpClient _http = new();
    private Dictionary<string, string> _keys = [];
    private GeoSiloProcess? _node;

    public string Url { get; private set; } = "";

    /// <summary>The folder of the location <c>disk</c>.</summary>
    public DirectoryInfo Disk => _folder.CreateSubdirectory("backups");

    internal S3Mock Bucket { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Bucket = await S3Mock.StartAsync();
        _keys = s_grants.Index().ToDictionary(static grant => grant.Item, grant => _keyFile.Add($"key{grant.Index}", grant.Item));
        var s3Keys = Path.Combine(_folder.FullName, "s3-keys");
        await File.WriteAllLinesAsync(s3Keys, [S3Mock.AccessKey, "test-secret-key"]);
        var data = Path.Combine(_folder.FullName, "data");
        var settings = DevCommand.Prepare(new() { HttpPort = FreePorts.Next(), GatewayPort = 0 }, data, null);
        _node = GeoSiloProcess.Start(settings, [], new Dictionary<string, string>
        {
            ["AWS_EC2_METADATA_DISABLED"] = "true",
            ["GEO_API_KEYS"] = _keyFile.Path,
            ["GEO_BACKUP_LOCATION"] = $"disk={Disk.FullName}\nbucket=s3://{S3Mock.Bucket}?endpoint={Bucket.Url}&keys={s3Keys}",
        });
        Url = $"http://127.0.0.1:{settings.HttpPort}";
        _http.DefaultRequestHeaders.Authorization = new("Bearer", _keys["admin:*"]);
        await _node.UntilAsync("it listens", async () => !await FreePorts.RefusesAsync(new(Url)));
        await _node.UntilAsync("it is ready", IsHealthyAsync);
        foreach (var database in (string[])["shop", "vault"])
        {
            await PostAsync("/v1/databases", new { name = database, primaryRegion = settings.Region, regions = new[] { settings.Region } });
            await QueryAsync(database, """
                CREATE TABLE items (id int PRIMARY KEY, name text);
                INSERT INTO items VALUES (1, 'tea'), (2, NULL);
                CREATE VIEW named AS SELECT name FROM items
                """);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _node?.Dispose();
        _http.Dispose();
        _keyFile.Dispose();
        await Bucket.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>Opens a page of its console, and signs in with a key that has one grant.</summary>
    public async Task<Window> OpenAsync(BrowserFixture browser, string page, string grant = "admin:*")
    {
        var window = await browser.OpenAsync(page, at: Url);
        await SignInAsync(window, _keys[grant]);
        return window;
    }

    public static async Task SignInAsync(Window window, string key)
    {
        await window.Page.GetByLabel("API key").FillAsync(key);
        await window.Button("Open the console").ClickAsync();
    }

    public string KeyOf(string grant) => _keys[grant];

    /// <summary>Executes statements, and returns the rows of the last one as JSON.</summary>
    public async Task<string> QueryAsync(string database, string sql) =>
        BrowserFixture.RowsOf(await PostAsync($"/v1/databases/{database}/sql", new { sql }));

    public async Task<JsonElement> PostAsync(string path, object body)
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var response = await _http.PostAsJsonAsync(new Uri(Url + path), body, cancellation);
        var text = await response.Content.ReadAsStringAsync(cancellation);
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonElement.Parse(text);
    }

    private async Task<bool> IsHealthyAsync()
    {
        using var health = await _http.GetAsync(new Uri($"{Url}/v1/cluster/health"), TestContext.Current.CancellationToken);
        return health.IsSuccessStatusCode;
    }
}
