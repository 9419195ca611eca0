using Microsoft.Playwright;
using Npgsql;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The page of sessions in the console.</summary>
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
        await using var holder = await ConnectAsync("forgotten");
        await using var writer = await ConnectAsync("checkout");
        await SendAsync(holder, "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 0)");
        await SendAsync(holder, "BEGIN; UPDATE stock SET n = 4711 WHERE id = 1");
        var blocked = SendAsync(writer, "UPDATE stock SET n = n + 1 WHERE id = 1 RETURNING n");

        await window.TitleAsync("1 session waits for a lock.");
        var rows = page.Locator("#waits tbody tr");
        await Assertions.Expect(rows).ToContainTextAsync(["blocks 1 session", $"a row of stock, held by {holder.ProcessID}"]);
        await Assertions.Expect(rows.First.Locator("code")).ToHaveTextAsync("BEGIN; UPDATE stock SET n = $1 WHERE id = $2");
        await rows.Filter(new() { HasText = "forgotten" }).GetByRole(AriaRole.Button, new() { Name = "End" }).ClickAsync();

        Assert.Equal(1, await blocked);
        await window.TitleAsync("No session waits for a lock.");
        await Assertions.Expect(page.Locator($"#session-{holder.ProcessID}")).ToHaveCountAsync(0);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => SendAsync(holder, "COMMIT"));
        await SendAsync(writer, "DROP TABLE stock");
    }

    private static async Task<object?> SendAsync(NpgsqlConnection connection, string text)
    {
        await using var command = new NpgsqlCommand(text, connection);
        return await command.ExecuteScalarAsync(Cancellation);
    }

    private async Task<NpgsqlConnection> ConnectAsync(string application)
    {
        var address = browser.Demo.Host.SqlAddress;
        var connection = new NpgsqlConnection(
            $"Host={address.Address};Port={address.Port};Database=movr;Username=ann;Application Name={application};Pooling=false;"
            + "Command Timeout=0");
        await connection.OpenAsync(Cancellation);
        return connection;
    }
}
