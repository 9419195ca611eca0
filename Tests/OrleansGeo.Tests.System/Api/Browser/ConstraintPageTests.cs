using Microsoft.Playwright;

namespace OrleansGeo.Tests.Api.Browser;

/// <summary>The pages of a table show what SQL has declared.</summary>
[Collection(SharedBrowser.Name)]
public sealed class ConstraintPageTests(BrowserFixture browser)
{
    [Fact]
    public async Task Table_shows_its_constraints_and_a_deletion_names_its_cascades()
    {
        await using var window = await browser.OpenAsync("patterns");
        var page = window.Page;
        await browser.ExecuteAsync("""
            CREATE TABLE clubs (id int PRIMARY KEY);
            CREATE TABLE teams (
              id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, club int REFERENCES clubs ON DELETE CASCADE, name varchar(20),
              fee numeric(10,2) CONSTRAINT paid CHECK (fee > 0), founded timestamptz(3));
            CREATE TABLE players (id int PRIMARY KEY, team int REFERENCES teams ON DELETE SET NULL);
            INSERT INTO clubs VALUES (1)
            """);
        await page.EvaluateAsync("location.hash = '#/tables/movr/teams/columns'");
        await Assertions.Expect(page.Locator(".line [name=type] :checked"))
            .ToHaveTextAsync(["integer", "integer", "varchar(20)", "numeric(10,2)", "timestamptz(3)"]);
        await Assertions.Expect(page.Locator(".line .tag")).ToHaveTextAsync(["identity, always generated", "refers to clubs"]);
        await Assertions.Expect(page.Locator("#checks td")).ToContainTextAsync(["paid", "fee > 0"]);
        await Assertions.Expect(page.Locator("#foreign-keys td"))
            .ToHaveTextAsync(["teams_club_fkey", "teams (club)", "clubs (id)", "cascade", "no action"]);
        await Assertions.Expect(page.Locator("#referrers td"))
            .ToHaveTextAsync(["players_team_fkey", "players (team)", "teams (id)", "set null", "no action"]);

        var question = "";
        page.Dialog += (sender, dialog) =>
        {
            question = dialog.Message;
            _ = dialog.AcceptAsync();
        };
        await page.EvaluateAsync("location.hash = '#/tables/movr/clubs/rows?row=1'");
        await page.GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await Assertions.Expect(page.Locator(".toast")).ToContainTextAsync("The row was deleted.");
        Assert.EndsWith(
            "deleted too, in:\n• teams\n\nReferences become null in:\n• players (team), through teams", question, StringComparison.Ordinal);
    }
}
