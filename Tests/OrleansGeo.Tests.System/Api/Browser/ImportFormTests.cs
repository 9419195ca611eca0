using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>An import in the console says what it will do and what it has done.</summary>
[Collection(SharedBrowser.Name)]
public sealed class ImportFormTests(BrowserFixture browser)
{
    [Fact]
    public async Task File_with_some_columns_keeps_the_others_and_the_check_and_the_report_say_so()
    {
        await using var window = await browser.OpenAsync("patterns");
        var report = window.Page.Locator(".report");
        await browser.ExecuteAsync("""
            CREATE TABLE guests (id int PRIMARY KEY, name text, city text, a int, b int, c int, d int, e int);
            INSERT INTO guests VALUES (1, 'Ann', 'Oslo', 1, 2, 3, 4, 5)
            """);
        await window.GoAsync("tables/movr/guests/rows?new=import");
        await window.ChooseFileAsync("id;city\n1;Rome\n2;Bern\n3;Graz\n");
        await window.Button("Check it").ClickAsync();
        await Expect(report).ToContainTextAsync("Columns in the file: id (int64, key), city (string).");
        await Expect(report).ToContainTextAsync("The file lacks the columns name, a, b, c, d, e. Existing rows keep these values");

        await window.Button("Import it").ClickAsync();
        await Expect(report).ToContainTextAsync("3 rows written, 0 failed. 2 rows added, 1 existing row changed.");
        Assert.Equal("""[[1,"Ann","Rome",1,2,3,4,5]]""", await browser.QueryAsync("SELECT * FROM guests WHERE id = 1"));
    }

    [Fact]
    public async Task Name_of_an_existing_table_is_refused_for_a_new_one()
    {
        await using var window = await browser.OpenAsync("tables/movr?new=import");
        await browser.ExecuteAsync("CREATE TABLE taken (id int PRIMARY KEY)");
        await window.ChooseFileAsync("id\n1\n");
        await window.Page.GetByLabel("Name of the new table").FillAsync("taken");
        await window.Button("Import it").ClickAsync();
        await Expect(window.Refusal).ToContainTextAsync("The table taken exists already.");
        Assert.Equal("[]", await browser.QueryAsync("TABLE taken"));
        await window.Link("import into that table").ClickAsync();
        await window.TitleAsync("movr.taken");
        await Expect(window.Button("Import it")).ToBeVisibleAsync();
    }

    [Fact]
    [Long]
    public async Task Import_that_a_fault_has_stopped_continues_with_its_key()
    {
        const string Stopped = """{"problem":{"status":507,"retryable":true,"detail":"The disk is full.","facts":{"written":"1000"}}}""";
        var keys = new List<string>();
        await using var window = await browser.OpenAsync("patterns", route: ("/rows:import*", StopOnceAsync));
        var report = window.Page.Locator(".report");
        await browser.ExecuteAsync("CREATE TABLE visits (id int PRIMARY KEY)");
        await window.GoAsync("tables/movr/visits/rows?new=import");
        await window.ChooseFileAsync("id\n1\n");
        await window.Button("Import it").ClickAsync();
        await Expect(report).ToContainTextAsync("The disk is full.");
        await Expect(window.Page.Locator("form[aria-busy]")).ToHaveCountAsync(0);
        var advice = await report.TextContentAsync();

        await window.Button("Import it").ClickAsync();

        await Expect(report).ToContainTextAsync("1 row written");
        Assert.Equal([keys[0], keys[0]], keys);
        Assert.Contains("Import the same file again: no row is written twice.", advice, StringComparison.Ordinal);

        Task StopOnceAsync(IRoute route)
        {
            keys.Add(route.Request.Headers["idempotency-key"]);
            return keys.Count > 1 ? route.ContinueAsync()
                : route.FulfillAsync(new() { ContentType = "application/x-ndjson", Body = Stopped + "\n" });
        }
    }

    [Fact]
    [Long]
    public async Task Every_failed_line_can_be_seen()
    {
        await using var window = await browser.OpenAsync("patterns");
        await browser.ExecuteAsync("CREATE TABLE counts (id int PRIMARY KEY, n int)");
        await window.GoAsync("tables/movr/counts/rows?new=import");
        await window.ChooseFileAsync("id,n\n0,0\n" + string.Concat(Enumerable.Range(1, 1_200).Select(static id => $"{id},many\n")));
        await window.Button("Import it").ClickAsync();
        await Expect(window.Page.Locator(".report")).ToContainTextAsync("Line 1002: ");
        var all = await window.DownloadAsync(window.Page.GetByRole(AriaRole.Button, new() { Name = "1,200 failures" }));
        Assert.Equal(Enumerable.Range(3, 1_200).Select(static line => $"Line {line}"), all.TrimEnd().Split('\n').Select(Head));

        static string Head(string line) => line.Split(':')[0];
    }
}
