using System.Net;
using System.Net.Http.Headers;
using OrleansGeo.Api.Access;
using OrleansGeo.Grains;
using OrleansGeo.Silo;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>The Orleans dashboard of a real geo-silo process.</summary>
public sealed class DashboardTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-dashboard-");
    private readonly int _port = FreePorts.Next();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Dashboard_needs_a_key_that_may_read_everything()
    {
        var keys = Path.Combine(_folder.FullName, "keys");
        var (observer, reader) = (AddKey(keys, "observer", "observe"), AddKey(keys, "reader", "read:*"));
        using var silo = Start(new() { ["GEO_DASHBOARD"] = "true", ["GEO_API_KEYS"] = keys });
        await ReadyAsync(silo);
        foreach (var path in new[] { "/dashboard/", "/dashboard/index.min.js", "/dashboard/ClusterStats" })
        {
            Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync(path, null)).Status);
            Assert.Equal(HttpStatusCode.Forbidden, (await GetAsync(path, observer)).Status);
            Assert.Equal(HttpStatusCode.OK, (await GetAsync(path, reader)).Status);
        }

        Assert.Contains("Orleans Dashboard", (await GetAsync("/dashboard/", reader)).Text, StringComparison.Ordinal);
        await silo.UntilAsync("the dashboard knows the silo", async () =>
            (await GetAsync("/dashboard/DashboardCounters", reader)).Text.Contains("\"siloName\":\"n1\"", StringComparison.Ordinal));
        Assert.DoesNotContain("DashboardHost", silo.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("dashboard", (await GetAsync("/openapi/v1.json", null)).Text, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Dashboard_is_served_only_if_it_is_enabled()
    {
        using var silo = Start([]);
        await ReadyAsync(silo);
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync("/dashboard/", null)).Status);
    }

    private static string AddKey(string path, string name, string grant)
    {
        Assert.True(Grant.TryParse(grant, out var parsed));
        var (key, text) = ApiKey.New(name, [parsed]);
        ApiKeyFile.Add(path, key);
        return text;
    }

    private GeoSiloProcess Start(Dictionary<string, string> environment)
    {
        var path = Path.Combine(_folder.FullName, "cluster.json");
        ClusterFile.New(null, [new SeedNode(1, "n1", "r1", "r1-a", null)]).Write(path);
        var settings = new SiloSettings
        {
            Name = "n1",
            Region = "r1",
            Zone = "r1-a",
            Data = Path.Combine(_folder.FullName, "n1"),
            FirstStart = true,
            ClusterFile = path,
            SiloPort = FreePorts.Next(),
            GatewayPort = 0,
            HttpPort = _port,
        };
        return GeoSiloProcess.Start(settings, [], environment);
    }

    private Task ReadyAsync(GeoSiloProcess silo) => silo.UntilAsync("it is ready", async () =>
    {
        try
        {
            return (await GetAsync("/readyz", null)).Status == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    });

    private async Task<(HttpStatusCode Status, string Text)> GetAsync(string path, string? key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_port}{path}");
        request.Headers.Authorization = key is null ? null : new AuthenticationHeaderValue("Bearer", key);
        using var answer = await _http.SendAsync(request, TestContext.Current.CancellationToken);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
