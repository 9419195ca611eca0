using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The page for SQL in the console.</summary>
[Collection(SharedBrowser.Name)]
public sealed class SqlPageTests(BrowserFixture browser)
{
    [Fact]
    public async Task Box_shows_results_as_text_and_marks_an_error()
    {
        await using var window = await browser.OpenAsync("sql?db=movr", width: 390);
        var (box, output) = (window.Page.Locator("#sql textarea"), window.Page.Locator("#sql-output"));
        await RunAsync("""
            SELECT '<img src=x>' AS "<b>", NULL AS a, 'null' AS b, 9007199254740993 AS n;
            DELETE FROM vehicles WHERE false;
            SELECT * FROM generate_series(1, 1001);
            """);
        await Assertions.Expect(output.Locator(".paid b")).ToHaveTextAsync(["SELECT 1", "DELETE 0", "SELECT 1001"]);
        await Assertions.Expect(output.Locator("table").First.Locator("th, td"))
            .ToHaveTextAsync(["<b>", "a", "b", "n", "<img src=x>", "null", "null", "9007199254740993"]);
        await Assertions.Expect(output.Locator(".null")).ToHaveCountAsync(1);
        await Assertions.Expect(output.Locator("table").Last.Locator("td")).ToHaveCountAsync(1_000);
        await Assertions.Expect(output).ToContainTextAsync("round trip");
        Assert.True(await window.Page.EvaluateAsync<int>("document.documentElement.scrollWidth") <= 390);

        const string Wrong = "SELECT '😀',\n  missing FROM vehicles";
        await RunAsync(Wrong);
        await Assertions.Expect(output.Locator("mark")).ToHaveTextAsync("missing");
        await Assertions.Expect(output).ToContainTextAsync("SQLSTATE 42703");

        await window.Page.Locator("#nav [data-page=tables]").ClickAsync();
        await window.TitleAsync("tables");
        await window.Page.Keyboard.PressAsync("q");
        await Assertions.Expect(box).ToHaveValueAsync(Wrong);

        async Task RunAsync(string sql)
        {
            await box.FillAsync(sql);
            await box.PressAsync("Control+Enter");
        }
    }
}
