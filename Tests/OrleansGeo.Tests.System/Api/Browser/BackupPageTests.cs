using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>Backups are taken, verified and restored in the console.</summary>
[Long]
[Collection(SharedBrowser.Name)]
public sealed class BackupPageTests(BrowserFixture browser, NodeWithKeys node) : IClassFixture<NodeWithKeys>
{
    private const string Items = """[[1,"tea"],[2,null]]""";

    [Fact]
    public async Task Backup_on_S3_is_taken_verified_restored_and_deleted()
    {
        await using var window = await node.OpenAsync(browser, "backups");
        var page = window.Page;
        await window.Link("Take a backup").ClickAsync();
        await Expect(page.Locator("#new-backup")).ToBeVisibleAsync();
        await window.Link("disk").ClickAsync();
        await Expect(page.Locator("#new-backup h2")).ToHaveTextAsync("Back up to disk");
        await window.Link("bucket").ClickAsync();
        await Expect(page.Locator("#new-backup h2")).ToHaveTextAsync("Back up to bucket");
        await page.GetByLabel("Database").SelectOptionAsync("shop");
        await page.GetByLabel("Name of the backup").FillAsync("monday");
        await window.Button("Start the backup").ClickAsync();
        await Expect(window.Started).ToContainTextAsync(new Regex("(?s)Back up shop.*bucket/monday.*done"));
        await Expect(Row(window, "monday")).ToContainTextAsync("written");
        Assert.Contains(node.Bucket.Objects.Keys, static name => name.StartsWith("monday/", StringComparison.Ordinal));

        await window.Button("Verify monday").ClickAsync();
        await Expect(Row(window, "monday").Locator(".cell.yes")).ToHaveTextAsync("verified");

        await window.Link("Restore monday").ClickAsync();
        await Expect(page.GetByLabel("Into the database")).ToHaveValueAsync("shop_restored");
        await window.Button("Start the restore").ClickAsync();
        await Expect(window.Started).ToContainTextAsync(new Regex("(?s)Restore.*shop_restored.*done"));
        Assert.Equal(Items, await node.QueryAsync("shop_restored", "TABLE items"));

        await window.Link("Restore monday").ClickAsync();
        await page.GetByLabel("Into the database").FillAsync("vault");
        await page.GetByText("Only some tables, or other regions").ClickAsync();
        await page.GetByLabel("items", new() { Exact = true }).FillAsync("items_monday");
        await page.GetByLabel("Regions to replace").FillAsync("nowhere");
        await window.Button("Start the restore").ClickAsync();
        await Expect(window.Refusal).ToContainTextAsync("Write it as old=new");
        await page.GetByLabel("Regions to replace").FillAsync("");
        await window.Button("Start the restore").ClickAsync();
        await Expect(window.Started).ToContainTextAsync(new Regex("(?s)Restore.*vault.*done"));
        Assert.Equal(Items, await node.QueryAsync("vault", "TABLE items_monday"));

        Assert.Contains("bucket/monday", await window.AnswerAsync(window.Button("Delete monday")), StringComparison.Ordinal);
        await Expect(Row(window, "monday")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task New_backup_appears_without_a_reload_and_a_damaged_one_is_marked()
    {
        await using var window = await node.OpenAsync(browser, "backups/disk");
        await Expect(window.Page.Locator("#stored-backups")).ToContainTextAsync("There is no backup in disk.");
        await node.PostAsync("/v1/backups/disk", new { name = "full", database = "shop" });
        await Expect(Row(window, "full").Locator(".cell.yes")).ToBeVisibleAsync();
        await node.PostAsync("/v1/backups/disk", new { name = "later", database = "shop", @base = "full" });
        await Expect(Row(window, "later")).ToContainTextAsync("incremental");

        var rows = node.Disk.CreateSubdirectory("full").GetFiles("*.rows", SearchOption.AllDirectories)[0];
        await File.WriteAllTextAsync(rows.FullName, "damaged", TestContext.Current.CancellationToken);
        await window.Button("Verify full").ClickAsync();
        await Expect(window.Started).ToContainTextAsync(new Regex($"(?s){rows.Name}.*failed"));
        await Expect(Row(window, "full").Locator(".cell.no")).ToHaveTextAsync("verification failed");
        await Expect(Row(window, "later")).ToContainTextAsync("It needs full, whose verification failed.");
    }

    [Fact]
    public async Task Cancelling_a_restore_asks_first_and_shows_its_end()
    {
        var released = new TaskCompletionSource();
        await using var window = await node.OpenAsync(browser, "operations");
        var (running, ended) = (window.Page.Locator(".op:has(.prog):visible"), window.Page.Locator(".op:has(.cell):visible"));
        await node.PostAsync("/v1/backups/bucket", new { name = "held", database = "shop" });
        await Expect(ended.Filter(new() { HasText = "bucket/held" })).ToContainTextAsync("done");
        node.Bucket.Before = http =>
            http.Request.Path.Value!.EndsWith(".rows", StringComparison.Ordinal) ? released.Task : Task.CompletedTask;
        try
        {
            await node.PostAsync("/v1/backups/bucket/held/restore", new { database = "never" });
            var cancel = running.GetByRole(AriaRole.Button, new() { Name = "Cancel" });
            Assert.Contains("restored so far are removed", await window.AnswerAsync(cancel, isYes: false), StringComparison.Ordinal);
            await window.Page.RunAndWaitForResponseAsync(() => window.AnswerAsync(cancel), "**/cancel");
        }
        finally
        {
            released.SetResult();
        }

        await Expect(ended.Filter(new() { HasText = "never" })).ToContainTextAsync("cancelled");
    }

    private static ILocator Row(Window window, string backup) => window.Page.Locator($"#stored-backups tr:has(b:text-is('{backup}'))");
}
