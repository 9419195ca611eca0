using System.Text.RegularExpressions;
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

    [Theory]
    [Long]
    [InlineData("SELECT 1;\nSELECT 1 / (rides - rides) FROM vehicles;\nSELECT 3", "2 of 3", "Line 2: SELECT 1 /")]
    [InlineData("SELECT 1;\nSELECT 2;\nSELECT missing", "3 of 3", "Line 3: SELECT missing")]
    [InlineData("SELECT 1;\nSELECT 1 / 0", "2 of 2", "Line 2: SELECT 1 /")]
    public async Task Error_names_its_statement(string sql, string statement, string place)
    {
        await using var window = await browser.OpenAsync("sql?db=movr");
        await window.Page.Locator("#sql textarea").FillAsync(sql);
        await window.Page.Keyboard.PressAsync("Control+Enter");
        await Assertions.Expect(window.Page.Locator("#sql-output")).ToContainTextAsync($"Statement {statement} failed.");
        await Assertions.Expect(window.Page.Locator(".place")).ToContainTextAsync(place);
    }

    [Fact]
    public async Task Tables_and_history_fill_the_box_until_the_user_signs_out()
    {
        const string Query = "SELECT * FROM \"vehicles\" LIMIT 100;";
        await using var window = await browser.OpenAsync("sql?db=movr");
        var (page, box, history) = (window.Page, window.Page.Locator("#sql textarea"), window.Page.Locator("#sql-history code"));
        await box.FillAsync("SELECT ");
        await page.Locator("#sql-filter").FillAsync("kind");
        await Assertions.Expect(page.Locator("#sql-table-payments")).ToBeHiddenAsync();
        await page.Locator("#sql-table-vehicles").GetByRole(AriaRole.Button, new() { Name = "kind text" }).ClickAsync();
        await Button(window, "Insert a query of vehicles").ClickAsync();
        await Assertions.Expect(box).ToHaveValueAsync($"SELECT \"kind\";\n\n{Query}");
        await Button(window, "Run selection").ClickAsync();
        await Assertions.Expect(page.Locator("#sql-output")).ToContainTextAsync("BOS-100");
        await Assertions.Expect(history).ToHaveTextAsync([Query]);

        await page.ReloadAsync();
        await history.ClickAsync();
        await Assertions.Expect(box).ToHaveValueAsync(Query);

        // The demo needs no key, so it does not show the button.
        await page.Locator("#sign-out").DispatchEventAsync("click");
        await Assertions.Expect(page.Locator("#sql-history")).ToContainTextAsync("What you run is listed here");
        Assert.Equal(0, await page.EvaluateAsync<int>("sessionStorage.length"));
    }

    [Fact]
    public async Task Plan_is_a_tree_of_the_statement_at_the_cursor()
    {
        const string Statement = "SELECT count(*) /* ; /* ; */ ; */ FROM vehicles WHERE kind NOT IN (';', E'\\';', $a$;$a$)";
        await using var window = await browser.OpenAsync("sql?db=movr");
        var (page, box) = (window.Page, window.Page.Locator("#sql textarea"));
        await box.FillAsync($"SELECT 1; -- ;\n{Statement}; SELECT 1 / 0");
        await box.EvaluateAsync("box => box.setSelectionRange(20, 20)");
        await Button(window, "Explain").ClickAsync();
        await Assertions.Expect(page.Locator(".flow > li > ul .step").Last)
            .ToContainTextAsync(new Regex("^Scan vehicles by primary keyFull scan.*europe-west1.*Filter"));
        await Assertions.Expect(page.Locator(".hops li").First).ToContainTextAsync(new Regex("us-east1 → .* ms$"));
        await Assertions.Expect(page.Locator("#sql-history code")).ToHaveTextAsync([Statement]);
        await Assertions.Expect(page.Locator(".count")).ToHaveCountAsync(0);

        await box.FillAsync("explain analyze SELECT * FROM generate_series(1, 7)");
        await box.PressAsync("Control+Enter");
        await Assertions.Expect(page.Locator(".count")).ToHaveTextAsync(["7 rows"]);
        await Assertions.Expect(page.Locator(".flow dl")).ToContainTextAsync("Estimated7 rowsWork0 rows read, 0 round trips");

        await box.FillAsync("SELECT 1;\nSELECT missing");
        await Button(window, "Analyze").ClickAsync();
        await Assertions.Expect(page.Locator(".place")).ToHaveTextAsync("Line 2: SELECT missing");
        await Assertions.Expect(page.Locator("mark")).ToHaveTextAsync("missing");
    }

    [Theory]
    [Long]
    [InlineData(504, """{"code":"outcome-unknown","detail":"Too late."}""", "The statements may have taken effect.")]
    [InlineData(200, """{"results":[]}""", "Not cancelled.")]
    [InlineData(422, """{"code":"request-cancelled","facts":{"completed":"2"}}""", "The changes of the first 2 statements stay.")]
    public async Task Only_the_answer_tells_the_outcome_of_a_cancellation(int status, string answer, string expected)
    {
        const string NoRows = """{"results":[{"rows":[]}]}""";
        await using var window = await browser.OpenAsync("sql?db=movr");
        var (page, output, write) = (window.Page, window.Page.Locator("#sql-output"), new TaskCompletionSource<IRoute>());
        await page.RouteAsync("**/v1/databases/movr/sql", route => write.TrySetResult(route) ? Task.CompletedTask
            : route.FulfillAsync(new() { ContentType = "application/json", Body = NoRows }));

        // A page that is already open may miss a new route.
        await page.ReloadAsync();
        await page.Locator("#sql textarea").FillAsync("DELETE FROM vehicles WHERE false");
        await page.Keyboard.PressAsync("Control+Enter");
        var held = await write.Task.WaitAsync(TestContext.Current.CancellationToken);
        await Button(window, "Cancel").ClickAsync();
        await Assertions.Expect(output).ToContainTextAsync("The statements may still be running.");
        await held.FulfillAsync(new() { Status = status, ContentType = "application/json", Body = answer });
        await Assertions.Expect(output).ToContainTextAsync(expected);
    }

    private static ILocator Button(Window window, string name) => window.Page.GetByRole(AriaRole.Button, new() { Name = name }).First;
}
