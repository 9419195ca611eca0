using Microsoft.Playwright;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Api.Access;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>A user of the console signs in at the identity provider of a real geo-silo.</summary>
[Long]
[Collection(SharedBrowser.Name)]
public sealed class SignInTests(BrowserFixture browser) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-sign-in-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task User_signs_in_and_the_audit_log_names_the_subject()
    {
        await using var window = await browser.OpenAsync();
        await using var issuer = await LoopbackIssuer.StartAsync(TimeProvider.System);
        var settings = DevCommand.Prepare(new() { HttpPort = FreePorts.Next(), GatewayPort = 0 }, _folder.FullName, null);
        using var node = GeoSiloProcess.Start(settings, [], new Dictionary<string, string>
        {
            ["GEO_TOKEN_ISSUER"] = issuer.Address,
            ["GEO_TOKEN_AUDIENCE"] = LoopbackIssuer.Audience,
            ["GEO_TOKEN_ROLE"] = "operators=observe\ndba=admin:*",
            ["GEO_TOKEN_CONSOLE_CLIENT"] = LoopbackIssuer.ConsoleClient,
        });
        var (page, url) = (window.Page, $"http://127.0.0.1:{settings.HttpPort}/");
        await node.UntilAsync("it listens", async () => !await FreePorts.RefusesAsync(new(url)));

        // The first request of a starting silo to its provider may time out. The silo repeats it after a pause.
        await node.UntilAsync("its console knows the provider", async () =>
            (await (await page.APIRequest.GetAsync(url)).TextAsync()).Contains("data-authorization", StringComparison.Ordinal));
        var button = page.GetByRole(AriaRole.Button, new() { Name = "Sign in with your identity provider" });
        Task FailsAsync(string reason) => Assertions.Expect(page.Locator(".toast")).ToContainTextAsync(reason);

        await page.GotoAsync($"{url}?code=the-code&state=other");
        await FailsAsync("it was not begun in this tab");
        await page.GotoAsync($"{url}#/tables");
        await button.ClickAsync();
        await FailsAsync("access_denied");

        issuer.User = """{"roles":["dba"]}""";
        await button.ClickAsync();
        await Assertions.Expect(page.Locator("#content")).ToBeVisibleAsync();
        await Assertions.Expect(button).ToBeHiddenAsync();
        Assert.Equal($"{url}#/tables", page.Url);

        await page.EvaluateAsync(
            "ask('POST', '/v1/databases', {name: 'app', primaryRegion: 'us-east1', regions: ['us-east1']}).then(() => 0)");
        await node.UntilAsync("it logs the subject", () => Task.FromResult(node.Output.Contains("token:ann", StringComparison.Ordinal)));

        await page.EvaluateAsync(
            "token => { sessionStorage.setItem('key', token); load(); }", issuer.Token("""{"roles":["dba"],"exp":1}"""));
        await Assertions.Expect(page.Locator("#trouble")).ToContainTextAsync("The token expired");
        await Assertions.Expect(button).ToBeVisibleAsync();

        await page.EvaluateAsync("remember('app', 'SELECT 1', 'done')");
        await button.ClickAsync();
        await Assertions.Expect(page.Locator("#content")).ToBeVisibleAsync();
        Assert.Null(await page.EvaluateAsync<string?>("sessionStorage.getItem('sql-history')"));
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await Assertions.Expect(button).ToBeVisibleAsync();
    }
}
