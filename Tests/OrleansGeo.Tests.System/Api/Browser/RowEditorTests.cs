using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The row editor of the console saves what was typed, and changes nothing else.</summary>
[Collection(SharedBrowser.Name)]
public sealed class RowEditorTests(BrowserFixture browser)
{
    private const string Tables = "/v1/databases/movr/tables";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Saving_keeps_line_breaks_control_characters_and_null_members()
    {
        await using var window = await OpenAsync("kept", """
            {"lines":"\none\\r\ntwo\t","raw":"a\r\n\u0000\u0085\\r","doc":{"a":null,"b":{"c":null,"n":1},"s":"\u0085","x":1}}
            """);
        foreach (var name in (string[])["lines", "raw"])
        {
            await Field(window, name).PressAsync("Control+End");
            await window.Page.Keyboard.TypeAsync("!");
        }

        var doc = await Field(window, "doc").InputValueAsync();
        await Field(window, "doc").FillAsync(doc.Replace("\"n\":1", "\"n\":9007199254740993").Replace(",\"x\":1", ""));
        await SaveAsync(window);
        await Assertions.Expect(window.Page.Locator(".toast")).ToContainTextAsync("Saved");
        var row = await browser.Demo.Http.GetFromJsonAsync<JsonElement>(browser.Demo.At($"{Tables}/kept/rows/a"), Cancellation);
        Assert.Equal(("\none\\r\ntwo\t!", "a\r\n\0\u0085\\r!"), (row.GetProperty("lines").GetString(), row.GetProperty("raw").GetString()));
        var expected = JsonElement.Parse("""{"a":null,"b":{"c":null,"n":9007199254740993},"s":"\u0085"}""");
        Assert.True(JsonElement.DeepEquals(expected, row.GetProperty("doc")), row.GetRawText());
    }

    [Fact]
    public async Task Value_that_would_be_saved_as_another_one_is_refused()
    {
        await using var window = await OpenAsync("refused", """{"doc":{"a":1},"size":1}""");
        (string, string, string)[] edits = [("doc", "{a:2}", "not JSON"), ("doc", "{\"a\":null}", "PUT"), ("size", "1e999", "size")];
        foreach (var (name, text, reason) in edits)
        {
            var before = await Field(window, name).InputValueAsync();
            await Field(window, name).FillAsync(text);
            await SaveAsync(window);
            await Assertions.Expect(Field(window, name)).ToHaveAttributeAsync("aria-invalid", "true");
            await Assertions.Expect(window.Page.Locator("#row-editor .note")).ToContainTextAsync(reason);
            await Field(window, name).FillAsync(before);
        }
    }

    private static ILocator Field(Window window, string name) => window.Page.Locator($"#row-editor [data-member={name}]");

    private static Task SaveAsync(Window window) => window.Page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();

    private async Task<Window> OpenAsync(string table, string row)
    {
        var window = await browser.OpenAsync("patterns");
        using var created = await browser.Demo.Http.PostAsJsonAsync(browser.Demo.At(Tables), JsonElement.Parse($$"""
            {"name":"{{table}}","primaryKey":["k"],"columns":[{"name":"k","type":"string"},{"name":"lines","type":"string"},
            {"name":"raw","type":"string"},{"name":"doc","type":"json"},{"name":"size","type":"float64"}]}
            """), Cancellation);
        using var written = await browser.Demo.Http.PutAsJsonAsync(
            browser.Demo.At($"{Tables}/{table}/rows/a"), JsonElement.Parse(row), Cancellation);
        Assert.True(written.IsSuccessStatusCode, await written.Content.ReadAsStringAsync(Cancellation));
        await window.Page.EvaluateAsync($"location.hash = '#/tables/movr/{table}/rows?row=a'");
        return window;
    }
}
