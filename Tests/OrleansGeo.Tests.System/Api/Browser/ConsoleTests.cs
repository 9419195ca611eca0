using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The console as its users see it, in a real browser.</summary>
[Collection(SharedBrowser.Name)]
public sealed class ConsoleTests(BrowserFixture browser)
{
    private const string Vehicle = "/v1/databases/movr/tables/vehicles/rows/BOS-100";
    private const string Tables = "/v1/databases/movr/tables";
    private const string Time = @"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC";

    [Fact]
    public async Task Map_shows_a_lost_region_and_its_return_without_a_reload()
    {
        await using var window = await browser.OpenAsync();
        await window.TitleAsync("All 9 nodes are up.");
        Assert.Equal(9, await window.Page.Locator(".node").CountAsync());
        await Assertions.Expect(window.Page.Locator(".pulsechart .value").Last).ToContainTextAsync("ms");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Crash us-east1" }).ClickAsync();
        await window.TitleAsync("us-east1 is down. The others took over.");
        await Assertions.Expect(window.Page.Locator(".lead p")).ToContainTextAsync(new Regex("^[1-9][0-9]* ranges found new leaders"));
        await Assertions.Expect(window.Page.Locator(".log")).ToContainTextAsync("0.0 sus-east1 crashed");
        await Assertions.Expect(window.Page.Locator(".stats")).ToContainTextAsync("acknowledged writes are missing");
        Assert.StartsWith("0 of", await window.Page.Locator(".stats b").Last.InnerTextAsync(), StringComparison.Ordinal);
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Repair everything" }).ClickAsync();
        await window.TitleAsync("All 9 nodes are up.");
        await browser.Demo.HealAsync();
    }

