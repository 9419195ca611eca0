using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>Forms that change the schema report what has happened, in the words of their fields.</summary>
[Collection(SharedBrowser.Name)]
public sealed class ColumnPageTests(BrowserFixture browser)
{
    [Fact]
    public async Task Forbidding_nulls_shows_its_operation_until_it_fails_or_succeeds()
    {
        await using var window = await OpenAsync("gaps", "NULL");
        await ForbidNullsAsync();
        await Expect(window.Started).ToContainTextAsync(new Regex("(?s)null.*failed"));
        await Expect(window.Toast).ToHaveCountAsync(0);
        await Expect(Field(window, "nullable")).ToHaveValueAsync("true");

        await browser.ExecuteAsync("UPDATE gaps SET size = 1");
        await ForbidNullsAsync();
        await Expect(window.Started).ToContainTextAsync("done");
        await Expect(Field(window, "nullable")).ToHaveValueAsync("false");

        // The failure stays until it is dismissed.
        await window.GoAsync("patterns");
        await Expect(window.Started).ToContainTextAsync("failed");
        await window.Button("Dismiss").ClickAsync();
        await Expect(window.Page.Locator("#started")).ToBeHiddenAsync();

        async Task ForbidNullsAsync()
        {
            await Expect(window.Page.Locator("[aria-busy]")).ToHaveCountAsync(0);
            await Field(window, "nullable").SelectOptionAsync("false");
            await Change(window).ClickAsync();
        }
    }

    [Fact]
    [Long]
    public async Task Several_changes_of_a_column_are_made_in_turn_until_one_is_refused()
    {
        await using var window = await OpenAsync("turns", "1");
        await Field(window, "name").FillAsync("id");
        await Field(window, "default").FillAsync("7");
        await Field(window, "nullable").SelectOptionAsync("false");
        await Change(window).ClickAsync();
        await Expect(window.Refusal).ToContainTextAsync("Already changed: Default, Null.");
        await Expect(Field(window, "name")).ToHaveAttributeAsync("aria-invalid", "true");

        await Expect(window.Page.Locator("[aria-busy]")).ToHaveCountAsync(0);
        await Field(window, "name").FillAsync("weight");
        await Change(window).ClickAsync();
        await Expect(window.Page.Locator("#column-weight [name=default]")).ToHaveValueAsync("7");
        await Expect(window.Page.Locator("#column-weight [name=nullable]")).ToHaveValueAsync("false");
    }

    [Fact]
    [Long]
    public async Task Refusals_use_the_words_of_the_form()
    {
        await using var window = await browser.OpenAsync("tables/movr?new=table");
        await window.Page.GetByLabel("Name", new() { Exact = true }).FillAsync("keyless");
        await window.Page.GetByRole(AriaRole.Checkbox).First.UncheckAsync();
        await window.Button("Create the table").ClickAsync();
        await Expect(window.Refusal).ToHaveTextAsync("Mark at least one column as the key.");

        await window.Page.GetByRole(AriaRole.Checkbox).First.CheckAsync();
        await window.Page.GetByLabel("Column", new() { Exact = true }).Nth(1).FillAsync(new string('x', 64));
        await window.Button("Create the table").ClickAsync();
        await Expect(window.Refusal).ToContainTextAsync(new Regex("^“Column” "));
    }

    private static ILocator Field(Window window, string name) => window.Page.Locator($"#column-size [name={name}]");

    private static ILocator Change(Window window) =>
        window.Page.Locator("#column-size").GetByRole(AriaRole.Button, new() { Name = "Change" });

    private async Task<Window> OpenAsync(string table, string size)
    {
        var window = await browser.OpenAsync("patterns");
        await browser.ExecuteAsync($"CREATE TABLE {table} (id int PRIMARY KEY, size bigint); INSERT INTO {table} VALUES (1, {size})");
        await window.GoAsync($"tables/movr/{table}/columns");
        return window;
    }
}
