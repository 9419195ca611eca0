using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>Tables begin and stop to follow a parent in the console.</summary>
[Collection(SharedBrowser.Name)]
public sealed class ParentPageTests(BrowserFixture browser)
{
    private const string Columns = "Columns with the key of the parent";

    [Fact]
    public async Task New_and_existing_tables_follow_a_parent_until_that_is_ended()
    {
        await using var window = await browser.OpenAsync("tables");
        var (page, facts) = (window.Page, window.Page.Locator(".facts"));
        await browser.CreateDatabaseAsync("firms", """
            CREATE TABLE agents (id text PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            CREATE TABLE firms (id text PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            CREATE TABLE bills (id int PRIMARY KEY, "firm, id" text REFERENCES firms, place text) LOCALITY REGIONAL BY ROW AS place
            """);
        await browser.QueryAsync(
            """
            INSERT INTO firms (id, region) VALUES ('a', 'europe-west1');
            INSERT INTO bills (id, "firm, id", place) VALUES (1, 'a', 'us-east1')
            """,
            "firms");

        await window.GoAsync("tables/firms/bills");
        await window.Link("Follow a parent").ClickAsync();
        await Assertions.Expect(page.GetByLabel(Columns)).ToHaveValueAsync("\"firm, id\"");
        await page.GetByLabel(Columns).FillAsync("missing");
        await window.Button("Move the rows to their parents").ClickAsync();
        await Assertions.Expect(window.Refusal).ToContainTextAsync("missing");
        await page.GetByLabel(Columns).FillAsync("\"firm, id\"");
        await window.Button("Move the rows to their parents").ClickAsync();
        await Assertions.Expect(facts).ToContainTextAsync("with the row of firms that it names in firm, id");
        Assert.Equal("""[["europe-west1"]]""", await browser.QueryAsync("SELECT place FROM bills", "firms"));

        await window.AnswerAsync(window.Button("Stop following"));
        await Assertions.Expect(facts).ToContainTextAsync("the region that its column place names");

        await window.GoAsync("tables/firms");
        await window.Link("Create a table").ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("logos");
        await page.GetByLabel("Rows are at home in")
            .SelectOptionAsync(new SelectOptionValue { Label = "the region of their parent in firms" });
        await page.GetByLabel(Columns).FillAsync("id");
        await window.Button("Create the table").ClickAsync();
        await Assertions.Expect(facts).ToContainTextAsync("with the row of firms that it names in id");
    }
}
