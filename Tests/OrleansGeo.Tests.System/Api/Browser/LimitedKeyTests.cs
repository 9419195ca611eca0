using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>Users sign in with API keys, and see and change only what their key allows.</summary>
[Long]
[Collection(SharedBrowser.Name)]
public sealed class LimitedKeyTests(BrowserFixture browser, NodeWithKeys node) : IClassFixture<NodeWithKeys>
{
    [Fact]
    public async Task Wrong_key_is_refused_and_a_right_one_lasts_until_the_user_signs_out()
    {
        await using var window = await browser.OpenAsync("tables", at: node.Url);
        await NodeWithKeys.SignInAsync(window, "wrong");
        await Expect(window.Page.Locator("#trouble")).ToContainTextAsync("key");
        await NodeWithKeys.SignInAsync(window, node.KeyOf("admin:*"));
        await window.TitleAsync("in 2 databases");
        await window.Page.ReloadAsync();
        await window.TitleAsync("in 2 databases");
        await window.Button("Sign out").ClickAsync();
        await Expect(window.Button("Open the console")).ToBeVisibleAsync();
        await Expect(window.Page.Locator("#content")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Reader_of_one_database_finds_nothing_of_another_and_cannot_write()
    {
        await using var window = await node.OpenAsync(browser, "tables", "read:shop");
        var page = window.Page;
        await window.TitleAsync("in 1 database");
        await page.Keyboard.PressAsync("/");
        await Expect(page.Locator("#palette ul")).ToContainTextAsync("shop.named view");
        await Expect(page.Locator("body")).Not.ToContainTextAsync("vault");
        await page.Keyboard.PressAsync("Escape");

        await window.GoAsync("tables/shop/items/rows?row=1");
        await page.GetByLabel("name, text").FillAsync("coffee");
        await window.Button("Save").ClickAsync();
        await Expect(window.Refusal).ToContainTextAsync("the right to write the database shop");
        Assert.Equal("""[["tea"]]""", await node.QueryAsync("shop", "SELECT name FROM items WHERE id = 1"));

        (string, string)[] closed =
            [("objects/vault", "read the database vault"), ("backups", "read all databases"), ("map", "observe")];
        foreach (var (address, right) in closed)
        {
            await page.EvaluateAsync($"location.hash = '#/{address}'");
            await Expect(page.Locator("#trouble")).ToContainTextAsync($"the right to {right}");
        }
    }

    [Fact]
    public async Task Administrator_of_one_database_sees_the_end_of_its_operation_and_others_do_not()
    {
        await using var window = await node.OpenAsync(browser, "tables/shop/items/columns", "admin:shop");
        var column = window.Page.Locator("#column-name");
        await column.GetByLabel("Null").SelectOptionAsync("false");
        await column.GetByRole(AriaRole.Button, new() { Name = "Change" }).ClickAsync();
        await Expect(window.Started.Locator(".alarm")).ToContainTextAsync(new Regex(@"\b2\b"));

        var failure = await window.Started.Locator(".alarm").InnerTextAsync();
        var path = $"{node.Url}/console/operations/{(await window.Started.GetAttributeAsync("id"))!["started-".Length..]}";
        Assert.Equal(403, (await GetAsync("read:shop")).Status);
        var observed = await (await GetAsync("observe")).TextAsync();
        Assert.Contains("failed", observed, StringComparison.Ordinal);
        Assert.DoesNotContain(failure, System.Net.WebUtility.HtmlDecode(observed), StringComparison.Ordinal);

        Task<IAPIResponse> GetAsync(string grant) =>
            window.Page.APIRequest.GetAsync(path, new() { Headers = [new("Authorization", $"Bearer {node.KeyOf(grant)}")] });
    }
}
