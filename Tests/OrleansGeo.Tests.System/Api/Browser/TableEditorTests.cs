using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>A database, its table and its rows are made and changed in the console alone.</summary>
[Collection(SharedBrowser.Name)]
public sealed class TableEditorTests(BrowserFixture browser)
{
    [Fact]
    public async Task File_becomes_a_table_that_is_edited_and_downloaded()
    {
        await using var window = await browser.OpenAsync("tables");
        var page = window.Page;
        page.Dialog += (sender, dialog) => _ = dialog.AcceptAsync();
        await Assertions.Expect(page.Locator("table.list")).ToContainTextAsync("movr.payments");
        await Link("Create a database").ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("atlas");
        await page.GetByLabel("Survives the loss of").SelectOptionAsync("region");
        await Button("Create the database").ClickAsync();
        await window.TitleAsync("atlas");

        await Link("Import a file").ClickAsync();
        await page.Locator("[name=file]").SetInputFilesAsync(
            new FilePayload { Name = "t.csv", MimeType = "text/csv", Buffer = "town,people\nAlpha,10\nBeta,20\nTotal,30\n"u8.ToArray() });
        await page.GetByLabel("Name of the new table").FillAsync("towns");
        await Button("Check it").ClickAsync();
        await Assertions.Expect(page.Locator(".report")).ToContainTextAsync("totals=skip");
        await page.GetByLabel("Options").FillAsync("totals=skip");
        await Button("Import it").ClickAsync();
        await Assertions.Expect(page.Locator(".report")).ToContainTextAsync("2 rows written, 0 failed.");

        await page.EvaluateAsync("location.hash = '#/tables/atlas/towns/columns'");
        await page.GetByLabel("New column").FillAsync("remark");
        await Button("Add the column").ClickAsync();
        await page.Locator("#column-remark [name=name]").FillAsync("note");
        await page.Locator("#column-remark").GetByRole(AriaRole.Button, new() { Name = "Change" }).ClickAsync();
        await Assertions.Expect(page.Locator("#column-note")).ToBeVisibleAsync();
        await page.Locator("#column-people").GetByRole(AriaRole.Button, new() { Name = "Drop" }).ClickAsync();
        await Assertions.Expect(page.Locator("#column-people")).ToHaveCountAsync(0);

        var (keys, text) = (page.Locator(".rows td:first-child"), "=" + new string('x', 500));
        await Link("Rows").ClickAsync();
        await Link("Add a row").ClickAsync();
        await page.Locator("#row-editor [data-member=town]").FillAsync("Gamma");
        await page.Locator("#row-editor [data-member=note]").FillAsync(text);
        await Button("Add the row").ClickAsync();
        await Assertions.Expect(keys).ToHaveTextAsync(["Alpha", "Beta", "Gamma"]);
        Assert.True(await page.Locator(".rows").EvaluateAsync<bool>("rows => rows.scrollWidth <= rows.clientWidth"));
        await Link("town").ClickAsync();
        await Assertions.Expect(keys).ToHaveTextAsync(["Gamma", "Beta", "Alpha"]);
        await Link("Beta").ClickAsync();
        await Button("Delete").ClickAsync();
        await Assertions.Expect(keys).ToHaveTextAsync(["Gamma", "Alpha"]);
        await Button("Count").ClickAsync();
        await Assertions.Expect(page.Locator(".toast")).ToHaveTextAsync("2 rows.");

        var download = await page.RunAndWaitForDownloadAsync(() => Button("Download for a spreadsheet").ClickAsync());
        var content = await File.ReadAllTextAsync(await download.PathAsync(), TestContext.Current.CancellationToken);
        Assert.Equal(("towns.csv", $"town,note\nAlpha,\nGamma,\"'{text}\"\n"), (download.SuggestedFilename, content));

        ILocator Link(string name) => page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });
    }
}
