using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Tests.Engine;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>A key that may only observe sees no keys of rows.</summary>
public sealed class ObserverTests
{
    private const string RowKey = "ann-at-example";
    private const string Table = "/v1/databases/geo/tables/users";

    [Fact]
    public async Task No_page_and_no_response_names_the_row_of_a_failed_operation()
    {
        using var keys = new KeyFile();
        var observer = ("Authorization", $"Bearer {keys.Add("observer", "observe")}");
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var api = await ApiFixture.StartAsync(
            keys.Path, keys.Add("admin", "admin:*"), static app => app.MapGeoConsole(),
            services => services.AddGeoConsole().AddSingleton(cluster.StoreOf(2)));
        await api.SendAsync("POST", "/v1/databases", """{"name":"geo","primaryRegion":"us-east1","regions":["us-east1"]}""");
        (await api.SendAsync("POST", "/v1/databases/geo/tables", """
            {"name":"users","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"v","type":"string"}]}
            """)).Is(201);
        (await api.SendAsync("PUT", $"{Table}/rows/{RowKey}", "{}")).Is(201);
        var id = (await api.SendAsync("PATCH", $"{Table}/columns/v", """{"nullable":false}""")).Is(202).Json.GetProperty("id");
        await Eventually.GetAsync(
            "the operation names the row", () => api.SendAsync("GET", $"/v1/operations/{id}"),
            static reply => reply.Text.Contains(RowKey, StringComparison.Ordinal), static reply => reply.Text, cluster);
        Assert.Contains(RowKey, (await api.SendAsync("GET", "/console/operations")).Is(200).Text, StringComparison.Ordinal);

        string[] paths =
        [
            .. "map survival operations ranges metrics nodes tables sql statements".Split(' ').Select(static page => $"/console/{page}"),
            .. $"cluster nodes latencies survival traffic operations operations/{id}".Split(' ').Select(static path => $"/v1/{path}"),
            "/metrics", "/v1/status", "/v1/usage", "/v1/slow-requests",
        ];
        foreach (var path in paths)
        {
            var reply = await api.SendAsync("GET", path, null as string, observer);
            Assert.DoesNotContain(RowKey, reply.Is(200).Text, StringComparison.Ordinal);
        }

        foreach (var path in (string[])["/console/backups", "/console/backups/local", "/v1/nodes/n1/diagnostics"])
        {
            (await api.SendAsync("GET", path, null as string, observer)).Is(403);
        }
    }
}
