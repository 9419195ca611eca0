using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using OrleansGeo.Cli;
using OrleansGeo.Demo;
using OrleansGeo.Tests.Api.Demo;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>
/// During faults the console says only what it has read or measured. Each test has a demo of its own, which rebuilds no replica by itself.
/// </summary>
[Long]
[Collection(SharedBrowser.Name)]
public sealed class FaultPageTests(BrowserFixture browser) : IAsyncLifetime
{
    private readonly DemoFixture _demo = new() { TimeUntilDead = TimeSpan.FromHours(1) };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _demo.InitializeAsync();
        using var client = new DemoClient();
        await Movr.EnsureAsync(_demo.Host, client, Cancellation);
    }

    public ValueTask DisposeAsync() => _demo.DisposeAsync();

    [Fact]
    public async Task Outage_is_measured_while_another_page_is_open()
    {
        await using var window = await OpenMapAsync();
        await window.GoAsync("survival");
        await CrashAsync("region", "us-west1");
        await Expect(window.Page.Locator(".surv")).ToContainTextAsync("already down");

        // Both remaining regions write the row of the lost one again, so the outage has ended.
        await UntilBeatsAsync("us-west1", 12);
        await window.GoAsync("map");
        await Expect(window.Page.Locator(".stats b").First).ToHaveTextAsync(new Regex(@"^[\d.]+ s$"));
    }

    [Fact]
    public async Task Crash_of_a_node_claims_no_rebuild_and_keeps_the_focus()
    {
        await using var window = await OpenMapAsync("?region=us-east1&node=n1");
        var page = window.Page;
        await page.GetByRole(AriaRole.Button, new() { Name = "Crash n1" }).PressAsync("Enter");
        await window.TitleAsync("n1 is down.");
        await Expect(page.Locator(".lead p")).ToContainTextAsync(new Regex(@"\d+ ranges lack a replica until it is back or rebuilt\."));
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Start n1 again" })).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Measurements_continue_while_the_map_is_closed()
    {
        // A row gets at most nine increments a second, so these outlast the ten seconds for which a load without a viewer runs.
        const int Beats = 110;
        await using var window = await OpenMapAsync();
        await CrashAsync("node", "n9");
        await window.TitleAsync("n9 is down.");
        var before = await AcknowledgedAsync();
        foreach (var page in (string[])["survival", "patterns"])
        {
            await window.GoAsync(page);
            await UntilBeatsAsync("us-east1", Beats);
        }

        await window.GoAsync("map");
        Assert.InRange(await AcknowledgedAsync(), before + (2 * Beats), long.MaxValue);
        await Expect(window.Page.Locator(".stats")).Not.ToContainTextAsync(new Regex("so far|not measured"));

        async Task<long> AcknowledgedAsync()
        {
            var text = await window.Page.Locator(".stats b").Last.InnerTextAsync();
            Assert.StartsWith("0 of ", text, StringComparison.Ordinal);
            return long.Parse(text["0 of ".Length..], CultureInfo.InvariantCulture);
        }
    }

    [Fact]
    public async Task Loss_of_any_one_node_shows_the_worst_case()
    {
        // Each range has a voter on each node of its home. So the next loss stops one range in the east, but two in the west.
        await CreateZonalAsync("zonal", """
            CREATE TABLE east (id int PRIMARY KEY);
            CREATE TABLE west1 (id int PRIMARY KEY) LOCALITY REGIONAL BY TABLE IN "us-west1";
            CREATE TABLE west2 (id int PRIMARY KEY) LOCALITY REGIONAL BY TABLE IN "us-west1"
            """);
        await using var window = await browser.OpenAsync("survival", at: _demo.Host.UrlText);
        var anyNode = window.Page.Locator(".surv tr", new() { HasText = "zonal" }).Locator("td").Nth(1);
        await CrashAsync("node", "n1");
        await Expect(anyNode).ToHaveTextAsync("1 range would stop");
        await CrashAsync("node", "n4");
        await Expect(anyNode).ToHaveTextAsync("2 ranges would stop");
    }

    [Theory]
    [InlineData("n1", "n2")]
    [InlineData("n1", "n2", "n3")]
    public async Task Advice_for_lost_zones_makes_their_table_work_again(params string[] nodes)
    {
        const string Rows = "/v1/databases/it's%20local/tables/t/rows";
        await CreateZonalAsync("it's local", "CREATE TABLE t (id int PRIMARY KEY)");
        await using var window = await browser.OpenAsync("survival", at: _demo.Host.UrlText);
        foreach (var node in nodes)
        {
            await CrashAsync("node", node);
        }

        await Expect(window.Page.Locator("#rebuild .command")).ToHaveCountAsync(nodes.Length + 1);
        await RunAsync(await window.Page.Locator("#rebuild").InnerTextAsync());
        await _demo.UntilAsync(_demo.At(Rows), static reply => reply.IsSuccessStatusCode);
        await Expect(window.Page.Locator("#stopped")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Advice_for_two_lost_regions_has_only_a_command_that_works_without_system_data()
    {
        await using var window = await browser.OpenAsync("survival", at: _demo.Host.UrlText);
        await CrashAsync("region", "us-west1");
        await CrashAsync("region", "europe-west1");
        await Expect(window.Page.Locator("#stopped")).ToContainTextAsync("no command can change a node or a database now");
        await RunAsync(await window.Page.Locator("#stopped code").InnerTextAsync());
        await window.TitleAsync("You can lose");
    }

    [Fact]
    public async Task Leader_moves_only_within_its_region_and_the_panel_says_why()
    {
        await using var window = await browser.OpenAsync("ranges", at: _demo.Host.UrlText);
        var panel = window.Page.Locator("#chosen-range");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "movr.payments" }).ClickAsync();
        await Expect(panel).ToContainTextAsync("would hand the range back at once: it is led from us-east1, the home of its rows.");
        await Expect(panel.GetByRole(AriaRole.Button, new() { NameRegex = new("n[4-9]") })).ToHaveCountAsync(0);
        var move = panel.GetByRole(AriaRole.Button, new() { NameRegex = new("Let n[1-3] lead") }).First;
        var answer = await window.Page.RunAndWaitForResponseAsync(() => move.ClickAsync(), "**/transfer-leader");
        var range = (await answer.JsonAsync())!.Value;
        await Expect(window.Toast).ToContainTextAsync($"Range {range.GetProperty("id")} is led by {range.GetProperty("leaseholder")}.");
    }

    private static async Task RunAsync(string commands)
    {
        using var shell = new Shell(commands);
        Assert.True(await shell.EndAsync() == 0, $"{commands}\n{shell.Output}");
    }

    // Returns when each region has been answered, so that the load sees the next fault.
    private async Task<Window> OpenMapAsync(string choices = "")
    {
        var window = await browser.OpenAsync($"map{choices}", at: _demo.Host.UrlText);
        await Expect(window.Page.Locator(".pulsechart .value").Last).ToContainTextAsync("ms");
        return window;
    }

    private async Task CrashAsync(string kind, string name)
    {
        using var crashed = await _demo.FaultAsync($$$"""{"crash":{"{{{kind}}}":"{{{name}}}"}}""");
        Assert.Equal(HttpStatusCode.OK, crashed.StatusCode);
    }

    // Creates a database that is at home in us-east1 and survives a zone.
    private async Task CreateZonalAsync(string name, string sql)
    {
        string[] regions = ["us-east1", "us-west1"];
        await SendAsync("/v1/databases", new { name, primaryRegion = regions[0], regions });
        await SendAsync($"/v1/databases/{Uri.EscapeDataString(name)}/sql", new { sql });
        await _demo.UntilAsync(_demo.At("/v1/cluster/health"), static reply => reply.IsSuccessStatusCode);
    }

    private async Task SendAsync(string path, object body)
    {
        using var response = await _demo.Http.PostAsJsonAsync(_demo.At(path), body, Cancellation);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Cancellation));
    }

    private async Task UntilBeatsAsync(string home, int more)
    {
        var row = _demo.At($"{Movr.Database}/tables/pulse/rows/{home}");
        var first = await BeatsAsync();
        await Eventually.GetAsync($"the load has added {more} to the row of {home}", BeatsAsync, beats => beats >= first + more);

        async Task<long> BeatsAsync() =>
            JsonElement.Parse(await _demo.UntilAsync(row, static reply => reply.IsSuccessStatusCode)).GetProperty("beats").GetInt64();
    }

    /// <summary>Runs commands as a user pastes them. It stops at the first one that fails.</summary>
    private sealed class Shell(string commands) : ProductProcess("the advice", StartOf(commands), TimeSpan.FromMinutes(3))
    {
        // The copy of the program beside the tests lacks the libraries that these take from ASP.NET Core.
        private static ProcessStartInfo StartOf(string commands) =>
            new("bash", ["-ec", $"geo() {{ dotnet exec --runtimeconfig \"$RUNTIME\" \"$PROGRAM\" \"$@\"; }}\n{commands}"])
            {
                Environment =
                {
                    ["RUNTIME"] = Path.ChangeExtension(typeof(Shell).Assembly.Location, "runtimeconfig.json"),
                    ["PROGRAM"] = typeof(GeoCli).Assembly.Location,
                    ["no_proxy"] = "127.0.0.1",
                },
            };
    }
}
