using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The page with the rows of a table shows and stores what the user means.</summary>
[Collection(SharedBrowser.Name)]
public sealed class RowPageTests(BrowserFixture browser)
{
    [Fact]
    public async Task Later_page_shows_the_newest_rows()
    {
        await using var window = await OpenAsync("paged", """
            CREATE TABLE paged (id int PRIMARY KEY, note text); INSERT INTO paged SELECT i, 'old' FROM generate_series(1, 103) i
            """);
        var rows = window.Page.Locator(".rows tbody tr");
        await window.Link("Next rows").ClickAsync();
        await window.Link("102").ClickAsync();
        await window.AnswerAsync(window.Button("Delete"));
        await Expect(rows).ToHaveTextAsync([new Regex(@"101\s*old"), new Regex(@"103\s*old")]);
        await window.Link("101").ClickAsync();
        foreach (var note in (string[])["new", "newer"])
        {
            await window.Page.GetByLabel("note").FillAsync(note);
            await window.Button("Save").ClickAsync();
            await Expect(rows.First.Locator("td").Last).ToHaveTextAsync(note);
            await Expect(window.Page.Locator("[aria-busy]")).ToHaveCountAsync(0);
        }

        await window.Page.ReloadAsync();
        await Expect(rows).ToHaveTextAsync([new Regex(@"101\s*newer"), new Regex(@"103\s*old")]);
        await Expect(window.Page.Locator("#row-facts")).ToContainTextAsync(new Regex("(?s)rows 101 to 102.*the newest state"));
        await window.Link("Previous rows").ClickAsync();
        await Expect(rows).ToHaveCountAsync(100);
    }

    [Fact]
    public async Task Editor_tells_null_from_an_empty_string_and_offers_the_labels_of_an_enum()
    {
        await using var window = await OpenAsync("moods", """
            CREATE TYPE mood AS ENUM ('sad', 'it''s, (ok)', 'null');
            CREATE TABLE moods (id int PRIMARY KEY, note text, feeling mood, fine bool);
            INSERT INTO moods VALUES (1, 'a', 'sad', true)
            """);
        var (note, feeling) = (window.Page.GetByLabel("note"), window.Page.GetByLabel("feeling"));
        var isNull = window.Page.GetByRole(AriaRole.Checkbox);
        await window.Link("1").ClickAsync();
        await Expect(feeling.Locator("option")).ToHaveTextAsync(["(null)", "sad", "it's, (ok)", "null"]);
        await isNull.CheckAsync();
        await feeling.SelectOptionAsync(new SelectOptionValue { Label = "(null)" });
        await SaveAsync("[[null,null,true]]");

        await isNull.UncheckAsync();
        await feeling.SelectOptionAsync(new SelectOptionValue { Index = 3 });
        await window.Page.GetByLabel("fine").SelectOptionAsync("false");
        await SaveAsync("""[["","null",false]]""");

        await isNull.CheckAsync();
        await note.FillAsync("b");
        await feeling.SelectOptionAsync(new SelectOptionValue { Index = 2 });
        await SaveAsync("""[["b","it's, (ok)",false]]""");

        async Task SaveAsync(string expected)
        {
            await window.Page.RunAndWaitForResponseAsync(() => window.Button("Save").ClickAsync(), "**/rows/1");
            await Expect(window.Page.Locator("[aria-busy]")).ToHaveCountAsync(0);
            Assert.Equal(expected, await browser.QueryAsync("SELECT note, feeling, fine FROM moods"));
        }
    }

    [Fact]
    [Long]
    public async Task New_row_gets_defaults_nulls_and_empty_strings_in_columns_of_any_name()
    {
        await using var window = await OpenAsync("kinds", """
            CREATE TABLE kinds (id int PRIMARY KEY, dataset text DEFAULT 'x', elements text DEFAULT 'y', children text, attributes text)
            """);
        await window.Link("Add a row").ClickAsync();
        await window.Page.GetByLabel("id, integer").FillAsync("1");
        await window.Page.Locator("#field-elements").GetByRole(AriaRole.Checkbox).CheckAsync();
        await window.Page.Locator("#field-children").GetByRole(AriaRole.Checkbox).UncheckAsync();
        await window.Button("Add the row").ClickAsync();
        await Expect(window.Toast).ToContainTextAsync("The row was added.");
        Assert.Equal("""[[1,"x",null,"",null]]""", await browser.QueryAsync("TABLE kinds"));
    }

    [Fact]
    [Long]
    public async Task Download_as_CSV_has_the_values_as_they_are()
    {
        await using var window = await OpenAsync("phones", """
            CREATE TABLE phones (id int PRIMARY KEY, phone text); INSERT INTO phones VALUES (1, '+33 1 23')
            """);
        Assert.Equal("id,phone\n1,+33 1 23\n", await window.DownloadAsync(window.Button("Download as CSV")));
    }

    [Theory]
    [Long]
    [InlineData(390, "tables/movr/rides/rows", ".rows td a", "#row-editor h2")]
    [InlineData(390, "ranges", ".mx td a", "#chosen-range h2")]
    [InlineData(1280, "ranges", ".mx td a", "#chosen-range h2")]
    public async Task Panel_opens_inside_the_window_and_gives_the_focus_back(int width, string page, string links, string title)
    {
        await using var window = await browser.OpenAsync(page, width, height: 500);
        var link = window.Page.Locator(links).First;
        await link.ClickAsync();
        await Expect(window.Page.Locator(title)).ToBeInViewportAsync(new() { Ratio = 1 });
        await window.Page.Keyboard.PressAsync("Escape");
        await Expect(link).ToBeFocusedAsync();
        await Expect(link).ToBeInViewportAsync();
    }

    private async Task<Window> OpenAsync(string table, string sql)
    {
        var window = await browser.OpenAsync("patterns");
        await browser.ExecuteAsync(sql);
        await window.GoAsync($"tables/movr/{table}/rows");
        return window;
    }
}
