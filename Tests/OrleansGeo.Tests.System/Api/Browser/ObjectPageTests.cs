using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>Schemas, views, sequences, types, functions and triggers can be found and read.</summary>
[Long]
[Collection(SharedBrowser.Name)]
public sealed class ObjectPageTests(BrowserFixture browser)
{
    [Fact]
    public async Task Each_object_is_listed_in_its_schema_and_found_with_its_whole_definition()
    {
        await using var window = await browser.OpenAsync("patterns");
        var page = window.Page;
        await browser.CreateDatabaseAsync("zoo", $"""
            CREATE SCHEMA vacant;
            CREATE SCHEMA "Care & <b>";
            CREATE VIEW "Care & <b>".wide AS SELECT '{new string('x', 300)}' AS filler, 42 AS last_column;
            CREATE SEQUENCE tickets START 70;
            CREATE TYPE diet AS ENUM ('grass', 'meat');
            CREATE DOMAIN legs AS int NOT NULL CHECK (VALUE < 9);
            CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT n + n';
            CREATE FUNCTION twice(s text) RETURNS text LANGUAGE sql AS 'SELECT s || s';
            CREATE FUNCTION plus(a int, b int) RETURNS int LANGUAGE sql AS 'SELECT a + b';
            CREATE AGGREGATE total(int) (SFUNC = plus, STYPE = int, INITCOND = '0');
            CREATE PROCEDURE feed() LANGUAGE plpgsql AS 'BEGIN RAISE NOTICE ''fed''; END'
            """);
        await window.GoAsync("tables/zoo");
        await Expect(page.Locator("#content")).Not.ToContainTextAsync("zoo.tickets");
        await window.Link("Schemas, views, functions and types").ClickAsync();
        await Expect(page.Locator("#schema-vacant")).ToContainTextAsync("It is empty.");
        await Expect(page.Locator("#objects tr", new() { HasText = "wide" })).ToContainTextAsync(new Regex(@"x…\s*$"));

        (string Words, string[] Definitions)[] searches =
        [
            ("zoo wide view", ["42 AS last_column"]), ("zoo vacant", ["CREATE SCHEMA vacant"]),
            ("zoo tickets", ["CREATE SEQUENCE public.tickets AS bigint START 70"]), ("zoo diet", ["AS ENUM ('grass', 'meat')"]),
            ("zoo legs", ["AS integer NOT NULL CONSTRAINT legs_check CHECK"]), ("zoo twice", ["SELECT n + n", "SELECT s || s"]),
            ("zoo total", ["SFUNC = plus, STYPE = integer, INITCOND = '0'"]), ("zoo feed", ["RAISE NOTICE 'fed'"]),
        ];
        foreach (var (words, definitions) in searches)
        {
            await page.Keyboard.PressAsync("/");
            await page.Keyboard.TypeAsync(words);
            await Expect(page.Locator("#palette li")).ToHaveCountAsync(1);
            await page.Keyboard.PressAsync("Enter");
            await Expect(page.Locator("#definition pre")).ToContainTextAsync(definitions);
        }
    }

    [Fact]
    public async Task Table_lists_its_triggers()
    {
        await using var window = await browser.OpenAsync("patterns");
        await browser.ExecuteAsync("""
            CREATE TABLE cages (id int PRIMARY KEY);
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
            CREATE TRIGGER guard BEFORE INSERT ON cages FOR EACH ROW EXECUTE FUNCTION keep();
            CREATE TRIGGER idle AFTER UPDATE ON cages FOR EACH ROW EXECUTE FUNCTION keep();
            ALTER TABLE cages DISABLE TRIGGER idle
            """);
        await window.GoAsync("tables/movr/cages/columns");
        await Expect(window.Page.Locator("#triggers tbody tr")).ToContainTextAsync(["guard BEFORE INSERT", "DISABLE TRIGGER idle"]);
        await window.Link("guard").ClickAsync();
        await Expect(window.Page.Locator("#definition")).ToContainTextAsync("EXECUTE FUNCTION");
    }

    [Fact]
    public async Task Go_to_asks_again_after_a_read_that_failed_for_now()
    {
        var requests = 0;
        await using var window = await browser.OpenAsync("patterns", route: ("/console/places/objects", route =>
            Interlocked.Increment(ref requests) == 1 ? route.FulfillAsync(new() { Status = 503 }) : route.ContinueAsync()));
        await window.Page.Keyboard.PressAsync("/");
        await window.Page.Keyboard.TypeAsync("movr schema");
        await Expect(window.Page.Locator("#palette li")).ToHaveTextAsync(["movr.public schema"]);
        await Expect(window.Page.Locator("#palette p")).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Go_to_names_each_action()
    {
        await using var window = await browser.OpenAsync("map?node=n1&region=us-east1");
        await window.TitleAsync("nodes are up");
        await window.Page.Keyboard.PressAsync("/");
        await window.Page.Keyboard.TypeAsync("n1");
        await Expect(window.Page.Locator("#palette li"))
            .ToHaveTextAsync(["Crash n1 action", "Pause n1 action", "Change the clock of n1 action"]);
        await window.Page.Keyboard.PressAsync("Escape");

        await window.GoAsync("ranges");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "movr.payments" }).First.ClickAsync();
        await Expect(window.Page.Locator("#chosen-range")).ToBeVisibleAsync();
        await window.Page.Keyboard.PressAsync("/");
        await window.Page.Keyboard.TypeAsync("range action");
        await Expect(window.Page.Locator("#palette li").First).ToHaveTextAsync(new Regex(@"^Let n\d lead range \d+ action$"));
    }
}