    [Fact]
    public async Task Row_is_changed_and_a_concurrent_change_is_reported()
    {
        await using var window = await browser.OpenAsync("tables/movr/vehicles/rows?prefix=BOS-100");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "BOS-100" }).ClickAsync();
        var kind = window.Page.GetByLabel("kind");
        await kind.FillAsync("tandem");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Assertions.Expect(window.Page.Locator("tbody")).ToContainTextAsync("tandem");
        Assert.Equal("tandem", await KindAsync());

        using var other = await browser.Demo.Http.PatchAsJsonAsync(
            browser.Demo.At(Vehicle), new { kind = "bike" }, TestContext.Current.CancellationToken);
        Assert.True(other.IsSuccessStatusCode);
        await kind.FillAsync("unicycle");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Assertions.Expect(window.Page.Locator("#row-editor .note")).ToContainTextAsync("changed this row");
        Assert.Equal("unicycle", await kind.InputValueAsync());
        Assert.Equal("bike", await KindAsync());
    }

    [Fact]
    public async Task Requests_of_the_rows_page_are_listed_with_their_cost_and_curl_line()
    {
        await using var window = await browser.OpenAsync("tables/movr/vehicles/rows?in=us-west1&read=stale&row=LOS-106");
        await window.Page.GetByLabel("rides").FillAsync("41");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        var requests = window.Page.Locator("#requests li");
        await Assertions.Expect(requests).ToHaveCountAsync(3);
        await Assertions.Expect(requests.Nth(1)).ToContainTextAsync(new Regex("PATCH rows/LOS-106.*ms.*200 at .*us-east1 → us-west1"));

        // The lines do the same again when they are pasted into a shell.
        using var read = await RepeatAsync(0);
        Assert.Equal("bounded;max-ms=10000", Assert.Single(read.Headers.GetValues("Geo-Effective-Consistency")));
        Assert.Contains("LOS-106", await read.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
        using var changed = await RepeatAsync(1);
        Assert.Equal(HttpStatusCode.PreconditionFailed, changed.StatusCode);

        async Task<HttpResponseMessage> RepeatAsync(int request) => await browser.Demo.Http.SendAsync(
            CurlLine.Parse(await requests.Nth(request).Locator("code").TextContentAsync() ?? "").ToRequest());
    }

    [Fact]
    public async Task Forms_create_a_table_and_an_index_and_show_refusals_beside_their_field()
    {
        await using var window = await browser.OpenAsync("tables/movr?new=table");
        var (page, refusal) = (window.Page, window.Page.Locator(".refused"));
        var columns = page.GetByLabel("Column", new() { Exact = true });
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("stations");
        await columns.Nth(1).FillAsync("number of docks".PadRight(64, 's'));
        await columns.Nth(2).FillAsync("city");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create the table" }).ClickAsync();
        await Assertions.Expect(page.Locator(".column:has([aria-invalid]) + .refused")).ToContainTextAsync("number of docks");
        await Assertions.Expect(columns.Nth(1)).ToHaveAttributeAsync("aria-invalid", "true");
        await columns.Nth(1).FillAsync("docks");
        await page.GetByLabel("Type").Nth(1).SelectOptionAsync("int64");
        var shown = CurlLine.Parse(await page.Locator(".sent").TextContentAsync() ?? "");
        var sent = await page.RunAndWaitForRequestAsync(
            () => page.GetByRole(AriaRole.Button, new() { Name = "Create the table" }).ClickAsync(),
            static request => request.Method == "POST");
        Assert.Equal((shown.Address.AbsoluteUri, shown.Data), (sent.Url, sent.PostData));

        await window.TitleAsync("stations");
        await page.GetByRole(AriaRole.Link, new() { Name = "Add an index" }).ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("by-docks");
        await page.GetByLabel("Columns, in their order").FillAsync("docks, size");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add the index" }).ClickAsync();
        await Assertions.Expect(page.Locator("label:has([name=columns]) + .refused")).ToContainTextAsync("size");
        await page.GetByLabel("Columns, in their order").FillAsync("docks, city");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add the index" }).ClickAsync();
        await Assertions.Expect(window.Started).ToContainTextAsync(new Regex("(?s)by-docks.*done"));
        await Assertions.Expect(page.Locator(".cols tr", new() { HasText = "by-docks" })).ToContainTextAsync("ready");
        await Assertions.Expect(refusal).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Failed_operation_says_why()
    {
        await using var window = await browser.OpenAsync("operations");
        using var begun = await browser.Demo.Http.PostAsJsonAsync(
            browser.Demo.At("/v1/databases/movr/tables/vehicles/indexes"),
            new { name = "one-kind", columns = new[] { "kind" }, unique = true }, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.Accepted, begun.StatusCode);
        var operation = window.Page.Locator(".op", new() { HasText = "one-kind" });
        await Assertions.Expect(operation.Locator(".alarm")).ToContainTextAsync("have the same kind");
    }

    [Fact]
    public async Task Cost_of_a_new_row_is_not_that_of_a_refusal()
    {
        await using var window = await browser.OpenAsync("operations");
        await PostAsync("", """
            {"name":"logins","primaryKey":["id"],"columns":[{"name":"id","type":"int64"},{"name":"email","type":"string"}],
             "indexes":[{"name":"by-email","columns":["lower(email)"],"unique":true}]}
            """);
        await PostAsync("/logins/rows", """{"id":1,"email":"ann@example.com"}""");

        // The grid reads nearby replicas. They have the row once a stale read finds it.
        var stale = browser.Demo.At("n4", $"{Tables}/logins/rows");
        using var http = new HttpClient { DefaultRequestHeaders = { { "Geo-Consistency", "bounded;max-ms=10000" } } };
        await Eventually.GetAsync(
            "a stale read finds the row",
            () => http.GetStringAsync(stale),
            static rows => rows.Contains("ann@example.com", StringComparison.Ordinal));

        await window.Page.EvaluateAsync("location.hash = '#/tables/movr/logins'");
        await Assertions.Expect(window.Page.Locator("a[href$='us-west1.insert'] small")).ToContainTextAsync("round trips");
    }

    [Fact]
    public async Task Dropped_tables_are_listed_and_brought_back()
    {
        await using var window = await browser.OpenAsync("ranges");
        var page = window.Page;
        for (var i = 0; i < 2; i++)
        {
            await PostAsync("", """{"name":"notes","primaryKey":["id"],"columns":[{"name":"id","type":"string"}]}""");
            using var dropped = await browser.Demo.Http.DeleteAsync(
                browser.Demo.At($"{Tables}/notes"), TestContext.Current.CancellationToken);
            Assert.True(dropped.IsSuccessStatusCode);
        }

        await Assertions.Expect(page.GetByRole(AriaRole.Link, new() { NameRegex = new(@"notes@\d+ \(dropped\)") })).ToHaveCountAsync(2);
        await page.EvaluateAsync("location.hash = '#/tables/movr'");
        await Assertions.Expect(page.Locator("#dropped td:nth-child(3)").First).ToHaveTextAsync(new Regex(Time));
        await page.GetByRole(AriaRole.Button, new() { Name = "Bring back notes" }).First.ClickAsync();
        await window.TitleAsync("notes");

        await page.EvaluateAsync("location.hash = '#/tables/movr'");
        await page.GetByLabel("New name").FillAsync("older-notes");
        await page.GetByRole(AriaRole.Button, new() { Name = "Bring back", Exact = true }).ClickAsync();
        await window.TitleAsync("older-notes");
    }

    [Fact]
    public async Task Operation_shows_its_moment_as_a_time()
    {
        await using var window = await browser.OpenAsync("operations");
        await PostAsync("/payments/copy", """{"name":"archive"}""");
        await Assertions.Expect(window.Page.Locator(".op h2", new() { HasText = "archive" }))
            .ToHaveTextAsync(new Regex($"^Copy payments as of {Time} to archive$"));
    }

    [Fact]
    public async Task Typed_text_stays_with_its_row()
    {
        await using var window = await browser.OpenAsync("tables/movr/vehicles/rows?in=us-west1&row=LOS-100");
        await window.Page.GetByLabel("kind").FillAsync("tandem");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "LOS-103" }).ClickAsync();
        await Assertions.Expect(window.Page.Locator("#row-editor h2")).ToHaveTextAsync("LOS-103");
        await Assertions.Expect(window.Page.GetByLabel("kind")).ToHaveValueAsync("bike");
    }

    [Fact]
    public async Task Page_returns_after_one_that_does_not_exist()
    {
        await using var window = await browser.OpenAsync("survival");
        await window.TitleAsync("You can lose");
        await window.Page.EvaluateAsync("location.hash = '#/nothing'");
        await Assertions.Expect(window.Page.Locator("#trouble")).Not.ToBeEmptyAsync();
        await window.Page.Keyboard.PressAsync("2");
        await window.TitleAsync("You can lose");
        await Assertions.Expect(window.Page.Locator("#trouble")).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Wrong_value_is_reported_beside_the_form()
    {
        await using var window = await browser.OpenAsync("tables/movr/vehicles/rows?prefix=BOS-103&row=BOS-103");
        await window.Page.GetByLabel("rides").FillAsync("many");
        await window.Page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Assertions.Expect(window.Page.Locator("#row-editor .note")).ToContainTextAsync("rides");
        await Assertions.Expect(window.Page.GetByLabel("rides")).ToHaveAttributeAsync("aria-invalid", "true");
    }

    [Fact]
    public async Task Keyboard_alone_reaches_pages_tables_and_regions()
    {
        await using var window = await browser.OpenAsync();
        var keyboard = window.Page.Keyboard;
        await window.TitleAsync("All 9 nodes are up.");
        await keyboard.PressAsync("2");
        await window.TitleAsync("You can lose any one region now.");
        await keyboard.PressAsync("/");
        await keyboard.TypeAsync("payments rows");
        await Assertions.Expect(window.Page.Locator("#palette li")).ToHaveCountAsync(1);
        await keyboard.PressAsync("Enter");
        await window.TitleAsync("payments");
        await keyboard.PressAsync("1");
        await window.Page.Locator("#region-us-west1").FocusAsync();
        await keyboard.PressAsync("Enter");
        await Assertions.Expect(window.Page.Locator(".side")).ToContainTextAsync("us-west1 leads");
    }

    [Fact]
    public async Task Metrics_show_requests_over_time_and_between_regions()
    {
        await using var window = await browser.OpenAsync("metrics");
        await window.TitleAsync("requests a second, none failed.");
        var europe = window.Page.Locator("#traffic tbody tr").Filter(new() { HasText = "europe-west1" });
        await Assertions.Expect(europe.Locator("td").First).ToHaveTextAsync(new Regex("^[1-9]"));
        await Assertions.Expect(window.Page.Locator("#rates .line")).ToHaveCountAsync(3);
        await Assertions.Expect(window.Page.Locator("#latencies .line").First).ToHaveAttributeAsync("d", new Regex("^M.*L"));

        var traffic = await browser.Demo.Http.GetFromJsonAsync<JsonElement>(
            browser.Demo.At("n7", "/v1/traffic"), TestContext.Current.CancellationToken);
        var pairs = traffic.GetProperty("regions").EnumerateArray().ToArray();
        Assert.All(pairs, static pair => Assert.Equal("europe-west1", pair.GetProperty("from").GetString()));
        Assert.Contains(pairs, static pair =>
            pair.GetProperty("to").GetString() == "us-east1" && pair.GetProperty("perSecond").GetDouble() > 0);
    }

    [Fact]
    public async Task Patterns_have_a_row_and_a_timeline_each()
    {
        await using var window = await browser.OpenAsync("patterns");
        await Assertions.Expect(window.Page.Locator(".patterns tbody tr")).ToHaveCountAsync(10);
        await Assertions.Expect(window.Page.Locator(".patterns tbody tr").Last).ToContainTextAsync("Consensus, region goal");

        // Decoding fails for a picture that is missing or damaged.
        var pictures = await window.Page.EvaluateAsync<int>(
            "Promise.all([...document.querySelectorAll('.timeline img')].map(picture => picture.decode())).then(all => all.length)");
        Assert.Equal(10, pictures);
    }

    [Theory]
    [Long]
    [InlineData("map")]
    [InlineData("survival")]
    [InlineData("tables/movr/payments")]
    [InlineData("tables/movr/vehicles/rows")]
    [InlineData("operations")]
    [InlineData("ranges")]
    [InlineData("metrics")]
    public async Task Page_of_a_phone_has_both_themes(string page)
    {
        await using var light = await browser.OpenAsync(page, width: 390, height: 844);
        await using var dark = await browser.OpenAsync(page, width: 390, height: 844, isDark: true);
        await Assertions.Expect(light.Page.Locator("#content h1").First).ToBeVisibleAsync();
        await Assertions.Expect(dark.Page.Locator("#content h1").First).ToBeVisibleAsync();
        const string Background = "getComputedStyle(document.documentElement).backgroundColor";
        Assert.NotEqual(await light.Page.EvaluateAsync<string>(Background), await dark.Page.EvaluateAsync<string>(Background));
    }

    [Theory]
    [Long]
    [InlineData(390)]
    [InlineData(700)]
    [InlineData(701)]
    [InlineData(768)]
    [InlineData(830)]
    [InlineData(961)]
    [InlineData(1000)]
    [InlineData(1141)]
    [InlineData(1241)]
    [InlineData(1280)]
    public async Task Window_of_any_width_needs_no_horizontal_scrolling(int width)
    {
        await using var window = await browser.OpenAsync("map", width);
        string[] pages =
        [
            "map", "survival", "tables", "tables/movr/payments", "tables/movr/vehicles/rows", "tables/movr/vehicles/columns", "operations",
            "ranges", "metrics", "nodes", "backups", "backups/local?new=backup", "objects/movr", "patterns", "sql?db=movr", "sessions",
            "statements?db=movr",
        ];
        foreach (var page in pages)
        {
            await window.Page.EvaluateAsync($"location.hash = '#/{page}'");
            await Assertions.Expect(window.Page.Locator("#page")).ToHaveAttributeAsync("data-shown", page);
            Assert.True(await window.Page.EvaluateAsync<int>("document.documentElement.scrollWidth") <= width, page);
        }

        // Only on a phone may the bar of pages scroll.
        Assert.True(width <= 700 || await window.Page.Locator("#nav").EvaluateAsync<bool>("nav => nav.scrollWidth <= nav.clientWidth"));
    }

    private async Task PostAsync(string path, string json)
    {
        using var response = await browser.Demo.Http.PostAsJsonAsync(
            browser.Demo.At(Tables + path), JsonElement.Parse(json), TestContext.Current.CancellationToken);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    private async Task<string?> KindAsync() =>
        (await browser.Demo.Http.GetFromJsonAsync<JsonElement>(browser.Demo.At(Vehicle))).GetProperty("kind").GetString();
}
