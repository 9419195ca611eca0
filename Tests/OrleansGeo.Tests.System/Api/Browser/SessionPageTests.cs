using Microsoft.Playwright;
using Npgsql;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>Sessions are found and ended in the console.</summary>
[Collection(SharedBrowser.Name)]
public sealed class SessionPageTests(BrowserFixture browser)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Blocked_writer_is_found_and_freed()
    {
        await using var window = await browser.OpenAsync("sessions");
        var page = window.Page;
        page.Dialog += (sender, dialog) => _ = dialog.AcceptAsync();
        await using var holder = await browser.ConnectAsync("forgotten");
        await using var writer = await browser.ConnectAsync("checkout");
        await SendAsync(holder, "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 0)");
        await SendAsync(holder, "BEGIN; UPDATE stock SET n = 4711 WHERE id = 1");
        var blocked = SendAsync(writer, "UPDATE stock SET n = n + 1 WHERE id = 1 RETURNING n");

        await window.TitleAsync("1 session waits for a lock.");
        var rows = page.Locator("#waits tbody tr");
        await Assertions.Expect(rows).ToContainTextAsync(["blocks 1 session", $"a row of stock, held by {holder.ProcessID}"]);
        await Assertions.Expect(rows.First.Locator("code")).ToHaveTextAsync("UPDATE stock SET n = $1 WHERE id = $2");
        await rows.Filter(new() { HasText = "forgotten" }).GetByRole(AriaRole.Button, new() { Name = "End" }).ClickAsync();

        Assert.Equal(1, await blocked);
        await window.TitleAsync("No session waits for a lock.");
        await Assertions.Expect(page.Locator($"#session-{holder.ProcessID}")).ToHaveCountAsync(0);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => SendAsync(holder, "COMMIT"));
        await SendAsync(writer, "DROP TABLE stock");
    }

    [Fact]
    public async Task Page_for_sql_cancels_its_blocked_writer_on_the_server()
    {
        await using var window = await browser.OpenAsync("sql?db=movr");
        var (page, output) = (window.Page, window.Page.Locator("#sql-output"));
        await using var holder = await browser.ConnectAsync("slow");
        await SendAsync(holder, "BEGIN; SELECT 1 FROM vehicles WHERE id = 'LOS-103' FOR UPDATE");
        await page.Locator("#sql textarea").FillAsync("UPDATE vehicles SET rides = -1 WHERE id = 'LOS-103'");
        await page.Keyboard.PressAsync("Control+Enter");

        await page.Locator("#nav [data-page=sessions]").ClickAsync();
        await Assertions.Expect(page.Locator("#waits tbody tr")).ToContainTextAsync(["slow", "console "]);
        await page.GoBackAsync();
        await output.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();
        await Assertions.Expect(output).ToContainTextAsync("Cancelled. The transaction was rolled back.");
        await Assertions.Expect(page.Locator("#sql-history li")).ToContainTextAsync(["cancelled"]);
        await SendAsync(holder, "COMMIT");
        Assert.Equal(0L, await SendAsync(holder, "SELECT count(*) FROM vehicles WHERE rides = -1"));
    }

    private static async Task<object?> SendAsync(NpgsqlConnection connection, string text)
    {
        await using var command = new NpgsqlCommand(text, connection);
        return await command.ExecuteScalarAsync(Cancellation);
    }
}
