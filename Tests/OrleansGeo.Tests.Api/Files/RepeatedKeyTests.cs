namespace OrleansGeo.Tests.Api.Files;

/// <summary>Imports of files in which lines have the same key.</summary>
public sealed class RepeatedKeyTests
{
    private const string Prices = "symbol,day,price\nAAA,2024-01-02,10\nAAA,2024-01-03,11\nBBB,2024-01-02,20\n";

    [Fact]
    public async Task Dry_run_and_import_without_options_store_every_row()
    {
        await using var api = await ApiFixture.StartAsync();
        var dry = (await api.ImportAsync("new", Prices, "dryRun=true&create=true")).Is(200).Json;
        Assert.Equal("""["symbol","day"]""", dry.GetProperty("table").GetProperty("primaryKey").GetRawText());
        Assert.Equal((3, 3, 3, 0), (await api.ImportAsync("new", Prices)).Counts());
        Assert.Equal(Prices, await api.ExportAsync("new"));
    }

    [Fact]
    public async Task Equal_lines_are_stored_under_a_generated_key()
    {
        const string Text = "word,n\na,1\na,1\n";
        await using var api = await ApiFixture.StartAsync();
        Assert.Equal((2, 0, 0, 0), (await api.ImportAsync("new", Text, "dryRun=true")).Counts());
        Assert.Equal((2, 2, 2, 0), (await api.ImportAsync("new", Text, "create=true")).Counts());
        Assert.Equal(Text, await api.ExportAsync("new", "format=csv&columns=word,n"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("dryRun=true")]
    [InlineData("mode=insert&dryRun=true")]
    public async Task Report_counts_the_lines_that_repeat_a_key(string query)
    {
        await using var api = await ApiFixture.StartAsync();
        var report = (await api.ImportAsync("pair", FileApi.Pairs(3) + "k,01,x\nk,0,y\n", query)).Is(200).Json;
        Assert.StartsWith(
            "2 lines repeat the key (a, b) of an earlier line; line 5 repeats line 3.",
            Assert.Single(report.GetProperty("notes").EnumerateArray()).GetString(), StringComparison.Ordinal);
        Assert.Equal(2, report.GetProperty("repeated").GetInt32());
    }

    [Theory]
    [InlineData("primaryKey=a,v", "primaryKey")]
    [InlineData("types=b:string", "types")]
    public async Task Options_for_a_new_table_must_fit_an_existing_one(string query, string option)
    {
        await using var api = await ApiFixture.StartAsync();
        (await api.ImportAsync("pair", FileApi.Pairs(1), $"create=true&{query}")).IsProblem(400, "bad-parameter", option);
        Assert.Equal(1, (await api.ImportAsync("pair", FileApi.Pairs(1), "create=true&primaryKey=A,b&types=b:int64")).Counts().Written);
    }
}
