using System.Text.Json;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The commands of <c>geo tenant</c>, and so their requests of REST, on a running cluster.</summary>
public sealed class TenantCommandTests(VirtualNodes nodes) : IClassFixture<VirtualNodes>, IDisposable
{
    // It has the characters that a literal, a path and a query must escape.
    private const string Name = "O'Neil, a/b&c";

    private readonly Geo _geo = new(nodes.Url.AbsoluteUri);

    public void Dispose() => _geo.Dispose();

    [Fact]
    public async Task A_tenant_is_moved_shown_exported_restored_and_erased()
    {
        await CreateAsync("crm");
        await _geo.OkAsync("tenant", "move", "crm.firms", Name, "7", "--to", "europe-west1");
        var report = JsonElement.Parse(await _geo.OkAsync("tenant", "show", "crm.firms", Name, "7", "-o", "json"));
        Assert.Equal("europe-west1", report.GetProperty("region").GetString());
        Assert.Matches("firms +1 .*\nstaff +2 ", await _geo.OkAsync("tenant", "show", "crm.firms", Name, "7"));

        var (version, rows) = (report.GetProperty("version").GetString()!, await _geo.OkAsync("tenant", "export", "crm.firms", Name, "7"));
        Assert.Equal(
            ["firms", "staff", "staff"],
            rows.TrimEnd().Split('\n').Select(static line => JsonElement.Parse(line).GetProperty("table").GetString()));
        await _geo.OkAsync("sql", "crm", "DELETE FROM staff");
        Assert.Equal(rows, await _geo.OkAsync("tenant", "export", "crm.firms", Name, "7", "--at", version));
        Assert.Matches("2 rows inserted, 0 updated", await _geo.OkAsync("tenant", "restore", "crm.firms", Name, "7", "--at", version));
        Assert.Equal(rows, await _geo.OkAsync("tenant", "export", "crm.firms", Name, "7"));

        Assert.Matches("what +erase 1 row of firms, with all followers", await _geo.OkAsync("tenant", "erase", "crm.firms", Name, "7"));
    }

    [Theory]
    [InlineData("uuid", "0b6e7c1a-52a4-4c5e-9d0f-3a1b2c3d4e5f", "0b6e7c1a-52a4-4c5e-9d0f-3a1b2c3d4e5f")]
    [InlineData("date", "2027-01-10", "2027-01-10")]
    [InlineData("bytea", "\\x0102", "AQI=")]
    [InlineData("numeric", "1.50", "1.5")]
    public async Task A_tenant_with_many_rows_moves_whatever_its_key_and_names_are(string type, string literal, string key)
    {
        var database = $"many_{type}";
        await _geo.OkAsync("db", "create", database, "us-east1", "us-west1", "europe-west1");
        await _geo.OkAsync("sql", database, $"""
            CREATE TABLE firms ("the ""key" {type} PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            CREATE TABLE staff (id int PRIMARY KEY, firm {type}) LOCALITY REGIONAL BY ROW FOLLOWS firms (firm)
            """);
        await _geo.OkAsync("sql", database, $"""
            INSERT INTO firms VALUES ('{literal}'); INSERT INTO staff SELECT i, '{literal}' FROM generate_series(1, 1001) i
            """);

        await _geo.OkAsync("tenant", "move", $"{database}.firms", key, "--to", "europe-west1");

        Assert.Matches("europe-west1\\W+1001", await _geo.OkAsync("sql", database, "SELECT region, count(*) FROM staff GROUP BY 1"));
    }

    [Fact]
    public async Task A_wrong_key_or_time_is_refused()
    {
        await CreateAsync("wrong");
        foreach (var command in (string[])["show", "export"])
        {
            Assert.Matches("has no row", await _geo.FailAsync(ExitCodes.Failed, "tenant", command, "wrong.firms", Name, "8"));
            Assert.Matches("a value for each column", await _geo.FailAsync(ExitCodes.Failed, "tenant", command, "wrong.firms", Name));
        }

        string[] move = ["tenant", "move", "wrong.firms", Name];
        Assert.Matches("has no row", await _geo.FailAsync(ExitCodes.Failed, [.. move, "8", "--to", "us-west1"]));
        Assert.Matches("mars", await _geo.FailAsync(ExitCodes.Failed, [.. move, "7", "--to", "mars"]));
        Assert.Matches("number", await _geo.FailAsync(ExitCodes.Usage, "row", "erase", "wrong.firms", Name, "seven"));
        Assert.Matches("'at'", await _geo.FailAsync(ExitCodes.Failed, "tenant", "restore", "wrong.firms", Name, "7", "--at", "noon"));
    }

    private async Task CreateAsync(string database)
    {
        await _geo.OkAsync("db", "create", database, "us-east1", "us-west1", "europe-west1");
        await _geo.OkAsync("sql", database, """
            CREATE TABLE firms (name text, number int, PRIMARY KEY (name, number)) LOCALITY REGIONAL BY ROW;
            CREATE TABLE staff (id int PRIMARY KEY, firm text, number int) LOCALITY REGIONAL BY ROW FOLLOWS firms (firm, number)
            """);
        await _geo.OkAsync("sql", database, """
            INSERT INTO firms VALUES ('O''Neil, a/b&c', 7), ('other', 7);
            INSERT INTO staff SELECT row_number() OVER (), name, number FROM firms, generate_series(1, 2)
            """);
    }
}
