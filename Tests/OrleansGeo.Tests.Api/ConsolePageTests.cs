using OrleansGeo.WebConsole;

namespace OrleansGeo.Tests.Api;

/// <summary>Pages of the console in a cluster that is not the demo.</summary>
public sealed class ConsolePageTests
{
    [Fact]
    public async Task Costs_of_other_regions_are_linked_to_nodes_there()
    {
        await using var api = await StartAsync();
        (await api.SendAsync("PUT", $"{ApiFixture.Rows}/Boston", """{"pop":1}""")).Is(201);
        var page = (await api.SendAsync("GET", "/console/tables/geo/city")).Is(200).Text;
        Assert.Contains("Called in", page, StringComparison.Ordinal);
        Assert.Contains("href=\"http://127.0.0.1:7102/#/tables/geo/city\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain("7101/#", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_are_those_of_the_called_node()
    {
        await using var api = await StartAsync();
        var page = (await api.SendAsync("GET", "/console/metrics")).Is(200).Text;
        Assert.Contains("Of n1 in us-east1", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_shows_when_its_rows_expire()
    {
        await using var api = await StartAsync();
        (await api.SendAsync("POST", "/v1/databases/geo/tables", """
            {"name":"logins","primaryKey":["id"],"columns":[{"name":"id","type":"string"}],"expiry":{"afterSeconds":90}}
            """)).Is(201);
        var page = (await api.SendAsync("GET", "/console/tables/geo/logins/rows")).Is(200).Text;
        Assert.Contains("Rows expire 90 seconds after their last write", page, StringComparison.Ordinal);
    }

    private static Task<ApiFixture> StartAsync() =>
        ApiFixture.StartAsync(map: static app => app.MapGeoConsole(), services: static services => services.AddGeoConsole());
}
