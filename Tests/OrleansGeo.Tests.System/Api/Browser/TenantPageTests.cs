using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>A tenant is shown, moved, restored, followed and erased in the console.</summary>
[Collection(SharedBrowser.Name)]
public sealed class TenantPageTests(BrowserFixture browser)
{
    [Fact]
    public async Task A_tenant_is_moved_restored_followed_and_erased()
    {
        await using var window = await browser.OpenAsync("tables");
        var (page, tables) = (window.Page, window.Page.Locator("#tenant-tables"));
        await browser.CreateDatabaseAsync("clubs", """
            CREATE TABLE clubs (id text PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            CREATE TABLE members (id int PRIMARY KEY, club text REFERENCES clubs) LOCALITY REGIONAL BY ROW FOLLOWS clubs (club)
            """);
        await browser.QueryAsync(
            "INSERT INTO clubs (id, region) VALUES ('<b>', 'us-east1'); INSERT INTO members VALUES (1, '<b>')",
            "clubs");

        await window.GoAsync("tenant/clubs/clubs");
        await page.GetByLabel("id", new() { Exact = true }).FillAsync("<b>");
        await window.Button("Show").ClickAsync();
        await Assertions.Expect(page.Locator(".lead h1")).ToHaveTextAsync("Tenant <b> of clubs");
        await window.Link("Move").ClickAsync();
        await page.GetByLabel("To the region").SelectOptionAsync("europe-west1");
        await window.Button("Move").ClickAsync();
        await Assertions.Expect(tables).ToContainTextAsync("In europe-west1");

        await window.Link("Restore to an earlier time").ClickAsync();
        var time = await page.GetByLabel("To the time").GetAttributeAsync("placeholder");
        await browser.QueryAsync("INSERT INTO members VALUES (2, '<b>')", "clubs");
        await page.GetByLabel("To the time").FillAsync(time!);
        await window.Button("Restore").ClickAsync();
        await Assertions.Expect(page.Locator("#restore-tenant")).ToHaveCountAsync(0);
        Assert.Equal("[[1]]", await browser.QueryAsync("SELECT id FROM members", "clubs"));

        await window.Link("Follow its changes").ClickAsync();
        await Assertions.Expect(page.Locator("#tenant-changes")).ToBeVisibleAsync();
        await browser.QueryAsync("INSERT INTO clubs VALUES ('other'); INSERT INTO members VALUES (3, '<b>'), (4, 'other')", "clubs");
        await window.Link("Look again").ClickAsync();
        await Assertions.Expect(page.Locator("#tenant-changes tbody tr")).ToHaveTextAsync(new Regex(@"members\s*Insert\s*3\s*$"));

        await window.AnswerAsync(window.Button("Erase"));
        await Assertions.Expect(page.Locator("body")).ToContainTextAsync("erase 1 row of clubs", new() { IgnoreCase = true });
    }
}
