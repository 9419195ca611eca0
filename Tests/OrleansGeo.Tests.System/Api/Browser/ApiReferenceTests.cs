using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The page that describes the REST interface, in a real browser.</summary>
[Collection(SharedBrowser.Name)]
public sealed class ApiReferenceTests(BrowserFixture browser)
{
    [Fact]
    public async Task Page_reads_a_row_and_calls_no_other_host()
    {
        await using var window = await browser.OpenAsync("metrics");
        var page = window.Page;
        var urls = new List<string>();
        page.Request += (_, request) => urls.Add(request.Url);
        await page.EvaluateAsync("sessionStorage.setItem('key', 'my-key')");
        await page.GetByRole(AriaRole.Link, new() { Name = "API", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Rows", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Get row" }).First.ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "(get /v1/databases/{db}/tables/{table}/rows/{key})" }).ClickAsync();

        var client = page.GetByRole(AriaRole.Dialog);
        var values = client.GetByRole(AriaRole.Combobox, new() { Name = "Value" });
        await values.Nth(0).FillAsync("movr");
        await values.Nth(1).FillAsync("vehicles");
        await values.Nth(2).FillAsync("BOS-100");
        var sent = await page.RunAndWaitForRequestAsync(
            () => client.GetByRole(AriaRole.Button, new() { Name = "Send" }).First.ClickAsync(),
            static request => request.Url.EndsWith("/v1/databases/movr/tables/vehicles/rows/BOS-100", StringComparison.Ordinal));
        Assert.Equal("Bearer my-key", await sent.HeaderValueAsync("authorization"));
        await Assertions.Expect(client).ToContainTextAsync("200 OK");
        Assert.All(urls, url => Assert.StartsWith($"{browser.Demo.Host.UrlText}/", url, StringComparison.Ordinal));
    }
}
