using System.Collections.Concurrent;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>Buttons and forms act on what the user sees, once.</summary>
[Collection(SharedBrowser.Name)]
public sealed class ActionTests(BrowserFixture browser)
{
    [Fact]
    public async Task Statement_runs_in_the_chosen_database_after_a_visit_to_other_pages()
    {
        const string Delete = "DELETE FROM entries";
        await using var window = await browser.OpenAsync("patterns");
        var (page, box, database) = (window.Page, window.Page.Locator("#sql textarea"), window.Page.Locator("#sql select"));
        foreach (var name in (string[])["a_first", "a_second"])
        {
            await browser.CreateDatabaseAsync(name, "CREATE TABLE entries (id int PRIMARY KEY); INSERT INTO entries VALUES (1)");
        }

        await page.Locator("#nav [data-page=sql]").ClickAsync();
        await database.SelectOptionAsync("a_second");
        await box.FillAsync(Delete);
        await page.Locator("#nav [data-page=tables]").ClickAsync();
        await window.TitleAsync("tables");
        await page.Locator("#nav [data-page=sql]").ClickAsync();
        await Expect(box).ToHaveValueAsync(Delete);
        await box.PressAsync("Control+Enter");
        await Expect(page.Locator("#sql-output")).ToContainTextAsync("DELETE 1");
        Assert.Equal(("[[1]]", "[]"), (await Entries("a_first"), await Entries("a_second")));

        // The text stays with its database, also if a link or the history of the browser opens another one.
        await window.GoAsync("sql?db=a_first");
        await Expect(box).ToHaveValueAsync("");
        await page.GoBackAsync();
        await Expect(database).ToHaveValueAsync("a_second");
        await Expect(box).ToHaveValueAsync(Delete);

        Task<string> Entries(string name) => browser.QueryAsync("TABLE entries", name);
    }

    [Fact]
    public async Task Double_click_adds_one_row()
    {
        await using var window = await OpenNewRowAsync("clicks");
        var posts = CountPosts(window);
        await window.Button("Add the row").DblClickAsync();
        await Expect(window.Page.Locator(".rows")).ToContainTextAsync("once");

        // A node nearby has answered before the second click.
        await Expect(window.Page.Locator("[aria-busy]")).ToHaveCountAsync(0);
        await window.Button("Add the row").DispatchEventAsync("click", new { detail = 2 });
        await window.GoAsync("patterns");
        Assert.Single(posts);
        Assert.Equal("""[["once"]]""", await browser.QueryAsync("SELECT note FROM clicks"));
    }

    [Fact]
    [Long]
    public async Task Double_click_splits_a_range_once()
    {
        await using var window = await browser.OpenAsync("patterns");
        await browser.ExecuteAsync("CREATE TABLE halves (id int PRIMARY KEY); INSERT INTO halves SELECT generate_series(1, 200)");
        await window.GoAsync("ranges");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "movr.halves" }).ClickAsync();
        var posts = CountPosts(window);
        await window.Button("Split near its middle").DblClickAsync();
        await Expect(window.Page.GetByRole(AriaRole.Link, new() { Name = "movr.halves" })).Not.ToHaveCountAsync(1);
        Assert.Single(posts);
    }

    [Fact]
    public async Task Form_sends_nothing_while_it_waits_and_a_retry_after_a_lost_answer_takes_effect_once()
    {
        var first = new TaskCompletionSource<IRoute>();
        await using var window = await OpenNewRowAsync(
            "retries", ("/tables/retries/rows", route => first.TrySetResult(route) ? Task.CompletedTask : route.ContinueAsync()));
        var posts = CountPosts(window);
        await window.Button("Add the row").ClickAsync();
        var held = await first.Task.WaitAsync(TestContext.Current.CancellationToken);
        await window.Button("Add the row").PressAsync("Enter");
        Assert.True((await held.FetchAsync()).Ok);
        await held.AbortAsync();
        await Expect(window.Page.GetByText("may have")).ToBeVisibleAsync();
        Assert.Single(posts);

        await window.Button("Add the row").ClickAsync();
        await Expect(window.Toast).ToContainTextAsync("The row was added.");
        Assert.Equal("""[["once"]]""", await browser.QueryAsync("SELECT note FROM retries"));
    }

    [Fact]
    public async Task Rows_whose_keys_are_dots_or_empty_are_saved_and_deleted_alone()
    {
        await using var window = await browser.OpenAsync("patterns");
        await browser.ExecuteAsync("CREATE TABLE dots (k text PRIMARY KEY, n int); INSERT INTO dots VALUES ('', 0), ('.', 0), ('..', 0)");
        await window.GoAsync("tables/movr/dots/rows");
        await SaveAsync(".", "1");
        Assert.Equal("""[["",0],[".",1],["..",0]]""", await Rows());
        await SaveAsync("..", "2");
        await SaveAsync("\"\"", "3");
        Assert.Equal("""[["",3],[".",1],["..",2]]""", await Rows());

        await window.Page.GetByLabel("n, integer").FillAsync("many");
        await window.Button("Save").ClickAsync();
        await Expect(window.Page.GetByLabel("n, integer")).ToHaveAttributeAsync("aria-invalid", "true");
        await browser.ExecuteAsync("UPDATE dots SET n = 4 WHERE k = ''");
        await window.AnswerAsync(window.Button("Delete"));
        await Expect(window.Refusal).ToContainTextAsync("Somebody else has changed this row.");

        foreach (var key in (string[])["..", "."])
        {
            await OpenAsync(key);
            await window.AnswerAsync(window.Button("Delete"));
            await Expect(window.Link(key)).ToHaveCountAsync(0);
        }

        Assert.Equal("""[["",4]]""", await Rows());

        Task<string> Rows() => browser.QueryAsync("SELECT * FROM dots ORDER BY k");

        async Task OpenAsync(string key)
        {
            await window.Link(key).ClickAsync();
            await Expect(window.Page.Locator("#row-editor h2")).ToHaveTextAsync(key);
        }

        async Task SaveAsync(string key, string value)
        {
            await OpenAsync(key);
            await window.Page.GetByLabel("n, integer").FillAsync(value);
            await window.Button("Save").ClickAsync();
            await Expect(window.Page.Locator(".rows tr.on td").Last).ToHaveTextAsync(value);
            await Expect(window.Page.Locator("[aria-busy]")).ToHaveCountAsync(0);
        }
    }

    [Fact]
    [Long]
    public async Task Table_with_signs_in_its_name_is_brought_back()
    {
        await using var window = await browser.OpenAsync("patterns");
        await browser.ExecuteAsync("""CREATE TABLE "50% a&b?" (id int PRIMARY KEY)""");
        await browser.ExecuteAsync("""DROP TABLE "50% a&b?" """);
        await window.GoAsync("tables/movr");
        await window.Button("Bring back 50% a&b?").ClickAsync();
        await window.TitleAsync("movr.50% a&b?");
    }

    private static ConcurrentQueue<string> CountPosts(Window window)
    {
        var posts = new ConcurrentQueue<string>();
        window.Page.Request += (_, request) =>
        {
            if (request.Method == "POST")
            {
                posts.Enqueue(request.Url);
            }
        };
        return posts;
    }

    private async Task<Window> OpenNewRowAsync(string table, (string Path, Func<IRoute, Task> Answer)? route = null)
    {
        var window = await browser.OpenAsync("patterns", route: route);
        await browser.ExecuteAsync($"CREATE TABLE {table} (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), note text)");
        await window.GoAsync($"tables/movr/{table}/rows?new=row");
        await window.Page.GetByLabel("note").FillAsync("once");
        return window;
    }
}
