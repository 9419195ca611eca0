using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Tests.Engine;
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
    public async Task Sql_page_keeps_a_chosen_database_that_is_missing()
    {
        await using var api = await StartAsync();
        Assert.Matches("value=\"geo\" selected", (await api.SendAsync("GET", "/console/sql")).Is(200).Text);
        var page = (await api.SendAsync("GET", "/console/sql?db=%3Cb%3E")).Is(200).Text;
        Assert.Contains("selected>&lt;b&gt; (not found)", page, StringComparison.Ordinal);
        Assert.DoesNotMatch("value=\"geo\" selected", page);
    }

    [Fact]
    public async Task Metrics_are_those_of_the_called_node()
    {
        await using var api = await StartAsync();
        var page = (await api.SendAsync("GET", "/console/metrics")).Is(200).Text;
        Assert.Contains("Of n1 in us-east1", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_shows_when_its_rows_and_old_versions_expire()
    {
        await using var api = await StartAsync();
        (await api.SendAsync("POST", "/v1/databases/geo/tables", """
            {"name":"logins","primaryKey":["id"],"columns":[{"name":"id","type":"string"}],"expiry":{"afterSeconds":90},
             "keepVersions":{"seconds":7200}}
            """)).Is(201);
        var page = (await api.SendAsync("GET", "/console/tables/geo/logins/rows")).Is(200).Text;
        Assert.Contains("Rows expire 90 seconds after their last write", page, StringComparison.Ordinal);
        Assert.Contains("Old versions are kept for 2 hours", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_that_is_being_restored_is_shown_as_unfinished()
    {
        await using var api = await StartAsync();
        var spec = new TableSpec("_restoring-61d9-2", [new("id", DatumType.String)], ["id"], new TableLocality.Regional());
        api.Store.AddTable("geo", spec);
        foreach (var path in (string[])["tables/geo", "ranges"])
        {
            var list = (await api.SendAsync("GET", $"/console/{path}")).Is(200).Text;
            Assert.Contains(">unfinished table 2", list, StringComparison.Ordinal);
            Assert.DoesNotContain(">_restoring", list, StringComparison.Ordinal);
        }

        var places = (await api.SendAsync("GET", "/console/places/tables")).Is(200).Json.GetProperty("places").EnumerateArray();
        Assert.Contains("geo.city", places.Select(static place => place.GetProperty("name").GetString()));
        Assert.DoesNotContain(places, static place => place.GetRawText().Contains("_restoring", StringComparison.Ordinal));

        var page = (await api.SendAsync("GET", $"/console/tables/geo/{spec.Name}")).Is(200).Text;
        Assert.Contains("A restore or copy is filling this table", page, StringComparison.Ordinal);
        Assert.DoesNotContain("Add an index", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_foreign_key_shows_its_timing_and_its_disabled_triggers()
    {
        await using var api = await StartAsync();
        var key = new ForeignKeySpec("led", ["boss"], "staff", ["id"]) { IsDeferrable = true, IsParentDisabled = true };
        var spec = new TableSpec("staff", [new("id", DatumType.Int64), new("boss", DatumType.Int64)], ["id"], new TableLocality.Regional());
        api.Store.AddTable("geo", spec with { ForeignKeys = [key] });
        var page = (await api.SendAsync("GET", "/console/tables/geo/staff/columns")).Is(200).Text;
        Assert.Contains("Deferrable, initially immediate.", page, StringComparison.Ordinal);
        Assert.Contains("Triggers of the parent are disabled", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Survival_shows_the_goal_and_the_loss_that_stops_ranges()
    {
        await using var api = await StartAsync();
        var page = (await api.SendAsync("GET", "/console/survival")).Is(200).Text;
        Assert.Matches("<b>geo</b>.*must survive the loss of a zone", page);
        Assert.Matches("<b>system data</b>.*must survive the loss of a region", page);
        Assert.Contains("1 range would stop", page, StringComparison.Ordinal);
        Assert.Contains("<td>region us-east1</td>", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Patterns_are_only_in_the_demo()
    {
        await using var api = await StartAsync();
        Assert.DoesNotContain("Patterns", (await api.SendAsync("GET", "/")).Is(200).Text, StringComparison.Ordinal);
        (await api.SendAsync("GET", "/console/patterns")).Is(404);
    }

    [Fact]
    public async Task Only_browsers_without_scripts_are_asked_for_JavaScript()
    {
        await using var api = await StartAsync();
        Assert.Matches("<noscript><p[^>]*>The console needs JavaScript.</p></noscript>", (await api.SendAsync("GET", "/")).Is(200).Text);
    }

    [Fact]
    public async Task Nodes_and_backups_say_what_is_missing()
    {
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var api = await ApiFixture.StartAsync(
            map: static app => app.MapGeoConsole(), services: services => services.AddGeoConsole().AddSingleton(cluster.StoreOf(1)));
        await cluster.ChangeNetworkAsync(static network => network.Partition(WanSide.Nodes(new NodeId(3)), CutDirection.Both));
        await cluster.PauseAsync(TimeSpan.FromSeconds(6));
        var nodes = (await api.SendAsync("GET", "/console/nodes")).Is(200).Text;
        Assert.Contains("1 of 3 nodes does not answer.", nodes, StringComparison.Ordinal);
        Assert.Matches(@"(?s)id=""node-n3"".*Last heard \d+ s ago.*Busiest ranges.*Without those of n3", nodes);

        var backups = (await api.SendAsync("GET", "/console/backups/nowhere")).Is(200).Text;
        Assert.Matches("(?s)No backups are scheduled.*The backups cannot be listed: .*nowhere", backups);
    }

    private static Task<ApiFixture> StartAsync() =>
        ApiFixture.StartAsync(map: static app => app.MapGeoConsole(), services: static services => services.AddGeoConsole());
}
